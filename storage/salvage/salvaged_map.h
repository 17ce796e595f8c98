/* salvaged_map.h: copies the sound keys of a damaged data file into a new map. The file is only read.
 *
 * A key is copied if its checksum is right, and that of each node of its tree, and their sum. The index
 * `scan` has the names of those that are missing then.
 *
 * A checksum does not show that a page is old. Only the sum over a whole database does. If that is right once
 * the damaged records are counted in, all other keys are proven. Otherwise the marks say what is known.
 */
#ifndef SALVAGED_MAP_H
#define SALVAGED_MAP_H

#include "map_loader.h"
#include "salvage_marks.h"

struct salvaged_map;

/* Takes the checkpoint before the last one, if only that can be read. STORAGE_CORRUPT: neither can.
 * STORAGE_FAILED: the file cannot be opened. */
enum storage_status salvaged_map_open(const char *directory, struct salvaged_map **map,
                                      struct storage_error *error) STORAGE_MUST_CHECK;
void salvaged_map_close(struct salvaged_map *map); /* NULL is allowed */

const struct map_meta *salvaged_map_get_meta(const struct salvaged_map *map);
/* A bit for each kind of row that is damaged, or may have been on a damaged page. */
uint32_t salvaged_map_lost_rows(const struct salvaged_map *map);

struct salvaged_copy {
    struct map_loader_options loader;
    struct map_options map; /* of the same directory */
    struct salvage_marks *marks;
    void (*progress)(void *context, const char *doing, uint64_t done, uint64_t total);
    void *context;
};

/* Makes the new map, opens it, and marks what it lacks. STORAGE_UNREADABLE: the file has not given the same
 * bytes twice. STORAGE_FULL and STORAGE_FAILED are about the new map. */
enum storage_status salvaged_map_copy(struct salvaged_map *map, const struct salvaged_copy *copy,
                                      struct map **made, struct storage_error *error) STORAGE_MUST_CHECK;

#endif
