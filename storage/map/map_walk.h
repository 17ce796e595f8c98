/* map_walk.h: all keys that begin alike, in one call. For KEYS.
 *
 * map_scan() goes in the order of hashes: it can stop anywhere and go on later, but takes more than a
 * microsecond for each key. This walk goes through LMDB in the order of keys, ten times as fast (measured),
 * and looks only at those that begin as asked for. It keeps to map_pace().
 */
#ifndef MAP_WALK_H
#define MAP_WALK_H

#include "map.h"

struct map_walk {
    unsigned database;
    const uint8_t *prefix; /* NULL: none */
    size_t prefix_size;
    /* Asked for each key; the value is looked at only if it is true. */
    bool (*wants)(void *context, const uint8_t *key, size_t key_size);
    /* Borrowed, and must not change the map. Large values are not checked against disk rot (map_scan()). */
    void (*visit)(void *context, const uint8_t *key, size_t key_size, const struct map_value *value);
    void *context;
};

/* Each key once, in no order that means anything. False: it was given up.
 */
bool map_walk_keys(struct map *map, const struct map_walk *walk);

#endif
