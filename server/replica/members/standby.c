/* standby.c: see standby.h. */
#include "standby.h"

#include "map.h"
#include "minimum.h"

enum { VITALS_LATE_MS = 1500 }; /* they come each second */

bool standby_is_here(const struct replica *replica)
{
    const struct peer *self = peers_find(replica, replica->options.node_id);
    return replica->raft != NULL && self != NULL && standby_is(self);
}

bool standby_serves_stale_reads(const struct replica *replica)
{
    return replica->options.standby_reads_stale != 0 && standby_is_here(replica);
}

/* Until the leader has answered after a start, only the time of its last write is known. */
static uint64_t own_lag_ms(const struct replica *replica)
{
    const struct map_meta *meta = replica->map == NULL ? NULL : map_get_meta(replica->map);
    if (replica->standby_complete_ms > replica->started_ms) {
        return replica->now_ms - replica->standby_complete_ms;
    }
    const uint64_t written_ms = meta == NULL || meta->log_time_ms == 0
                                    ? UINT64_MAX
                                    : meta->log_time_ms + (uint64_t)meta->clock_offset_ms;
    return max_u64(replica->now_ms - replica->started_ms,
                   replica->wall_clock_ms - min_u64(written_ms, replica->wall_clock_ms));
}

uint64_t standby_lag_ms(const struct replica *replica, const struct peer *peer)
{
    if (peer->is_self) {
        const bool awaits_replay = replica->map != NULL && map_get_meta(replica->map)->log_time_ms == 0 &&
                                   map_get_meta(replica->map)->applied_index < replica->started_commit;
        return awaits_replay ? 0 : max_u64(1, own_lag_ms(replica));
    }
    const uint64_t age_ms = replica->now_ms - peer->vitals.heard_ms;
    return peer->vitals.standby_lag_ms == 0
               ? 0
               : peer->vitals.standby_lag_ms + (age_ms > VITALS_LATE_MS ? age_ms : 0);
}

static bool is_untried(const struct replica *replica, const struct peer *peer)
{
    return replica->now_ms - replica->started_ms < STANDBY_AWAITED_MS_MAX && !peer->is_self &&
           !peer->dialled && peer->breaks == 0;
}

bool standby_is_awaited(const struct replica *replica)
{
    if (replica->now_ms - replica->started_ms >= STANDBY_AWAITED_MS_MAX) {
        return false;
    }
    for (uint32_t i = 0; i < replica->peers->count; i++) {
        const struct peer *peer = &replica->peers->list[i];
        if (standby_is(peer) && is_untried(replica, peer)) {
            return true;
        }
    }
    return false;
}
