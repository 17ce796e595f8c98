/* leases.h: `leader-reads lease`: when the leader asks for a lease, and for how long (raft_lease.h). */
#ifndef LEASES_H
#define LEASES_H

#include "raft.h"

struct replica;

enum { LEASE_MS_MIN = 20, LEASE_MS_MAX = 200 };

/* True: the commit index is a read index for all reads that have arrived. */
bool leases_cover_reads(struct replica *replica);
/* For a message that has come. The process may have stood still since the turn began, and the message be
 * newer. */
void leases_count_from_now(const struct replica *replica, struct raft_message *message);

#endif
