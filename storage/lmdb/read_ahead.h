/* read_ahead.h: has the disk read many pages at once, before a checkpoint or a walk comes to them.
 *
 * The map is opened without the kernel's own read-ahead, because neighbours in the file are seldom neighbours
 * in a table. So pages would come one by one, each while the thread waits. But the branches of a table say
 * which leaves come next. Only those are read.
 *
 * Nothing depends on it but time. The caller waits for one batch before it asks for the next, so the reads
 * of clients never queue behind many.
 */
#ifndef READ_AHEAD_H
#define READ_AHEAD_H

#include "lmdb_tree.h"

/* Has these whole pages of a mapped file read. Does not wait for them. */
void read_ahead_ask(const void *pages, size_t size);

/* For a list of ascending keys that will be changed. The last three fields begin as 0. */
struct read_ahead_list {
    const struct lmdb_tree *tree;
    MDB_val (*key_at)(const void *list, size_t place, uint8_t room[sizeof(uint64_t)]);
    MDB_val (*value_at)(const void *list, size_t place); /* in a table with MDB_DUPSORT; else NULL */
    const void *list;
    size_t count;
    size_t batch_end, branches_end; /* places up to which leaves, and their branches, were asked for */
    long disk_reads;                /* of this thread, when the batch began */
};

/* Before each key. While the thread reads nothing from the disk, this costs next to nothing. */
void read_ahead_in_list(struct read_ahead_list *ahead, size_t place);

/* For a walk over neighbouring records. It reads ahead at most as far as it has come. The last three fields
 * begin as 0. */
struct read_ahead_walk {
    struct lmdb_tree tree;
    bool skips_values; /* it needs only the first page of a large value, as LMDB does to free it */
    const uint8_t *leaf;
    size_t passed_count, asked_count; /* of leaves */
};

/* For a table of a read transaction whose pages have no known owners. `file`: where it lies in memory.
 * `tables` is the table of all others. */
struct read_ahead_walk read_ahead_open_walk(const uint8_t *file, MDB_txn *transaction, MDB_dbi tables,
                                            const char *name);

/* The walk has come to this record. */
void read_ahead_in_walk(struct read_ahead_walk *ahead, const MDB_val *key, const MDB_val *value);

#endif
