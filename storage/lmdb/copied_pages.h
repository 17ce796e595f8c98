/* copied_pages.h: commits a transaction only if the pages from which it has copied were sound.
 *
 * The copy of a page gets a new stamp (page_stamps.h), and a record that LMDB has overlooked leaves no trace
 * in it. So after the commit nobody could tell. LMDB frees each page that it copies, and its list of those
 * says what to check. A page that was old when it was copied is still old then.
 *
 * For a write transaction in an environment with stamps. All return an LMDB result.
 */
#ifndef COPIED_PAGES_H
#define COPIED_PAGES_H

#include "page_owners.h"

struct copied_pages {
    MDB_txn *transaction;
    /* Of the last commit. NULL: only stamps are checked. That is for a file that no other process has
     * written, or a transaction that deletes nothing: LMDB may free a page without writing it, and after a
     * crash the stamps of free pages are wrong. */
    const struct page_owners *owners;
    uint8_t *checked;    /* as in write_guard.h: these are left out. NULL: none */
    size_t passed_count; /* of the list */
};

/* Empties a table. Its pages are not copied, so they are not read for a check. */
int copied_pages_drop(struct copied_pages *copied, MDB_dbi table);

/* mdb_txn_commit(), or mdb_txn_abort() and MDB_CORRUPTED. */
int copied_pages_commit(struct copied_pages *copied);

#endif
