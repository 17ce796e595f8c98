/* collection_bulk.c: see collection_bulk.h. */
#include "collection_bulk.h"

#include <stdlib.h>

#include "allocate.h"
#include "collection_internal.h"
#include "large_items.h"
#include "prefetch.h"
#include "tree_ahead.h"
#include "tree_change.h"
#include "tree_merge.h"

/* ---- copying ---- */

static void ask_for_children(const struct tree_nodes *nodes, const struct map_node *node)
{
    const struct tree_home *home = nodes->home;
    struct node_child child;
    for (uint32_t i = 0; i < node_entries(node->bytes) && home->calls->reads_ahead != NULL &&
                         home->calls->reads_ahead(home->map) && node_find_child(node, i, &child);
         i++) {
        (void)home->calls->ask(home->map, home->database, nodes->id, child.number);
    }
}

/* Nodes keep their numbers. */
static bool copy_below(struct tree_nodes *to, const struct tree *from, uint64_t number, unsigned level)
{
    struct map_node node;
    struct node_child child;
    if (!tree_nodes_get(from->nodes, number, level, &node) ||
        !pace_note(to->home->pace, PACE_LOOKUP + node.size)) {
        return false;
    }
    tree_nodes_put(to, number, 0, node.bytes, node.size);
    if (to->state != TREE_USABLE) {
        return false;
    }
    if (level == 0) {
        large_items_copy(to, from, node.bytes + NODE_HEAD_BYTES, node.bytes + node.size);
        return true;
    }
    ask_for_children(from->nodes, &node);
    const uint64_t mark = tree_home_mark(to->home);
    for (uint32_t i = 0; i < node_entries(node.bytes); i++) {
        if (!node_find_child(&node, i, &child)) {
            return tree_nodes_damaged(from->nodes);
        }
        if (!copy_below(to, from, child.number, level - 1)) {
            return false;
        }
        tree_home_release(to->home, mark);
    }
    return true;
}

static void copy_order(struct tree *to, const struct tree *from)
{
    struct tree_nodes *nodes = to->nodes;
    *to = *from;
    to->nodes = nodes;
    if (from->levels > 0 && !copy_below(nodes, from, from->top, from->levels - 1)) {
        (void)tree_nodes_stop(nodes);
    }
}

void collection_copy(struct collection *to, struct collection *from)
{
    copy_order(&to->items, &from->items);
    copy_order(&to->members, &from->members);
    to->nodes.next = from->nodes.next;

    to->due_count = from->due_count;
    to->root_has_head = from->root_has_head;
    memcpy(to->root, from->root, sizeof to->root);
}

/* ---- filling and sifting ---- */

void collection_fill(struct collection *it, enum collection_order order, const struct item *items,
                     size_t count)
{
    struct tree_new_item *added = allocate(count * sizeof *added);
    for (size_t i = 0; i < count; i++) {
        prefetch_line(items[i].a.bytes);
        prefetch_line(items[i].b.bytes);
        added[i] = (struct tree_new_item){.item = items[i], .arrival = i};
    }
    if (order == COLLECTION_ITEMS) {
        collection_merge_by_score(it, added, count);
    } else {
        if (it->members.levels == 0) {
            tree_reset(&it->members);
        }
        tree_merge(&it->members, added, tree_sort_items(&it->members, added, count));
    }
    free(added);
}

uint64_t collection_sift(struct collection *it, enum collection_order order, uint64_t position,
                         bool (*goes)(void *context, const struct item *item), void *context)
{
    struct tree *tree = order == COLLECTION_ITEMS ? &it->items : &it->members;
    struct tree_run *run = &it->nodes.run;
    struct tree_path path;
    if (tree_reads_ahead(tree)) {
        tree_read_ahead(tree, position, tree->count - position, false);
    }
    if (!tree_seek_position(tree, position, &path)) {
        return UINT64_MAX;
    }
    const uint32_t entries = node_entries(path.leaf.bytes);
    const uint8_t *at = path.leaf.bytes + NODE_HEAD_BYTES;
    struct node_item read;
    tree_run_begin(run);
    for (uint32_t i = 0; i < entries; i++, at = read.end) {
        if (!node_read_item(at, path.leaf.bytes + path.leaf.size, &read)) {
            (void)tree_nodes_damaged(&it->nodes);
            return UINT64_MAX;
        }
        if (path.before + i < position || !goes(context, &read.item)) {
            byte_buffer_append(&run->bytes, at, (size_t)(read.end - at));
            run->items = ++run->entries;
        } else if (it->nodes.has_large_items) {
            large_items_remove(tree, at, read.end);
        }
    }
    const uint64_t next = path.before + run->entries;
    if (run->entries < entries) {
        tree_replace_leaf(tree, &path);
    }
    return next;
}
