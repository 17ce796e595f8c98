/* votes.h: how many members with a vote one node reaches, and whether they are a majority. Pure. */
#ifndef VOTES_H
#define VOTES_H

#include "node_view.h"

#include <stdbool.h>
#include <stdint.h>

struct voter_group {
    uint32_t count, reached;
    uint32_t quorum; /* so many have to answer */
};

/* While voters change, the old ones and the new ones each need a majority. At other times both are equal. */
struct votes {
    struct voter_group old, new;
};

/* The member answers, as far as this node can tell. */
bool votes_reaches(const struct node_view_member *member);
/* It runs, as far as this node or any other member hears. */
bool votes_is_up(const struct node_view *view, const struct node_view_member *member);
/* Only a leader knows that. */
bool votes_is_not_following(const struct node_view *view, const struct node_view_member *member);
bool votes_has_vote(const struct node_view_member *member);
struct votes votes_count(const struct node_view *node);
/* The group that can spare fewer voters. */
struct voter_group votes_weaker_group(const struct votes *votes);
/* How many more may go until there is no majority; negative: so many have to come back. */
int votes_margin(const struct votes *votes);
/* A majority answers, or at least follows a leader, as far as is known. */
bool votes_have_majority(const struct node_view *node);
/* How many more nodes may fail until nothing can be written. */
uint32_t votes_can_lose(const struct node_view *node);

#endif
