/* tree.c: see tree.h. */
#include "tree.h"

#include "storage_hash.h"

struct target {
    const struct argument *key; /* NULL: a position is looked for */
    uint64_t position;
    bool is_ranked; /* path->before is wanted for a key, too */
};

void tree_reset(struct tree *tree)
{
    tree->levels = 1;
    tree->top = 0;
    tree->count = 0;
    tree->bytes = 0;
    tree->last_leaf = 0;
    tree->uncounted = 0;
}

struct argument tree_key(const struct tree *tree, struct argument a, uint8_t hash[TREE_HASH_BYTES])
{
    if (tree->order != TREE_BY_HASH) {
        return a;
    }
    storage_put_u64_big(hash, storage_hash_key(tree->nodes->home->hash_seed, a.bytes, a.size));
    return (struct argument){hash, TREE_HASH_BYTES};
}

/* ---- the last child that begins at the target or before it; false: the node is damaged ---- */

/* The first eight bytes of a key as a number, with zeros behind its end. Eight bytes must be readable. */
static inline uint64_t head_of(const uint8_t *key, size_t size)
{
    return storage_get_u64_big(key) & (size < sizeof(uint64_t) ? ~(UINT64_MAX >> size * 8) : UINT64_MAX);
}

/* Narrows the `*count` children from `*low` on by the first eight bytes of their keys. Three are compared at
 * once, so their loads overlap. It leaves long keys that begin as the wanted one, and damage, to its
 * caller. */
static inline void narrow_by_heads(const struct map_node *node, uint64_t wanted, uint32_t *low,
                                   uint32_t *count)
{
    enum { WAYS = 4, SIZE_AT = NODE_CHILD_ITEMS_AT + sizeof(uint32_t) };
    static const uint64_t MASKS[] = {0,
                                     ~(UINT64_MAX >> 8),
                                     ~(UINT64_MAX >> 16),
                                     ~(UINT64_MAX >> 24),
                                     ~(UINT64_MAX >> 32),
                                     ~(UINT64_MAX >> 40),
                                     ~(UINT64_MAX >> 48),
                                     ~(UINT64_MAX >> 56)};
    while (*count >= WAYS) {
        const uint32_t step = *count / WAYS;
        uint32_t passed = 0;
#pragma GCC unroll 3
        for (uint32_t i = 1; i < WAYS; i++) {
            const size_t at = node_child_place(node, *low + i * step) + SIZE_AT;
            if (at >= node->size) {
                return;
            }
            const uint8_t size = node->bytes[at];
            const uint64_t head =
                storage_get_u64_big(node->bytes + at + 1) & (MASKS[size % 8] | -(uint64_t)(size >= 8));
            if (size == NODE_LONG_SIZE || head == wanted) {
                return;
            }
            passed += head < wanted;
        }
        *low += passed * step;
        *count -= (WAYS - 1) * step;
    }
}

/* Compares the first eight bytes without a branch, and the rest only if those are equal. */
static bool choose_by_key(const struct map_node *node, struct argument key, struct tree_path *path,
                          uint32_t *index)
{
    const uint32_t entries = node_entries(node->bytes);
    uint8_t padded[sizeof(uint64_t)] = {0};
    if (key.size > 0 && key.size < sizeof padded) {
        memcpy(padded, key.bytes, key.size);
    }
    const uint64_t wanted = storage_get_u64_big(key.size < sizeof padded ? padded : key.bytes);
    struct node_child child;
    uint32_t low = 0, count = entries;
    narrow_by_heads(node, wanted, &low, &count);
    for (; count > 1; count -= count / 2) {
        if (!node_find_child(node, low + count / 2, &child)) {
            return false;
        }
        const uint64_t head = head_of(child.least.bytes, child.least.size);
        uint32_t is_passed = head < wanted;
        if (__builtin_expect(head == wanted, false)) {
            is_passed = argument_compare(child.least, key) <= 0;
        }
        low += count / 2 & -is_passed;
    }
    if (low + 1 < entries) {
        if (!node_find_child(node, low + 1, &child)) {
            return false;
        }
        path->bound = child.least;
    }
    *index = low;
    return true;
}

bool tree_find_child(const struct map_node *node, struct argument key, struct node_child *child)
{
    struct tree_path path;
    uint32_t index = 0;
    return choose_by_key(node, key, &path, &index) && node_find_child(node, index, child);
}

/* 0: the node is damaged. */
static inline uint32_t items_of_child(const struct map_node *node, uint32_t index)
{
    const size_t at = node_child_place(node, index) + NODE_CHILD_ITEMS_AT;
    return at + sizeof(uint32_t) <= node->size ? storage_get_u32(node->bytes + at) : 0;
}

/* From the nearer end of a node that has `items`. Returns how many of them are before the child. */
static uint64_t choose_by_position(const struct map_node *node, uint64_t items, uint64_t position,
                                   uint32_t *index)
{
    const uint32_t last = node_entries(node->bytes) - 1;
    uint64_t before = 0;
    uint32_t i = 0;
    if (position < items / 2) {
        for (uint32_t more; i < last && before + (more = items_of_child(node, i)) <= position; i++) {
            before += more;
        }
    } else {
        before = items;
        for (i = last; i > 0 && (before -= items_of_child(node, i)) > position; i--) {
        }
    }
    *index = i;
    return i == 0 ? 0 : before;
}

