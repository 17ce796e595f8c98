/* map_copy_cost.h: how much a change of a key will copy into memory, before it is applied.
 *
 * An EXPIRE has 40 bytes in the log, but copies a value of up to 8 MiB from the disk into the write buffer.
 * Whoever puts commands into an entry has to know.
 */
#ifndef MAP_COPY_COST_H
#define MAP_COPY_COST_H

#include "map.h"

/* Bytes of all values of more than a few KiB that a change could copy: those in LMDB and in the frozen table.
 * O(1). */
uint64_t map_large_values_bytes(const struct map *map);

/* Bytes of all nodes of trees that have more than a few KiB, because an element is so large. O(1). */
uint64_t map_large_nodes_bytes(const struct map *map);

/* Of all pages that are in use: no key that only the disk has can be larger. O(1). */
uint64_t map_used_bytes(const struct map *map);

/* Memory that the draft takes. */
uint64_t map_draft_bytes(const struct map *map);

/* A request may name a million keys, and the loop cannot pause while it looks at their sizes. So it may look
 * at MAP_GUESSES_MAX of them in each turn. Beyond that, "only the disk knows". */
enum { MAP_GUESSES_MAX = 32 * 1024 };
void map_renew_guesses(struct map *map);
bool map_take_guess(struct map *map); /* false: none is left. The functions below call it */

/* Bytes of this key's value that a change copies into the active table: 0 if it is there already, or if there
 * is no such key. Of a tree only the root counts. False: only the disk knows; these calls never wait. */
bool map_copy_cost(struct map *map, unsigned database, const uint8_t *key, size_t key_size, uint64_t *bytes);

/* Bytes of this key's value, which a copy under another key takes: of a tree, those of all its items. 0 if
 * there is no such key. False: as above. */
bool map_value_size(struct map *map, unsigned database, const uint8_t *key, size_t key_size, uint64_t *bytes);
/* The same without the elements of a tree: what a command reads or copies that is not for collections. */
bool map_record_size(struct map *map, unsigned database, const uint8_t *key, size_t key_size,
                     uint64_t *bytes);

#endif
