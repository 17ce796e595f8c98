/* standby.h: a learner at another site (docs/standby.md).
 *
 * No other member waits for it, and no client is sent to it. It asks for a read index several times a second.
 * So it knows up to which moment it has all acknowledged writes, without comparing clocks.
 *
 * It takes over by becoming a cluster of its own (forced_cluster.h). Then the others stop (old_cluster.h).
 */
#ifndef STANDBY_H
#define STANDBY_H

#include "peers.h"
#include "replica_state.h"

enum { STANDBY_AWAITED_MS_MAX = 1500 };

static inline bool standby_is(const struct peer *peer)
{
    return peer->member.goal == MEMBER_GOAL_STANDBY;
}

bool standby_is_here(const struct replica *replica);
/* ... and its standalone clients read what it has, also without a leader. */
bool standby_serves_stale_reads(const struct replica *replica);
/* It has all writes that were acknowledged longer ago than this. 0: not known yet. */
uint64_t standby_lag_ms(const struct replica *replica, const struct peer *peer);
/* This node has just started, and has a standby that may have taken over. Its clients wait for the answer. */
bool standby_is_awaited(const struct replica *replica);

#endif
