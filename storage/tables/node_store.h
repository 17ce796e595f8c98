/* node_store.h: the nodes of trees in LMDB, and the trees there that are dead. A piece of map_store.h.
 *
 *   nodes   part, tree, number (map_node_record.h)  -> hash, node
 *   dead    part, first tree                        -> last tree, checksum
 *
 * All parts of the map share these two tables. Two more for each part would be opened at every start, and
 * copied by every transaction, in all the maps that have no tree.
 *
 * A row of `dead` names one tree. Or it names all that a part had when it was cleared: then its first tree is
 * 0, which no tree is. Later trees have greater ids. Each checkpoint *sweeps*: it removes a limited number of
 * dead nodes, and the rows that have none left.
 *
 * Invariant: every node belongs to a root in `data` of its part, or to a row of `dead`.
 *
 * Results are LMDB's. MDB_CORRUPTED: a record has not the form that it should have.
 */
#ifndef NODE_STORE_H
#define NODE_STORE_H

#include "map_node_record.h"

#include <lmdb.h>

enum { NODE_STORE_TABLES = 2 };

struct node_store {
    MDB_dbi nodes, dead;
    /* As the map's read transaction sees them. */
    uint64_t leaves, branch_pages, large_value_pages, levels; /* of `nodes` */
    uint64_t dead_count, dead_pages;
    /* Of a sweep: so many times fewer trees, as a power of two, for checkpoints have found no room. Changes
     * only while none is written. */
    unsigned sweep_shift;
};

/* The trees of one part from `first` to `last`: the least key that their nodes could have, and the
 * greatest. */
struct dead_trees {
    struct map_node_key first, last;
};

/* `flag`: MDB_CREATE, or 0. */
int node_store_open(struct node_store *store, MDB_txn *transaction, unsigned flag);
int node_store_measure(struct node_store *store, MDB_txn *reader);

/* From the tree of one key to that of the other. */
struct dead_trees node_store_name_dead(const uint8_t *first_key, const uint8_t *last_key);
int node_store_put_dead(const struct node_store *store, MDB_txn *transaction, const struct dead_trees *trees);
int node_store_decode_dead(const MDB_val *key, const MDB_val *value, struct dead_trees *trees);

/* Goes through the nodes of all trees that are not dead, in the order of their keys. Zero but for these two
 * at first. */
struct live_nodes {
    const struct node_store *store;
    MDB_cursor *cursor; /* of `nodes`, without a place */
    bool has_tree;
    uint8_t tree[MAP_TREE_KEY_BYTES]; /* of the last node */
};
/* The key has MAP_NODE_KEY_BYTES; the value is not checked. MDB_NOTFOUND: there are no more. */
int node_store_next_live(struct live_nodes *walk, MDB_val *key, MDB_val *value);
/* The same from the node where the cursor stands: it stays there if that one lives. */
int node_store_skip_dead(struct live_nodes *walk, MDB_val *key, MDB_val *value);

/* LMDB does not write through it. */
static inline MDB_val node_store_borrow(const uint8_t *key)
{
    return (MDB_val){MAP_NODE_KEY_BYTES, (void *)(uintptr_t)key};
}

/* Goes to the first node whose key is not before this one. */
int node_store_seek(MDB_cursor *cursor, const uint8_t *from, MDB_val *key, MDB_val *value);

#endif
