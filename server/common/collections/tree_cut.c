/* tree_cut.c: see tree_cut.h.
 *
 * Nodes are stored where their entries are: the head of a node overwrites the end of the one before it, which
 * has been stored by then.
 */
#include "tree_cut.h"

#include "allocate.h"
#include "storage_hash.h"

#include <stdlib.h>

enum { CHILDREN_MIN = 2 };

struct entry {
    size_t size;
    uint64_t items;
    struct argument key;
};

/* The node that is being filled. */
struct piece {
    size_t start; /* of its first entry */
    uint32_t entries;
    uint64_t items;
    struct argument least;
    uint8_t hash[TREE_HASH_BYTES];
};

struct limits {
    size_t max;    /* bytes of entries */
    size_t enough; /* a node that has them ends */
    uint32_t entries_min;
};

uint32_t tree_node_max(const struct tree *tree, unsigned level, uint64_t number)
{
    const struct tree_sizes *sizes = &tree->nodes->home->sizes;
    if (level > 0) {
        return sizes->inner_max;
    }
    if (number == 0 && !tree->nodes->has_id) {
        return sizes->small_max;
    }
    return tree->order == TREE_BY_POSITION || tree->is_appending ? sizes->list_leaf_max : sizes->leaf_max;
}

/* ---- a leaf in the order of hashes ---- */

struct hashed_item {
    uint64_t hash;
    const uint8_t *at;
    size_t size;
};

static int compare_hashed(const void *left, const void *right)
{
    const struct hashed_item *a = left, *b = right;
    return a->hash != b->hash ? (a->hash > b->hash) - (a->hash < b->hash) : (a->at > b->at) - (a->at < b->at);
}

static bool sort_run(struct tree *tree)
{
    struct tree_nodes *nodes = tree->nodes;
    struct tree_run *run = &nodes->run, *sorted = &nodes->parent;
    if (run->entries > tree_run_size(run)) {
        return tree_nodes_damaged(nodes);
    }
    struct hashed_item *items = allocate(run->entries * sizeof *items);
    const uint8_t *const end = run->bytes.bytes + tree_run_size(run);
    struct node_item read = {.end = run->bytes.bytes + NODE_HEAD_BYTES};
    bool is_sound = true;
    for (uint32_t i = 0; i < run->entries && is_sound; i++) {
        const uint8_t *at = read.end;
        is_sound = node_read_item(at, end, &read);
        if (is_sound) {
            const struct argument a = read.item.a;
            const uint64_t hash = storage_hash_key(nodes->home->hash_seed, a.bytes, a.size);
            items[i] = (struct hashed_item){hash, at, (size_t)(read.end - at)};
        }
    }
    if (is_sound) {
        qsort(items, run->entries, sizeof *items, compare_hashed);
        tree_run_begin(sorted);
        for (uint32_t i = 0; i < run->entries; i++) {
            byte_buffer_append(&sorted->bytes, items[i].at, items[i].size);
        }
        sorted->entries = run->entries;
        sorted->items = run->items;
        tree_run_swap(run, sorted);
    }
    free(items);
    return is_sound || tree_nodes_damaged(nodes);
}

/* ---- cutting ---- */

static bool read_entry(const struct tree *tree, unsigned level, const uint8_t *at, const uint8_t *end,
                       uint8_t hash[TREE_HASH_BYTES], struct entry *entry)
{
    struct node_child child;
    struct node_item item;
    if (level > 0) {
        if (!node_read_child(at, end, &child)) {
            return false;
        }
        *entry = (struct entry){(size_t)(child.end - at), child.items, child.least};
        return true;
    }
    if (!node_read_item(at, end, &item)) {
        return false;
    }
    *entry = (struct entry){(size_t)(item.end - at), 1, tree_key(tree, item.item.a, hash)};
    return true;
}

/* The least key of a node between these two: in a leaf, the shortest that is more than `left`. */
static struct argument least_key(const struct tree *tree, unsigned level, struct argument left,
                                 struct argument right)
{
    size_t common = 0;
    if (level > 0) {
        return right;
    }
    if (tree->order == TREE_BY_POSITION) {
        return (struct argument){0};
    }
    while (common < left.size && common < right.size && left.bytes[common] == right.bytes[common]) {
        common++;
    }
    return (struct argument){right.bytes, common < right.size ? common + 1 : common};
}

static bool ends_before(const struct piece *piece, size_t at, const struct entry *entry,
                        const struct tree_run *run, const struct limits *limits)
{
    const size_t size = at - piece->start;
    if (run->growth != TREE_GROWS_INSIDE && at == run->border) {
        return piece->entries > 0;
    }
    return piece->entries >= limits->entries_min &&
           (size >= limits->enough || size + entry->size > limits->max);
}

static void add_child(struct tree_run *children, uint64_t number, const struct piece *piece)
{
    node_append_child(&children->bytes, number, piece->items, piece->least);
    children->entries++;
    children->items += piece->items;
}

/* For a whole run that has no node yet. */
static bool is_small(const struct tree_nodes *nodes, unsigned level, size_t size)
{
    return level == 0 && !nodes->has_id && size <= nodes->home->sizes.small_max;
}

static void store_piece(struct tree *tree, unsigned level, const struct piece *piece, size_t end,
                        struct tree_step *place)
{
    struct tree_nodes *nodes = tree->nodes;
    const size_t start = piece->start - NODE_HEAD_BYTES;
    uint8_t *node = nodes->run.bytes.bytes + start;
    const bool has_number =
        place->number != 0 || (piece->entries == nodes->run.entries && is_small(nodes, level, end - start));
    const uint64_t number = has_number ? place->number : nodes->next++;
    node_set_head(node, level, piece->entries);
    tree_nodes_put(nodes, number, place->hash, node, end - start);
    add_child(&nodes->children, number, piece);
    *place = (struct tree_step){0};
}

