/* dirty_pages.h: limits the memory of a write transaction.
 *
 * LMDB keeps a copy of each page that a transaction changes, 4 KiB for a key of 20 bytes. Only beyond 512 MiB
 * does it write some out early, and the pages of a large value count as one. Here it is made to do so sooner.
 * The transaction stays as it is: those pages are not in use on the disk until it commits.
 */
#ifndef DIRTY_PAGES_H
#define DIRTY_PAGES_H

#include <lmdb.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum { DIRTY_PAGES_TABLES = 1 }; /* that the environment must have room for */

struct dirty_pages {
    uint64_t bytes_max;     /* 0: no limit */
    uint64_t bytes;         /* at most, since pages were last written out */
    uint64_t earlier_bytes; /* the same before that, in this transaction */
};

/* Before a change that copies so many bytes of pages at most. Keys and values that the transaction has
 * returned are void afterwards; cursors stay where they are. An LMDB result. The transaction ends
 * with lmdb_insides_end_transaction(). */
int dirty_pages_add(struct dirty_pages *dirty, MDB_txn *transaction, uint64_t bytes);

#endif
