/* collection.c: see collection.h. Changes of many items are in collection_many.c.
 *
 * A root:
 * | offset | bytes | field                                                                  |
 * |      0 |  8, 4 | id of the tree                                                         |
 * |     12 |  1, 1 | levels of the items' order, and of the members' (0: there is none)     |
 * |     14 |     2 | uncounted items (tree.h); only a stream has any                        |
 * |     16 |     8 | bytes of all items                                                     |
 * |     24 |     8 | number of items                                                        |
 * |     32 |     8 | sum of the hashes of all nodes                                         |
 * |     40 |     8 | number of the next node                                                |
 * |     48 |  8, 8 | top node of each order; a stream has its last leaf in the second place |
 * |     64 |       | a hash's times (field_times.h), or a stream's head                     |
 */
#include "collection_internal.h"

#include "map_node_record.h"
#include "tree_change.h"

const struct tree_sizes COLLECTION_SIZES = {
    .small_max = COLLECTION_SMALL_BYTES_MAX,
    .leaf_max = 512,
    .list_leaf_max = 1900,
    .inner_max = 1400, /* with its places it shares a page of LMDB, as the others do */
};

/* ---- from and to the key's record ---- */

void collection_reset(struct collection *it)
{
    tree_nodes_reset(&it->nodes);
    tree_reset(&it->items);
    it->members = (struct tree){.nodes = &it->nodes, .order = TREE_BY_HASH};
    it->due_count = 0;
}

static bool read_root(struct collection *it, const uint8_t *root, size_t size)
{
    struct tree_nodes *nodes = &it->nodes;
    const bool has_times = it->type == COLLECTION_HASH && size == COLLECTION_ROOT_WITH_TIMES_BYTES;
    it->root_has_head = it->type == COLLECTION_STREAM && size == COLLECTION_ROOT_WITH_HEAD_BYTES;
    if (size != COLLECTION_ROOT_BYTES && !has_times && !it->root_has_head) {
        return false;
    }
    nodes->has_id = true;
    nodes->id = (struct map_tree){storage_get_u64(root), storage_get_u32(root + 8)};
    it->items.levels = root[12] % MAP_ROOT_HAS_SUBTREES;
    nodes->has_large_items = root[12] >= MAP_ROOT_HAS_SUBTREES;
    it->members.levels = root[13];
    it->items.bytes = storage_get_u64(root + 16);
    it->items.count = it->members.count = storage_get_u64(root + 24);
    nodes->hash_sum = storage_get_u64(root + 32);
    nodes->next = storage_get_u64(root + 40);
    it->items.top = storage_get_u64(root + 48);
    if (it->type == COLLECTION_STREAM) {
        it->items.uncounted = storage_get_u16(root + 14);
        it->items.last_leaf = storage_get_u64(root + 56);
        memcpy(it->root, root, size);
    } else {
        it->members.top = storage_get_u64(root + 56);
    }
    const bool has_members = it->type == COLLECTION_SORTED_SET || has_times;
    return it->items.levels > 0 && it->items.levels <= TREE_LEVELS_MAX && it->items.top > 0 &&
           it->items.count > it->items.uncounted && it->items.count <= UINT32_MAX &&
           (it->members.levels > 0) == has_members && it->members.levels <= TREE_LEVELS_MAX &&
           (it->members.top > 0) == has_members && (!has_times || field_times_open(it, root));
}

static void write_root(struct collection *it)
{
    uint8_t *root = it->root;
    const struct tree_nodes *nodes = &it->nodes;
    memset(root, 0, COLLECTION_ROOT_BYTES);
    storage_put_u64(root, nodes->id.entry);
    storage_put_u32(root + 8, nodes->id.number);
    root[12] = (uint8_t)(it->items.levels + (nodes->has_large_items ? MAP_ROOT_HAS_SUBTREES : 0));
    root[13] = (uint8_t)it->members.levels;
    storage_put_u16(root + 14, it->items.uncounted);
    storage_put_u64(root + 16, it->items.bytes);
    storage_put_u64(root + 24, it->items.count);
    storage_put_u64(root + 32, nodes->hash_sum);
    storage_put_u64(root + 40, nodes->next);
    storage_put_u64(root + 48, it->items.top);
    storage_put_u64(root + 56, it->type == COLLECTION_STREAM ? it->items.last_leaf : it->members.top);
}

