/* map_sizes.h: sizes from which the cost of a write is guessed before it is applied. */
#ifndef MAP_SIZES_H
#define MAP_SIZES_H

#include "map.h"

/* Bytes of all values of more than a few KiB that a change could copy: those in LMDB and in the frozen table.
 * O(1). */
uint64_t map_large_values_bytes(const struct map *map);

/* Bytes of all nodes of trees that have more than a few KiB, because an element is so large. O(1). */
uint64_t map_large_nodes_bytes(const struct map *map);

/* Bytes of the pages that the nodes of all trees have on the disk. O(1). */
uint64_t map_nodes_bytes(const struct map *map);

/* No key that only the disk has can be larger, even uncompressed. O(1). */
uint64_t map_used_bytes(const struct map *map);

/* Memory that the draft takes. */
uint64_t map_draft_bytes(const struct map *map);
/* The most that its changes would add to a checkpoint, in bytes on the disk. */
uint64_t map_draft_disk_bytes(const struct map *map);

uint64_t map_page_bytes(const struct map *map);
/* Snapshots or views read the file, so a checkpoint cannot use all pages that are free. */
bool map_has_readers(const struct map *map);

/* A request may name a million keys, and the loop cannot pause while it looks at their sizes. So it may look
 * at MAP_GUESSES_MAX of them in each turn. The others count as not in memory. */
enum { MAP_GUESSES_MAX = 32 * 1024 };
void map_renew_guesses(struct map *map);
bool map_take_guess(struct map *map); /* false: none is left */

#endif
