/* collection_many.c: changes of many items at once, see collection.h. */
#include "allocate.h"
#include "collection_internal.h"
#include "item_list.h"
#include "tree_ahead.h"
#include "tree_change.h"
#include "tree_merge.h"

#include <stdlib.h>

/* ---- copies ---- */

static void copy_range(struct collection *it, uint64_t first, uint64_t end, struct item_list *copies)
{
    struct collection_walk walk;
    struct item item;
    collection_walk_begin(&walk, it, first, false);
    collection_walk_pass(&walk, end - first);
    for (; first < end && collection_walk_next(&walk, &item); first++) {
        item_list_add(copies, &item);
    }
}

/* All items but `count` from `first` on. */
static struct item_list copy_without(struct collection *it, uint64_t first, uint64_t count)
{
    struct item_list copies = {0};
    copy_range(it, 0, first, &copies);
    copy_range(it, first + count, it->items.count, &copies);
    return copies;
}

/* ---- many new items ---- */

static struct tree_new_item *sort_items(const struct tree *tree, const struct item *items, size_t *count)
{
    struct tree_new_item *sorted = allocate((*count + 1) * sizeof *sorted);
    for (size_t i = 0; i < *count; i++) {
        sorted[i] = (struct tree_new_item){.item = items[i], .arrival = i};
    }
    *count = tree_sort_items(tree, sorted, *count);
    return sorted;
}

static void merge(struct tree *tree, const struct item *items, size_t count)
{
    struct tree_new_item *sorted = sort_items(tree, items, &count);
    tree_merge(tree, sorted, count);
    free(sorted);
}

void collection_add_members(struct collection *it)
{
    struct item_list copies = copy_without(it, 0, 0);
    tree_reset(&it->members);
    merge(&it->members, item_list_finish(&copies), copies.count);
    item_list_deinit(&copies);
}

void collection_merge_by_score(struct collection *it, const struct tree_new_item *members, size_t count)
{
    struct byte_buffer keys = {0};
    struct item *items = allocate((count + 1) * sizeof *items);
    for (size_t i = 0; i < count; i++) {
        byte_buffer_append(&keys, members[i].item.b.bytes, SCORE_BYTES);
        byte_buffer_append(&keys, members[i].item.a.bytes, members[i].item.a.size);
    }
    const uint8_t *at = byte_buffer_front(&keys);
    for (size_t i = 0; i < count; i++) {
        items[i] = (struct item){.a = {at, SCORE_BYTES + members[i].item.a.size}};
        at += items[i].a.size;
    }
    merge(&it->items, items, count);
    free(items);
    byte_buffer_deinit(&keys);
}

/* Items of which no member is there; the members are sorted, and each stands there once. */
static void merge_scored(struct collection *it, const struct tree_new_item *members, size_t count)
{
    collection_merge_by_score(it, members, count);
    if (it->members.levels == 0 && it->nodes.has_id) {
        tree_reset(&it->members); /* these are all items, for it was small */
    }
    if (it->members.levels > 0) {
        tree_merge(&it->members, members, count);
    }
}

static void put_many_scored(struct collection *it, const struct item *items, size_t count)
{
    const bool is_large = it->members.levels > 0;
    struct item_list all = copy_without(it, 0, is_large ? it->items.count : 0);
    const uint64_t mark = tree_home_mark(it->nodes.home);
    struct item found;
    for (size_t i = 0; i < count; i++) {
        tree_home_release(it->nodes.home, mark);
        if (is_large && collection_find(it, items[i].a, &found)) {
            collection_put_scored(it, &items[i], &found);
        } else {
            item_list_add(&all, &items[i]);
        }
    }
    if (!is_large && it->nodes.state == TREE_USABLE) { /* a small one is made anew */
        collection_reset(it);
    }
    size_t kept = all.count;
    struct tree_new_item *members = sort_items(&it->members, item_list_finish(&all), &kept);
    merge_scored(it, members, kept);
    free(members);
    item_list_deinit(&all);
}

/* Of a list or a hash. */
static bool has_large_one(const struct collection *it, const struct item *items, size_t count)
{
    size_t i = 0;
    while (i < count &&
           !large_item_is(it->nodes.home, it->type == COLLECTION_LIST ? items[i].a : items[i].b)) {
        i++;
    }
    return i < count;
}

uint64_t collection_put_many(struct collection *it, const struct item *items, size_t count)
{
    const uint64_t before = collection_count(it);
    const uint64_t mark = tree_home_mark(it->nodes.home);
    assert(it->type != COLLECTION_LIST);
    for (size_t i = 0; i < count && it->due_count > 0; i++) {
        if (field_times_is_due(it, items[i].a)) {
            field_times_clear(it, items[i].a);
        }
    }
    if (it->type == COLLECTION_SORTED_SET) {
        put_many_scored(it, items, count);
    } else if (it->type == COLLECTION_HASH &&
               (it->nodes.has_large_items || has_large_one(it, items, count))) {
        for (size_t i = 0; i < count; i++) {
            (void)collection_put(it, &items[i]);
            tree_home_release(it->nodes.home, mark);
        }
    } else {
        merge(&it->items, items, count);
    }
    return it->nodes.state != TREE_USABLE ? 0 : collection_count(it) - before;
}

/* ---- lists ---- */

