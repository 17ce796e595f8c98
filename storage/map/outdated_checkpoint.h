/* outdated_checkpoint.h: what a checkpoint does with the outdated rows of one part (outdated_rows.h). Results
 * are LMDB's. */
#ifndef OUTDATED_CHECKPOINT_H
#define OUTDATED_CHECKPOINT_H

#include "map_structure.h"

/* The last two fields begin as 0. */
struct outdated_checkpoint {
    struct map_store *store;
    MDB_txn *transaction;
    unsigned part;
    struct write_guard *index; /* of `expiry` */
    struct write_guard guard;
    MDB_dbi table;
};

/* The part is emptied. */
int outdated_checkpoint_clear(struct outdated_checkpoint *outdated);

/* Otherwise this comes first. `changes` are those of `expiry`, as in index_checkpoint.h. It removes some rows
 * that earlier checkpoints have left. Then it takes the scattered removals out of `changes`, and leaves their
 * rows as outdated. Both take room, so on a nearly full disk it only removes a few at the front. */
int outdated_checkpoint_write(struct outdated_checkpoint *outdated, struct write_buffer_sorted *changes,
                              uint32_t *count);

/* A key has got an earlier expiry of its own again, so that row counts. MDB_NOTFOUND: it is not outdated. */
int outdated_checkpoint_forget(struct outdated_checkpoint *outdated, struct expiry_row row);

#endif
