/* stamped_reads.h: LMDB's own lookups, in an environment with stamps (page_stamps.h).
 *
 * They give MDB_CORRUPTED if the answer rests on a page that the disk did not write. That also holds for
 * MDB_NOTFOUND. Any thread.
 */
#ifndef STAMPED_READS_H
#define STAMPED_READS_H

#include <lmdb.h>

/* As mdb_get(). It also checks the head from which the transaction has begun. */
int stamped_get(MDB_txn *transaction, MDB_dbi table, MDB_val *key, MDB_val *value);

/* As mdb_cursor_get(). */
int stamped_cursor_get(MDB_cursor *cursor, MDB_val *key, MDB_val *value, MDB_cursor_op where);

#endif
