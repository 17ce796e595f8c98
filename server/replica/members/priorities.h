/* priorities.h: the lead goes to the voter with the highest leader-priority. See priorities.c. */
#ifndef PRIORITIES_H
#define PRIORITIES_H

#include "bus_message.h"
#include "node_view.h"

#include <stdbool.h>
#include <stdint.h>

struct replica;

struct priorities {
    uint64_t look_ms;     /* of the next look */
    uint64_t look_commit; /* what was committed at the last one */
    uint64_t unfit_ms;    /* when this node was last not fit to lead */
    uint64_t leader;      /* the last one known, or the one that this node hands over to; 0: none yet */
    uint64_t term, led_since_ms; /* of the last leader known */
    uint64_t chosen_term;        /* as in struct bus_priority */
    uint64_t told_priority;      /* in the last vitals */
};

/* In every turn. It needs no turn of its own: heartbeats bring enough of them. `disk_hangs`: reads of the map
 * get no answer. */
void priorities_tick(struct replica *replica, bool disk_hangs);
/* Fills in what this node says in the vitals that it sends now. */
void priorities_tell_own(struct replica *replica, struct bus_priority *own);
/* What a member has said in its vitals. */
void priorities_on_vitals(struct replica *replica, uint64_t node_id, const struct bus_priority *said);
/* Right after that: hands over to this member, if it is preferred and has waited for long enough. */
void priorities_maybe_hand_over(struct replica *replica, uint64_t node_id);
/* An operator has made this leader begin a transfer. */
void priorities_note_transfer(struct replica *replica);
/* For a leader that has to go: the voter of the highest priority that has been fit for its delay. The lead
 * moves anyway, so one that is fit now is the next best.
 * RAFT_NODE_NONE: there is none with a priority above 0. */
uint64_t priorities_find_successor(const struct replica *replica);
/* Begins to hand over to that one. False: there is none, or it cannot take over. */
bool priorities_hand_over_to_successor(struct replica *replica);
void priorities_fill_view(const struct replica *replica, struct node_view *view);

#endif
