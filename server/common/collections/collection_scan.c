/* collection_scan.c: a walk in the order of hashes, see collection.h. A cursor is a hash. Whole leaves are
 * visited, and a leaf has all items between two hashes. So nothing is left out, whatever was cut or joined
 * meanwhile. */
#include "collection_internal.h"
#include "storage_hash.h"
#include "tree_ahead.h"

struct visit {
    void (*call)(void *context, const struct item *item);
    void *context;
    size_t count;
};

static void scan_small(struct collection *it, const struct visit *visit)
{
    struct collection_walk walk;
    struct item item;
    collection_walk_begin(&walk, it, 0, false);
    while (collection_walk_next(&walk, &item)) {
        visit->call(visit->context, &item);
    }
}

static void scan_leaf(struct collection *it, const struct map_node *leaf, uint64_t cursor,
                      struct visit *visit)
{
    const uint8_t *const end = leaf->bytes + leaf->size;
    struct node_item read = {.end = leaf->bytes + NODE_HEAD_BYTES};
    for (uint32_t i = 0; i < node_entries(leaf->bytes); i++) {
        if (!node_read_item(read.end, end, &read)) {
            (void)tree_nodes_damaged(&it->nodes);
            return;
        }
        const struct argument a = read.item.a;
        if (storage_hash_key(it->nodes.home->hash_seed, a.bytes, a.size) >= cursor &&
            !field_times_is_due(it, a)) {
            visit->call(visit->context, &read.item);
            visit->count++;
        }
    }
}

/* The least hash behind the leaf; 0: there is none. */
static uint64_t hash_behind(const struct tree_path *path)
{
    uint8_t hash[TREE_HASH_BYTES] = {0};
    if (path->is_last || path->bound.size > sizeof hash) {
        return 0;
    }
    memcpy(hash, path->bound.bytes, path->bound.size);
    return storage_get_u64_big(hash);
}

static struct tree *tree_by_hash(struct collection *it)
{
    return it->type == COLLECTION_SORTED_SET ? &it->members : &it->items;
}

void collection_expect_members(struct collection *it, const struct argument *first, size_t step, size_t count)
{
    tree_ask_for_next(tree_by_hash(it), first, step, count);
}

void collection_scan_ahead(struct collection *it, uint64_t cursor, uint64_t count)
{
    struct tree *tree = tree_by_hash(it);
    struct tree_path path;
    uint8_t hash[TREE_HASH_BYTES];
    storage_put_u64_big(hash, cursor);
    if (tree_reads_ahead(tree) && tree_seek_ranked(tree, (struct argument){hash, sizeof hash}, &path) &&
        count > node_entries(path.leaf.bytes)) {
        const uint32_t here = node_entries(path.leaf.bytes);
        tree_read_ahead(tree, path.before + here, count - here, false);
    }
}

uint64_t collection_scan(struct collection *it, uint64_t cursor, size_t count,
                         void (*visit)(void *context, const struct item *item), void *context)
{
    struct visit visited = {visit, context, 0};
    struct tree *tree = tree_by_hash(it);
    struct tree_path path;
    uint8_t hash[TREE_HASH_BYTES];
    assert(it->type != COLLECTION_LIST);
    if (!it->nodes.has_id) {
        scan_small(it, &visited);
        return 0;
    }
    do {
        storage_put_u64_big(hash, cursor);
        if (!tree_seek_key(tree, (struct argument){hash, sizeof hash}, &path)) {
            return 0;
        }
        scan_leaf(it, &path.leaf, cursor, &visited);
        const uint64_t next = hash_behind(&path);
        if (next <= cursor && !path.is_last) {
            (void)tree_nodes_damaged(&it->nodes);
        }
        cursor = it->nodes.state != TREE_USABLE ? 0 : next;
    } while (cursor != 0 && visited.count < count);
    return cursor;
}
