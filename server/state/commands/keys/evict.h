/* evict.h: kvd.evict, which removes keys of a cache that the leader has chosen.
 *
 * Its first argument has the version of each key (map_version_write()). The keys follow.
 * Other commands may come between the choice and this one. So a key goes only if it still has that version,
 * and its database is still a cache. That depends on the log alone.
 */
#ifndef EVICT_H
#define EVICT_H

#include "command.h"

enum { EVICT_FIRST_KEY = 2 };

/* Adds the keys that it removes to context->counts.keys_removed. */
void evict_run(struct command_context *context);

#endif
