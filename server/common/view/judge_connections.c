/* judge_connections.c: see judge_connections.h. */
#include "judge_connections.h"

#include "member_links.h"
#include "problem_list.h"
#include "votes.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

/* NULL: kvcli judges, or this node is no member yet. */
static const struct node_view_member *find_self(const struct node_view *view)
{
    const struct node_view_member *self = node_view_find_member(view, view->node_id);
    return self != NULL && self->condition != NULL ? self : NULL;
}

static const char *colon_before(const char *reason)
{
    return reason[0] != '\0' ? ": " : "";
}

static void advise_with_address(struct judgement_problem *problem, enum advice advice, uint64_t node_id,
                                const char *host, uint16_t port)
{
    char address[ADVICE_BYTES_MAX];
    (void)snprintf(address, sizeof address, strchr(host, ':') != NULL ? "[%s]:%u" : "%s:%u", host, port);
    (void)advice_format(advice, (struct advice_places){.node = node_id, .address = address}, problem->advice);
}

/* ---- the leader ---------------------------------------------------------------------------------- */

/* Those whose disks lost something vote no more: when too many have, nobody could take a replacement in. */
static bool too_few_remember(const struct node_view *view, const struct votes *votes)
{
    uint32_t forgetful = 0;
    for (uint32_t i = 0; i < view->members_count; i++) {
        forgetful += view->members[i].is_forgetful && strcmp(view->members[i].kind, "learner") != 0;
    }
    return votes->old.count < votes->old.quorum + forgetful;
}

static void judge_majority(struct judgement *judgement, const struct node_view *view)
{
    const struct votes votes = votes_count(view);
    const struct voter_group voters = votes_weaker_group(&votes);
    struct judgement_problem *problem = problem_add(
        judgement, true, "no-majority", 0,
        "Down: %" PRIu32 " of %" PRIu32 " %snode%s answer%s, %" PRIu32 " %s needed.", voters.reached,
        voters.count, voters.count < view->members_count ? "voting " : "", voters.count == 1 ? "" : "s",
        voters.reached == 1 ? "s" : "", voters.quorum, voters.quorum == 1 ? "is" : "are");
    problem_advise(problem,
                   too_few_remember(view, &votes) ? ADVICE_TOO_FEW_REMEMBER : ADVICE_REGAIN_MAJORITY);
    if (find_self(view) != NULL && view->members_count > 1) {
        problem_advise(problem_add(judgement, false, "cut-off", view->node_id,
                                   "Node %" PRIu64 " is cut off, and cannot tell whether the others run.",
                                   view->node_id),
                       ADVICE_ASK_OTHERS);
    }
}

/* What a follower sees itself is too little to call the cluster healthy. */
static bool lacks_verdict(const struct node_view *view)
{
    const struct node_view_member *leader = node_view_leader(view);
    return find_self(view) != NULL && view->heard_verdict == NULL &&
           (leader == NULL || (!leader->is_self && !leader->is_older && votes_reaches(leader)));
}

void judge_leader(struct judgement *judgement, const struct node_view *view)
{
    const struct node_view_member *follower = member_links_find_follower(view);
    const bool is_new = find_self(view) != NULL && votes_count(view).old.count == 0; /* it has just joined */
    if (!view->formed) {
        return;
    }
    if (follower != NULL) {
        struct judgement_problem *problem =
            problem_add(judgement, true, "cut-off", view->node_id,
                        "Node %" PRIu64 " is cut off from the leader, node %" PRIu64 ".", view->node_id,
                        follower->condition->leader_id);
        (void)advice_format(ADVICE_ASK_FOLLOWER, (struct advice_places){.node = follower->node_id},
                            problem->advice);
    } else if (!votes_have_majority(view) && !is_new) {
        judge_majority(judgement, view);
    } else if (view->read_error != NULL) {
        problem_advise(problem_add(judgement, true, "read-failed", view->leader_id,
                                   "A read through the leader has failed: %s.", view->read_error),
                       ADVICE_LOOK_FOR_CAUSE);
    } else if (view->leader_id == 0 && !is_new) {
        problem_advise(problem_add(judgement, !view->state_ok, "no-leader", 0,
                                   "No node leads: an election is under way."),
                       view->state_ok ? ADVICE_NONE : ADVICE_READ_LOGS);
    } else if (lacks_verdict(view)) {
        problem_advise(problem_add(judgement, false, "no-verdict", 0,
                                   "Node %" PRIu64 " has not heard from the leader how the cluster is.",
                                   view->node_id),
                       ADVICE_ASK_OTHERS);
    }
}

/* ---- links --------------------------------------------------------------------------------------- */

static void add_broken_link(struct judgement *judgement, uint64_t from_id, const struct node_view_member *to,
                            const char *reason)
{
    if (judgement_has(judgement, "node-moved", to->node_id)) {
        return;
    }
    advise_with_address(problem_add(judgement, false, "no-link", 0,
                                    "Node %" PRIu64 " cannot connect to node %" PRIu64 "%s%s.", from_id,
                                    to->node_id, colon_before(reason), reason),
                        ADVICE_OPEN_BUS_PORT, to->node_id, to->bus_host, to->bus_port);
}

