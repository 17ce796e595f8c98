/* commands_import.h: IMPORT, the server's part of kvcli import.
 *
 * A *step* is a transaction that begins with IMPORT STEP source from to. It runs only if the source is at
 * `from`, and moves it to `to`. So it counts once, however often it is sent.
 */
#ifndef COMMANDS_IMPORT_H
#define COMMANDS_IMPORT_H

#include "command_call.h"

bool import_is_step(const struct command_call *call);
/* Why that IMPORT STEP cannot run now. NULL: it can. */
const char *import_refuses_step(const struct map *map, const struct command_call *step);
/* True: the reply to this command of a step is an error, which the map has now. */
bool import_maybe_keep_error(struct map *map, const struct command_call *call,
                             const struct byte_buffer *reply);

#endif
