/* map_count.c: how many bytes the map stores, and counting them where the file does not say (stored_bytes.h).
 *
 * Checkpoints bring the count of LMDB up to date. Whoever needs it between them has each table in memory sum
 * up its own changes.
 */
#include "map_internal.h"

#include "storage_lmdb_error.h"

bool map_is_counted(const struct map *map)
{
    return atomic_load(&map->store->stored.total) != STORED_BYTES_UNKNOWN;
}

static uint64_t rows_bytes(const struct map *map)
{
    uint64_t bytes = 0;
    for (int kind = 0; kind < MAP_ROWS_COUNT; kind++) {
        bytes += MAP_ROW_HEAD_BYTES + map->rows[kind].size;
    }
    return bytes;
}

uint64_t map_stored_bytes(const struct map *map)
{
    const uint64_t bytes = atomic_load(&map->store->stored.total);
    return bytes == STORED_BYTES_UNKNOWN ? map->store->reading.used_bytes : bytes + rows_bytes(map);
}

/* ---- between checkpoints ---- */

void map_set_counting(struct map *map, bool is_on)
{
    map->counts_changes = is_on;
}

void map_count_change(struct map *map, struct map_part *part, const struct map_name *name,
                      const struct map_value *stored)
{
    struct map_record old;
    if (!map->counts_changes) {
        map_active_of(map, part)->is_uncounted = true;
        return;
    }
    const uint64_t before =
        map_find(map, part, name, &old) ? stored_bytes_of(name->bytes, name->size, &old.value) : 0;
    const uint64_t after = stored == NULL ? 0 : stored_bytes_of(name->bytes, name->size, stored);
    map_active_of(map, part)->stored_growth += after - before;
}

void map_keep_counts(struct map *map)
{
    map->checkpoint.was_counted = map_is_counted(map);
    if (map->checkpoint.was_counted) {
        memcpy(map->checkpoint.stored_before, map->store->stored.count.parts,
               sizeof map->checkpoint.stored_before);
    }
}

/* Adds the layers of a part that count. False: one of them is not known. */
static bool add_part(const struct map_part *part, uint64_t in_store, uint64_t *bytes)
{
    const struct write_buffer *const tables[] = {part->active, part->frozen};
    for (size_t i = 0; i < sizeof tables / sizeof tables[0] && tables[i] != NULL; i++) {
        *bytes += tables[i]->stored_growth;
        if (tables[i]->is_uncounted || tables[i]->cleared) {
            return !tables[i]->is_uncounted;
        }
    }
    *bytes += in_store;
    return true;
}

bool map_exact_bytes(const struct map *map, uint64_t *bytes)
{
    const struct map_checkpoint *checkpoint = &map->checkpoint;
    const uint64_t *in_store =
        checkpoint->is_begun ? checkpoint->stored_before : map->store->stored.count.parts;
    bool is_known =
        map->counts_changes && (checkpoint->is_begun ? checkpoint->was_counted : map_is_counted(map));
    uint64_t sum = 0;
    for (unsigned i = 0; i < map->used_count && is_known; i++) {
        is_known = add_part(map->used[i], in_store[map_part_number(map, map->used[i])], &sum);
    }
    if (is_known) {
        *bytes = sum + rows_bytes(map);
    }
    return is_known;
}

uint64_t map_key_bytes(const uint8_t *key, size_t key_size, const struct map_value *value)
{
    uint8_t name[MAP_NAME_BYTES_MAX];
    const bool is_long = key_size > MAP_SHORT_KEY_BYTES_MAX; /* then it also stands before its value */
    const size_t name_size = map_name_make(name, key, is_long ? MAP_LONG_KEY_NAME_BYTES - 1 : key_size);
    return stored_bytes_of(name, name_size, value) + (is_long ? key_size : 0);
}

/* ---- the map of an older kvd ---- */

enum storage_status map_count_some(struct map *map, uint64_t pages, struct storage_error *error)
{
    struct map_store *store = map->store;
    struct stored_count count = store->stored.count;
    uint64_t left_bytes = pages * store->page_bytes;
    MDB_txn *transaction = NULL;
    int result = mdb_txn_begin(store->environment, NULL, MDB_RDONLY, &transaction);
    while (result == 0 && left_bytes > 0 && count.part < MAP_DATABASES) {
        result = stored_bytes_count_part(&count, transaction, store->parts[count.part].data,
                                         store->page_bytes, &left_bytes);
    }
    if (transaction != NULL) {
        mdb_txn_abort(transaction);
    }
    if (result != 0) {
        return storage_fail_lmdb(error, result, store->directory, "counting the keys");
    }
    stored_bytes_take(&store->stored, &count);
    return STORAGE_OK;
}
