/* map_copy_cost.c: see map_copy_cost.h. */
#include "map_copy_cost.h"

#include "map_internal.h"
#include "map_pages.h"

uint64_t map_large_values_bytes(const struct map *map)
{
    uint64_t bytes = 0;
    for (unsigned i = 0; i < map->used_count; i++) {
        const struct map_part *part = map->used[i];
        const struct write_buffer *frozen = map_visible_frozen(part);
        if (!map_hides_store(map, part)) {
            bytes += map->store->parts[map_part_number(map, part)].large_value_pages * map->store->page_bytes;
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
    uint64_t bytes = map->store->nodes.large_value_pages * map->store->page_bytes;
    for (unsigned i = 0; i < map->used_count; i++) {
        bytes += large_nodes_of(map->used[i]->active) + large_nodes_of(map->used[i]->frozen);
    }
    return bytes;
}

uint64_t map_used_bytes(const struct map *map)
{
    return map->store->reading.used_bytes;
}

uint64_t map_draft_bytes(const struct map *map)
{
    uint64_t bytes = 0;
    for (unsigned i = 0; i < map->used_count; i++) {
        bytes += map->used[i]->draft == NULL ? 0 : write_buffer_filled_bytes(map->used[i]->draft);
    }
    return bytes;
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

static bool find_size(struct map *map, const struct map_part *part, const struct map_name *name,
                      bool with_nodes, uint64_t *bytes)
{
    struct map_record record;
    struct page_waiter nobody = {0};
    *bytes = 0;
    if (!map_take_guess(map)) {
        return false;
    }
    struct page_waiter *before = map_set_waiter(map, &nobody);
    if (map_find(map, part, name, MAP_STORE_CHECK_SMALL, &record)) {
        *bytes = with_nodes && record.value.has_nodes
                     ? map_root_read(name->bytes, name->size, &record.value).items_bytes
                     : record.value.size;
    }
    (void)map_set_waiter(map, before);
    return !nobody.has_missed;
}

bool map_copy_cost(struct map *map, unsigned database, const uint8_t *key, size_t key_size, uint64_t *bytes)
{
    uint8_t name_bytes[MAP_NAME_BYTES_MAX];
    const struct map_part *part = map_part_of(map, database);
    const struct map_name name = map_name_key(map, name_bytes, key, key_size);
    *bytes = 0;
    return write_buffer_find(part->active, name.hash, name.bytes, name.size) != NULL ||
           find_size(map, part, &name, false, bytes);
}

bool map_value_size(struct map *map, unsigned database, const uint8_t *key, size_t key_size, uint64_t *bytes)
{
    uint8_t name_bytes[MAP_NAME_BYTES_MAX];
    const struct map_name name = map_name_key(map, name_bytes, key, key_size);
    return find_size(map, map_part_of(map, database), &name, true, bytes);
}

bool map_record_size(struct map *map, unsigned database, const uint8_t *key, size_t key_size, uint64_t *bytes)
{
    uint8_t name_bytes[MAP_NAME_BYTES_MAX];
    const struct map_name name = map_name_key(map, name_bytes, key, key_size);
    return find_size(map, map_part_of(map, database), &name, false, bytes);
}
