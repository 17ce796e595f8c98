/* write_guard.h: checks the pages that a write transaction is about to change.
 *
 * LMDB trusts the sizes on a page. On a damaged one it may write beyond its memory, or leave a record out of
 * its copy. Each page is checked once, as the last commit has left it.
 */
#ifndef WRITE_GUARD_H
#define WRITE_GUARD_H

#include "lmdb_tree.h"

/* For one table. All zero: it lets everything pass. */
struct write_guard {
    struct lmdb_tree tree;
    uint8_t *checked;    /* a bit for each page of the file; the tables share them */
    const uint8_t *leaf; /* of the last key */
};

/* Before this key is put or deleted. `value`: which of its values. Without one, keys must ascend. An LMDB
 * result. */
int write_guard_check(struct write_guard *guard, const MDB_val *key, const MDB_val *value);

/* The same for a value that the transaction has found, and is about to free. */
int write_guard_check_old_value(const struct write_guard *guard, const MDB_val *key, const MDB_val *value);

/* After MDB_SET_RANGE, which may have gone on to the next leaf. */
int write_guard_check_cursor(const struct write_guard *guard, MDB_cursor *cursor);

/* mdb_cursor_del(), after a check of the neighbouring pages that LMDB will use for it. */
int write_guard_delete(const struct write_guard *guard, MDB_cursor *cursor);

/* The same for mdb_del(). `value` may be NULL. */
int write_guard_delete_row(const struct write_guard *guard, MDB_txn *transaction, MDB_dbi table, MDB_val key,
                           const MDB_val *value);

#endif
