/* small_nodes.c: for build/kvd-small-nodes, whose trees have nodes of 64 bytes, and whose documents have
 * pieces of that size. The linker sends calls of map_open() here. */
#include "map.h"

enum storage_status open_real(const struct map_options *options, struct map **map,
                              struct storage_error *error) __asm__("__real_map_open");
enum storage_status open_small(const struct map_options *options, struct map **map,
                               struct storage_error *error) __asm__("__wrap_map_open");

enum storage_status open_small(const struct map_options *options, struct map **map,
                               struct storage_error *error)
{
    struct map_options small = *options;
    small.node_bytes = 64;
    return open_real(&small, map, error);
}
