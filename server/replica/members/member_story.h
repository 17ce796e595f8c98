/* member_story.h: tells who came, left, was lost and came back. See member_story.c. */
#ifndef MEMBER_STORY_H
#define MEMBER_STORY_H

#include "raft.h"

#include <stdbool.h>
#include <stdint.h>

struct replica;

struct member_story {
    bool has_begun;
    uint64_t begun_index; /* the cluster had come no further by then */
    uint64_t index;       /* of the entry that set `members` */
    struct raft_membership members;
    uint64_t apart_ms; /* when this node was seen to be out of touch last */
};

void member_story_follow(struct replica *replica);
/* This node has applied all that the cluster had when the node started. */
bool member_story_has_caught_up(const struct replica *replica);

#endif
