/* tree_change.c: see tree_change.h. */
#include "tree_change.h"

#include "large_items.h"
#include "minimum.h"
#include "tree_cut.h"

/* ---- a node that is nearly empty joins a neighbour ---- */

enum { JOIN_BELOW = 4 }; /* a node joins another one when it is less than this part of a full one */

/* Reads a child, and its neighbour: the one behind it, or at the end the one before it. */
static bool find_neighbour(struct tree *tree, const struct tree_step *parent, const struct map_node *node,
                           struct node_child *self, struct node_child *neighbour, size_t *at)
{
    const bool is_last = parent->child + 1 == node_entries(node->bytes);
    const uint32_t other = is_last ? parent->child - 1 : parent->child + 1;
    *at = is_last ? node_child_place(node, other) : parent->at;
    return (node_find_child(node, parent->child, self) && node_find_child(node, other, neighbour)) ||
           tree_nodes_damaged(tree->nodes);
}

/* The entries of two neighbours, one after the other. The first child of the right node gets the least key of
 * that node, for its own one may be too high. */
static bool append_both(struct tree_run *run, unsigned level, struct argument left, struct argument right,
                        struct argument least)
{
    const uint8_t *at = right.bytes + NODE_HEAD_BYTES, *const end = right.bytes + right.size;
    struct node_child first;
    tree_run_begin(run);
    byte_buffer_append(&run->bytes, left.bytes + NODE_HEAD_BYTES, left.size - NODE_HEAD_BYTES);
    if (level > 0) {
        if (!node_read_child(at, end, &first)) {
            return false;
        }
        node_append_child(&run->bytes, first.number, first.items, least);
        at = first.end;
    }
    byte_buffer_append(&run->bytes, at, (size_t)(end - at));
    return true;
}

/* Returns how many children of the parent nodes->run stands for: one, or two. */
static uint32_t join_neighbour(struct tree *tree, struct tree_path *path, unsigned level)
{
    struct tree_nodes *nodes = tree->nodes;
    struct tree_run *run = &nodes->run, *joined = &nodes->parent;
    struct tree_step *parent = &path->steps[level + 1];
    const size_t max = tree_node_max(tree, level, path->steps[level].number);
    struct map_node node, other;
    struct node_child self = {0}, neighbour = {0};
    size_t at;
    if (run->entries == 0 || tree_run_size(run) >= max / JOIN_BELOW ||
        !tree_nodes_get(nodes, parent->number, level + 1, &node) || node_entries(node.bytes) < 2 ||
        !find_neighbour(tree, parent, &node, &self, &neighbour, &at) ||
        !tree_nodes_get(nodes, neighbour.number, level, &other) ||
        tree_run_size(run) + other.size - NODE_HEAD_BYTES > max) {
        return 1;
    }
    const struct argument ours = {run->bytes.bytes, tree_run_size(run)}, theirs = {other.bytes, other.size};
    const bool is_left = at < parent->at;
    if (!(is_left ? append_both(joined, level, theirs, ours, self.least)
                  : append_both(joined, level, ours, theirs, neighbour.least))) {
        (void)tree_nodes_damaged(nodes);
        return 1;
    }
    joined->entries = run->entries + node_entries(other.bytes);
    joined->items = run->items + neighbour.items;
    tree_run_swap(run, joined);
    if (is_left) {
        parent->at = at;
        parent->child--;
    }
    tree_nodes_remove(nodes, neighbour.number, other.hash);
    return 2;
}

/* ---- the parent ---- */

/* The stored nodes take the place of the first child that goes, and its least key. If there are none, the
 * next child takes it over. */
static bool append_children(struct tree_nodes *nodes, struct argument least, struct node_child *next,
                            bool has_next)
{
    struct tree_run *run = &nodes->parent, *children = &nodes->children;
    const uint8_t *const end = children->bytes.bytes + tree_run_size(children);
    struct node_child first;
    if (children->entries > 0) {
        const bool is_sound = node_read_child(children->bytes.bytes + NODE_HEAD_BYTES, end, &first);
        assert(is_sound);
        node_append_child(&run->bytes, first.number, first.items, least);
        byte_buffer_append(&run->bytes, first.end, (size_t)(end - first.end));
        run->entries += children->entries;
    } else if (has_next) {
        node_append_child(&run->bytes, next->number, next->items, least);
        run->entries++;
    }
    return children->entries == 0 && has_next;
}

