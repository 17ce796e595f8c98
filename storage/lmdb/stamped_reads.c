/* stamped_reads.c: see stamped_reads.h. */
#include "stamped_reads.h"

#include "lmdb_insides.h"
#include "lmdb_layout.h"
#include "page_stamps.h"

/* Anything passes that is not the beginning of a page of the file: a transaction's own copy, a small page
 * within a record. */
static bool check_page(const struct lmdb_tree *file, uintptr_t page)
{
    const uintptr_t offset = page - (uintptr_t)file->file, number = offset / file->page_bytes;

    return offset % file->page_bytes != 0 || number >= file->pages_count ||
           lmdb_tree_has_stamp(file, number, lmdb_tree_page(file, number));
}

static bool check_way(const struct lmdb_tree *file, struct lmdb_way way)
{
    for (unsigned level = 0; level < way.levels; level++) {
        if (!check_page(file, (uintptr_t)way.pages[level])) {
            return false;
        }
    }
    return true;
}

static int move(MDB_cursor *cursor, MDB_val *key, MDB_val *value, MDB_cursor_op where)
{
    const struct lmdb_tree *file = page_stamps_find(mdb_txn_env(mdb_cursor_txn(cursor)));
    const int result = mdb_cursor_get(cursor, key, value, where);

    if (file == NULL || (result != 0 && result != MDB_NOTFOUND)) {
        return result;
    }
    return check_way(file, lmdb_insides_get_way(cursor, false)) &&
                   check_way(file, lmdb_insides_get_way(cursor, true)) &&
                   (result != 0 || check_page(file, (uintptr_t)value->mv_data - sizeof(struct page_head)))
               ? result
               : MDB_CORRUPTED;
}

int stamped_cursor_get(MDB_cursor *cursor, MDB_val *key, MDB_val *value, MDB_cursor_op where)
{
    const MDB_val wanted = where == MDB_SET_RANGE ? *key : (MDB_val){0};
    int result = move(cursor, key, value, where);
    const struct lmdb_way way = lmdb_insides_get_way(cursor, false);

    if (where != MDB_SET_RANGE || result != 0 || way.levels < 2 || way.records[way.levels - 1] > 0) {
        return result;
    }
    /* The cursor may have passed the leaf of the key. MDB_SET stays there. */
    *key = wanted;
    result = move(cursor, key, value, MDB_SET);
    return result != 0 && result != MDB_NOTFOUND ? result : move(cursor, key, value, where);
}

int stamped_get(MDB_txn *transaction, MDB_dbi table, MDB_val *key, MDB_val *value)
{
    MDB_cursor *cursor = NULL;
    int result = page_stamps_has_last_head(mdb_txn_env(transaction))
                     ? mdb_cursor_open(transaction, table, &cursor)
                     : MDB_CORRUPTED;

    result = result != 0 ? result : move(cursor, key, value, MDB_SET);
    mdb_cursor_close(cursor);
    return result;
}
