/* shutdown.c: an orderly end, for a node that is stopped or was removed. It hands leadership over, answers
 * what is in flight, and tells clients for a moment where the new leader is.
 */
#include "shutdown.h"

#include "batch.h"
#include "membership.h"
#include "peers.h"
#include "priorities.h"
#include "promises.h"
#include "replica_state.h"
#include "sessions.h"

#include <inttypes.h>
#include <stdio.h>

enum {
    SHUTDOWN_MS_MIN = 5000,  /* at most, for the hand-over: the new leader may have to catch up first */
    SHUTDOWN_DRAIN_MS = 150, /* after the hand-over, clients are still redirected for so long */
};

void replica_begin_shutdown(struct replica *replica)
{
    struct shutdown *shutdown = replica->shutdown;
    if (replica->shutting_down) {
        return;
    }
    replica->shutting_down = true;
    shutdown->code = REPLICA_EXIT_OK;
    (void)snprintf(shutdown->reason, sizeof shutdown->reason, "asked to stop");
    const uint64_t limit_ms = replica->options.command_timeout_ms;
    shutdown->deadline_ms = replica->now_ms + (limit_ms > SHUTDOWN_MS_MIN ? limit_ms : SHUTDOWN_MS_MIN);
    promises_store_soon(replica);
    replica_wake(replica);
    if (!replica_leads(replica)) {
        batch_return_unsealed(replica); /* these commands were not proposed: they are redirected */
    }
    replica_log(replica, REPLICA_LOG_INFO, "stopping", "%s", "");
}

/* A removed node ends in the same way, because others may still need its votes and answers. */
void shutdown_if_removed(struct replica *replica)
{
    struct shutdown *shutdown = replica->shutdown;
    if (!replica->membership->left || shutdown->code == REPLICA_EXIT_REFUSED) {
        return;
    }
    replica_begin_shutdown(replica);
    replica_note_removed(replica);
    shutdown->code = REPLICA_EXIT_REFUSED;
    (void)snprintf(shutdown->reason, sizeof shutdown->reason,
                   "this node was removed from the cluster by entry %" PRIu64
                   "; to bring it back, empty its data directory and start it under a new id with --join",
                   membership_index(replica));
}

/* True: leadership was not handed over yet, and another voter is connected. When the whole cluster is stopped
 * at once, there is none. */
static bool can_hand_over(const struct replica *replica)
{
    if (!replica_is_leader(replica) || replica->shutdown->again_ms > 0) {
        return false;
    }
    for (uint32_t i = 0; i < replica->peers->count; i++) {
        const struct peer *peer = &replica->peers->list[i];
        if (!peer->is_self && membership_is_voter(replica, peer->member.node_id) &&
            (peer->dialled || peer->accepted)) {
            return true;
        }
    }
    return false;
}

void shutdown_tick(struct replica *replica)
{
    struct shutdown *shutdown = replica->shutdown;
    if (!replica->shutting_down || replica->stopping) {
        return;
    }
    /* This node serves no writes any more, so leadership that comes back is handed over again. But not at
     * once: nodes that all stop together would pass it round and round. */
    if (shutdown->handing_over && !replica_is_leader(replica)) {
        shutdown->handing_over = false;
        shutdown->again_ms = replica->now_ms + replica->options.election_timeout_ms;
    }
    bool leads = can_hand_over(replica);
    if (leads) {
        replica->input_ends_ms = UINT64_MAX;
    } else if (replica->input_ends_ms == UINT64_MAX) {
        replica->input_ends_ms = replica->now_ms + (replica->is_alone ? 0 : SHUTDOWN_DRAIN_MS);
    }
    bool drained = replica->now_ms >= replica->input_ends_ms && !sessions_have_requests(replica);
    if (replica->now_ms >= shutdown->deadline_ms || drained) {
        replica_stop(replica, shutdown->code, shutdown->reason);
    } else if (replica_is_leader(replica) && replica->now_ms >= shutdown->again_ms &&
               raft_transferee(replica->raft) == RAFT_NODE_NONE) {
        /* If the transfer cannot begin now, the next turn tries again. */
        const bool is_begun = (!shutdown->handing_over && priorities_hand_over_to_successor(replica)) ||
                              raft_transfer_leadership(replica->raft, RAFT_NODE_NONE);
        shutdown->handing_over = is_begun || shutdown->handing_over;
    }
}

uint64_t shutdown_deadline_ms(const struct replica *replica)
{
    enum { LOOK_MS = 10 };
    return replica->shutting_down ? replica->now_ms + LOOK_MS : UINT64_MAX;
}
