/* votes.c: see votes.h. */
#include "votes.h"

#include "member_links.h"

#include <string.h>

bool votes_reaches(const struct node_view_member *member)
{
    /* A follower serves on until it starts an election, so a leader that is late still counts. */
    return member->is_self ||
           (member->connected && !member->has_failed && (member->is_leader || !member->is_late));
}

bool votes_is_up(const struct node_view *view, const struct node_view_member *member)
{
    return (votes_reaches(member) && !member->is_late) || member->only_calls ||
           member_links_others_hear(view, member);
}

bool votes_has_vote(const struct node_view_member *member)
{
    return strcmp(member->kind, "voter") == 0 || strcmp(member->kind, "outgoing") == 0;
}

bool votes_is_not_following(const struct node_view *view, const struct node_view_member *member)
{
    const struct node_view_member *leader = node_view_leader(view);
    const struct member_condition *told = member->condition;

    return leader != NULL && leader->is_self && leader->condition != NULL && !member->is_older &&
           (told == NULL || told->leader_id != view->leader_id || told->term != view->term);
}

struct votes votes_count(const struct node_view *node)
{
    struct votes votes = {0};
    for (uint32_t i = 0; i < node->members_count; i++) {
        const struct node_view_member *member = &node->members[i];
        const bool votes_still = strcmp(member->kind, "voter") == 0;
        const bool votes_yet = strcmp(member->kind, "outgoing") == 0;
        const bool is_there = votes_reaches(member);
        votes.voters += votes_still;
        votes.reached += votes_still && is_there;
        votes.all_voters += votes_still || votes_yet;
        votes.reached_all += (votes_still || votes_yet) && is_there;
    }
    return votes;
}

uint32_t votes_quorum(const struct votes *votes)
{
    return votes->all_voters / 2 + 1;
}

int votes_margin(const struct votes *votes)
{
    const int of_new = (int)votes->reached - (int)(votes->voters / 2 + 1);
    const int of_all = (int)votes->reached_all - (int)votes_quorum(votes);
    return of_new < of_all ? of_new : of_all;
}

bool votes_have_majority(const struct node_view *node)
{
    const struct votes votes = votes_count(node);
    return node->leader_id != 0 || votes_margin(&votes) >= 0;
}

/* Pairs of voters that answer, and are not connected in both directions. */
static int count_broken_links(const struct node_view *node)
{
    int count = 0;

    for (const struct node_view_member *one = node->members; one < node->members + node->members_count;
         one++) {
        for (const struct node_view_member *other = node->members; other < one; other++) {
            count +=
                votes_has_vote(one) && votes_has_vote(other) && votes_reaches(one) && votes_reaches(other) &&
                (member_links_find_fault(one, other) != NULL || member_links_find_fault(other, one) != NULL);
        }
    }
    return count;
}

/* They answer, but a majority that needs them commits nothing. */
static int count_unable(const struct node_view *node)
{
    int count = 0;

    for (const struct node_view_member *one = node->members; one < node->members + node->members_count;
         one++) {
        count += votes_has_vote(one) && votes_reaches(one) &&
                 (one->vitals.stalled_ms >= NODE_VIEW_STALLED_MS || node_view_is_loading(one) ||
                  votes_is_not_following(node, one));
    }
    return count;
}

/* Without one end of each broken link, the rest are all connected. So at least this many may fail. */
uint32_t votes_can_lose(const struct node_view *node)
{
    const struct votes votes = votes_count(node);
    const int margin = votes_margin(&votes) - count_broken_links(node) - count_unable(node);
    return node->leader_id == 0 || margin < 0 ? 0 : (uint32_t)margin;
}