/* If several nodes have come at one side of the tree, the parent is cut there, too. */
static void set_growth(struct tree_nodes *nodes, const struct tree_step *step)
{
    struct tree_run *run = &nodes->parent;
    const enum tree_growth growth = nodes->run.growth;
    const uint8_t *const bytes = run->bytes.bytes, *const end = bytes + tree_run_size(run);
    struct node_child child = {.end = bytes + step->at};
    if (nodes->children.entries < 2 || growth == TREE_GROWS_INSIDE) {
        return;
    }
    const uint32_t before = growth == TREE_GROWS_RIGHT ? 1 : nodes->children.entries - 1;
    for (uint32_t i = 0; i < before; i++) {
        const bool is_sound = node_read_child(child.end, end, &child);
        assert(is_sound);
    }
    run->growth = growth;
    run->border = (size_t)(child.end - bytes);
}

/* nodes->run becomes the parent, where nodes->children take the place of `gone` children. */
static bool make_parent(struct tree *tree, const struct tree_step *step, unsigned level, uint32_t gone,
                        uint64_t items)
{
    struct tree_nodes *nodes = tree->nodes;
    struct tree_run *run = &nodes->parent;
    struct map_node node;
    struct node_child first, next;
    if (!tree_nodes_get(nodes, step->number, level, &node)) {
        return false;
    }
    const uint8_t *const end = node.bytes + node.size;
    const uint32_t entries = node_entries(node.bytes);
    bool is_sound = node_read_child(node.bytes + step->at, end, &first);
    next = first;
    for (uint32_t i = 1; i < gone && is_sound; i++) {
        is_sound = node_read_child(next.end, end, &next);
    }
    const uint8_t *rest = next.end;
    const bool has_next = step->child + gone < entries;
    if (!is_sound || (has_next && !node_read_child(rest, end, &next))) {
        return tree_nodes_damaged(nodes);
    }
    tree_run_begin(run);
    byte_buffer_append(&run->bytes, node.bytes + NODE_HEAD_BYTES, step->at - NODE_HEAD_BYTES);
    run->entries = entries - gone;
    if (append_children(nodes, first.least, &next, has_next)) {
        rest = next.end;
        run->entries--;
    }
    byte_buffer_append(&run->bytes, rest, (size_t)(end - rest));
    run->items = items;
    set_growth(nodes, step);
    tree_run_swap(run, &nodes->run);
    return true;
}

/* ---- the top ---- */

/* While the top has one child, that one is the top. */
static void lower_top(struct tree *tree)
{
    struct map_node node;
    struct node_child child;
    while (tree->levels > 1 && tree_nodes_get(tree->nodes, tree->top, tree->levels - 1, &node) &&
           node_entries(node.bytes) == 1) {
        if (!node_read_child(node.bytes + NODE_HEAD_BYTES, node.bytes + node.size, &child)) {
            (void)tree_nodes_damaged(tree->nodes);
            return;
        }
        const uint64_t number = child.number;
        tree_nodes_remove(tree->nodes, tree->top, node.hash);
        tree->top = number;
        tree->levels--;
    }
}

/* The top was stored as nodes->children. Returns false if it is one node: then it is the top. Otherwise
 * nodes->run is a new top above them. */
static bool raise_top(struct tree *tree, struct tree_path *path)
{
    struct tree_nodes *nodes = tree->nodes;
    struct tree_run *children = &nodes->children;
    struct node_child first;
    if (children->entries == 0) {
        tree_reset(tree);
        return false;
    }
    if (children->entries == 1) {
        const uint8_t *const bytes = children->bytes.bytes;
        const bool is_sound =
            node_read_child(bytes + NODE_HEAD_BYTES, bytes + tree_run_size(children), &first);
        assert(is_sound);
        tree->top = first.number;
        if (nodes->run.entries == 1) {
            lower_top(tree);
        }
        return false;
    }
    if (tree->levels == TREE_LEVELS_MAX) {
        return tree_nodes_damaged(nodes);
    }
    tree_run_swap(children, &nodes->run);
    path->steps[tree->levels++] = (struct tree_step){0};
    return true;
}

/* ---- the whole way up ---- */

/* The nodes above this level stay what they are, but for their counts. */
static void count_above(struct tree *tree, const struct tree_path *path, unsigned level, uint64_t more)
{
    for (; more != 0 && level + 1 < tree->levels; level++) {
        const struct tree_step *parent = &path->steps[level + 1];
        uint8_t items[sizeof(uint32_t)];
        storage_put_u32(items, (uint32_t)(path->steps[level].items + more));
        tree_nodes_overwrite(tree->nodes, parent->number, parent->at + NODE_CHILD_ITEMS_AT, items,
                             sizeof items);
    }
}

