/* map_count.c: how many bytes the map stores, and counting them where the file does not say (stored_bytes.h).
 */
#include "map_internal.h"

#include "storage_lmdb_error.h"

bool map_is_counted(const struct map *map)
{
    return atomic_load(&map->store->stored.total) != STORED_BYTES_UNKNOWN;
}

uint64_t map_stored_bytes(const struct map *map)
{
    uint64_t bytes = atomic_load(&map->store->stored.total);
    if (bytes == STORED_BYTES_UNKNOWN) {
        return map->store->reading.used_bytes;
    }
    for (int kind = 0; kind < MAP_ROWS_COUNT; kind++) {
        bytes += MAP_ROW_HEAD_BYTES + map->rows[kind].size;
    }
    return bytes;
}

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
