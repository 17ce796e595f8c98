/* map_view.h: the map as it was at one moment, for reads that take long.
 *
 * A view copies no data. It keeps the read transaction and the tables of its moment, and the active table
 * keeps old entries beside new ones (write_buffer.h). So writes and checkpoints go on, and bytes that are
 * borrowed from a view stay valid until it is closed. Meanwhile LMDB cannot reuse the pages that it sees.
 *
 * All calls belong to the map's thread. Views are closed before their map.
 */
#ifndef MAP_VIEW_H
#define MAP_VIEW_H

#include "map.h"

struct map_view;

/* Between two commands, and not in a draft. */
struct map_view *map_view_open(struct map *map);
void map_view_close(struct map_view *view);

/* Returns a map for lookups, walks and scans, always the same one. No other may be used until it is left. */
struct map *map_view_enter(struct map_view *view);
void map_view_leave(struct map_view *view);

/* By how much the data file has grown since it was opened. */
uint64_t map_view_growth_bytes(const struct map_view *view);
/* Views keep too many read transactions, or more memory than this and than a few full tables. */
bool map_views_keep_too_much(const struct map *map, uint64_t bytes_max);

#endif
