/* map_scan.c: visits all keys in the order of their hashes, through all layers at once.
 *
 * Each layer is sorted by (hash, key). The smallest hash comes first: its keys are visited in the newest
 * layer, then in older ones if no newer layer knows them. Then comes the next hash. When its upper half
 * differs, the walk may stop, and that half is the cursor. So nothing has to be remembered. (With a billion
 * keys, one in four shares its upper half with another one.)
 *
 * What a whole walk visits does not depend on the layers. Where one call stops may depend on them.
 */
#include "map_internal.h"

enum {
    /* The most steps that one call takes, for each key that is asked for, and beyond. */
    STEPS_PER_KEY_MAX = 16,
    STEPS_EXTRA_MAX = 256,
    STEP_WORK_BYTES = 64, /* in map_work_bytes() */
    SLOTS_AHEAD = 16,     /* of a table, whose entries are prefetched */
};

typedef void map_scan_visit(void *context, const uint8_t *key, size_t key_size,
                            const struct map_value *value);

struct map_scan_walk {
    struct map *map;
    const struct map_part *part;
    map_scan_visit *visit;
    void *context;
    const struct write_buffer *tables[MAP_TABLES_MAX];
    size_t tables_count, slots[MAP_TABLES_MAX], slots_ahead[MAP_TABLES_MAX];
    struct map_store_cursor stored; /* has no place if LMDB is hidden */
    size_t steps;
    size_t visited, wanted;
    size_t prefetched; /* so many of the next keys in LMDB */
};

/* The smallest hash that any layer is at. False: all are at their end. */
static bool map_scan_lowest_hash(struct map_scan_walk *walk, uint64_t *hash)
{
    bool found = false;
    for (size_t i = 0; i < walk->tables_count; i++) {
        const struct write_buffer_slot *slot = write_buffer_next(walk->tables[i], &walk->slots[i]);
        if (slot != NULL && (!found || slot->hash < *hash)) {
            *hash = slot->hash;
            found = true;
        }
    }
    if (walk->stored.place.found && (!found || walk->stored.place.number < *hash)) {
        *hash = walk->stored.place.number;
        found = true;
    }
    return found;
}

static void map_scan_show(struct map_scan_walk *walk, const struct map_name *name, struct map_value stored)
{
    struct map_key key;
    if (map_name_get_key(name->bytes, name->size, &stored, &key)) {
        walk->visit(walk->context, key.bytes, key.size, &stored);
        walk->visited++;
    }
}

static void map_scan_prefetch_entries(struct map_scan_walk *walk, size_t table)
{
    const size_t end = walk->slots[table] + SLOTS_AHEAD;
    size_t *number = &walk->slots_ahead[table];
    const struct write_buffer_slot *slot = NULL;
    *number = *number > walk->slots[table] ? *number : walk->slots[table];
    for (; *number < end && (slot = write_buffer_next(walk->tables[table], number)) != NULL; ++*number) {
        write_buffer_prefetch(slot->entry);
    }
}

static void map_scan_table(struct map_scan_walk *walk, size_t table, uint64_t hash)
{
    const struct write_buffer_slot *slot = NULL;
    while ((slot = write_buffer_next(walk->tables[table], &walk->slots[table])) != NULL &&
           slot->hash == hash) {
        map_scan_prefetch_entries(walk, table);
        const struct write_buffer_entry *entry = write_buffer_as_of(slot->entry, walk->map->generation);
        const struct map_name name = {slot->entry->key, slot->entry->key_size, hash};
        if (entry != NULL && !entry->deleted && !map_tables_know(walk->map, walk->tables, table, &name)) {
            map_scan_show(walk, &name, write_buffer_value(entry));
        }
        walk->steps++;
        walk->slots[table]++;
    }
}

static void map_scan_store(struct map_scan_walk *walk, uint64_t hash)
{
    const unsigned part = map_part_number(walk->map, walk->part);
    while (walk->stored.place.found && walk->stored.place.number == hash) {
        const struct map_name name = {walk->stored.place.name, walk->stored.place.name_size, hash};
        if (walk->prefetched == 0 && walk->visited < walk->wanted) {
            walk->prefetched = map_prefetch_scan(walk->map, walk->part, hash, walk->wanted - walk->visited);
        }
        walk->prefetched -= walk->prefetched > 0;
        if (!map_tables_know(walk->map, walk->tables, walk->tables_count, &name)) {
            struct map_record record;
            if (map_store_find(walk->map->store, part, name.bytes, name.size, hash, &record)) {
                map_scan_show(walk, &name, record.value);
            } else {
                map_break_index(walk->map, "scan");
                walk->visited++; /* if its page was missed: the call ends where it will end next time */
            }
        }
        walk->steps++;
        map_store_next_scan(walk->map->store, part, &walk->stored);
    }
}

/* One call visits all keys of a group. */
static uint64_t map_scan_group(uint64_t hash)
{
    return hash & ~(uint64_t)UINT32_MAX;
}

uint64_t map_scan(struct map *map, unsigned database, uint64_t cursor, size_t keys_min, uint64_t work_max,
                  map_scan_visit *visit, void *context)
{
    const struct map_part *part = map_part_of(map, database);
    struct map_scan_walk walk = {
        .map = map,
        .part = part,
        .visit = visit,
        .context = context,
        .wanted = keys_min,
    };
    if (!map_hides_store(map, part)) {
        map_store_seek_scan(map->store, map_part_number(map, part), &walk.stored, cursor);
    }
    walk.tables_count = map_get_tables(map, part, walk.tables);
    for (size_t i = 0; i < walk.tables_count; i++) {
        walk.slots[i] = write_buffer_seek(walk.tables[i], cursor);
    }
    keys_min = keys_min == 0 ? 1 : keys_min;
    size_t steps_max = keys_min > (SIZE_MAX - STEPS_EXTRA_MAX) / STEPS_PER_KEY_MAX
                           ? SIZE_MAX
                           : keys_min * STEPS_PER_KEY_MAX + STEPS_EXTRA_MAX;
    const uint64_t work_begin = map->store->checks.work;
    uint64_t hash = 0, next = 0, group = map_scan_group(cursor);
    while (map_scan_lowest_hash(&walk, &hash)) {
        if (map_scan_group(hash) != group && (walk.visited >= keys_min || walk.steps >= steps_max ||
                                              map->store->checks.work - work_begin >= work_max)) {
            assert(map_scan_group(hash) > cursor);
            next = map_scan_group(hash);
            break;
        }
        group = map_scan_group(hash);
        map->store->checks.work += STEP_WORK_BYTES;
        for (size_t i = 0; i < walk.tables_count; i++) {
            map_scan_table(&walk, i, hash);
        }
        map_scan_store(&walk, hash);
        if (map->generation != MAP_GENERATION_LIVE && hash < UINT64_MAX) {
            walk.slots[0] = write_buffer_seek(walk.tables[0], hash + 1); /* slots move while a view waits */
        }
    }
    map_store_close_cursor(&walk.stored);
    return next;
}
