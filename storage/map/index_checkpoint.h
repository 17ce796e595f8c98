/* index_checkpoint.h: what a checkpoint changes in `scan` and `expiry` (map_store.h).
 *
 * The changes are collected while the keys are written, and are made in the order of the index. So each of
 * its pages is read and written once. Results are LMDB's.
 */
#ifndef INDEX_CHECKPOINT_H
#define INDEX_CHECKPOINT_H

#include "outdated_checkpoint.h"

struct index_checkpoint {
    struct map_store *store;
    MDB_txn *transaction;
    unsigned part;
    enum map_table table;
    struct write_guard *guard;
    struct outdated_checkpoint *outdated; /* for `expiry` */
};

/* The rows are sorted by their `digits`: a hash or an expiry. A row is added if it is the one that its entry
 * has now, and else removed. */
int index_checkpoint_write(const struct index_checkpoint *index, const struct write_buffer_sorted *rows,
                           size_t count);

#endif
