/* tree_merge.c: see tree_merge.h. */
#include "tree_merge.h"

#include "allocate.h"
#include "storage_hash.h"
#include "tree_ahead.h"
#include "tree_change.h"
#include "tree_cut.h"

#include <stdlib.h>

static int compare_numbers(uint64_t left, uint64_t right)
{
    return (left > right) - (left < right);
}

/* Hashes are 0 in a tree by bytes. */
static int compare_keys(const struct tree_new_item *left, const struct tree_new_item *right)
{
    const int order = compare_numbers(left->hash, right->hash);
    return order != 0 ? order : argument_compare(left->item.a, right->item.a);
}

static int compare_items(const void *left, const void *right)
{
    const struct tree_new_item *a = left, *b = right;
    const int order = compare_keys(a, b);
    return order != 0 ? order : compare_numbers(a->arrival, b->arrival);
}

static int compare_arrivals(const void *left, const void *right)
{
    const struct tree_new_item *a = left, *b = right;
    return compare_numbers(a->arrival, b->arrival);
}

static void set_hash(const struct tree *tree, struct tree_new_item *item)
{
    const struct argument a = item->item.a;
    item->hash =
        tree->order != TREE_BY_HASH ? 0 : storage_hash_key(tree->nodes->home->hash_seed, a.bytes, a.size);
}

size_t tree_sort_items(const struct tree *tree, struct tree_new_item *items, size_t count)
{
    size_t kept = 0;
    for (size_t i = 0; i < count; i++) {
        set_hash(tree, &items[i]);
    }
    size_t sorted = 1;
    while (sorted < count && compare_items(&items[sorted - 1], &items[sorted]) < 0) {
        sorted++;
    }
    if (sorted < count) {
        qsort(items, count, sizeof *items, compare_items);
    }
    for (size_t i = 0; i < count; i++) {
        if (kept > 0 && compare_keys(&items[kept - 1], &items[i]) == 0) {
            struct tree_new_item *first = &items[kept - 1];
            first->is_stored = first->is_stored && argument_compare(first->item.b, items[i].item.b) == 0;
            first->item = items[i].item;
        } else {
            items[kept++] = items[i];
        }
    }
    return kept;
}

/* Old items stand before new ones. */
static bool read_leaf(struct tree *tree, const struct map_node *leaf, struct tree_new_item *items)
{
    const uint8_t *const end = leaf->bytes + leaf->size;
    struct node_item read = {.end = leaf->bytes + NODE_HEAD_BYTES};
    for (uint32_t i = 0; i < node_entries(leaf->bytes); i++) {
        if (!node_read_item(read.end, end, &read)) {
            return tree_nodes_damaged(tree->nodes);
        }
        items[i] = (struct tree_new_item){.item = read.item, .arrival = i, .is_stored = true};
    }
    return true;
}

static void make_run(struct tree *tree, const struct tree_new_item *items, size_t count)
{
    struct tree_run *run = &tree->nodes->run;
    tree_run_begin(run);
    for (size_t i = 0; i < count; i++) {
        node_append_item(&run->bytes, &items[i].item);
    }
    run->entries = (uint32_t)count;
    run->items = count;
}

static bool are_all_stored(const struct tree_new_item *items, size_t count)
{
    while (count > 0 && items[count - 1].is_stored) {
        count--;
    }
    return count == 0;
}

/* A leaf that gets nothing new is not written: it might join its neighbour. */
static void merge_into_leaf(struct tree *tree, struct tree_path *path, const struct tree_new_item *items,
                            size_t count)
{
    const uint32_t old = node_entries(path->leaf.bytes);
    if (old > path->leaf.size) {
        (void)tree_nodes_damaged(tree->nodes);
        return;
    }
    struct tree_new_item *all = allocate((old + count) * sizeof *all);
    if (read_leaf(tree, &path->leaf, all)) {
        for (size_t i = 0; i < count; i++) {
            all[old + i] = items[i];
            all[old + i].arrival += old;
        }
        const size_t kept = tree_sort_items(tree, all, old + count);
        make_run(tree, all, kept);
        tree->nodes->run.is_sorted = true;
        if (tree->order == TREE_BY_HASH &&
            tree_run_size(&tree->nodes->run) <= tree_node_max(tree, 0, path->steps[0].number)) {
            qsort(all, kept, sizeof *all, compare_arrivals);
            make_run(tree, all, kept);
        }
        if (!are_all_stored(all, kept)) {
            tree_replace_leaf(tree, path);
        }
    }
    free(all);
}

void tree_merge(struct tree *tree, const struct tree_new_item *items, size_t count)
{
    uint8_t hash[TREE_HASH_BYTES];
    struct tree_path path;
    const uint64_t mark = tree_home_mark(tree->nodes->home);
    for (size_t i = 0, next; i < count; i = next) {
        tree_ask_for_next(tree, &items[i].item.a, sizeof items[i], count - i);
        if (!tree_seek_key(tree, tree_key(tree, items[i].item.a, hash), &path)) {
            return;
        }
        next = i + 1;
        while (next < count &&
               (path.is_last || argument_compare(tree_key(tree, items[next].item.a, hash), path.bound) < 0)) {
            next++;
        }
        merge_into_leaf(tree, &path, items + i, next - i);
        tree_home_release(tree->nodes->home, mark);
    }
}
