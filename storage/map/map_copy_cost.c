/* map_copy_cost.c: see map_copy_cost.h. */
#include "map_copy_cost.h"

#include "map_internal.h"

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

uint64_t map_draft_bytes(const struct map *map)
{
    uint64_t bytes = 0;
    for (unsigned i = 0; i < map->used_count; i++) {
        bytes += map->used[i]->draft == NULL ? 0 : write_buffer_filled_bytes(map->used[i]->draft);
    }
    return bytes;
}

static bool find_size(struct map *map, const struct map_part *part, const struct map_name *name,
                      bool may_wait, bool with_nodes, uint64_t *bytes)
{
    struct map_record record;
    *bytes = 0;
    if (!may_wait && !map_hides_store(map, part) && !map_buffers_know(part, name)) {
        return false;
    }
    if (map_find(map, part, name, MAP_STORE_CHECK_SMALL, &record)) {
        *bytes = with_nodes && record.value.has_nodes
                     ? map_root_read(name->bytes, name->size, &record.value).items_bytes
                     : record.value.size;
    }
    return true;
}

bool map_copy_cost(struct map *map, unsigned database, const uint8_t *key, size_t key_size, bool may_wait,
                   uint64_t *bytes)
{
    uint8_t name_bytes[MAP_NAME_BYTES_MAX];
    const struct map_part *part = map_part_of(map, database);
    const struct map_name name = map_name_key(map, name_bytes, key, key_size);
    *bytes = 0;
    return write_buffer_find(part->active, name.hash, name.bytes, name.size) != NULL ||
           find_size(map, part, &name, may_wait, false, bytes);
}

bool map_value_size(struct map *map, unsigned database, const uint8_t *key, size_t key_size, bool may_wait,
                    uint64_t *bytes)
{
    uint8_t name_bytes[MAP_NAME_BYTES_MAX];
    const struct map_name name = map_name_key(map, name_bytes, key, key_size);
    return find_size(map, map_part_of(map, database), &name, may_wait, true, bytes);
}

bool map_record_size(struct map *map, unsigned database, const uint8_t *key, size_t key_size, bool may_wait,
                     uint64_t *bytes)
{
    uint8_t name_bytes[MAP_NAME_BYTES_MAX];
    const struct map_name name = map_name_key(map, name_bytes, key, key_size);
    return find_size(map, map_part_of(map, database), &name, may_wait, false, bytes);
}
