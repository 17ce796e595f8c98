/* map_structure.h: checks what the records' own checksums do not cover: the tables of the map, their pages
 * and their counts. For the thread that writes. All return an LMDB result. */
#ifndef MAP_STRUCTURE_H
#define MAP_STRUCTURE_H

#include "map_store.h"
#include "write_guard.h"

enum map_table {
    MAP_TABLE_DATA,
    MAP_TABLE_SCAN,
    MAP_TABLE_EXPIRY,
    MAP_TABLE_NODES,
    MAP_TABLE_OUTDATED,
    MAP_TABLE_DEAD
};

/* Finds store->owners anew, and checks all records of the table `meta`. */
int map_structure_check(struct map_store *store);

/* The same, unless store->owners are those of the last commit. */
int map_structure_follow(struct map_store *store);

/* The same before a checkpoint of these tables. It leaves most branches to the guards. */
int map_structure_prepare(struct map_store *store, const struct write_buffer *const *tables);

/* The same after it. */
int map_structure_follow_checkpoint(struct map_store *store);

/* A table as store->owners know it. */
int map_structure_open_tree(const struct map_store *store, enum map_table table, unsigned part,
                            struct lmdb_tree *tree);

/* In a write transaction. `flags`: MDB_CREATE, or 0. */
int map_structure_open_outdated(const struct map_store *store, MDB_txn *transaction, unsigned part,
                                unsigned flags, MDB_dbi *table);

/* For a checkpoint that follows map_structure_prepare(). */
int map_structure_open_guard(struct map_store *store, enum map_table table, unsigned part,
                             struct write_guard *guard);

/* Stores how many keys expire. Otherwise only LMDB would know that, without a checksum. */
int map_structure_put_count(const struct map_store *store, MDB_txn *transaction, uint64_t applied_index);

/* Nobody reads the copy of a compaction before it is whole. To check it at each step would take too long. */
static inline bool map_structure_is_partial(const struct map_store *store)
{
    return store->front != NULL && store->front->table < COPY_END;
}

#endif
