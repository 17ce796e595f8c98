/* map_prefetch.c: brings what the next lookups need into the processor's cache.
 *
 * A lookup in a large map waits for memory several times. Here many lookups take each step together, so their
 * waits overlap. Only speed depends on this.
 */
#include "map_internal.h"

#include "prefetch.h"

enum { NAME_BYTES_MAX = 128 }; /* longer ones are not prefetched */

struct lookup {
    const struct write_buffer *tables[MAP_TABLES_MAX];
    size_t tables_count;
    const struct lmdb_tree *tree; /* NULL: LMDB need not be searched */
    uint64_t hash;
    size_t name_size;
    uint8_t name[NAME_BYTES_MAX];
    struct lmdb_search search;
};

void map_prefetch_entry(const struct map *map, unsigned database, uint64_t hash)
{
    (void)write_buffer_prefetch_entry(map_part_of(map, database)->active, hash);
}

bool map_peek(const struct map *map, unsigned database, const uint8_t *key, size_t key_size,
              struct map_value *value)
{
    uint8_t bytes[MAP_NAME_BYTES_MAX];
    if (key_size > MAP_SHORT_KEY_BYTES_MAX) {
        return false;
    }
    const struct map_name name = map_name_key(map, bytes, key, key_size);
    const struct write_buffer_entry *entry = map_find_entry(map, map_part_of(map, database), &name);
    if (entry == NULL || entry->deleted) {
        return false;
    }
    *value = write_buffer_value(entry);
    return true;
}

static void prefetch_places(const struct map *map, const struct map_part *part, bool of_nodes,
                            struct lookup *lookup)
{
    const size_t count = map_get_tables(map, part, lookup->tables);
    lookup->tables_count = 0;
    for (size_t i = 0; i < count; i++) {
        const struct write_buffer *table = of_nodes ? lookup->tables[i]->nodes : lookup->tables[i];
        if (table != NULL) {
            write_buffer_prefetch_place(table, lookup->hash);
            lookup->tables[lookup->tables_count++] = table;
        }
    }
}

/* False: no table has it. */
static bool prefetch_entry(const struct lookup *lookup)
{
    for (size_t i = 0; i < lookup->tables_count; i++) {
        if (write_buffer_prefetch_entry(lookup->tables[i], lookup->hash)) {
            return true;
        }
    }
    return false;
}

static void search_together(struct map_store *store, struct lookup **lookups, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        lookups[i]->search =
            lmdb_search_begin(lookups[i]->tree, map_store_borrow(lookups[i]->name, lookups[i]->name_size));
    }
    while (count > 0) {
        for (size_t i = count; i-- > 0;) {
            struct lmdb_search *search = &lookups[i]->search;
            if ((search->count > 0 || page_checks_allow(&store->checks, search->page)) &&
                lmdb_search_step(search)) {
                continue;
            }
            if (search->value.mv_data != NULL) {
                *map_store_prefetched(store, lookups[i]->hash) =
                    (struct map_store_prefetched){store->shown_count, lookups[i]->hash, search->tree,
                                                  search->key,        search->value,    search->page};
            }
            lookups[i] = lookups[--count];
        }
    }
}

void map_prefetch_keys(struct map *map, const struct map_next_key *keys, size_t count)
{
    struct lookup lookups[MAP_PREFETCH_MAX], *stored[MAP_PREFETCH_MAX];
    size_t named = 0, stored_count = 0;
    assert(count <= MAP_PREFETCH_MAX);
    for (size_t i = 0; i < count; i++) {
        if (keys[i].size < NAME_BYTES_MAX) {
            const struct map_part *part = map_part_of(map, keys[i].database);
            struct lookup *lookup = &lookups[named++];
            uint8_t bytes[MAP_NAME_BYTES_MAX];
            const struct map_name name = map_name_key(map, bytes, keys[i].bytes, keys[i].size);
            memcpy(lookup->name, name.bytes, name.size);
            lookup->name_size = name.size;
            lookup->hash = name.hash;
            lookup->tree =
                map_hides_store(map, part) ? NULL : &map->store->shown->data[map_part_number(map, part)];
            prefetch_places(map, part, false, lookup);
        }
    }
    for (size_t i = 0; i < named; i++) {
        if (!prefetch_entry(&lookups[i]) && lookups[i].tree != NULL) {
            stored[stored_count++] = &lookups[i];
        }
    }
    search_together(map->store, stored, stored_count);
}

size_t map_prefetch_scan(struct map *map, const struct map_part *part, uint64_t hash, size_t count_max)
{
    struct lookup lookups[MAP_PREFETCH_MAX], *stored[MAP_PREFETCH_MAX];
    struct map_store_cursor cursor = {0};
    const unsigned number = map_part_number(map, part);
    size_t passed = 0, count = 0;
    if (count_max < 2 || !page_checks_are_off(&map->store->checks)) {
        return MAP_PREFETCH_MAX;
    }
    map_store_seek_scan(map->store, number, &cursor, hash);
    for (; cursor.place.found && passed < count_max && passed < MAP_PREFETCH_MAX; passed++) {
        if (cursor.place.name_size <= NAME_BYTES_MAX) {
            struct lookup *lookup = stored[count] = &lookups[count];
            memcpy(lookup->name, cursor.place.name, cursor.place.name_size);
            lookup->name_size = cursor.place.name_size;
            lookup->hash = cursor.place.number;
            lookup->tree = &map->store->shown->data[number];
            count++;
        }
        map_store_next_scan(map->store, number, &cursor);
    }
    map_store_close_cursor(&cursor);
    search_together(map->store, stored, count);
    return passed;
}

void map_prefetch_nodes(struct map *map, const struct map_next_node *nodes, size_t count)
{
    struct lookup lookups[MAP_PREFETCH_MAX], *stored[MAP_PREFETCH_MAX];
    size_t stored_count = 0;
    assert(count <= MAP_PREFETCH_MAX);
    for (size_t i = 0; i < count; i++) {
        lookups[i].hash = map_node_place(nodes[i].tree, nodes[i].number);
        prefetch_places(map, map_part_of(map, nodes[i].database), true, &lookups[i]);
        prefetch_bytes(map_store_known_node(map->store, lookups[i].hash),
                       sizeof(struct map_store_checked_node));
    }
    for (size_t i = 0; i < count; i++) {
        if (prefetch_entry(&lookups[i])) {
            continue;
        }
        const unsigned part = map_part_number(map, map_part_of(map, nodes[i].database));
        const struct map_node_key key = map_node_make_key(part, nodes[i].tree, nodes[i].number);
        const struct map_store_checked_node *known =
            map_store_find_known_node(map->store, &key, lookups[i].hash);
        if (known != NULL) {
            prefetch_bytes(known->node.bytes,
                           known->node.size < map->store->page_bytes ? known->node.size : 0);
        } else {
            memcpy(lookups[i].name, key.bytes, sizeof key.bytes);
            lookups[i].name_size = sizeof key.bytes;
            lookups[i].tree = &map->store->shown->nodes;
            stored[stored_count++] = &lookups[i];
        }
    }
    search_together(map->store, stored, stored_count);
}
