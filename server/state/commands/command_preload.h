/* command_preload.h: while data is cold, the keys of the next commands are read from the disk together
 * (map_pages.h). */
#ifndef COMMAND_PRELOAD_H
#define COMMAND_PRELOAD_H

#include "command_call.h"

enum { COMMAND_PRELOAD_STEP = 32 }; /* commands */

/* Adds the missing pages of the command's keys to the map's waiter. False: it takes no more. */
bool command_preload(struct map *map, const struct command_call *call);

#endif
