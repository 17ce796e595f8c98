/* look_ahead.h: while data is cold, the pages of the next committed commands are read together.
 *
 * A disk answers 32 reads about as fast as one. The next commands are known, also those of later entries. So
 * their keys are looked up before their turn, and all pages that are missing are read at once.
 *
 * Which nodes of a collection's tree a command needs, only the command knows. So it is tried on a draft of
 * the map (map.h), and stops at the first page that is missing. When these pages are read, it is tried again.
 * Each try sees the map as it is now, and its draft is dropped at once. Only time depends on all this.
 */
#ifndef LOOK_AHEAD_H
#define LOOK_AHEAD_H

#include "raft.h"
#include "skip_rule.h"

struct replica;

enum { LOOK_AHEAD_COMMANDS = 256, LOOK_AHEAD_ENTRY_BYTES_MAX = 1024 * 1024 };

struct look_ahead {
    struct skip_place end; /* of the commands that were looked at */
    uint64_t misses_count; /* of the task that applies, after the last look or pause */
    /* A draft doubles the work of a command. That pays only while keys alone do not find all pages. */
    bool has_drafts, wants_drafts; /* the last look, and the next one */
    uint64_t rests_count; /* of commands that get no draft, because the last drafts have found too little */
    const struct raft_entry *given; /* without Raft: the entries that come, in order */
    uint32_t given_count;
};

/* Within an entry, before its next command. It may pause the task that applies. */
void look_ahead_run(struct replica *replica);

/* Pages were missing a moment ago. */
bool look_ahead_is_wanted(const struct replica *replica);
/* After a command that has paused. */
void look_ahead_note_pause(struct replica *replica);

static inline bool look_ahead_is_due(const struct look_ahead *ahead, struct skip_place next)
{
    return next.index > ahead->end.index ||
           (next.index == ahead->end.index && next.number >= ahead->end.number);
}

#endif
