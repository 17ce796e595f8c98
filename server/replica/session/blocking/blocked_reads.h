/* blocked_reads.h: XREAD BLOCK. It takes nothing from others, so only this node knows that it waits.
 *
 * It begins as any read does. If it finds nothing, its client joins the lines of its keys in the same step.
 * After a command that changes one of them, it runs again before the next command. That needs no read index,
 * because the map is newer than when it began.
 */
#ifndef BLOCKED_READS_H
#define BLOCKED_READS_H

#include "blocked.h"

/* The first and the last step of its wait. */
void blocked_reads_begin(struct blocked *blocked);
void blocked_reads_end(struct blocked *blocked);

/* It has found nothing. From `mark` on, `reply` has the command that runs next (stream_read.h). That is taken
 * out. */
void blocked_reads_sleep(struct replica *replica, struct requester requester, struct reply *reply,
                         size_t mark);
/* A client whose first request is to run again, and is in SLOT_READING now. NULL: there is none. */
struct replica_client *blocked_reads_take_ready(struct replica *replica);

/* How many keys they wait for. */
uint64_t blocked_reads_keys_count(const struct replica *replica);

#endif
