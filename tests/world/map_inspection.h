/* map_inspection.h: what tests ask of a map, past its interface. */
#ifndef MAP_INSPECTION_H
#define MAP_INSPECTION_H

#include "map.h"

/* Recomputes key count and digest from the whole content, to be compared with map_get_meta(). Breaks the map
 * if it finds damage. */
void map_recount(struct map *map, uint64_t *key_count, uint64_t *digest);

/* A record in LMDB has a wrong checksum, even one that a later write hides. The map stays as it is. */
bool map_has_damaged_record(struct map *map);

/* Between entries. Every node belongs to the root of one key or to a dead tree, no key has a dead tree, and
 * each root has the sum of the hashes of its nodes. NULL, or what is wrong. A draft does not count. */
const char *map_check_trees(struct map *map);

/* Nodes in LMDB as of the last checkpoint, dead ones included. */
uint64_t map_stored_nodes(const struct map *map);

/* Between map_begin_entry() and map_end_entry()? */
bool map_is_in_entry(const struct map *map);

/* A value that a scan shows, with its bytes even if they are compressed. */
struct map_value map_whole_value(struct map *map, unsigned database, const uint8_t *key, size_t key_size,
                                 const struct map_value *shown);

#endif
