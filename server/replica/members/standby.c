/* standby.c: see standby.h. */
#include "standby.h"

#include "minimum.h"

#include <inttypes.h>
#include <stdio.h>

enum { VITALS_LATE_MS = 1500 }; /* they come each second */

bool standby_is_here(const struct replica *replica)
{
    const struct peer *self = peers_find(replica, replica->options.node_id);
    return replica->raft != NULL && self != NULL && standby_is(self);
}

bool standby_serves_stale_reads(const struct replica *replica)
{
    return replica->options.follower_reads_stale != 0 && standby_is_here(replica);
}

uint64_t standby_lag_ms(const struct replica *replica, const struct peer *peer)
{
    const uint64_t heard_ms = peer->is_self ? replica->standby_complete_ms : peer->vitals.heard_ms;
    const uint64_t age_ms = replica->now_ms - max_u64(heard_ms, replica->started_ms);
    return peer->is_self ? age_ms : peer->vitals.standby_lag_ms + (age_ms > VITALS_LATE_MS ? age_ms : 0);
}

bool standby_is_awaited(const struct replica *replica)
{
    if (replica->now_ms - replica->started_ms >= STANDBY_AWAITED_MS_MAX) {
        return false;
    }
    for (uint32_t i = 0; i < replica->peers->count; i++) {
        const struct peer *peer = &replica->peers->list[i];
        if (standby_is(peer) && !peer->is_self && !peer->dialled && peer->breaks == 0) {
            return true;
        }
    }
    return false;
}

void standby_on_takeover(struct replica *replica, const struct peer *peer)
{
    char reason[BUS_REASON_BYTES_MAX];
    if (peer->standing != PEER_MEMBER || !standby_is(peer)) {
        return;
    }
    if (replica->io.fence != NULL) {
        replica->io.fence(replica->io.context);
    }
    (void)snprintf(reason, sizeof reason,
                   "the standby, node %" PRIu64
                   ", has taken over. This node can join it with a new id and an empty data directory",
                   peer->member.node_id);
    replica_stop(replica, REPLICA_EXIT_REFUSED, reason);
}
