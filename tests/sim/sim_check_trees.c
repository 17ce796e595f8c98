/* sim_check_trees.c: see sim_check_trees.h. It reads nodes by itself, and not by the walks of kvd. */
#include "sim_check_trees.h"

#include "collection.h"
#include "map_inspection.h"
#include "map_subtrees.h"
#include "storage_hash.h"

#include <inttypes.h>

struct walk {
    struct sim_node *node;
    struct argument key;
    struct collection it;
    uint64_t hash_sum;
    /* Of the order that is walked. */
    struct tree *tree;
    uint64_t bytes, members_sum;
};

/* The keys below a node are at least the one, and less than the other, unless that has no bytes. */
struct bounds {
    struct argument least, end;
};

static void require(const struct walk *walk, bool holds, const char *otherwise)
{
    if (!holds) {
        sim_fail(walk->node->sim, SIM_CORRECTNESS, "on node %" PRIu64 " the collection %.2s has %s",
                 walk->node->id, (const char *)walk->key.bytes, otherwise);
    }
}

/* The same for a member and its score in both orders of a sorted set. The two items of a field's time
 * (field_times.c) add up to 0. */
static uint64_t hash_of_member(const struct walk *walk, struct item item)
{
    bool is_by_time = false;
    if (walk->tree->order == TREE_BY_BYTES && walk->it.type == COLLECTION_HASH) {
        require(walk, item.a.size > 0, "a time without a field");
        is_by_time = item.a.bytes[0] == 't';
        item.a = (struct argument){item.a.bytes + 1, item.a.size - 1};
    }
    if (walk->tree->order == TREE_BY_BYTES && (walk->it.type != COLLECTION_HASH || is_by_time)) {
        require(walk, item.a.size >= SCORE_BYTES, "a member without a score");
        item = (struct item){{item.a.bytes + SCORE_BYTES, item.a.size - SCORE_BYTES},
                             {item.a.bytes, SCORE_BYTES}};
    }
    const uint64_t hash =
        storage_hash_key(storage_hash_key(0, item.b.bytes, item.b.size), item.a.bytes, item.a.size);
    return is_by_time ? 0 - hash : hash;
}

static void check_pieces(struct walk *walk, struct argument part)
{
    const struct pieces large = large_item_bytes(&walk->it.nodes, part);
    for (uint64_t i = 0; large.home != NULL && i < pieces_count(&large); i++) {
        struct map_node piece = {0};
        require(walk, MAP_NODE_CALLS.get(large.home->map, large.home->database, large.tree, 1 + i, &piece),
                "an element without all its pieces");
        walk->hash_sum += piece.hash;
        walk->bytes += piece.size;
    }
}

static void check_leaf(struct walk *walk, const struct map_node *leaf, struct bounds bounds)
{
    const uint8_t *const end = leaf->bytes + leaf->size;
    struct node_item read = {.end = leaf->bytes + NODE_HEAD_BYTES};
    struct argument last = {0};
    for (uint32_t i = 0; i < node_entries(leaf->bytes); i++) {
        uint8_t hash[TREE_HASH_BYTES];
        require(walk, node_read_item(read.end, end, &read), "a leaf with fewer items than it says");
        if (walk->tree->order != TREE_BY_POSITION) {
            const struct argument key = tree_key(walk->tree, read.item.a, hash);
            require(walk,
                    argument_compare(key, bounds.least) >= 0 &&
                        (bounds.end.bytes == NULL || argument_compare(key, bounds.end) < 0),
                    "an item in a leaf where it is not looked for");
            walk->members_sum += walk->it.type == COLLECTION_STREAM ? 0 : hash_of_member(walk, read.item);
        }
        require(walk, walk->tree->order != TREE_BY_BYTES || i == 0 || argument_compare(last, read.item.a) < 0,
                "items that are out of order");
        last = read.item.a;
        check_pieces(walk, walk->tree->order == TREE_BY_POSITION ? read.item.a : read.item.b);
    }
    require(walk, read.end == end, "a leaf with more items than it says");
    walk->bytes += leaf->size - NODE_HEAD_BYTES;
}

/* One item may be of any size, and an inner node is cut only if it has four children. */
static bool is_too_large(const struct walk *walk, uint64_t number, unsigned level,
                         const struct map_node *node)
{
    const struct tree_sizes *sizes = &walk->it.nodes.home->sizes;
    const uint32_t max = level > 0     ? sizes->inner_max
                         : number == 0 ? sizes->small_max
                         : walk->tree->order == TREE_BY_POSITION || walk->it.type == COLLECTION_STREAM
                             ? sizes->list_leaf_max
                             : sizes->leaf_max;
    return node->size > max && node_entries(node->bytes) >= (level > 0 ? 4 : 2);
}

