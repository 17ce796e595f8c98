/* dirty_pages.c: see dirty_pages.h.
 *
 * Before each put, LMDB writes out pages if the put may need more than are left (mdb.c: mdb_page_spill). So
 * it is offered that many zeros as values of one key. The first of them is there already, which ends the put.
 * The zeros are a mapping that takes no memory. The put needs a table with MDB_DUPFIXED, which is made for it
 * and dropped again.
 */
#include "dirty_pages.h"

#include "lmdb_environment.h"

#include <sys/mman.h>

static int offer(MDB_txn *transaction, void *zeros, size_t size)
{
    enum { VALUE_BYTES = 256 };
    MDB_val key = {1, zeros}, values[] = {{VALUE_BYTES, zeros}, {size / VALUE_BYTES, NULL}};
    MDB_cursor *cursor = NULL;
    MDB_dbi table = 0;
    int result = mdb_dbi_open(transaction, "spill", MDB_CREATE | MDB_DUPSORT | MDB_DUPFIXED, &table);
    result = result != 0 ? result : mdb_put(transaction, table, &key, &(MDB_val){VALUE_BYTES, zeros}, 0);
    result = result != 0 ? result : mdb_cursor_open(transaction, table, &cursor);
    if (result != 0) {
        return result;
    }
    result = mdb_cursor_put(cursor, &key, values, MDB_MULTIPLE | MDB_NODUPDATA);
    mdb_cursor_close(cursor);
    return result == MDB_KEYEXIST || result == 0 ? mdb_drop(transaction, table, 1) : result;
}

/* LMDB holds up to 2^17 pages, and doubles what a put may need. Without address space its own limit holds. */
static int write_out(MDB_txn *transaction)
{
    const size_t size = lmdb_environment_page_bytes(mdb_txn_env(transaction)) << 16;
    void *zeros = mmap(NULL, size, PROT_READ, MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
    if (zeros == MAP_FAILED) {
        return MDB_SUCCESS;
    }
    const int result = offer(transaction, zeros, size);
    munmap(zeros, size);
    return result;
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
