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

#include "application.h"

struct replica;

enum { LOOK_AHEAD_COMMANDS = 256, LOOK_AHEAD_ENTRY_BYTES_MAX = 1024 * 1024 };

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
