/* lmdb_page.h: what kvd reads of LMDB's pages themselves, past its interface. Only for speed: what does not
 * look as expected is left to LMDB.
 *
 * The form is that of LMDB 0.9 (MDB_DATA_VERSION 1; mdb.c: MDB_page, MDB_node): the page's number (8 bytes),
 * stamp (2), flags (2), end of the list of places (2), begin of the records (2), then the list, 2 bytes each.
 * A record: size of the value (4), flags (2), size of the key (2), key, value.
 */
#ifndef LMDB_PAGE_H
#define LMDB_PAGE_H

#include <lmdb.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct lmdb_leaf {
    const uint8_t *page;
    size_t page_bytes;
    size_t records_count;
};

/* The page on which this value lies, which a read transaction returned. False: it has pages of its own, or
 * the page is not what was expected. */
bool lmdb_leaf_open(struct lmdb_leaf *leaf, const void *stored, size_t page_bytes);
/* Borrowed, as the value was. False: the record's value lies elsewhere. `number` is below records_count. */
bool lmdb_leaf_get(const struct lmdb_leaf *leaf, size_t number, MDB_val *key, MDB_val *value);

/* Whether such a record lies beside others on a page of the tree: a larger value has pages of its own. */
bool lmdb_page_is_shared(size_t page_bytes, size_t key_size, size_t value_size);

#endif