/* Returns the items below it. */
static uint64_t check_node(struct walk *walk, uint64_t number, unsigned level, struct bounds bounds)
{
    struct map_node node;
    require(walk, tree_nodes_get(&walk->it.nodes, number, level, &node), "a node that is missing or damaged");
    require(walk, !is_too_large(walk, number, level, &node), "a node that is too large");
    const uint32_t entries = node_entries(node.bytes);
    walk->hash_sum += node.hash;
    if (level == 0) {
        check_leaf(walk, &node, bounds);
        const bool is_last = bounds.end.bytes == NULL;
        require(walk, is_last || number != walk->tree->last_leaf, "a last leaf that is not the last");
        return entries - (is_last ? walk->tree->uncounted : 0);
    }
    require(walk, entries > 1 || number != walk->tree->top, "a top with one child");
    const uint8_t *const end = node.bytes + node.size;
    struct node_child child = {0}, next = {0};
    uint64_t items = 0;
    require(walk, node_read_child(node.bytes + NODE_HEAD_BYTES, end, &child), "a node without a child");
    for (uint32_t i = 0; i < entries; i++, child = next) {
        const bool is_last = i + 1 == entries;
        require(walk, is_last ? child.end == end : node_read_child(child.end, end, &next),
                "a node with other children than it says");
        const struct bounds inner = {i == 0 ? bounds.least : child.least, is_last ? bounds.end : next.least};
        require(walk, check_node(walk, child.number, level - 1, inner) == child.items,
                "a node with other items below it than its parent says");
        items += child.items;
    }
    return items;
}

static void check_order(struct walk *walk, struct tree *tree)
{
    walk->tree = tree;
    walk->bytes = walk->members_sum = 0;
    require(walk,
            check_node(walk, tree->top, tree->levels - 1, (struct bounds){0}) ==
                tree->count - tree->uncounted,
            "another number of items than it says");
}

/* WATCH and ONCE look at nothing but the version. */
static void check_version(const struct walk *walk, struct map_version version)
{
    const struct tree_nodes *nodes = &walk->it.nodes;
    const uint64_t facts[] = {nodes->id.entry, nodes->id.number, version.index, version.command};
    const uint64_t name = storage_hash_key(0, (const uint8_t *)facts, sizeof facts);
    struct sim_seen_tree *seen = &walk->node->sim->seen_trees[name % SIM_SEEN_TREES];
    require(walk, seen->name != name || seen->hash_sum == nodes->hash_sum,
            "changed, and its version has not");
    *seen = (struct sim_seen_tree){name, nodes->hash_sum};
}

uint64_t sim_check_trees_of_key(struct sim_node *node, unsigned database, const uint8_t *key, size_t key_size,
                                const struct map_value *value)
{
    struct map *map = replica_map(node->replica);
    const struct tree_home home = {.calls = &MAP_NODE_CALLS,
                                   .map = map,
                                   .database = database,
                                   .hash_seed = map_get_meta(map)->hash_seed,
                                   .sizes = collection_sizes((uint32_t)node->sim->knobs.node_bytes)};
    struct walk walk = {.node = node, .key = {key, key_size}};
    struct collection *it = &walk.it;
    collection_open(it, &home, (enum collection_type)value->type,
                    &(struct collection_value){value->has_nodes, value->bytes, value->size});
    require(&walk, !collection_is_damaged(it), "a record that cannot be read");
    check_order(&walk, &it->items);
    require(&walk, walk.bytes == it->items.bytes, "another number of bytes than it says");
    if (it->members.levels > 0) {
        const uint64_t members_sum = collection_has_times(it) ? 0 : walk.members_sum;
        check_order(&walk, &it->members);
        require(&walk, walk.members_sum == members_sum, "other members, scores or times in its two orders");
    }
    struct map_node list;
    if (it->nodes.has_large_items &&
        MAP_NODE_CALLS.get(map, database, it->nodes.id, MAP_SUBTREES_NODE, &list)) {
        walk.hash_sum += list.hash;
    }
    require(&walk, walk.hash_sum == it->nodes.hash_sum, "another sum of hashes than it says");
    if (value->has_nodes && value->type != MAP_VALUE_STREAM) { /* a change of groups keeps the version */
        check_version(&walk, value->version);
    }
    const uint64_t count = it->items.count;
    collection_close(it);
    return count;
}

void sim_check_trees_of_map(struct sim_node *node)
{
    const char *wrong = map_check_trees(replica_map(node->replica));
    if (wrong != NULL) {
        sim_fail(node->sim, SIM_CORRECTNESS, "in the map of node %" PRIu64 " %s", node->id, wrong);
    }
}

bool sim_check_trees_are_swept(struct sim_node *node)
{
    const struct map *map = replica_map(node->replica);
    return map_is_clean(map) && !map_has_frozen(map) && !map_has_dead_nodes(map);
}
