/* large_items.c: see large_items.h. A link is the mark (16), the first node (8), the size (4), and the size
 * of a piece (4). */
#include "large_items.h"

#include "minimum.h"
#include "storage_hash.h"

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

struct pieces large_item_bytes(const struct tree_nodes *nodes, struct argument part)
{
    if (!nodes->has_large_items || part.size != LARGE_ITEM_LINK_BYTES ||
        !large_item_has_mark(nodes->home, part)) {
        return pieces_of_bytes(part);
    }
    const uint8_t *fields = part.bytes + MARK_BYTES;
    return (struct pieces){
        .home = nodes->home,
        .tree = nodes->id,
        .first = storage_get_u64(fields),
        .size = storage_get_u32(fields + 8),
        .stored_bytes = storage_get_u32(fields + 8),
        .piece_bytes = max_u64(1, min_u64(storage_get_u32(fields + 12), MAP_NODE_PIECE_BYTES)),
    };
}

/* Pieces need a tree, so the leaf of a small collection becomes a node. */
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
    struct pieces stored = {
        .home = home, .tree = nodes->id, .first = nodes->next, .piece_bytes = home->piece_bytes};
    pieces_copy(&stored, bytes);
    nodes->has_large_items = true;
    nodes->next += pieces_count(&stored);
    nodes->hash_sum += stored.hash_sum;
    tree->bytes += stored.size;
    storage_put_u64(room, half_of_mark(home, 0));
    storage_put_u64(room + MARK_BYTES / 2, half_of_mark(home, 1));
    storage_put_u64(room + MARK_BYTES, stored.first);
    storage_put_u32(room + MARK_BYTES + 8, (uint32_t)stored.size);
    storage_put_u32(room + MARK_BYTES + 12, (uint32_t)stored.piece_bytes);
    return (struct argument){room, LARGE_ITEM_LINK_BYTES};
}

bool large_item_next(const struct tree *tree, const uint8_t **at, const uint8_t *end, struct pieces *found)
{
    struct node_item read;
    while (tree->nodes->has_large_items && node_read_item(*at, end, &read)) {
        *at = read.end;
        *found = large_item_bytes(tree->nodes, tree->order == TREE_BY_POSITION ? read.item.a : read.item.b);
        if (found->home != NULL) {
            return true;
        }
    }
    return false;
}

void large_items_remove(struct tree *tree, const uint8_t *at, const uint8_t *end)
{
    struct pieces found;
    while (large_item_next(tree, &at, end, &found) && tree_nodes_may_change(tree->nodes)) {
        pieces_remove(&found);
        tree->nodes->hash_sum += found.hash_sum;
        tree->bytes -= found.size;
    }
}
