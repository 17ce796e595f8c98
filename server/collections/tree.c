/* tree.c: see tree.h. */
#include "tree.h"

#include "storage_hash.h"

struct target {
    const struct argument *key; /* NULL: a position is looked for */
    uint64_t position;
};

void tree_reset(struct tree *tree)
{
    tree->levels = 1;
    tree->top = 0;
    tree->count = 0;
    tree->bytes = 0;
}

struct argument tree_key(const struct tree *tree, struct argument a, uint8_t hash[TREE_HASH_BYTES])
{
    if (tree->order != TREE_BY_HASH) {
        return a;
    }
    storage_put_u64_big(hash, storage_hash_key(tree->nodes->home->hash_seed, a.bytes, a.size));
    return (struct argument){hash, TREE_HASH_BYTES};
}

static bool is_behind(const struct target *target, const struct node_child *child, uint64_t before)
{
    return target->key != NULL ? argument_compare(child->least, *target->key) > 0 : target->position < before;
}

/* The last child that begins at the target or before it. */
static bool choose_child(const struct map_node *node, const struct target *target, struct tree_path *path,
                         struct tree_step *step, struct node_child *child)
{
    const uint8_t *const end = node->bytes + node->size;
    const uint32_t entries = node_entries(node->bytes);
    struct node_child chosen, next; /* these and the counts are local, so that they stay in registers */
    uint64_t before = path->before;
    uint32_t index = 0;
    const uint8_t *at = node->bytes + NODE_HEAD_BYTES;
    if (!node_read_child(at, end, &chosen)) {
        return false;
    }
    for (; index + 1 < entries; index++) {
        if (!node_read_child(chosen.end, end, &next)) {
            return false;
        }
        if (is_behind(target, &next, before + chosen.items)) {
            path->is_last = false;
            path->bound = next.least;
            break;
        }
        before += chosen.items;
        at = chosen.end;
        chosen = next;
    }
    *child = chosen;
    path->before = before;
    step->child = index;
    step->at = (size_t)(at - node->bytes);
    return true;
}

static bool seek(struct tree *tree, const struct target *target, struct tree_path *path)
{
    struct node_child child = {.number = tree->top};
    struct map_node node = {0};
    uint64_t items = tree->count;
    assert(tree->levels > 0 && tree->levels <= TREE_LEVELS_MAX);
    path->before = 0;
    path->is_last = true;
    for (unsigned level = tree->levels; level-- > 0;) {
        struct tree_step *step = &path->steps[level];
        if (!tree_nodes_get(tree->nodes, child.number, level, &node)) {
            return false;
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
    *is_there = item->a.size == a.size && argument_compare(item->a, a) == 0;
    return *is_there;
}

bool tree_find(struct tree *tree, struct argument a, struct tree_path *path, struct tree_place *place)
{
    uint8_t hash[TREE_HASH_BYTES];
    *place = (struct tree_place){0};
    /* With one leaf there is no way to choose. */
    if (!tree_seek_key(tree, tree->levels > 1 ? tree_key(tree, a, hash) : a, path)) {
        return false;
    }
    const struct map_node *leaf = &path->leaf;
    const uint8_t *const end = leaf->bytes + leaf->size;
    const uint8_t *at = leaf->bytes + NODE_HEAD_BYTES;
    const uint32_t entries = node_entries(leaf->bytes);
    struct node_item read = {.end = at};
    for (; place->index < entries; place->index++, at = read.end) {
        if (!node_read_item(at, end, &read)) {
            return tree_nodes_damaged(tree->nodes);
        }
        if (has_come(tree, &read.item, a, &place->is_there)) {
            break;
        }
    }
    place->from = (size_t)(at - leaf->bytes);
    place->to = place->is_there ? (size_t)(read.end - leaf->bytes) : place->from;
    place->item = read.item;
    return true;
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
