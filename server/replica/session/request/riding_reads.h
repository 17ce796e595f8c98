/* riding_reads.h: which reads take a place in the log, among the writes of their connection (batch.c).
 *
 * A read behind a write does, and so neither waits for the other. When a write comes behind reads that wait
 * for their round, these leave the round, and take places in front of it.
 *
 * The log cannot wait until a client has taken its replies. So a connection has only as many reads there as
 * will answer client-pending-bytes. Further ones wait, and go by a read index.
 */
#ifndef RIDING_READS_H
#define RIDING_READS_H

#include "dispatch_write.h"

/* The read takes a place if it may. False: it may not, and nothing has happened. */
bool riding_reads_try(struct replica *replica, const struct request *request, enum wait_reason *result);
/* For a write behind reads. If it can, it sends them back to their queue, where they begin again. */
void riding_reads_take_back(struct replica *replica, const struct request *request);
/* True: the request's reply is short enough for the log, at its worst, and is counted. */
bool riding_reads_reserve(struct replica *replica, const struct request *request);
/* A request has arrived. */
void riding_reads_note(struct replica_client *client, const struct slot *slot);

#endif
