/* outdated_checkpoint.c: see outdated_checkpoint.h. It reads both tables as the last commit has left them. */
#include "outdated_checkpoint.h"

#include "allocate.h"
#include "minimum.h"
#include "read_ahead.h"
#include "storage_bytes.h"

#include <stdlib.h>
#include <string.h>

enum {
    ROWS_PER_OUTDATED = 16, /* where rows are removed, twice that share is outdated: about six on a page */
    SCATTERED_MAX = 3,      /* a page with more changes is worth writing at once */
    OF_ONE_EXPIRY_MAX = 64, /* more could be a long stretch, which the loop would have to skip */
};

static int open_table(struct outdated_checkpoint *outdated, unsigned flags)
{
    return outdated->table != 0 ? MDB_SUCCESS
                                : map_structure_open_outdated(outdated->store, outdated->transaction,
                                                              outdated->part, flags, &outdated->table);
}

static int prepare_change(struct outdated_checkpoint *outdated, const MDB_val *key)
{
    struct map_store *store = outdated->store;
    int result = open_table(outdated, MDB_CREATE);

    result = result != 0 ? result : dirty_pages_add(&store->dirty, outdated->transaction, store->page_bytes);
    return result != 0 ? result : write_guard_check(&outdated->guard, key, &(MDB_val){0});
}

int outdated_checkpoint_clear(struct outdated_checkpoint *outdated)
{
    const int result = open_table(outdated, 0);

    return result == 0              ? copied_pages_drop(&outdated->store->copied, outdated->table)
           : result == MDB_NOTFOUND ? MDB_SUCCESS
                                    : result;
}

int outdated_checkpoint_forget(struct outdated_checkpoint *outdated, struct expiry_row row)
{
    const unsigned run = outdated_rows_find(&outdated->guard.tree, row);
    uint8_t room[MAP_NAME_BYTES_MAX];

    if (run == OUTDATED_RUNS) {
        return MDB_NOTFOUND;
    }
    MDB_val key = outdated_rows_make_key(room, run, row);
    const int result = prepare_change(outdated, &key);
    return result != 0
               ? result
               : write_guard_delete_row(&outdated->guard, outdated->transaction, outdated->table, key, NULL);
}

/* ---- removing rows ---- */

static MDB_val make_index_key(uint64_t expiry_ms, uint8_t room[sizeof(uint64_t)])
{
    storage_put_u64_big(room, expiry_ms);
    return (MDB_val){sizeof(uint64_t), room};
}

static MDB_val index_key_at(const void *rows, size_t place, uint8_t room[sizeof(uint64_t)])
{
    return make_index_key(((const struct expiry_row *)rows)[place].expiry_ms, room);
}

static MDB_val name_at(const void *rows, size_t place)
{
    return ((const struct expiry_row *)rows)[place].name;
}

/* From both tables, unless this checkpoint has done so already. */
static int remove_row(struct outdated_checkpoint *outdated, struct expiry_row row)
{
    const MDB_dbi index = outdated->store->parts[outdated->part].expiry;
    uint8_t room[sizeof(uint64_t)];
    MDB_val key = make_index_key(row.expiry_ms, room);
    int result = outdated_checkpoint_forget(outdated, row);

    if (result == MDB_NOTFOUND) {
        return MDB_SUCCESS;
    }
    result = result != 0 ? result : write_guard_check(outdated->index, &key, &row.name);
    result = result != 0
                 ? result
                 : write_guard_delete_row(outdated->index, outdated->transaction, index, key, &row.name);
    return result == MDB_NOTFOUND ? MDB_CORRUPTED : result;
}

static int remove_rows_from(struct outdated_checkpoint *outdated, uint64_t from_ms, size_t *left)
{
    uint8_t room[sizeof(uint64_t)];
    const MDB_val from = make_index_key(from_ms, room);
    struct lmdb_cursor cursor;
    int result = lmdb_cursor_seek(&cursor, &outdated->index->tree, &from, NULL);

    if (result == 0 && map_name_compare(cursor.key.mv_data, cursor.key.mv_size, room, sizeof room) < 0) {
        result = lmdb_cursor_next(&cursor);
    }
    for (; result == 0 && *left > 0 && outdated_rows_have(&outdated->guard.tree, &cursor.key, &cursor.value);
         --*left) {
        result =
            remove_row(outdated, (struct expiry_row){storage_get_u64_big(cursor.key.mv_data), cursor.value});
        result = result != 0 ? result : lmdb_cursor_next(&cursor);
    }
    return result == MDB_NOTFOUND ? MDB_SUCCESS : result;
}

