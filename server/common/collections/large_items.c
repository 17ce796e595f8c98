/* large_items.c: see large_items.h. A link is the mark (16), the number of the subtree (8), the size (4), and
 * the size of a piece (4). */
#include "large_items.h"

#include "allocate.h"
#include "map_subtrees.h"
#include "minimum.h"
#include "storage_hash.h"

#include <stdlib.h>

enum { MARK_BYTES = 16 };

static uint64_t half_of_mark(const struct tree_home *home, uint8_t half)
{
    return storage_hash_chain(~home->hash_seed, &half, sizeof half);
}

bool large_item_has_mark(const struct tree_home *home, struct argument part)
{
    return storage_get_u64(part.bytes) == half_of_mark(home, 0) &&
           storage_get_u64(part.bytes + MARK_BYTES / 2) == half_of_mark(home, 1);
}

static struct map_node get_list(const struct tree_nodes *nodes)
{
    const struct tree_home *home = nodes->home;
    struct map_node list;
    if (!nodes->has_large_items) {
        return (struct map_node){0};
    }
    if (!home->calls->get(home->map, home->database, nodes->id, MAP_SUBTREES_NODE, &list)) {
        home->calls->report_loss(home->map);
        return (struct map_node){0};
    }
    return list;
}

/* Adds a subtree to the list, or removes it. */
static void change_list(struct tree_nodes *nodes, const struct map_subtree *changed, bool adds)
{
    const struct tree_home *home = nodes->home;
    const struct map_node old = get_list(nodes);
    uint8_t *const list = allocate(old.size + MAP_SUBTREE_BYTES);
    struct map_subtree subtree;
    size_t count = 0;
    for (size_t i = 0; map_subtree_read(&old, i, &subtree); i++) {
        if (!map_tree_is_same(subtree.tree, changed->tree)) {
            map_subtree_write(list + count++ * MAP_SUBTREE_BYTES, &subtree);
        }
    }
    if (adds) {
        map_subtree_write(list + count++ * MAP_SUBTREE_BYTES, changed);
    }
    if (pace_note(home->pace, old.size)) {
        nodes->hash_sum += home->calls->put(home->map, home->database, nodes->id, MAP_SUBTREES_NODE, list,
                                            count * MAP_SUBTREE_BYTES) -
                           old.hash;
        nodes->hash_sum += adds ? changed->nodes_sum : -changed->nodes_sum;
        nodes->has_large_items = true;
    }
    free(list);
}

struct pieces large_item_bytes(const struct tree_nodes *nodes, struct argument part)
{
    if (!nodes->has_large_items || part.size != LARGE_ITEM_LINK_BYTES ||
        !large_item_has_mark(nodes->home, part)) {
        return pieces_of_bytes(part);
    }
    const uint8_t *fields = part.bytes + MARK_BYTES;
    const struct map_node list = get_list(nodes);
    struct pieces found = {
        .home = nodes->home,
        .size = storage_get_u32(fields + 8),
        .stored_bytes = storage_get_u32(fields + 8),
        .piece_bytes = max_u64(1, min_u64(storage_get_u32(fields + 12), MAP_NODE_PIECE_BYTES)),
    };
    struct map_subtree subtree;
    for (size_t i = 0; map_subtree_read(&list, i, &subtree); i++) {
        if (subtree.number == storage_get_u64(fields)) {
            found.tree = subtree.tree;
            found.hash_sum = subtree.nodes_sum;
            break;
        }
    }
    return found;
}

/* A subtree needs a tree, so the leaf of a small collection becomes a node. */
static void begin_tree(struct tree *tree)
{
    struct tree_nodes *nodes = tree->nodes;
    if (tree->count > 0) {
        tree->top = nodes->next++;
        tree_nodes_put(nodes, tree->top, 0, nodes->small.bytes, nodes->small.size);
    } else {
        nodes->id = nodes->home->calls->new_tree(nodes->home->map);
        nodes->has_id = true;
    }
}

struct argument large_item_store(struct tree *tree, const struct pieces *bytes,
                                 uint8_t room[LARGE_ITEM_LINK_BYTES])
{
    struct tree_nodes *nodes = tree->nodes;
    const struct tree_home *home = nodes->home;
    if (!tree_nodes_may_change(nodes)) {
        return (struct argument){0};
    }
    if (!nodes->has_id) {
        begin_tree(tree);
    }
    struct pieces stored = bytes->home != NULL ? *bytes
                           : bytes->size == 0  ? pieces_read_root(home, home->uploaded_root)
                                               : pieces_create(home);
    if (stored.size == 0) {
        pieces_copy(&stored, bytes);
    }
    change_list(nodes, &(struct map_subtree){stored.tree, stored.hash_sum, nodes->next}, true);
    tree->bytes += stored.size;
    storage_put_u64(room, half_of_mark(home, 0));
    storage_put_u64(room + MARK_BYTES / 2, half_of_mark(home, 1));
    storage_put_u64(room + MARK_BYTES, nodes->next++);
    storage_put_u32(room + MARK_BYTES + 8, (uint32_t)stored.size);
    storage_put_u32(room + MARK_BYTES + 12, (uint32_t)stored.piece_bytes);
    return (struct argument){room, LARGE_ITEM_LINK_BYTES};
}

/* The next link among the items of a leaf. NULL: there is none. */
static const uint8_t *find_next(const struct tree *tree, const uint8_t **at, const uint8_t *end,
                                struct pieces *found)
{
    struct node_item read;
    while (tree->nodes->has_large_items && node_read_item(*at, end, &read)) {
        const struct argument part = tree->order == TREE_BY_POSITION ? read.item.a : read.item.b;
        *at = read.end;
        *found = large_item_bytes(tree->nodes, part);
        if (found->home != NULL) {
            return part.bytes;
        }
    }
    return NULL;
}

void large_items_copy(struct tree_nodes *to, const struct tree *from, const uint8_t *at, const uint8_t *end)
{
    struct pieces found;
    for (const uint8_t *link; (link = find_next(from, &at, end, &found)) != NULL;) {
        struct pieces copy = pieces_create(to->home);
        copy.piece_bytes = found.piece_bytes;
        pieces_copy(&copy, &found);
        change_list(to, &(struct map_subtree){copy.tree, copy.hash_sum, storage_get_u64(link + MARK_BYTES)},
                    true);
    }
}

void large_items_remove(struct tree *tree, const uint8_t *at, const uint8_t *end)
{
    struct pieces found;
    while (find_next(tree, &at, end, &found) != NULL && tree_nodes_may_change(tree->nodes)) {
        change_list(tree->nodes, &(struct map_subtree){found.tree, found.hash_sum, 0}, false);
        tree->bytes -= found.size;
    }
}
