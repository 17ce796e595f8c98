/* node_store.c: see node_store.h. Checkpoints are in node_checkpoint.c. */
#include "node_store.h"

#include "stamped_reads.h"
#include "storage_bytes.h"
#include "storage_hash.h"

enum { TREE_ID_BYTES = MAP_TREE_KEY_BYTES - 1, DEAD_VALUE_BYTES = TREE_ID_BYTES + 8 };

int node_store_open(struct node_store *store, MDB_txn *transaction, unsigned flag)
{
    const int result = mdb_dbi_open(transaction, "nodes", flag, &store->nodes);
    return result != 0 ? result : mdb_dbi_open(transaction, "dead", flag, &store->dead);
}

int node_store_measure(struct node_store *store, MDB_txn *reader)
{
    MDB_stat nodes = {0}, dead = {0};
    int result = mdb_stat(reader, store->nodes, &nodes);
    result = result != 0 ? result : mdb_stat(reader, store->dead, &dead);
    store->leaves = nodes.ms_leaf_pages;
    store->branch_pages = nodes.ms_branch_pages;
    store->large_value_pages = nodes.ms_overflow_pages;
    store->levels = nodes.ms_depth;
    store->dead_count = dead.ms_entries;
    store->dead_pages = (uint64_t)dead.ms_leaf_pages + dead.ms_branch_pages;
    return result;
}

/* Of a move of a cursor in `nodes`. */
static int check_key(int result, const MDB_val *key)
{
    return result == 0 && key->mv_size != MAP_NODE_KEY_BYTES ? MDB_CORRUPTED : result;
}

int node_store_seek(MDB_cursor *cursor, const uint8_t *from, MDB_val *key, MDB_val *value)
{
    *key = node_store_borrow(from);
    const int result = check_key(stamped_cursor_get(cursor, key, value, MDB_SET_RANGE), key);
    /* Whoever seeks again and again must get ahead. */
    return result == 0 && memcmp(key->mv_data, from, MAP_NODE_KEY_BYTES) < 0 ? MDB_CORRUPTED : result;
}

/* ---- dead trees ---- */

struct dead_trees node_store_name_dead(const uint8_t *first_key, const uint8_t *last_key)
{
    struct dead_trees trees;
    memset(&trees.first, 0, sizeof trees.first);
    memset(&trees.last, UINT8_MAX, sizeof trees.last);
    memcpy(trees.first.bytes, first_key, MAP_TREE_KEY_BYTES);
    memcpy(trees.last.bytes, last_key, MAP_TREE_KEY_BYTES);
    return trees;
}

/* An altered row would remove a tree that lives. */
static uint64_t dead_checksum(const struct dead_trees *trees)
{
    const uint64_t hash = storage_hash_chain(0, trees->first.bytes, MAP_TREE_KEY_BYTES);
    return storage_hash_chain(hash, trees->last.bytes + 1, TREE_ID_BYTES);
}

int node_store_put_dead(const struct node_store *store, MDB_txn *transaction, const struct dead_trees *trees)
{
    uint8_t bytes[DEAD_VALUE_BYTES];
    struct map_node_key first = trees->first;
    MDB_val key = {MAP_TREE_KEY_BYTES, first.bytes}, value = {sizeof bytes, bytes};
    assert(first.bytes[0] == trees->last.bytes[0]);
    memcpy(bytes, trees->last.bytes + 1, TREE_ID_BYTES);
    storage_put_u64(bytes + TREE_ID_BYTES, dead_checksum(trees));
    return mdb_put(transaction, store->dead, &key, &value, 0);
}

int node_store_decode_dead(const MDB_val *key, const MDB_val *value, struct dead_trees *trees)
{
    const uint8_t *const bytes = value->mv_data;
    if (key->mv_size != MAP_TREE_KEY_BYTES || value->mv_size != DEAD_VALUE_BYTES) {
        return MDB_CORRUPTED;
    }
    *trees = node_store_name_dead(key->mv_data, key->mv_data);
    memcpy(trees->last.bytes + 1, bytes, TREE_ID_BYTES);
    return dead_checksum(trees) == storage_get_u64(bytes + TREE_ID_BYTES) ? MDB_SUCCESS : MDB_CORRUPTED;
}

/* The row that begins with the tree of this key. */
static int get_dead(const struct node_store *store, MDB_txn *transaction, const uint8_t *node_key,
                    struct dead_trees *trees)
{
    MDB_val key = {MAP_TREE_KEY_BYTES, (void *)(uintptr_t)node_key}, value;
    const int result = stamped_get(transaction, store->dead, &key, &value);
    return result != 0 ? result : node_store_decode_dead(&key, &value, trees);
}

/* A row that has this node. MDB_NOTFOUND: its tree lives. */
static int find_dead(const struct node_store *store, MDB_txn *transaction, const uint8_t *key,
                     struct dead_trees *trees)
{
    const struct map_node_key cleared = {.bytes = {key[0]}};
    const int result = get_dead(store, transaction, cleared.bytes, trees);
    if (result == MDB_NOTFOUND || (result == 0 && memcmp(key, trees->last.bytes, MAP_NODE_KEY_BYTES) > 0)) {
        return get_dead(store, transaction, key, trees);
    }
    return result;
}

int node_store_next_live(struct live_nodes *walk, MDB_val *key, MDB_val *value)
{
    const int result = mdb_cursor_get(walk->cursor, key, value, MDB_NEXT);
    return result != 0 ? result : node_store_skip_dead(walk, key, value);
}

int node_store_skip_dead(struct live_nodes *walk, MDB_val *key, MDB_val *value)
{
    int result = check_key(MDB_SUCCESS, key);
    while (result == 0 && !(walk->has_tree && map_node_is_same_tree(walk->tree, key->mv_data))) {
        struct dead_trees trees;
        result = find_dead(walk->store, mdb_cursor_txn(walk->cursor), key->mv_data, &trees);
        if (result == MDB_NOTFOUND) {
            memcpy(walk->tree, key->mv_data, MAP_TREE_KEY_BYTES);
            walk->has_tree = true;
            return MDB_SUCCESS;
        }
        if (result == 0) {
            result = memcmp(key->mv_data, trees.last.bytes, MAP_NODE_KEY_BYTES) < 0
                         ? node_store_seek(walk->cursor, trees.last.bytes, key, value)
                         : MDB_CORRUPTED;
        }
    }
    return result;
}
