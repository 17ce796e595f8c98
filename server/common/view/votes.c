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

static bool is_old_voter(const struct node_view_member *member)
{
    return votes_has_vote(member) && !member->is_incoming;
}

static bool is_new_voter(const struct node_view_member *member)
{
    return strcmp(member->kind, "voter") == 0;
}

static struct voter_group count_group(const struct node_view *node,
                                      bool (*belongs)(const struct node_view_member *member))
{
    struct voter_group group = {0};
    for (uint32_t i = 0; i < node->members_count; i++) {
        const struct node_view_member *member = &node->members[i];
        group.count += belongs(member);
        group.reached += belongs(member) && votes_reaches(member);
    }
    group.quorum = group.count / 2 + 1;
    return group;
}

struct votes votes_count(const struct node_view *node)
{
    return (struct votes){.old = count_group(node, is_old_voter), .new = count_group(node, is_new_voter)};
}

static int margin_of(struct voter_group group)
{
    return (int)group.reached - (int)group.quorum;
}

struct voter_group votes_weaker_group(const struct votes *votes)
{
    return margin_of(votes->new) < margin_of(votes->old) ? votes->new : votes->old;
}

int votes_margin(const struct votes *votes)
{
    return margin_of(votes_weaker_group(votes));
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