static bool choose_child(const struct map_node *node, const struct target *target, struct tree_path *path,
                         struct tree_step *step, struct node_child *child)
{
    if (target->key == NULL) {
        path->before += choose_by_position(node, step->items, target->position - path->before, &step->child);
    } else if (!choose_by_key(node, *target->key, path, &step->child)) {
        return false;
    }
    for (uint32_t i = 0; target->is_ranked && i < step->child; i++) {
        path->before += items_of_child(node, i);
    }
    path->is_first = path->is_first && step->child == 0;
    path->is_last = path->is_last && step->child + 1 == node_entries(node->bytes);
    step->at = node_child_place(node, step->child);
    return node_find_child(node, step->child, child);
}

/* ---- the way down ---- */

static bool seek(struct tree *tree, const struct target *target, struct tree_path *path)
{
    struct node_child child = {.number = tree->top};
    struct map_node node = {0};
    uint64_t items = tree->count - tree->uncounted;
    assert(tree->levels > 0 && tree->levels <= TREE_LEVELS_MAX);
    path->before = 0;
    path->is_first = path->is_last = true;
    for (unsigned level = tree->levels; level-- > 0;) {
        struct tree_step *step = &path->steps[level];
        if (!tree_nodes_get(tree->nodes, child.number, level, &node)) {
            return false;
        }
        if (target->key != NULL && level < NODE_UNCACHED_LEVELS && tree->levels > NODE_UNCACHED_LEVELS) {
            node_prefetch(&node);
            prefetch_bytes(node.bytes + node.size,
                           level > 0 ? (size_t)node_entries(node.bytes) * NODE_PLACE_BYTES : 0);
        }
        *step = (struct tree_step){.number = child.number, .hash = node.hash, .items = items};
        if (level > 0 && !choose_child(&node, target, path, step, &child)) {
            return tree_nodes_damaged(tree->nodes);
        }
        items = child.items;
    }
    path->leaf = node;
    return true;
}

bool tree_seek_key(struct tree *tree, struct argument key, struct tree_path *path)
{
    return seek(tree, &(struct target){.key = &key}, path);
}

bool tree_seek_ranked(struct tree *tree, struct argument key, struct tree_path *path)
{
    return seek(tree, &(struct target){.key = &key, .is_ranked = true}, path);
}

bool tree_seek_position(struct tree *tree, uint64_t position, struct tree_path *path)
{
    return seek(tree, &(struct target){.position = position}, path);
}

static bool has_come(const struct tree *tree, const struct item *item, struct argument a, bool *is_there)
{
    if (tree->order == TREE_BY_BYTES) {
        const int order = argument_compare(item->a, a);
        *is_there = order == 0;
        return order >= 0;
    }
    *is_there = argument_is_same(item->a, a);
    return *is_there;
}

static bool find_in_leaf(struct tree *tree, const struct map_node *leaf, struct argument a,
                         struct tree_place *place)
{
    const uint8_t *const end = leaf->bytes + leaf->size;
    const uint8_t *at = leaf->bytes + NODE_HEAD_BYTES;
    const uint32_t entries = node_entries(leaf->bytes);
    struct node_item read = {.end = at}; /* these are local, so that they stay in registers */
    bool is_there = false;
    uint32_t index = 0;
    for (; index < entries; index++, at = read.end) {
        if (!node_read_item(at, end, &read)) {
            return tree_nodes_damaged(tree->nodes);
        }
        if (has_come(tree, &read.item, a, &is_there)) {
            break;
        }
    }
    const size_t from = (size_t)(at - leaf->bytes);
    *place = (struct tree_place){is_there, from, is_there ? (size_t)(read.end - leaf->bytes) : from, index,
                                 read.item};
    return true;
}

bool tree_find(struct tree *tree, struct argument a, struct tree_path *path, struct tree_place *place)
{
    uint8_t hash[TREE_HASH_BYTES];
    /* With one leaf there is no way to choose. */
    return tree_seek_key(tree, tree->levels > 1 ? tree_key(tree, a, hash) : a, path) &&
           find_in_leaf(tree, &path->leaf, a, place);
}

bool tree_rank(struct tree *tree, struct argument a, uint64_t *rank)
{
    struct tree_path path;
    struct tree_place place = {0};
    assert(tree->order == TREE_BY_BYTES);
    const bool is_sound = tree_seek_ranked(tree, a, &path) && find_in_leaf(tree, &path.leaf, a, &place);
    *rank = is_sound ? path.before + place.index : 0;
    return is_sound;
}

bool tree_skip_items(struct tree *tree, const struct map_node *leaf, size_t *from, uint64_t index)
{
    const uint8_t *const end = leaf->bytes + leaf->size;
    struct node_item read = {.end = leaf->bytes + *from};
    for (; index > 0; index--) {
        if (!node_read_item(read.end, end, &read)) {
            return tree_nodes_damaged(tree->nodes);
        }
    }
    *from = (size_t)(read.end - leaf->bytes);
    return true;
}
