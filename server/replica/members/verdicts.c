/* verdicts.c: how the status comes to be the same at every node.
 *
 * Each member tells all others what only it knows: whom it reaches, whom it follows, and what it has found on
 * its disk (member_condition.h). The leader judges the cluster by that, by the reports (report.c) and by the
 * vitals (vitals.c). It sends its verdict to all members, and they show it in place of their own (verdict.h).
 *
 * Both go out each second, and at once when there is news, such as a new leader or a broken connection. What
 * is not repeated expires. Only the status depends on any of it.
 */
#include "verdicts.h"

#include "condition_codec.h"
#include "minimum.h"
#include "old_cluster.h"
#include "replica_state.h"

#include <stdio.h>
#include <string.h>

enum {
    REPEAT_MS = 1000,
    EXPIRY_MS = 5000,
    /* Between the leader and a member, heartbeats go to and fro. So silence shows sooner there. */
    LATE_MS_MIN = 1000,
    LATE_HEARTBEATS = 3,
    LATE_MS_MAX = 2500, /* with rare heartbeats, conditions come sooner */
};

_Static_assert((int)MEMBER_LINKS_MAX >= (int)NODE_VIEW_MEMBERS_MAX, "each member has a link");

static bool is_older(const struct peer *peer)
{
    return peer->hello_known && peer->hello.protocol_version < BUS_PROTOCOL_VERSION_OF_VERDICTS;
}

/* ---- telling ------------------------------------------------------------------------------------- */

uint64_t verdicts_deadline_ms(const struct replica *replica)
{
    if (replica->peers->count == 1) {
        return UINT64_MAX;
    }
    return replica->has_news || replica->verdicts->has_heard_news ? replica->now_ms
                                                                  : replica->verdicts->told_ms + REPEAT_MS;
}

/* Empties `bytes`. */
static void send_to_all(struct replica *replica, enum bus_message_type type, struct byte_buffer *bytes)
{
    struct bus_message message = {.type = type};

    message.bytes = raft_payload_copy(byte_buffer_front(bytes), (uint32_t)byte_buffer_size(bytes));
    for (uint32_t i = 0; i < replica->peers->count; i++) {
        const struct peer *peer = &replica->peers->list[i];

        if (!peer->is_self && peer->dialled && !is_older(peer)) {
            replica->io.send(replica->io.context, peer->member.node_id, &message);
        }
    }
    raft_payload_unref(message.bytes);
    byte_buffer_deinit(bytes);
}

void verdicts_tell(struct replica *replica, const struct node_view *view)
{
    struct verdicts *verdicts = replica->verdicts;
    struct byte_buffer bytes = {0};

    verdicts->own.is_news = replica->has_news;
    replica->has_news = verdicts->has_heard_news = false;
    verdicts->told_ms = replica->now_ms;
    condition_codec_encode(&bytes, &verdicts->own);
    send_to_all(replica, BUS_MESSAGE_CONDITION, &bytes);
    if (view->leader_id == view->node_id) {
        verdict_make(&verdicts->verdict, view);
        verdict_write(&verdicts->verdict, &bytes);
        send_to_all(replica, BUS_MESSAGE_VERDICT, &bytes);
    }
}

/* ---- hearing ------------------------------------------------------------------------------------- */

/* That of this member, or else the one that was used longest ago. */
static struct heard_condition *find_place(struct verdicts *verdicts, uint64_t node_id)
{
    struct heard_condition *oldest = verdicts->heard;

    for (struct heard_condition *heard = verdicts->heard; heard < verdicts->heard + PEERS_MAX; heard++) {
        if (heard->node_id == node_id || heard->node_id == 0) {
            return heard;
        }
        oldest = heard->heard_ms < oldest->heard_ms ? heard : oldest;
    }
    return oldest;
}

void verdicts_on_condition(struct replica *replica, uint64_t node_id, const struct raft_payload *bytes)
{
    const struct peer *peer = peers_find(replica, node_id);

    if (peer == NULL || peer->is_self || replica->raft == NULL) {
        return;
    }
    struct heard_condition *heard = find_place(replica->verdicts, node_id);
    const bool is_whole = condition_codec_decode(bytes->bytes, bytes->size, &heard->condition);

    heard->node_id = node_id;
    heard->process_id = is_whole ? peer->hello.process_id : 0;
    heard->heard_ms = replica->now_ms;
    heard->came_one_way = !peer->dialled;
    replica->verdicts->has_heard_news |=
        is_whole && heard->condition.is_news && raft_get_role(replica->raft) == RAFT_LEADER;
}

