/* old_cluster.c: see old_cluster.h. */
#include "old_cluster.h"

#include "minimum.h"
#include "replica_state.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

enum {
    SILENCE_MS = 1500, /* members send each other something every second */
    VISIT_SHOWN_MS = 24 * 60 * 60 * 1000,
};

/* ---- at an old node ------------------------------------------------------------------------------ */

/* It is said to be forced, and has not spoken since. */
static bool is_in_question(const struct peer *peer)
{
    return peer->forced_news_ms != 0 && peer->heard_ms <= peer->forced_news_ms;
}

/* It has outlived such news. Its copy repeats it twice a second, which must not hold this node up. */
static bool lives_beside_copy(const struct replica *replica, const struct peer *peer)
{
    return peer->forced_news_ms != 0 && !is_in_question(peer) &&
           replica->now_ms < peer->heard_ms + SILENCE_MS;
}

/* They may not reach the new cluster themselves. */
static void tell_old_nodes(struct replica *replica, uint64_t successor_id)
{
    struct bus_message message;
    (void)bus_message_refuse(&message, BUS_REFUSAL_TAKEN_OVER, "node %" PRIu64 " has taken over",
                             successor_id);
    message.refused.successor = successor_id;
    for (uint32_t i = 0; i < replica->peers->count; i++) {
        const struct peer *peer = &replica->peers->list[i];
        if (peer->dialled) {
            replica->io.send(replica->io.context, peer->member.node_id, &message);
        }
    }
    if (replica->io.send_now != NULL) {
        replica->io.send_now(replica->io.context);
    }
}

static void fence(struct replica *replica, uint64_t successor_id)
{
    char reason[sizeof REPLICA_FENCED_ADVICE + 100];
    tell_old_nodes(replica, successor_id);
    if (replica->io.fence != NULL) {
        replica->io.fence(replica->io.context);
    }
    (void)snprintf(reason, sizeof reason,
                   "node %" PRIu64 " has taken over, by force-new-cluster. " REPLICA_FENCED_ADVICE,
                   successor_id);
    replica_stop(replica, REPLICA_EXIT_REFUSED, reason);
}

bool old_cluster_on_news(struct replica *replica, const struct peer *teller, uint64_t successor_id)
{
    struct peer *successor = peers_find(replica, successor_id);
    if (successor == NULL || successor->standing != PEER_MEMBER) {
        return false;
    }
    /* A rehearsal may run where a new member is expected. */
    const bool is_from_member = teller->standing == PEER_MEMBER && teller->member.disk_id != 0;
    if (!is_from_member || successor->is_self || lives_beside_copy(replica, successor)) {
        return true;
    }
    /* After hearsay the wait is a whole one. Meanwhile this node dials the successor, which then names it. */
    const uint64_t silent_since_ms =
        teller == successor ? max_u64(successor->heard_ms, replica->awake_ms) : replica->now_ms;
    if (!is_in_question(successor)) {
        successor->forced_news_ms = replica->now_ms;
        successor->fence_ms = UINT64_MAX;
    }
    successor->fence_ms = min_u64(successor->fence_ms, silent_since_ms + SILENCE_MS);
    old_cluster_tick(replica);
    return true;
}

/* Of those in question, the one that decides first. NULL: there is none. */
static const struct peer *find_successor(const struct replica *replica)
{
    const struct peer *first = NULL;
    for (uint32_t i = 0; i < replica->peers->count; i++) {
        const struct peer *peer = &replica->peers->list[i];
        if (is_in_question(peer) && (first == NULL || peer->fence_ms < first->fence_ms)) {
            first = peer;
        }
    }
    return first;
}

void old_cluster_tick(struct replica *replica)
{
    const struct peer *successor = find_successor(replica);
    if (replica->is_suspended && successor == NULL) {
        replica_log(replica, REPLICA_LOG_WARNING, "forced-copy-ignored", "%s",
                    "reason=\"a copy of a member was made a new cluster, but the member itself still runs\"");
        replica_wake(replica);
    }
    replica->is_suspended = successor != NULL;
    if (successor != NULL && replica->now_ms >= successor->fence_ms && !replica->stopping) {
        fence(replica, successor->member.node_id);
    }
}

uint64_t old_cluster_deadline_ms(const struct replica *replica)
{
    const struct peer *successor = replica->is_suspended ? find_successor(replica) : NULL;
    return successor == NULL ? UINT64_MAX : successor->fence_ms;
}

/* ---- in the new cluster -------------------------------------------------------------------------- */

void old_cluster_note_visit(struct replica *replica, const struct bus_hello *hello)
{
    struct old_cluster_visit *visits = replica->old_cluster->visits, *place = visits;
    for (struct old_cluster_visit *visit = visits; visit < visits + MEMBER_OLD_NODES_MAX; visit++) {
        if (visit->node.node_id == hello->from) {
            place = visit;
            break;
        }
        place = visit->time_ms < place->time_ms ? visit : place;
    }
    replica->has_news |= place->node.node_id != hello->from;
    place->time_ms = replica->now_ms;
    place->node.node_id = hello->from;
    place->node.bus_port = hello->bus_port;
    (void)snprintf(place->node.bus_host, sizeof place->node.bus_host, "%s", hello->bus_host);
}

static bool has_heir(const struct replica *replica, const struct member_old_node *node)
{
    for (uint32_t i = 0; i < replica->peers->count; i++) {
        const struct replica_member *member = &replica->peers->list[i].member;
        if (member->disk_id != 0 && member->bus_port == node->bus_port &&
            strcmp(member->bus_host, node->bus_host) == 0) {
            return true;
        }
    }
    return false;
}

void old_cluster_fill_condition(const struct replica *replica, struct member_condition *condition)
{
    condition->old_nodes_count = 0;
    for (uint32_t i = 0; i < MEMBER_OLD_NODES_MAX; i++) {
        const struct old_cluster_visit *visit = &replica->old_cluster->visits[i];
        if (visit->node.node_id != 0 && replica->now_ms - visit->time_ms < VISIT_SHOWN_MS &&
            !has_heir(replica, &visit->node)) {
            condition->old_nodes[condition->old_nodes_count++] = visit->node;
        }
    }
}
