/* users_lease.c: see users_lease.h. */
#include "users_lease.h"

#include "relay_links.h"
#include "replica_state.h"

enum { WAIT_MS = USERS_LEASE_MS + USERS_LEASE_MS / 4 }; /* clocks may run at different speeds */

/* Only the leader knows that a silent member has got no read index. A silent standby is cut off. */
static bool may_have_lease(const struct replica *replica, const struct relay *relay, const struct peer *peer,
                           bool is_standby)
{
    const bool has_led = replica_is_leader(replica) && replica->now_ms >= relay->lease.followed_ms + WAIT_MS;
    if ((has_led || is_standby) && replica->now_ms >= peer->heard_ms + WAIT_MS) {
        return false;
    }
    return peer->vitals.has_stale_reads || peer->vitals.heard_ms == 0 ||
           replica->options.follower_reads_stale;
}

static bool awaits_member(const struct replica *replica, const struct relay *relay)
{
    for (uint32_t i = 0; i < relay->links_end; i++) {
        const struct relay_link *link = &relay->links[i];
        const struct peer *peer = link->node_id == 0 ? NULL : peers_find(replica, link->node_id);
        const bool has_heard =
            link->now.after >= relay->users_index && link->now.stream.acknowledged >= link->now.users_end;
        if (peer != NULL && !has_heard && may_have_lease(replica, relay, peer, link->is_standby)) {
            return true;
        }
    }
    return false;
}

uint64_t users_lease_await(const struct replica *replica, struct relay *relay)
{
    struct users_lease *lease = &relay->lease;
    if (lease->changed_ms == 0 || replica->now_ms >= lease->changed_ms + WAIT_MS ||
        !awaits_member(replica, relay)) {
        return 0;
    }
    relay->changes++;
    lease->gate = lease->gate == 0 ? relay->changes : lease->gate;
    lease->end_ms = lease->changed_ms + WAIT_MS;
    return relay->changes;
}

uint64_t users_lease_confirmed(const struct replica *replica, struct relay *relay)
{
    struct users_lease *lease = &relay->lease;
    if (replica->raft == NULL || !replica_is_leader(replica)) {
        lease->followed_ms = replica->now_ms;
    }
    if (lease->gate != 0 && (replica->now_ms >= lease->end_ms || !awaits_member(replica, relay))) {
        lease->gate = 0;
    }
    return lease->gate == 0 ? relay->changes : lease->gate - 1;
}
