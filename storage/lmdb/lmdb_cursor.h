/* lmdb_cursor.h: walks a table, and proves that it leaves no record out.
 *
 * Each leaf is checked as a whole when the walk comes to it, and must be the one that follows
 * (page_owners.h). What a record holds is for the caller to check, also its key. An altered key may have
 * slipped out of a range, so a walk begins with the record before the range, and should end with the one
 * after it.
 *
 * Results are LMDB's: MDB_NOTFOUND after the last record, MDB_CORRUPTED for damage. A cursor needs no
 * closing.
 */
#ifndef LMDB_CURSOR_H
#define LMDB_CURSOR_H

#include "lmdb_tree.h"

/* The way from a root to a record. */
struct lmdb_path {
    struct lmdb_tree tree;
    bool is_of_values; /* the values of one key, as keys. Their pages have no owner */
    bool is_inner;     /* ... and they fit into the key's record, as a small page */
    uint32_t leaf;     /* its number in the table */
    struct lmdb_level {
        const uint8_t *page;
        size_t count, slot;
    } levels[LMDB_LEVELS_MAX];
};

struct lmdb_cursor {
    MDB_val key, value;   /* borrowed from the file */
    bool has_many_values; /* this key, in a table with MDB_DUPSORT */
    struct lmdb_path keys, values;
};

/* Goes to the last key that is not above this one, or else to the first. The same among its values, if it
 * has many. NULL: to the first. Of a smaller key it shows the last value. */
int lmdb_cursor_seek(struct lmdb_cursor *cursor, const struct lmdb_tree *tree, const MDB_val *key,
                     const MDB_val *value);
int lmdb_cursor_next(struct lmdb_cursor *cursor);

/* The next record lies on another page. */
bool lmdb_cursor_ends_leaf(const struct lmdb_cursor *cursor);

#endif
