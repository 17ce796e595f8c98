/* lmdb_insides.h: all that kvd does to LMDB's private memory.
 *
 * These functions know LMDB's structs. So LMDB is linked statically, and the build stops at a version that
 * was not tried.
 */
#ifndef LMDB_INSIDES_H
#define LMDB_INSIDES_H

#include "lmdb_tree.h"

#include <lmdb.h>
#include <stdbool.h>

/* Right before a write transaction is committed or aborted. LMDB 0.9.24, which Debian 12 has, never frees
 * its list of the pages that it has written out early: a mebibyte for each such transaction (ITS#9155). */
void lmdb_insides_end_transaction(MDB_txn *transaction);

/* The pages that a write transaction has freed so far, in that order. Valid until its next change. */
struct lmdb_freed {
    const size_t *pages;
    size_t count;
};
struct lmdb_freed lmdb_insides_get_freed(MDB_txn *transaction);

/* How LMDB has opened data.mdb. Any thread. */
struct lmdb_files {
    int pages, heads; /* the descriptors by which it writes */
    const uint8_t *mapping;
    size_t page_bytes;
};
struct lmdb_files lmdb_insides_get_files(MDB_env *environment);

/* From now on a transaction that would write beyond so many bytes of the file gets MDB_MAP_FULL. They must
 * include all that was committed. 0: up to the map size again. Only the thread that writes, between its
 * transactions. */
void lmdb_insides_limit_file(MDB_env *environment, uint64_t bytes);

/* The pages from a root to a record, as the transaction has them: those that it has changed are copies. */
struct lmdb_way {
    unsigned levels; /* 0: there is no such tree */
    const uint8_t *const *pages;
    const uint16_t *records; /* the number of the one that it takes on each page */
};

/* Valid until the cursor moves. `of_values`: in the tree of the key's values, which it must have. */
struct lmdb_way lmdb_insides_get_way(MDB_cursor *cursor, bool of_values);

enum {
    SPARE_PAGES_AT_ONCE = 1024,
    SPARE_PAGES_ROUNDS_MAX = 256, /* enough for twice the pages that a transaction can hold */
};

/* LMDB keeps its copy of each changed page for later transactions, and no call empties that list. So the
 * largest transaction would decide for good how much memory is taken, up to 512 MiB.
 *
 * This frees up to SPARE_PAGES_AT_ONCE of them. True: there may be more. It takes a write transaction in
 * `table`, which is aborted: the file does not change. Nothing depends on it, so failures are not told. */
bool lmdb_insides_free_spare_pages(MDB_env *environment, MDB_dbi table);

#endif