void judge_links(struct judgement *judgement, const struct node_view *view, bool of_voters)
{
    for (const struct node_view_member *from = node_view_next_member(view, 0); from != NULL;
         from = node_view_next_member(view, from->node_id)) {
        for (const struct node_view_member *to = node_view_next_member(view, 0); to != NULL;
             to = node_view_next_member(view, to->node_id)) {
            const char *fault = member_links_find_fault(from, to);

            if (fault != NULL && votes_reaches(from) && votes_reaches(to) &&
                of_voters == (votes_has_vote(from) && votes_has_vote(to))) {
                add_broken_link(judgement, from->node_id, to, fault);
            }
        }
    }
    if (!of_voters && view->members_count > 1 && node_view_has_older_member(view)) {
        (void)problem_add(
            judgement, false, "links-not-checked", 0,
            "The links between the nodes were not checked: that needs kvd 0.7.0 on all of them.");
    }
}

/* ---- one member ---------------------------------------------------------------------------------- */

static void judge_following(struct judgement *judgement, const struct node_view *view,
                            const struct node_view_member *member)
{
    if (votes_is_not_following(view, member)) {
        problem_advise(problem_add(judgement, false, "not-following", member->node_id,
                                   "Node %" PRIu64 " has not confirmed that it follows the leader.",
                                   member->node_id),
                       ADVICE_READ_LOGS);
    }
}

static void judge_founder(struct judgement *judgement, const struct node_view_member *member,
                          const char *reason)
{
    const uint64_t id = member->node_id;
    if (strstr(reason, JUDGEMENT_NO_MEMBER) != NULL) {
        advise_with_address(problem_add(judgement, true, "join-needed", id,
                                        "Node %" PRIu64 " runs, and has a cluster without this node.", id),
                            ADVICE_JOIN_THIS_NODE, id, member->bus_host, member->bus_port);
    } else {
        problem_advise(problem_add(judgement, false, "node-awaited", id,
                                   "Node %" PRIu64 " is not there yet%s%s.", id, colon_before(reason),
                                   reason),
                       ADVICE_START_FOUNDER);
    }
}

/* It runs, and this node does not hear it. If nothing is wrong with the way there, it is the way back. */
static void judge_unheard(struct judgement *judgement, const struct node_view *view,
                          const struct node_view_member *member, const char *reason)
{
    const struct node_view_member *self = find_self(view);
    if (self == NULL || member_links_find_fault(self, member) != NULL) {
        add_broken_link(judgement, view->node_id, member, reason);
    } else {
        add_broken_link(judgement, member->node_id, self, MEMBER_LINKS_SILENT);
    }
}

static void judge_absent(struct judgement *judgement, const struct node_view *view,
                         const struct node_view_member *member, const char *reason)
{
    const uint64_t id = member->node_id;
    if (votes_is_up(view, member)) {
        judge_unheard(judgement, view, member, reason);
    } else if (!member->disk_known) {
        problem_advise(problem_add(judgement, false, "node-awaited", id,
                                   "Node %" PRIu64 " was added, and has not come yet%s%s.", id,
                                   colon_before(reason), reason),
                       ADVICE_START_ADDED);
    } else {
        problem_advise(problem_add(judgement, false, "node-lost", id, "Node %" PRIu64 " %s%s%s.", id,
                                   member->is_refused ? "is not accepted" : "does not answer",
                                   colon_before(reason), reason),
                       member->is_refused
                           ? (votes_have_majority(view) ? ADVICE_MEND_REFUSAL : ADVICE_READ_LOGS)
                       : member->is_standby        ? ADVICE_REACH_STANDBY
                       : votes_have_majority(view) ? ADVICE_START_OR_REPLACE
                                                   : ADVICE_START_AGAIN);
    }
}

/* That alone proves no move: a name, or a forwarded port, may lead there. */
static bool listens_elsewhere(const struct node_view_member *member)
{
    const struct member_condition *told = member->condition;
    return member->only_calls && told->bus_host[0] != '\0' &&
           (told->bus_port != member->bus_port || strcmp(told->bus_host, member->bus_host) != 0);
}

void judge_presence(struct judgement *judgement, const struct node_view *view,
                    const struct node_view_member *member)
{
    const char *reason = member->bus_problem != NULL ? member->bus_problem : "";
    if ((view->formed && strcmp(member->kind, "none") == 0) || member->repair == NODE_VIEW_WAITING ||
        member->repair == NODE_VIEW_REJOINING) {
        return;
    }
    if (listens_elsewhere(member)) {
        advise_with_address(
            problem_add(judgement, false, "node-moved", member->node_id,
                        "Node %" PRIu64
                        " runs, but cannot be reached, and listens at another address than the members know.",
                        member->node_id),
            ADVICE_SET_ADDRESS, member->node_id, member->condition->bus_host, member->condition->bus_port);
    } else if (votes_reaches(member)) {
        judge_following(judgement, view, member);
    } else if (!view->formed) {
        judge_founder(judgement, member, reason);
    } else if (!member_links_is_forgetful(view, member)) { /* starting such a node again is no help */
        judge_absent(judgement, view, member, reason);
    }
}