void tree_replace_leaf(struct tree *tree, struct tree_path *path)
{
    struct tree_nodes *nodes = tree->nodes;
    const uint64_t more = nodes->run.items - path->steps[0].items; /* modulo 2^64 */
    tree->count += more;
    if (path->is_last) { /* `more` includes the uncounted items */
        tree->count -= tree->uncounted;
        tree->uncounted = 0;
    }
    tree->bytes += tree_run_size(&nodes->run) - path->leaf.size;
    for (unsigned level = 0; nodes->state == TREE_USABLE; level++) {
        const bool is_top = level + 1 == tree->levels;
        const uint32_t gone = is_top ? 1 : join_neighbour(tree, path, level);
        if (gone == 1 && tree_maybe_store_whole(tree, level, &path->steps[level])) {
            count_above(tree, path, level, more);
            return;
        }
        tree->last_leaf = 0;
        tree_store_run(tree, level, &path->steps[level]);
        if (is_top ? !raise_top(tree, path)
                   : !make_parent(tree, &path->steps[level + 1], level + 1, gone,
                                  path->steps[level + 1].items + more)) {
            return;
        }
    }
}

/* At either end of the tree, more will probably follow. */
static enum tree_growth growth_of(const struct tree *tree, const struct tree_path *path,
                                  const struct tree_splice *splice)
{
    if (tree->order == TREE_BY_HASH || splice->removed > 0 || tree->count == 0) {
        return TREE_GROWS_INSIDE;
    }
    if (path->is_last && splice->to == path->leaf.size) {
        return TREE_GROWS_RIGHT;
    }
    return path->is_first && splice->from == NODE_HEAD_BYTES ? TREE_GROWS_LEFT : TREE_GROWS_INSIDE;
}

void tree_splice(struct tree *tree, struct tree_path *path, const struct tree_splice *splice)
{
    struct tree_run *run = &tree->nodes->run;
    const uint8_t *const leaf = path->leaf.bytes;
    const size_t before = splice->from - NODE_HEAD_BYTES, behind = path->leaf.size - splice->to;
    size_t room = before + behind;
    if (tree->nodes->has_large_items) {
        large_items_remove(tree, leaf + splice->from, leaf + splice->to);
    }
    for (size_t i = 0; i < splice->count; i++) {
        room += NODE_ITEM_SIZES_BYTES_MAX + splice->items[i].a.size + splice->items[i].b.size;
    }
    uint8_t *const start = tree_run_begin_with_room(run, room);
    uint8_t *at = mempcpy(start, leaf + NODE_HEAD_BYTES, before);
    for (size_t i = 0; i < splice->count; i++) {
        at = node_write_item(at, &splice->items[i]);
    }
    memcpy(at, leaf + splice->to, behind);
    byte_buffer_commit(&run->bytes, (size_t)(at - start) + behind);
    run->growth = growth_of(tree, path, splice);
    run->border = run->growth == TREE_GROWS_LEFT ? tree_run_size(run) - behind : splice->from;
    run->entries = node_entries(leaf) + (uint32_t)splice->count - splice->removed;
    run->items = run->entries;
    tree_replace_leaf(tree, path);
}

void tree_append(struct tree *tree, const struct item *item)
{
    struct tree_nodes *nodes = tree->nodes;
    const size_t room = NODE_ITEM_SIZES_BYTES_MAX + item->a.size + item->b.size;
    uint8_t bytes[TREE_LARGE_NODE_BYTES];
    struct tree_path path;
    struct map_node leaf;
    if (tree->last_leaf == 0 && tree_seek_position(tree, tree->count, &path)) {
        tree->last_leaf = path.steps[0].number;
    }
    if (tree->last_leaf != 0 && tree_nodes_get(nodes, tree->last_leaf, 0, &leaf) &&
        leaf.size + room <= min_u64(nodes->home->sizes.list_leaf_max, sizeof bytes)) {
        const size_t size = (size_t)(node_write_item(mempcpy(bytes, leaf.bytes, leaf.size), item) - bytes);
        node_set_head(bytes, 0, node_entries(bytes) + 1);
        tree_nodes_put(nodes, tree->last_leaf, leaf.hash, bytes, size);
        tree->bytes += size - leaf.size;
        tree->count++;
        tree->uncounted++;
    } else if (tree_seek_position(tree, tree->count, &path)) {
        tree->is_appending = true;
        tree_splice(tree, &path, &(struct tree_splice){path.leaf.size, path.leaf.size, 0, item, 1});
        tree->is_appending = false;
    }
}