/* Those before the first row that counts. The loop would have to skip them again after each checkpoint. */
static int remove_first_rows(struct outdated_checkpoint *outdated, size_t count_max)
{
    const int result = remove_rows_from(outdated, 0, &count_max);

    return result != 0 ? result : remove_rows_from(outdated, MAP_EXPIRY_IS_WALL_CLOCK, &count_max);
}

/* Goes on where the last call has stopped. If that leaves *wanted above 0, the next one begins at the
 * front. */
static int remove_next_rows(struct outdated_checkpoint *outdated, size_t *wanted)
{
    struct outdated_progress *progress = &outdated->store->outdated[outdated->part];
    const struct expiry_row from = {progress->expiry_ms, {progress->name_size, progress->name}};
    struct expiry_row *rows = allocate_zeroed(*wanted, sizeof *rows);
    struct read_ahead_list ahead = {.tree = &outdated->index->tree,
                                    .key_at = index_key_at,
                                    .value_at = name_at,
                                    .list = rows,
                                    .count = *wanted};
    int result = outdated_rows_list(&outdated->guard.tree, from, rows, &ahead.count);

    for (size_t i = 0; i < ahead.count && result == 0; i++) {
        read_ahead_in_list(&ahead, i);
        result = remove_row(outdated, rows[i]);
    }
    *wanted -= ahead.count;
    *progress = (struct outdated_progress){.run = progress->run};
    if (*wanted == 0) {
        const struct expiry_row last = rows[ahead.count - 1];

        progress->expiry_ms = last.expiry_ms;
        progress->name_size = last.name.mv_size;
        memcpy(progress->name, last.name.mv_data, last.name.mv_size);
    }
    free(rows);
    return result;
}

static int remove_some_rows(struct outdated_checkpoint *outdated, size_t count_max)
{
    const uint64_t count = outdated->guard.tree.records_count;
    const uint64_t kept = min_u64(count, outdated->index->tree.records_count / ROWS_PER_OUTDATED);
    size_t wanted = min_u64(count - kept, count_max);
    int result = remove_first_rows(outdated, SIZE_MAX);

    for (int pass = 0; pass < 2 && wanted > 0 && result == 0; pass++) {
        result = remove_next_rows(outdated, &wanted);
    }
    return result;
}

/* ---- leaving rows ---- */

static int leave_row(struct outdated_checkpoint *outdated, const struct write_buffer_sorted *change)
{
    const struct expiry_row row = {change->digits,
                                   map_store_borrow(change->entry->key, change->entry->key_size)};
    uint8_t room[MAP_NAME_BYTES_MAX], checksum[sizeof(uint64_t)];
    MDB_val key = outdated_rows_make_key(room, outdated->store->outdated[outdated->part].run, row);
    MDB_val value = {sizeof checksum, checksum};
    int result = prepare_change(outdated, &key);

    storage_put_u64(checksum, outdated_rows_checksum(key));
    result =
        result != 0 ? result : mdb_put(outdated->transaction, outdated->table, &key, &value, MDB_NOOVERWRITE);
    return result == MDB_KEYEXIST ? MDB_CORRUPTED : result;
}

/* Reads only branches. NULL: the index is empty. */
static const uint8_t *find_leaf(const struct lmdb_tree *index, uint64_t expiry_ms)
{
    uint8_t room[sizeof(uint64_t)];
    const MDB_val key = make_index_key(expiry_ms, room);
    const uint8_t *leaf = NULL;

    return lmdb_tree_get_leaves(index, &key, &leaf, 1) > 0 ? leaf : index->root;
}

