/* page_tail.h: moves the last records of a page out of the way while many new ones are put before them.
 *
 * LMDB splits a full page in two halves, unless the new key is the last one on the page. So ascending keys
 * ("post:1", "post:2" ...) leave all pages half empty as soon as another key follows them ("user:1"). Without
 * that key behind them, they fill their pages.
 *
 * The tail is set aside and put back within one transaction; a transaction that is aborted needs neither.
 * Results are LMDB's.
 */
#ifndef PAGE_TAIL_H
#define PAGE_TAIL_H

#include "write_guard.h"

#include <lmdb.h>
#include <stddef.h>
#include <stdint.h>

struct page_tail {
    uint8_t *records; /* NULL until there were some */
    size_t size;
};

/* Removes the record at the cursor, `key` and `value`, and those behind it, and keeps them: a page's worth at
 * most. Stops at a value that has pages of its own. */
int page_tail_set_aside(struct page_tail *tail, const struct write_guard *guard, MDB_cursor *cursor,
                        MDB_val key, MDB_val value, size_t page_bytes);
int page_tail_put_back(struct page_tail *tail, MDB_cursor *cursor);
void page_tail_deinit(struct page_tail *tail);

#endif
