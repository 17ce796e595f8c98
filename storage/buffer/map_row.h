/* map_row.h: the memory of a row that the map keeps beside the keys (struct map_row).
 *
 * It grows at its end only. So the map and a checkpoint can share it: the checkpoint goes on seeing as much
 * as there was when it began, while the map adds to it.
 */
#ifndef MAP_ROW_H
#define MAP_ROW_H

#include "map_meta.h"

#include <stdbool.h>

struct map_row_memory;

struct map_row_share {
    struct map_row_memory *memory; /* NULL: there are no bytes */
    size_t size;                   /* of what this owner sees */
    uint64_t begun_index;
    bool has_changed; /* since the last freeze; of a checkpoint: it is to be written */
};

struct map_row map_row_get(const struct map_row_share *share);
/* Only the newest owner may call it. */
void map_row_append(struct map_row_share *share, const uint8_t *bytes, size_t size);
/* Returns where the caller writes these bytes, which are at least one. */
uint8_t *map_row_extend(struct map_row_share *share, size_t size);
struct map_row_share map_row_share(const struct map_row_share *share);
void map_row_release(struct map_row_share *share);

#endif
