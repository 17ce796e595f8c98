/* dirty_pages.c: see dirty_pages.h.
 *
 * Before each put, LMDB writes out as many pages as the put may need (mdb.c: mdb_page_spill). So it is
 * offered a gigabyte of values for one key. The first of them is there already, which ends the put before it
 * looks at the others. That needs a table with MDB_DUPFIXED, which is made for it and dropped again.
 */
#include "dirty_pages.h"

#include <stdlib.h>
#include <string.h>

static int write_out(MDB_txn *transaction)
{
    enum { VALUE_BYTES = 256, VALUES = 4 * 1024 * 1024 };
    uint8_t bytes[VALUE_BYTES] = {0};
    MDB_val key = {1, bytes}, values[] = {{sizeof bytes, bytes}, {VALUES, NULL}};
    MDB_cursor *cursor = NULL;
    MDB_dbi table = 0;
    int result = mdb_dbi_open(transaction, "spill", MDB_CREATE | MDB_DUPSORT | MDB_DUPFIXED, &table);
    result = result != 0 ? result : mdb_put(transaction, table, &key, &(MDB_val){sizeof bytes, bytes}, 0);
    result = result != 0 ? result : mdb_cursor_open(transaction, table, &cursor);
    if (result != 0) {
        return result;
    }
    result = mdb_cursor_put(cursor, &key, values, MDB_MULTIPLE | MDB_NODUPDATA);
    mdb_cursor_close(cursor);
    return result == MDB_KEYEXIST ? mdb_drop(transaction, table, 1) : result == 0 ? MDB_INCOMPATIBLE : result;
}

/* Few pages that are used again and again are faster than many new ones. But LMDB sorts the list of all that
 * it has written out each time, so the steps grow. */
int dirty_pages_add(struct dirty_pages *dirty, MDB_txn *transaction, uint64_t bytes)
{
    enum { STEP_BYTES_MIN = 8 << 20, GROWTH_PARTS = 16 };
    const bool is_full =
        dirty->bytes_max != 0 && (dirty->bytes >= dirty->bytes_max ||
                                  dirty->bytes >= STEP_BYTES_MIN + dirty->earlier_bytes / GROWTH_PARTS);
    dirty->earlier_bytes += is_full ? dirty->bytes : 0;
    dirty->bytes = (is_full ? 0 : dirty->bytes) + bytes;
    return is_full ? write_out(transaction) : MDB_SUCCESS;
}

/* LMDB 0.9.24, which Debian 12 has, never frees its list of the pages that it has written out: a mebibyte for
 * each such transaction (ITS#9155). No function leads to that list, so this knows where it is. Without it
 * LMDB takes those pages for unchanged ones, and would copy one that it changes again. */
void dirty_pages_end(MDB_txn *transaction)
{
    enum { ID = 3, ENVIRONMENT = 4, LIST = 8 }; /* words of the transaction */
    int major, minor, patch;
    (void)mdb_version(&major, &minor, &patch);
    if (major != 0 || minor != 9 || patch != 24) {
        return;
    }
    void *words[LIST + 1];
    memcpy((void *)words, transaction, sizeof words);
    if ((uintptr_t)words[ID] == mdb_txn_id(transaction) && words[ENVIRONMENT] == mdb_txn_env(transaction) &&
        words[LIST] != NULL) {
        free((size_t *)words[LIST] - 1); /* its capacity comes first */
        ((void **)transaction)[LIST] = NULL;
    }
}
