/* lmdb_raw.h: reads what is left of a damaged data.mdb, without LMDB.
 *
 * The file is only read, page by page, and is never mapped. So a bad block or a wrong number costs a page,
 * and not the process. A page that could not be read is not tried again.
 *
 * The leaves below a lost branch are still in the file: they are the pages that are neither free nor part of
 * any table. A walk *adopts* those whose keys fit. They may belong to another table that has lost a branch.
 *
 * Nothing here proves that a record is right or current. The caller has checksums and sums for that.
 * Memory: two bits for each page, 8 bytes for each leaf without a branch, and the largest value.
 */
#ifndef LMDB_RAW_H
#define LMDB_RAW_H

#include "storage_status.h"

#include <lmdb.h>
#include <stdbool.h>
#include <stdint.h>

struct lmdb_raw;

/* `is_older`: shows the transaction before the last one. STORAGE_CORRUPT: the file is missing, or does not
 * have that transaction. STORAGE_FAILED: it cannot be opened. */
enum storage_status lmdb_raw_open(const char *directory, bool is_older, struct lmdb_raw **file,
                                  struct storage_error *error) STORAGE_MUST_CHECK;
void lmdb_raw_close(struct lmdb_raw *file); /* NULL is allowed */

/* False: one of the first two pages is damaged, so a later transaction may be hidden. */
bool lmdb_raw_has_both_heads(const struct lmdb_raw *file);

struct lmdb_raw_table {
    uint64_t root;
    uint64_t records_count;
    bool has_integer_keys;
};

/* A table that was never made is empty. One whose record is lost has lost its root. */
struct lmdb_raw_table lmdb_raw_find_table(struct lmdb_raw *file, const char *name, bool has_integer_keys);

struct lmdb_raw_leaf {
    struct lmdb_raw *file;
    const uint8_t *page;
    size_t count;      /* of records */
    MDB_val low, high; /* what the branches say of its keys; without bytes: there is no such bound */
    bool has_integer_keys, is_adopted;
    bool is_flawed; /* it may hide records, or show one twice */
};

struct lmdb_raw_walk {
    MDB_val first, last; /* only leaves that may have such keys; without bytes: there is no such bound */
    void (*visit)(void *context, const struct lmdb_raw_leaf *leaf); /* it may begin other walks */
    void *context;
    uint64_t lost_pages;    /* out: unreadable, or not the page that belongs there */
    uint64_t strange_pages; /* out: those among them that may be an older page of that place */
};

/* In the order of the keys. */
void lmdb_raw_walk(struct lmdb_raw *file, const struct lmdb_raw_table *table, struct lmdb_raw_walk *walk);

/* Each page of the file that is a leaf: of any table, in use or not. */
void lmdb_raw_visit_any_leaves(struct lmdb_raw *file,
                               void (*visit)(void *context, const struct lmdb_raw_leaf *leaf), void *context);

/* False: the record is damaged. The key lives as long as the leaf. */
bool lmdb_raw_get_key(const struct lmdb_raw_leaf *leaf, size_t number, MDB_val *key);
/* The same for its value, which lives until the next call, too. */
bool lmdb_raw_get(const struct lmdb_raw_leaf *leaf, size_t number, MDB_val *key, MDB_val *value);
bool lmdb_raw_is_in_bounds(const struct lmdb_raw_leaf *leaf, const MDB_val *key);
/* In a table with MDB_DUPSORT: visits each value of the record. */
void lmdb_raw_visit_values(const struct lmdb_raw_leaf *leaf, size_t number,
                           void (*visit)(void *context, const MDB_val *key, const MDB_val *value),
                           void *context);

#endif
