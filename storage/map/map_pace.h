/* map_pace.h: the calls by which commands and their owners pause and stop a task. See map_task.h. */
#ifndef MAP_PACE_H
#define MAP_PACE_H

#include "map_task.h"

struct map;

/* Returns the task before it. NULL: nothing pauses, and lookups block. */
struct map_task *map_set_task(struct map *map, struct map_task *task);
void map_make_task_quick(struct map *map);
bool map_task_is_stopped(const struct map *map);
void map_abandon_task(struct map *map);

/* For the reports of long work. */
const struct pace *map_pace(const struct map *map);
/* The caller holds nothing of the map, so others may have their turn. False: as pace_note(). */
bool map_yield(struct map *map);
/* The same, but the task pauses in any case, unless it has stopped. */
void map_pause(struct map *map);

#endif
