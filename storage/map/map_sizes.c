/* map_sizes.c: see map_sizes.h. */
#include "map_sizes.h"

#include "map_internal.h"
#include "minimum.h"

uint64_t map_large_values_bytes(const struct map *map)
{
    uint64_t bytes = 0;
    for (unsigned i = 0; i < map->used_count; i++) {
        const struct map_part *part = map->used[i];
        const struct write_buffer *frozen = map_visible_frozen(part);
        if (!map_hides_store(map, part)) {
            const unsigned number = map_part_number(map, part);
            bytes +=
                (map->store->parts[number].large_value_pages + map->store->reading.saved.of_parts[number]) *
                map->store->page_bytes;
        }
        bytes += frozen == NULL ? 0 : frozen->outside_bytes;
    }
    return bytes;
}

static uint64_t large_nodes_of(const struct write_buffer *table)
{
    return table == NULL || table->nodes == NULL ? 0 : table->nodes->large_bytes + table->nodes->piece_bytes;
}

uint64_t map_large_nodes_bytes(const struct map *map)
{
    uint64_t bytes =
        (map->store->nodes.large_value_pages + map->store->reading.saved.of_nodes) * map->store->page_bytes;
    for (unsigned i = 0; i < map->used_count; i++) {
        bytes += large_nodes_of(map->used[i]->active) + large_nodes_of(map->used[i]->frozen);
    }
    return bytes;
}

uint64_t map_nodes_bytes(const struct map *map)
{
    return (map->store->nodes.leaves + map->store->nodes.large_value_pages) * map->store->page_bytes;
}

uint64_t map_used_bytes(const struct map *map)
{
    return max_u64(map->store->reading.used_bytes, map_stored_bytes(map));
}

uint64_t map_draft_bytes(const struct map *map)
{
    uint64_t bytes = 0;
    for (unsigned i = 0; i < map->used_count; i++) {
        bytes += map->used[i]->draft == NULL ? 0 : write_buffer_filled_bytes(map->used[i]->draft);
    }
    return bytes;
}

uint64_t map_draft_disk_bytes(const struct map *map)
{
    static const struct map_row_share NO_ROWS[MAP_ROWS_COUNT];
    const struct write_buffer *tables[MAP_DATABASES] = {NULL};
    const uint64_t without = map_store_need(map->store, tables, NO_ROWS).pages;
    for (unsigned i = 0; i < map->used_count; i++) {
        tables[map_part_number(map, map->used[i])] = map->used[i]->draft;
    }
    return (max_u64(map_store_need(map->store, tables, NO_ROWS).pages, without) - without) *
           map_page_bytes(map);
}

uint64_t map_page_bytes(const struct map *map)
{
    return map->store->page_bytes;
}

bool map_has_readers(const struct map *map)
{
    return atomic_load(&map->store->snapshots_count) > 0;
}

void map_renew_guesses(struct map *map)
{
    map->guesses_count = 0;
}

bool map_take_guess(struct map *map)
{
    const bool is_left = map->guesses_count < MAP_GUESSES_MAX;
    map->guesses_count += is_left ? 1 : 0;
    return is_left;
}
