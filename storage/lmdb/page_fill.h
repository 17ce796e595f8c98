/* page_fill.h: lets ascending new records fill their pages.
 *
 * When a record does not fit at the end of a page, LMDB moves the last one to the new page, too. With records
 * of 2 KB, all pages stay half empty. So a placeholder with an empty value is put there first, and that
 * moves.
 *
 * LMDB does not tell how full a page is. So this counts, from the first split that it sees. A wrong count
 * costs only space. Results are LMDB's.
 */
#ifndef PAGE_FILL_H
#define PAGE_FILL_H

#include <lmdb.h>
#include <stddef.h>

/* {0} at the beginning of a run of records. */
struct page_fill {
    size_t leaves_count;  /* of the table, before the last record */
    size_t used_bytes;    /* of the page, with the last record; 0: not known */
    size_t last_bytes[2]; /* of the last record, and of the one before it */
};

/* Before a record is put. The caller must then put both `key` and `next_key`, which are new. */
int page_fill_prepare(struct page_fill *fill, MDB_cursor *cursor, MDB_val key, size_t value_size,
                      MDB_val next_key);

#endif
