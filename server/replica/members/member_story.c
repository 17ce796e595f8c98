/* member_story.c: tells who was added, promoted and removed, and who was lost and came back.
 *
 * A change counts when it is committed and done. What a node reads after its start is old, so it tells
 * nothing of the members until it has as much as the leader had.
 */
#include "member_story.h"

#include "leader_story.h"
#include "membership.h"
#include "peers.h"
#include "replica_state.h"
#include "story.h"

static void tell(struct replica *replica, const char *kind, uint64_t node)
{
    story_tell(replica, (struct node_view_happening){.kind = kind, .node = node});
}

/* ---- changes ------------------------------------------------------------------------------------- */

static void tell_changes(struct replica *replica, const struct raft_membership *before,
                         const struct raft_membership *now)
{
    raft_node_id ids[RAFT_NODES_MAX];
    uint32_t count = raft_membership_list(now, ids);
    for (uint32_t i = 0; i < count; i++) {
        enum raft_member_kind was = raft_membership_find(before, ids[i]);
        if (was == RAFT_MEMBER_NONE) {
            tell(replica, "member-added", ids[i]);
        } else if (was == RAFT_MEMBER_LEARNER && raft_membership_find(now, ids[i]) == RAFT_MEMBER_VOTER) {
            tell(replica, "member-promoted", ids[i]);
        }
    }
    count = raft_membership_list(before, ids);
    for (uint32_t i = 0; i < count; i++) {
        if (raft_membership_find(now, ids[i]) == RAFT_MEMBER_NONE) {
            tell(replica, "member-removed", ids[i]);
        }
    }
}

/* True: this node has all that the leader had when it said last how it is. */
static bool has_caught_up(const struct replica *replica)
{
    raft_node_id leader = raft_leader(replica->raft);
    const struct peer *peer = peers_find(replica, leader);
    if (leader == replica->options.node_id || peer == NULL) {
        return leader != RAFT_NODE_NONE;
    }
    return peer->vitals.said.known && raft_get_commit(replica->raft) >= peer->vitals.said.applied_index;
}

static void follow_changes(struct replica *replica)
{
    struct member_story *told = replica->member_story;
    uint64_t index = membership_committed_index(replica);
    if ((told->has_begun && index == told->index) || !membership_is_settled(replica)) {
        return;
    }
    const struct raft_membership *now = raft_get_membership(replica->raft);
    if (told->has_begun) {
        tell_changes(replica, &told->members, now);
    } else if (has_caught_up(replica)) {
        told->has_begun = true;
        told->begun_index = (replica_is_leader(replica) ? raft_last_index : raft_get_commit)(replica->raft);
    }
    told->members = *now;
    told->index = index;
}

bool member_story_has_caught_up(const struct replica *replica)
{
    return replica->member_story->has_begun &&
           map_get_meta(replica->map)->applied_index >= replica->member_story->begun_index;
}

/* ---- lost and back ------------------------------------------------------------------------------- */

/* While this node is out of touch, and for as long after that as a member may be silent, it cannot know
 * whether others are lost. Asked only when one seems to be. */
static bool can_judge(struct replica *replica)
{
    struct member_story *told = replica->member_story;
    if (!membership_is_in_touch(replica) || replica->now_ms < replica->leader_story->unsure_until_ms) {
        told->apart_ms = replica->now_ms;
    }
    return told->apart_ms == 0 || replica->now_ms - told->apart_ms > PEER_SILENCE_MS;
}

static void follow_losses(struct replica *replica)
{
    for (uint32_t i = 0; i < replica->peers->count; i++) {
        struct peer *peer = &replica->peers->list[i];
        bool has_failed = peers_has_failed(replica, peer);
        if (has_failed == peer->loss_told || peer->standing != PEER_MEMBER || !peer->hello_known) {
            continue; /* one that has never been there cannot be lost */
        }
        if (!has_failed || can_judge(replica)) {
            tell(replica, has_failed ? "node-lost" : "node-back", peer->member.node_id);
            peer->loss_told = has_failed;
        }
    }
}

void member_story_follow(struct replica *replica)
{
    follow_changes(replica);
    follow_losses(replica);
}
