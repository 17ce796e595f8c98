/* leader_story.c: tells how leadership went from one node to another, by what this node sees of it.
 *
 * A new leader counts from its first committed entry on: only then can clients write again. For the time
 * without writes, the last sign of life of the former leader is the honest beginning. What it has committed
 * after that, it has committed without this node; and it may have lived on for a heartbeat interval. So the
 * true time is hardly ever longer, and shorter by a heartbeat interval at most. Clients that have to find the
 * new leader first notice a little more.
 *
 * That a leader is lost is told when somebody stands for election, for a majority has to agree that there is
 * none. So the broken connection of one node is no news. And a node that hears of no majority tells nothing
 * of the others but that it lost them: it cannot know whether they have failed. What happened meanwhile, they
 * tell.
 */
#include "leader_story.h"

#include "history.h"
#include "membership.h"
#include "replica_state.h"
#include "story.h"

#include <inttypes.h>

void leader_story_on_message(struct replica *replica, const struct raft_message *message)
{
    struct leader_story *seen = replica->leader_story;
    if (message->type == RAFT_MESSAGE_TIMEOUT_NOW) {
        seen->handed_term = message->term + 1;
    } else if (message->type == RAFT_MESSAGE_VOTE && message->term > raft_get_term(replica->raft)) {
        *(message->force ? &seen->handed_term : &seen->elected_term) = message->term;
    }
}

/* This node itself stands for election, or lets another one. */
static void look_at_own_part(struct replica *replica)
{
    struct leader_story *seen = replica->leader_story;
    uint64_t term = raft_get_term(replica->raft);
    if (raft_transferee(replica->raft) != RAFT_NODE_NONE) {
        seen->handed_term = term + 1;
    } else if (raft_get_role(replica->raft) == RAFT_CANDIDATE && term != seen->handed_term) {
        seen->elected_term = term;
    }
}

static bool has_committed_in(const struct replica *replica, uint64_t term)
{
    uint64_t committed;
    return raft_get_entry_term(replica->raft, raft_get_commit(replica->raft), &committed) &&
           committed == term;
}

static void tell_of(struct replica *replica, const char *kind, uint64_t node)
{
    story_tell(replica, (struct node_view_happening){.kind = kind, .node = node});
}

static void tell_cut_off(struct replica *replica)
{
    if (!replica->leader_story->cut_off_told) {
        tell_of(replica, "cut-off", replica->options.node_id);
        replica->leader_story->cut_off_told = true;
    }
}

static void tell_lost(struct replica *replica)
{
    if (!replica->leader_story->lost_told) {
        tell_of(replica, "leader-lost", replica->leader_story->leader);
        replica->leader_story->lost_told = true;
    }
}

/* The leader gave its place away, and was there until then. Who has no vote was not told so. But while a
 * leader is heard, nobody else can be elected against its will. */
static bool was_handed_over(const struct replica *replica, uint64_t leader, uint64_t term)
{
    const struct leader_story *seen = replica->leader_story;
    bool is_heard = !seen->nobody_led && leader != seen->leader &&
                    replica->now_ms - seen->sign_ms < replica->options.election_timeout_ms;
    return seen->handed_term == term || (seen->elected_term != term && is_heard);
}

/* It stood still, and may not have read yet what happened meanwhile. */
static bool is_behind(const struct replica *replica)
{
    return replica->now_ms < replica->leader_story->unsure_until_ms;
}

static void tell_of_new_leader(struct replica *replica, uint64_t leader, uint64_t term)
{
    struct leader_story *seen = replica->leader_story;
    struct node_view_happening change = {.kind = "failover", .from = seen->leader, .to = leader};
    if (seen->leader == RAFT_NODE_NONE) {
        return; /* the first one since this node was started */
    }
    if (!seen->cut_off_told && !seen->lost_told && was_handed_over(replica, leader, term)) {
        change.kind = "leader-changed";
        story_tell(replica, change);
        return;
    }
    bool lost_its_place = seen->leader == replica->options.node_id && leader != seen->leader;
    if (seen->cut_off_told || is_behind(replica) || lost_its_place) {
        tell_cut_off(replica);
        tell_of(replica, "cut-off-ended", replica->options.node_id);
        return;
    }
    tell_lost(replica);
    change.without_writes_ms = replica->now_ms - seen->sign_ms;
    story_tell(replica, change);
    replica_log(replica, REPLICA_LOG_INFO, "failover",
                "from=%" PRIu64 " to=%" PRIu64 " without_writes_ms=%" PRIu64, change.from, change.to,
                change.without_writes_ms);
}

static void note_that_nobody_leads(struct replica *replica)
{
    struct leader_story *seen = replica->leader_story;
    if (raft_leader(replica->raft) == RAFT_NODE_NONE && !seen->nobody_led) {
        seen->nobody_led = true;
        if (seen->leader == replica->options.node_id && seen->term == raft_get_term(replica->raft)) {
            /* It gave up, for it had heard of no majority for so long. */
            seen->sign_ms -= replica->options.election_timeout_ms;
        }
    }
    if (seen->leader == RAFT_NODE_NONE || seen->cut_off_told) {
        return;
    }
    bool is_elected = seen->elected_term > seen->term && seen->elected_term != seen->handed_term;
    if (!membership_is_in_touch(replica)) {
        tell_cut_off(replica);
    } else if (is_elected && !is_behind(replica) && seen->leader != replica->options.node_id) {
        tell_lost(replica);
    }
}

void leader_story_follow(struct replica *replica)
{
    struct leader_story *seen = replica->leader_story;
    uint64_t leader = raft_leader(replica->raft), term = raft_get_term(replica->raft);
    uint64_t timeout_ms = replica->options.election_timeout_ms;
    /* It looks once a second at least, if it can. */
    if (seen->looked_ms != 0 && replica->now_ms - seen->looked_ms > HISTORY_SECOND_MS + timeout_ms) {
        seen->unsure_until_ms = replica->now_ms + timeout_ms;
    }
    seen->looked_ms = replica->now_ms;
    look_at_own_part(replica);
    bool is_new = leader != seen->leader || term != seen->term;
    if (leader == RAFT_NODE_NONE || (is_new && !has_committed_in(replica, term))) {
        note_that_nobody_leads(replica);
        return;
    }
    if (is_new) {
        tell_of_new_leader(replica, leader, term);
    } else if (seen->cut_off_told) {
        tell_of(replica, "cut-off-ended", replica->options.node_id);
    }
    seen->leader = leader;
    seen->term = term;
    seen->sign_ms =
        leader == replica->options.node_id ? replica->now_ms : raft_leader_contact_ms(replica->raft);
    seen->nobody_led = seen->lost_told = seen->cut_off_told = false;
}