void verdicts_on_verdict(struct replica *replica, uint64_t node_id, const struct raft_payload *lines)
{
    struct verdicts *verdicts = replica->verdicts;

    /* It may come before the leader's first heartbeat. */
    if (replica->raft != NULL &&
        (raft_leader(replica->raft) == node_id || raft_leader(replica->raft) == RAFT_NODE_NONE)) {
        (void)verdict_read(&verdicts->verdict, (const char *)lines->bytes, lines->size);
        verdicts->verdict_heard_ms = replica->now_ms;
    }
}

/* ---- showing ------------------------------------------------------------------------------------- */

static void fill_own(struct replica *replica, const struct node_view *view)
{
    struct member_condition *own = &replica->verdicts->own;

    own->lacks_room = (view->write_obstacles & WRITES_LACK_ROOM) != 0;
    own->is_above_maxmemory = view->is_above_own_maxmemory;
    (void)snprintf(own->bus_host, sizeof own->bus_host, "%s",
                   view->own_bus_host != NULL ? view->own_bus_host : "");
    own->bus_port = view->own_bus_port;
    own->term = view->term;
    own->leader_id = view->leader_id;
    own->applied_index =
        view->snapshot_from != 0 || view->repair != NODE_VIEW_REPAIR_NONE ? 0 : view->applied_index;
    own->digest = view->digest;
    (void)snprintf(own->damage, sizeof own->damage, "%s", view->damage);
    (void)snprintf(own->warnings, sizeof own->warnings, "%s", view->warnings != NULL ? view->warnings : "");
    old_cluster_fill_condition(replica, own);
    own->links_count = 0;
    for (uint32_t i = 0; i < view->members_count; i++) {
        const struct node_view_member *member = &view->members[i];

        if (!member->is_self) {
            struct member_link *link = &own->links[own->links_count++];

            link->node_id = member->node_id;
            link->is_open = peers_find(replica, member->node_id)->dialled;
            link->is_forgetful = member->is_forgetful;
            link->silent_ms = member->silent_ms;
            (void)snprintf(link->problem, sizeof link->problem, "%s",
                           link->is_open || member->bus_problem == NULL ? "" : member->bus_problem);
        }
    }
}

static uint64_t late_ms(const struct replica *replica)
{
    return min_u64(LATE_MS_MAX,
                   max_u64(LATE_MS_MIN, (uint64_t)LATE_HEARTBEATS * replica->options.heartbeat_interval_ms));
}

static void fill_other(struct replica *replica, const struct node_view *view, struct node_view_member *member)
{
    const struct peer *peer = peers_find(replica, member->node_id);
    const struct heard_condition *heard = find_place(replica->verdicts, member->node_id);

    member->is_older = is_older(peer);
    member->is_late =
        (view->leader_id == view->node_id || member->is_leader) && member->silent_ms > late_ms(replica);
    if (heard->node_id != member->node_id || heard->process_id != peer->hello.process_id ||
        replica->now_ms - heard->heard_ms > EXPIRY_MS) {
        return;
    }
    member->condition = &heard->condition;
    member->condition_age_ms = replica->now_ms - heard->heard_ms;
    member->damage = heard->condition.damage;
    member->only_calls =
        heard->came_one_way && !peer->dialled && member->condition_age_ms <= MEMBER_LINK_SILENCE_MS_MAX;
}

/* A node knows no leader until a heartbeat comes: after its start, and after each failed dial. */
static bool is_heard_to_lead(const struct replica *replica, const struct node_view *view,
                             const struct node_view_member *member)
{
    const bool leads =
        view->leader_id == 0 && member->condition != NULL
            ? (member->connected || member->only_calls) && member->condition->leader_id == member->node_id
            : member->is_leader && member->connected;

    return leads && member->silent_ms <= late_ms(replica);
}

/* On a slow link, verdicts wait behind the log. So do vitals, and those tell when they were sent. */
static bool is_fresh(const struct replica *replica, const struct peer *leader)
{
    return replica->now_ms - replica->verdicts->verdict_heard_ms <= EXPIRY_MS &&
           (leader->vitals.sent_here_ms == 0 || replica->now_ms <= leader->vitals.sent_here_ms + EXPIRY_MS);
}

void verdicts_fill_view(struct replica *replica, struct node_view *view)
{
    const struct verdicts *verdicts = replica->verdicts;

    if (!view->formed) {
        return;
    }
    fill_own(replica, view);
    for (struct node_view_member *member = view->members; member < view->members + view->members_count;
         member++) {
        if (member->is_self) {
            member->condition = &verdicts->own;
            continue;
        }
        fill_other(replica, view, member);
        if (is_heard_to_lead(replica, view, member) && verdicts->verdict.judge_id == member->node_id &&
            verdicts->verdict.term == view->term && is_fresh(replica, peers_find(replica, member->node_id))) {
            view->heard_verdict = &verdicts->verdict;
        }
    }
}
