/* page_fill.c: see page_fill.h. The sizes are those of lmdb_page.h. */
#include "page_fill.h"

#include "lmdb_page.h"

enum { PAGE_HEAD_BYTES = 16, RECORD_HEAD_BYTES = 10, PAGE_NUMBER_BYTES = 8 };

/* Smaller records fill most of a page anyway, and are left room to grow. */
enum { SMALL_PER_PAGE = 9 };

static size_t record_bytes(size_t key_size, size_t value_size)
{
    return (RECORD_HEAD_BYTES + key_size + value_size + 1) / 2 * 2;
}

int page_fill_prepare(struct page_fill *fill, MDB_cursor *cursor, MDB_val key, size_t value_size,
                      MDB_val next_key)
{
    MDB_stat table;
    int result = mdb_stat(mdb_cursor_txn(cursor), mdb_cursor_dbi(cursor), &table);
    if (result != MDB_SUCCESS) {
        return result;
    }
    if (fill->last_bytes[1] > 0 && table.ms_leaf_pages != fill->leaves_count) {
        fill->used_bytes = PAGE_HEAD_BYTES + fill->last_bytes[0] + fill->last_bytes[1];
    }
    const bool is_shared = lmdb_page_is_shared(table.ms_psize, key.mv_size, value_size);
    const size_t bytes = record_bytes(key.mv_size, is_shared ? value_size : PAGE_NUMBER_BYTES);
    fill->leaves_count = table.ms_leaf_pages;
    if (is_shared && bytes * SMALL_PER_PAGE > table.ms_psize && fill->used_bytes + bytes > table.ms_psize &&
        fill->used_bytes + record_bytes(key.mv_size, 0) <= table.ms_psize) {
        result = mdb_cursor_put(cursor, &key, &(MDB_val){0, NULL}, MDB_RESERVE);
        result = result != 0 ? result
                             : mdb_cursor_put(cursor, &next_key, &(MDB_val){value_size, NULL}, MDB_RESERVE);
        fill->leaves_count++;
        fill->used_bytes = PAGE_HEAD_BYTES;
    }
    fill->used_bytes += fill->used_bytes > 0 ? bytes : 0;
    fill->last_bytes[1] = fill->last_bytes[0];
    fill->last_bytes[0] = bytes;
    return result;
}