inline void collection_open(struct collection *it, const struct tree_home *home, enum collection_type type,
                            const struct collection_value *value)
{
    *it = (struct collection){
        .type = type,
        .nodes = {.home = home},
        .items = {.nodes = &it->nodes, .order = value_type(type)->order},
    };
    collection_reset(it);
    if (value == NULL) {
        return;
    }
    if (value->has_nodes) {
        if (!read_root(it, value->bytes, value->size)) {
            collection_reset(it);
            it->nodes.state = TREE_DAMAGED;
        }
    } else if (value->size < NODE_HEAD_BYTES || value->bytes[0] != 0 || node_entries(value->bytes) == 0) {
        it->nodes.state = TREE_DAMAGED;
    } else {
        it->nodes.small = (struct argument){value->bytes, value->size};
        it->items.count = node_entries(value->bytes);
        it->items.bytes = value->size - NODE_HEAD_BYTES;
    }
}

struct collection_value collection_value(struct collection *it)
{
    if (collection_count(it) == 0) {
        return (struct collection_value){0};
    }
    if (!it->nodes.has_id) {
        return (struct collection_value){.bytes = it->nodes.small.bytes, .size = it->nodes.small.size};
    }
    write_root(it);
    size_t size = it->root_has_head ? COLLECTION_ROOT_WITH_HEAD_BYTES : COLLECTION_ROOT_BYTES;
    if (collection_has_times(it)) {
        field_times_finish_root(it);
        size = COLLECTION_ROOT_WITH_TIMES_BYTES;
    }
    return (struct collection_value){.has_nodes = true, .bytes = it->root, .size = size};
}

void collection_close(struct collection *it)
{
    tree_nodes_deinit(&it->nodes);
    byte_buffer_deinit(&it->key);
}

/* ---- the two forms of a sorted set's items ---- */

bool collection_show_item(struct collection *it, struct item *item)
{
    const struct argument key = item->a;
    if (key.size < SCORE_BYTES) {
        return tree_nodes_damaged(&it->nodes);
    }
    *item = (struct item){{key.bytes + SCORE_BYTES, key.size - SCORE_BYTES}, {key.bytes, SCORE_BYTES}};
    return true;
}

struct item collection_scored_item(struct collection *it, const struct item *item)
{
    assert(item->b.size == SCORE_BYTES);
    byte_buffer_consume(&it->key, byte_buffer_size(&it->key));
    byte_buffer_append(&it->key, item->b.bytes, item->b.size);
    byte_buffer_append(&it->key, item->a.bytes, item->a.size);
    return (struct item){.a = {byte_buffer_front(&it->key), byte_buffer_size(&it->key)}};
}

/* ---- one item ---- */

/* In a small sorted set. */
static bool find_scored(struct collection *it, struct argument member, struct item *found)
{

    struct map_node leaf;
    if (!tree_nodes_get(&it->nodes, 0, 0, &leaf)) {
        return false;
    }
    struct node_item read = {.end = leaf.bytes + NODE_HEAD_BYTES};
    for (uint32_t left = node_entries(leaf.bytes); left > 0; left--) {
        if (!node_read_item(read.end, leaf.bytes + leaf.size, &read) || read.item.a.size < SCORE_BYTES) {
            (void)tree_nodes_damaged(&it->nodes);
            return false;
        }
        if (argument_is_same(
                (struct argument){read.item.a.bytes + SCORE_BYTES, read.item.a.size - SCORE_BYTES}, member)) {
            *found = read.item;
            return collection_show_item(it, found);
        }
    }
    return false;
}

bool collection_find(struct collection *it, struct argument member, struct item *found)
{
    struct tree_path path;
    struct tree_place place;
    const bool is_sorted_set = it->type == COLLECTION_SORTED_SET;
    assert(it->type != COLLECTION_LIST);
    if (is_sorted_set && it->members.levels == 0) {
        return find_scored(it, member, found);
    }
    if (field_times_is_due(it, member) ||
        !tree_find(is_sorted_set ? &it->members : &it->items, member, &path, &place) || !place.is_there) {
        return false;
    }
    *found = place.item;
    it->found.leaf = path.steps[0].number;
    it->found.end = place.to;
    return !is_sorted_set || found->b.size == SCORE_BYTES || tree_nodes_damaged(&it->nodes);
}