static bool seek_item(struct collection *it, uint64_t position, struct tree_path *path, size_t *from)
{
    *from = NODE_HEAD_BYTES;
    return tree_seek_position(&it->items, position, path) &&
           tree_skip_items(&it->items, &path->leaf, from, position - path->before);
}

static void splice(struct collection *it, uint64_t position, uint32_t removed, const struct item *items,
                   size_t count)
{
    struct tree_path path;
    size_t from;
    assert(it->type == COLLECTION_LIST);
    if (count > 0 && seek_item(it, position, &path, &from)) {
        size_t to = from;
        if (removed == 0 || tree_skip_items(&it->items, &path.leaf, &to, removed)) {
            tree_splice(&it->items, &path, &(struct tree_splice){from, to, removed, items, count});
        }
    }
}

static void splice_one(struct collection *it, uint64_t position, uint32_t removed,
                       const struct pieces *element)
{
    uint8_t link[LARGE_ITEM_LINK_BYTES];
    struct item item = {.a = {element->bytes, element->size}};
    if (element->home != NULL || large_item_is(it->nodes.home, item.a)) {
        item.a = large_item_store(&it->items, element, link);
    }
    splice(it, position, removed, &item, 1);
}

void collection_insert_one(struct collection *it, uint64_t position, const struct pieces *element)
{
    splice_one(it, position, 0, element);
}

void collection_insert(struct collection *it, uint64_t position, const struct item *items, size_t count)
{
    if (!has_large_one(it, items, count)) {
        splice(it, position, 0, items, count);
        return;
    }
    for (size_t i = 0; i < count; i++) {
        const struct pieces element = pieces_of_bytes(items[i].a);
        splice_one(it, position + i, 0, &element);
    }
}

void collection_replace(struct collection *it, uint64_t position, const struct item *item)
{
    const struct pieces element = pieces_of_bytes(item->a);
    splice_one(it, position, 1, &element);
}

/* ---- ranges ---- */

/* `scored`: as items of a leaf. */
static void take_out_members(struct collection *it, const struct byte_buffer *scored)
{
    struct node_item read = {.end = byte_buffer_front(scored)};
    if (scored->end == 0) {
        return;
    }
    const uint8_t *const end = scored->bytes + scored->end;
    while (read.end != end && node_read_item(read.end, end, &read) && collection_show_item(it, &read.item)) {
        (void)collection_take_out(&it->members, read.item.a);
    }
}

/* From the leaf where the range begins. Returns how many items went: 0 if it is damaged. */
static uint64_t remove_from_leaf(struct collection *it, uint64_t first, uint64_t count)
{
    struct tree_path path;
    struct byte_buffer gone = {0};
    size_t from, to;
    if (!seek_item(it, first, &path, &from)) {
        return 0;
    }
    const uint64_t left = path.before + node_entries(path.leaf.bytes) - first;
    const uint32_t removed = (uint32_t)(count < left ? count : left);
    to = from;
    if (!tree_skip_items(&it->items, &path.leaf, &to, removed) || removed == 0) {
        (void)tree_nodes_damaged(&it->nodes);
        return 0;
    }
    if (it->members.levels > 0) {
        byte_buffer_append(&gone, path.leaf.bytes + from, to - from);
    }
    tree_splice(&it->items, &path, &(struct tree_splice){.from = from, .to = to, .removed = removed});
    take_out_members(it, &gone);
    byte_buffer_deinit(&gone);
    return removed;
}

/* The members of a range of a sorted set are spread over the tree by hash. */
static void ask_for_members(struct collection *it, uint64_t first, uint64_t count)
{
    struct collection_walk walk;
    struct item item;
    count = count < TREE_AHEAD_ITEMS ? count : TREE_AHEAD_ITEMS;
    collection_walk_begin(&walk, it, first, false);
    collection_walk_pass(&walk, count);
    for (uint64_t i = 0; i < count && collection_walk_next(&walk, &item) && tree_reads_ahead(&it->members);
         i++) {
        if (tree_ask_for(&it->members, item.a) && i == 0) {
            return;
        }
    }
}

static void build_without(struct collection *it, uint64_t first, uint64_t count)
{
    struct item_list rest = copy_without(it, first, count);
    if (it->nodes.state == TREE_USABLE) {
        collection_reset(it);
        if (it->type == COLLECTION_LIST) {
            collection_insert(it, 0, item_list_finish(&rest), rest.count);
        } else {
            (void)collection_put_many(it, item_list_finish(&rest), rest.count);
        }
    }
    item_list_deinit(&rest);
}

void collection_remove_range(struct collection *it, uint64_t first, uint64_t count)
{
    assert(first <= it->items.count && count <= it->items.count - first && !collection_has_times(it));
    if (it->nodes.has_id && count > it->items.count - count &&
        (!it->nodes.has_large_items || count == it->items.count)) {
        build_without(it, first, count);
        return;
    }
    const uint64_t mark = tree_home_mark(it->nodes.home);
    while (count > 0 && it->nodes.state == TREE_USABLE) {
        tree_home_release(it->nodes.home, mark);
        if (tree_reads_ahead(&it->members)) {
            ask_for_members(it, first, count);
        }
        count -= remove_from_leaf(it, first, count);
    }
    if (it->items.count == 0) {
        collection_reset(it);
    }
}