/* The piece ends before this entry, and the next one begins. */
static void begin_piece(struct piece *piece, size_t at, struct argument least)
{
    *piece = (struct piece){.start = at, .least = least};
    if (least.size > 0 && least.size <= sizeof piece->hash) { /* it may be a hash, which does not last */
        memcpy(piece->hash, least.bytes, least.size);
        piece->least.bytes = piece->hash;
    }
}

static struct limits limits_of(const struct tree *tree, unsigned level)
{
    const struct tree_run *run = &tree->nodes->run;
    const size_t max = tree_node_max(tree, level, 1) - NODE_HEAD_BYTES;
    const size_t size = tree_run_size(run) - NODE_HEAD_BYTES, count = (size + max - 1) / max;
    return (struct limits){
        .max = max,
        .enough = run->growth == TREE_GROWS_INSIDE ? size / count : max,
        .entries_min = level > 0 ? CHILDREN_MIN : 1,
    };
}

/* The old leaf had one large item, which has got neighbours. Where it is in the run, as it was; 0:
 * nowhere. */
static size_t find_large_item(struct tree *tree, unsigned level, const struct tree_step *old)
{
    const struct tree_run *run = &tree->nodes->run;
    const uint8_t *const bytes = run->bytes.bytes, *const end = bytes + tree_run_size(run);
    struct map_node leaf;
    struct node_item read;
    if (level > 0 || old->number == 0 || old->items != 1 ||
        !tree_nodes_get(tree->nodes, old->number, 0, &leaf) || leaf.size <= TREE_LARGE_NODE_BYTES) {
        return 0;
    }
    const size_t size = leaf.size - NODE_HEAD_BYTES;
    for (const uint8_t *at = bytes + NODE_HEAD_BYTES; at < end && node_read_item(at, end, &read);
         at = read.end) {
        if ((size_t)(read.end - at) == size && memcmp(at, leaf.bytes + NODE_HEAD_BYTES, size) == 0) {
            return (size_t)(at - bytes);
        }
    }
    return 0;
}

/* The piece with the large item gets the old node, which stays as it is unless others share it now. */
static void end_piece(struct tree *tree, unsigned level, const struct piece *piece, size_t end,
                      size_t large_at, struct tree_step *place)
{
    if (large_at == piece->start && piece->entries == 1) {
        add_child(&tree->nodes->children, place->number, piece);
        *place = (struct tree_step){0};
    } else {
        store_piece(tree, level, piece, end, large_at < end ? place : &(struct tree_step){0});
    }
}

static void cut_run(struct tree *tree, unsigned level, struct tree_step *place)
{
    const struct tree_run *run = &tree->nodes->run;
    const struct limits limits = limits_of(tree, level);
    const uint8_t *const bytes = run->bytes.bytes, *const end = bytes + tree_run_size(run);
    uint8_t hashes[2][TREE_HASH_BYTES];
    struct piece piece = {.start = NODE_HEAD_BYTES};
    const size_t large_at = find_large_item(tree, level, place);
    struct entry entry, last = {0};
    size_t at = NODE_HEAD_BYTES;
    for (uint32_t i = 0; i < run->entries; i++, at += entry.size, last = entry) {
        if (!read_entry(tree, level, bytes + at, end, hashes[i % 2], &entry)) {
            (void)tree_nodes_damaged(tree->nodes);
            return;
        }
        if (i > 0 && ends_before(&piece, at, &entry, run, &limits) &&
            (tree->order != TREE_BY_HASH || level > 0 || argument_compare(last.key, entry.key) != 0)) {
            end_piece(tree, level, &piece, at, large_at, place);
            begin_piece(&piece, at, least_key(tree, level, last.key, entry.key));
        }
        piece.entries++;
        piece.items += entry.items;
    }
    end_piece(tree, level, &piece, at, large_at, place);
}

static bool is_whole(const struct tree *tree, unsigned level, uint64_t number)
{
    const struct tree_run *run = &tree->nodes->run;
    return tree_run_size(run) <= tree_node_max(tree, level, number) ||
           run->entries < (level > 0 ? 2 * CHILDREN_MIN : 2);
}

bool tree_maybe_store_whole(struct tree *tree, unsigned level, const struct tree_step *old)
{
    struct tree_nodes *nodes = tree->nodes;
    struct tree_run *run = &nodes->run;
    if (run->entries < (level > 0 ? CHILDREN_MIN : 1) || !is_whole(tree, level, old->number) ||
        (old->number == 0 && !is_small(nodes, level, tree_run_size(run)))) {
        return false;
    }
    node_set_head(run->bytes.bytes, level, run->entries);
    tree_nodes_put(nodes, old->number, old->hash, run->bytes.bytes, tree_run_size(run));
    return true;
}

void tree_store_run(struct tree *tree, unsigned level, const struct tree_step *old)
{
    struct tree_nodes *nodes = tree->nodes;
    const struct tree_run *run = &nodes->run;
    struct tree_step place = *old;
    tree_run_begin(&nodes->children);
    if (run->entries == 0) {
        tree_nodes_remove(nodes, old->number, old->hash);
        return;
    }
    if (is_whole(tree, level, old->number)) {
        const struct piece piece = {.start = NODE_HEAD_BYTES, .entries = run->entries, .items = run->items};
        store_piece(tree, level, &piece, tree_run_size(run), &place);
        return;
    }
    if (level > 0 || tree->order != TREE_BY_HASH || run->is_sorted || sort_run(tree)) {
        cut_run(tree, level, &place);
    }
}