bool collection_put_in(struct tree *tree, const struct item *item)
{
    struct tree_path path;
    struct tree_place place;
    if (!tree_find(tree, item->a, &path, &place) ||
        (place.is_there && argument_compare(place.item.b, item->b) == 0)) {
        return false;
    }
    tree_splice(tree, &path, &(struct tree_splice){place.from, place.to, place.is_there ? 1 : 0, item, 1});
    return !place.is_there;
}

bool collection_take_out(struct tree *tree, struct argument a)
{
    struct tree_path path;
    struct tree_place place;
    if (!tree_find(tree, a, &path, &place) || !place.is_there) {
        return false;
    }
    tree_splice(tree, &path, &(struct tree_splice){.from = place.from, .to = place.to, .removed = 1});
    return true;
}

static void take_out_scored(struct collection *it, const struct item *item)
{
    (void)collection_take_out(&it->items, collection_scored_item(it, item).a);
}

void collection_put_scored(struct collection *it, const struct item *item, const struct item *found)
{
    uint8_t score[SCORE_BYTES];
    const struct item old = {item->a, {score, SCORE_BYTES}};
    const bool is_there = found != NULL, is_large = it->members.levels > 0;
    assert(it->type == COLLECTION_SORTED_SET);
    if (is_there) {
        if (argument_compare(found->b, item->b) == 0) {
            return;
        }
        memcpy(score, found->b.bytes, SCORE_BYTES);
    }
    if (is_there && is_large) {
        tree_nodes_overwrite(&it->nodes, it->found.leaf, it->found.end - SCORE_BYTES, item->b.bytes,
                             SCORE_BYTES);
    }
    /* A small one must not grow for a moment, and a large one must not be empty for a moment. */
    if (is_there && !is_large) {
        take_out_scored(it, &old);
    }
    const struct item scored = collection_scored_item(it, item);
    (void)collection_put_in(&it->items, &scored);
    if (is_there && is_large) {
        take_out_scored(it, &old);
    } else if (is_large) {
        (void)collection_put_in(&it->members, item);
    } else if (it->nodes.has_id) {
        collection_add_members(it);
    }
}

static bool put_scored(struct collection *it, const struct item *item)
{
    struct item found;
    const bool is_there = collection_find(it, item->a, &found);
    collection_put_scored(it, item, is_there ? &found : NULL);
    return !is_there;
}

bool collection_put(struct collection *it, const struct item *item)
{
    assert(it->type != COLLECTION_LIST);
    if (field_times_is_due(it, item->a)) {
        field_times_clear(it, item->a);
    }
    if (it->type == COLLECTION_HASH && large_item_is(it->nodes.home, item->b)) {
        const struct pieces value = pieces_of_bytes(item->b);
        uint8_t link[LARGE_ITEM_LINK_BYTES];
        return collection_put_in(&it->items,
                                 &(struct item){item->a, large_item_store(&it->items, &value, link)});
    }
    return it->type == COLLECTION_SORTED_SET ? put_scored(it, item) : collection_put_in(&it->items, item);
}

bool collection_remove(struct collection *it, struct argument member)
{
    struct item old;
    if (!collection_find(it, member, &old)) {
        return false;
    }
    if (it->type != COLLECTION_SORTED_SET) {
        field_times_clear(it, member);
        (void)collection_take_out(&it->items, member);
    } else {
        take_out_scored(it, &old);
        if (it->members.levels > 0) {
            (void)collection_take_out(&it->members, member);
        }
    }
    if (collection_count(it) == 0) {
        collection_reset(it);
    }
    return true;
}

/* ---- positions ---- */

uint64_t collection_rank(struct collection *it, const struct item *item)
{
    uint64_t rank;
    assert(it->type == COLLECTION_SORTED_SET);
    (void)tree_rank(&it->items, collection_scored_item(it, item).a, &rank);
    return rank;
}

void collection_walk_begin(struct collection_walk *walk, struct collection *it, uint64_t first,
                           bool backwards)
{
    walk->it = it;
    tree_walk_begin(&walk->walk, &it->items, first, backwards);
}

bool collection_walk_next(struct collection_walk *walk, struct item *item)
{
    bool is_there;
    do {
        is_there = tree_walk_next(&walk->walk, item);
    } while (is_there && field_times_is_due(walk->it, item->a));
    return is_there && (walk->it->type != COLLECTION_SORTED_SET || collection_show_item(walk->it, item));
}
