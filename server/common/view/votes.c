/* votes.c: see votes.h. */
#include "votes.h"

#include <string.h>

bool votes_reaches(const struct node_view_member *member)
{
    return member->is_self || (member->connected && !member->has_failed);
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

uint32_t votes_can_lose(const struct node_view *node)
{
    const struct votes votes = votes_count(node);
    const int margin = votes_margin(&votes);
    return node->leader_id == 0 || margin < 0 ? 0 : (uint32_t)margin;
}