/* How many of these changes are on the leaf of the first one. */
static uint32_t count_neighbours(const struct lmdb_tree *index, const struct write_buffer_sorted *changes,
                                 uint32_t count)
{
    const uint8_t *leaf = find_leaf(index, changes[0].digits);
    uint32_t end = 1;

    while (end < count && (changes[end].digits == changes[end - 1].digits ||
                           find_leaf(index, changes[end].digits) == leaf)) {
        end++;
    }
    return end;
}

/* Keys that were written in one pipeline share their expiry, so one leaf may stand for hundreds of pages. */
static bool are_scattered(const struct lmdb_tree *index, uint64_t expiry_ms, uint32_t neighbours)
{
    if (neighbours <= SCATTERED_MAX) {
        return true;
    }
    const uint8_t *leaf = find_leaf(index, expiry_ms);
    return leaf != NULL && neighbours / SCATTERED_MAX <= lmdb_tree_count_value_leaves(index, leaf);
}

/* For the first of `count` changes. */
static bool may_wait(const struct write_buffer_sorted *change, uint32_t count)
{
    const struct write_buffer_entry *entry = change->entry;

    if (count > OF_ONE_EXPIRY_MAX && change[OF_ONE_EXPIRY_MAX].digits == change->digits) {
        return false;
    }
    return (entry->deleted || entry->expiry_ms != change->digits) &&
           entry->key_size <= OUTDATED_NAME_BYTES_MAX;
}

/* One row for each leaf that are_scattered() has to read. Returns how many. */
static size_t list_crowded_leaves(const struct lmdb_tree *index, const struct write_buffer_sorted *changes,
                                  uint32_t count, struct expiry_row *rows)
{
    size_t rows_count = 0;

    for (uint32_t i = 0, neighbours; i < count; i += neighbours) {
        neighbours = count_neighbours(index, changes + i, count - i);
        if (neighbours > SCATTERED_MAX) {
            rows[rows_count++].expiry_ms = changes[i].digits;
        }
    }
    return rows_count;
}

static int leave_scattered_rows(struct outdated_checkpoint *outdated, struct write_buffer_sorted *changes,
                                uint32_t *count)
{
    const struct lmdb_tree *index = &outdated->index->tree;
    struct expiry_row *crowded = allocate_zeroed(*count / SCATTERED_MAX + 1, sizeof *crowded);
    struct read_ahead_list ahead = {.tree = index,
                                    .key_at = index_key_at,
                                    .list = crowded,
                                    .count = list_crowded_leaves(index, changes, *count, crowded)};
    uint32_t kept = 0, passed_count = 0;
    int result = MDB_SUCCESS;

    for (uint32_t i = 0; i < *count && result == 0;) {
        const uint32_t neighbours = count_neighbours(index, changes + i, *count - i);

        if (neighbours > SCATTERED_MAX) {
            read_ahead_in_list(&ahead, passed_count++);
        }
        const bool may_stay = are_scattered(index, changes[i].digits, neighbours);

        for (const uint32_t end = i + neighbours; i < end && result == 0; i++) {
            if (may_stay && may_wait(&changes[i], end - i)) {
                result = leave_row(outdated, &changes[i]);
            } else {
                changes[kept++] = changes[i];
            }
        }
    }
    free(crowded);
    *count = kept;
    return result;
}

int outdated_checkpoint_write(struct outdated_checkpoint *outdated, struct write_buffer_sorted *changes,
                              uint32_t *count)
{
    struct outdated_progress *progress = &outdated->store->outdated[outdated->part];
    int result =
        map_structure_open_guard(outdated->store, MAP_TABLE_OUTDATED, outdated->part, &outdated->guard);
    const bool has_rows = result == 0 && outdated->guard.tree.records_count > 0;

    if (!outdated->store->space.has_ample_room) {
        return has_rows ? remove_first_rows(outdated, outdated_rows_count_urgent(*count)) : result;
    }
    if (has_rows) {
        result = remove_some_rows(outdated, *count);
    }
    progress->run = (progress->run + 1) % OUTDATED_RUNS;
    return result != 0 ? result : leave_scattered_rows(outdated, changes, count);
}
