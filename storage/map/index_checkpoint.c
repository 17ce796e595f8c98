/* index_checkpoint.c: see index_checkpoint.h. */
#include "index_checkpoint.h"

#include "read_ahead.h"

enum { ENTRIES_AHEAD = 8 }; /* how early entries are fetched into the processor's cache */

static MDB_val hash_at(const void *rows, size_t place, uint8_t room[sizeof(uint64_t)])
{
    storage_put_u64(room, ((const struct write_buffer_sorted *)rows)[place].digits);
    return (MDB_val){sizeof(uint64_t), room};
}

static MDB_val expiry_at(const void *rows, size_t place, uint8_t room[sizeof(uint64_t)])
{
    storage_put_u64_big(room, ((const struct write_buffer_sorted *)rows)[place].digits);
    return (MDB_val){sizeof(uint64_t), room};
}

static MDB_val name_at(const void *rows, size_t place)
{
    const struct write_buffer_entry *entry = ((const struct write_buffer_sorted *)rows)[place].entry;
    return map_store_borrow(entry->key, entry->key_size);
}

/* An index has a row exactly if there is such a key, or the row is outdated. Anything else is damage. */
static int change_row(const struct index_checkpoint *index, const struct write_buffer_sorted *row,
                      MDB_val key)
{
    struct map_store *store = index->store;
    const bool is_scan = index->table == MAP_TABLE_SCAN;
    const MDB_dbi table = is_scan ? store->parts[index->part].scan : store->parts[index->part].expiry;
    const bool adds = !row->entry->deleted && (is_scan || row->digits == row->entry->expiry_ms);
    MDB_val name = map_store_borrow(row->entry->key, row->entry->key_size);

    if (!copy_front_has(store->front, copy_table_of(index->part, is_scan ? COPY_SCAN : COPY_EXPIRY),
                        row->digits, name.mv_data, name.mv_size)) {
        return MDB_SUCCESS;
    }
    int result = write_guard_check(index->guard, &key, is_scan ? NULL : &name);

    if (result == 0) {
        result = adds ? mdb_put(index->transaction, table, &key, &name, MDB_NODUPDATA)
                      : write_guard_delete_row(index->guard, index->transaction, table, key, &name);
    }
    if (result == MDB_KEYEXIST && !is_scan) {
        name = map_store_borrow(row->entry->key, row->entry->key_size);
        result = outdated_checkpoint_forget(index->outdated, (struct expiry_row){row->digits, name});
    }
    if (result == MDB_KEYEXIST || result == MDB_NOTFOUND) {
        return MDB_CORRUPTED;
    }
    return result != 0 ? result : dirty_pages_add(&store->dirty, index->transaction, store->page_bytes);
}

int index_checkpoint_write(const struct index_checkpoint *index, const struct write_buffer_sorted *rows,
                           size_t count)
{
    struct read_ahead_list ahead = {
        .tree = &index->guard->tree,
        .key_at = index->table == MAP_TABLE_SCAN ? hash_at : expiry_at,
        .value_at = index->table == MAP_TABLE_SCAN ? NULL : name_at,
        .list = rows,
        .count = count,
    };
    _Alignas(uint64_t) uint8_t room[sizeof(uint64_t)];
    int result = MDB_SUCCESS;

    for (size_t i = 0; i < count && result == 0; i++) {
        if (i + ENTRIES_AHEAD < count) {
            write_buffer_prefetch(rows[i + ENTRIES_AHEAD].entry);
        }
        read_ahead_in_list(&ahead, i);
        result = change_row(index, &rows[i], ahead.key_at(rows, i, room));
    }
    return result;
}
