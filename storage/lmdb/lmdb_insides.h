/* lmdb_insides.h: which LMDB this is, and all that kvd does to its private memory.
 *
 * LMDB is a shared library, so its version is known only at run time. All of 0.9 has one file format, which
 * lmdb_page.h and free_pages.h read. The other functions also know its structs. With a release that
 * was not tried they do nothing: a node then takes more memory, and may crash on a damaged page.
 */
#ifndef LMDB_INSIDES_H
#define LMDB_INSIDES_H

#include "lmdb_tree.h"
#include "storage_error.h"
#include "storage_status.h"

#include <lmdb.h>
#include <stdbool.h>

/* STORAGE_INCOMPATIBLE: the library has another file format, so it must not touch a data directory. */
enum storage_status lmdb_insides_check_format(struct storage_error *error) STORAGE_MUST_CHECK;

/* This release was tried. */
bool lmdb_insides_are_known(void);

/* Right before a write transaction is committed or aborted. LMDB 0.9.24, which Debian 12 has, never frees
 * its list of the pages that it has written out early: a mebibyte for each such transaction (ITS#9155). */
void lmdb_insides_end_transaction(MDB_txn *transaction);

/* From now on a transaction that would write beyond so many bytes of the file gets MDB_MAP_FULL. They must
 * include all that was committed. 0: up to the map size again. False: not with this release. Only the thread
 * that writes, between its transactions. */
bool lmdb_insides_limit_file(MDB_env *environment, uint64_t bytes);

/* The pages from a root to a record, as the transaction has them: those that it has changed are copies. */
struct lmdb_way {
    unsigned levels; /* 0: not known */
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
