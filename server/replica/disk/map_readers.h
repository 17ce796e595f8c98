/* map_readers.h: counts the streams that read a map. A stream may last longer than its map is the live one. A
 * map is closed when it is not live and no stream reads it.
 */
#ifndef MAP_READERS_H
#define MAP_READERS_H

#include "map.h"

#include <stdbool.h>
#include <stdint.h>

struct replica;

enum { MAPS_RETIRED_MAX = 4 };

struct map_readers {
    struct {
        struct map *map;
        uint32_t count;  /* streams that read it */
        bool is_retired; /* it is not the live map any more */
    } list[MAPS_RETIRED_MAX + 1];
};

/* A stream of the live map begins. */
void map_readers_add(struct replica *replica);
void map_readers_remove(struct replica *replica, const struct map *map);
/* Does a stream read it? */
bool map_readers_has(const struct replica *replica, const struct map *map);
/* False: too many former maps are still being read, so the live one cannot be replaced now. */
bool map_readers_can_retire(const struct replica *replica);
void map_readers_retire(struct replica *replica);

#endif
