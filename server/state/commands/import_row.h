/* import_row.h: what the cluster knows of an import. It is the map's row MAP_ROW_IMPORT, so a FLUSHALL of the
 * source does not remove it.
 *
 *   u8 enum import_state | u64 number of errors | u64 imports that have ended | items (node_bytes.h)
 *
 * An item is a source and its position. One without a source is the text of an error.
 */
#ifndef IMPORT_ROW_H
#define IMPORT_ROW_H

#include "import_state.h"
#include "map.h"
#include "node_bytes.h"

enum {
    IMPORT_SOURCES_MAX = 4096,
    IMPORT_SOURCE_BYTES_MAX = 512,
    IMPORT_POSITION_BYTES_MAX = 256,
    IMPORT_KEPT_ERRORS_MAX = 16,
};

#define ERROR_IMPORT_FOLLOWS                                                                                 \
    "READONLY kvd takes no writes during a migration. It ends with kvcli switch or kvcli import --abort."

/* `map` may be NULL: the node has none yet. */
static inline struct map_row import_row_get(const struct map *map)
{
    return map == NULL ? (struct map_row){0} : map_get_row(map, MAP_ROW_IMPORT);
}

static inline enum import_state import_row_state(const struct map *map)
{
    const struct map_row row = import_row_get(map);
    return row.size == 0 || row.bytes[0] > IMPORT_FOLLOWING ? IMPORT_CLOSED : (enum import_state)row.bytes[0];
}

static inline bool import_row_follows(const struct map *map)
{
    return import_row_state(map) == IMPORT_FOLLOWING;
}

uint64_t import_row_ended_count(const struct map *map);
uint64_t import_row_errors_count(const struct map *map);
/* *at is 0 at first. The item is borrowed until the row changes. */
bool import_row_next(const struct map *map, size_t *at, struct item *item);
size_t import_row_count(const struct map *map, bool of_errors);
/* Empty if it has none. */
struct argument import_row_position(const struct map *map, struct argument source);

/* Positions and errors stay until the next import begins. */
void import_row_set_state(struct map *map, enum import_state state);
void import_row_set_position(struct map *map, struct argument source, struct argument position);
void import_row_add_error(struct map *map, struct argument text);

#endif
