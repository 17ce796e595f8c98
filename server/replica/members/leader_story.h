/* leader_story.h: tells how leadership went from one node to another. See leader_story.c. */
#ifndef LEADER_STORY_H
#define LEADER_STORY_H

#include "raft.h"

#include <stdbool.h>
#include <stdint.h>

struct replica;

struct leader_story {
    uint64_t leader, term; /* the last one that has committed an entry of its term; 0: none since the start */
    uint64_t sign_ms;      /* the last sign of its life */
    uint64_t looked_ms;
    uint64_t elected_term;    /* the latest one for which somebody stood because no leader was there ... */
    uint64_t handed_term;     /* ... and because the leader wanted it */
    uint64_t unsure_until_ms; /* this node stood still, and may yet have to read what happened meanwhile */
    bool nobody_led;          /* since the last sign this node has known no leader for a while */
    bool lost_told, cut_off_told;
};

/* Called before the Raft core gets the message. */
void leader_story_on_message(struct replica *replica, const struct raft_message *message);
void leader_story_follow(struct replica *replica);

#endif
