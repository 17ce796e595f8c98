/* feeding.h: brings the changes of commands into feeds, and keeps other writes away from feeds.
 *
 * The keys that a command changes are gathered, and appended when it has ended, each once. That happens below
 * the session, so a script's draft does the same as its log entry.
 */
#ifndef FEEDING_H
#define FEEDING_H

#include "key_events.h"

/* Sets events->feeds, by whether the map has any. */
void feeding_follow(struct key_events *events, const struct map *map);
/* For who has changed keys outside of command_run(). */
void feeding_append(const struct command_context *context);

#endif
