/* standby_reads.h: what a standby (standby.h) answers without the leader, and how it learns its lag. */
#ifndef STANDBY_READS_H
#define STANDBY_READS_H

#include "client.h"

/* This read of a standalone client may be stale. */
bool standby_reads_may_be_stale(const struct replica_client *client, const struct command *command);

#endif
