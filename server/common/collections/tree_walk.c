/* tree_walk.c: see tree_walk.h. Items have different sizes. So a walk notes the places of some of them, for a
 * walk back. */
#include "tree_walk.h"

#include "tree_ahead.h"

void tree_walk_begin(struct tree_walk *walk, struct tree *tree, uint64_t first, bool backwards)
{
    walk->tree = tree;
    walk->position = walk->begin = first;
    walk->expected = walk->parent.number = 0;
    walk->mark = UINT64_MAX;
    walk->backwards = backwards;
    walk->first = walk->end = walk->known = 0;
    walk->places_count = 0;
}

/* False: the next leaf has another parent. */
static bool enter_neighbour(struct tree_walk *walk)
{
    struct tree_nodes *nodes = walk->tree->nodes;
    struct map_node parent;
    struct node_child child;
    if (walk->parent.number == 0 || !tree_nodes_get(nodes, walk->parent.number, 1, &parent)) {
        return false;
    }
    walk->parent.child += walk->backwards ? UINT32_MAX : 1;
    if (walk->parent.child >= node_entries(parent.bytes) ||
        !node_find_child(&parent, walk->parent.child, &child) ||
        !tree_nodes_get(nodes, child.number, 0, &walk->leaf)) {
        return false;
    }
    walk->first = walk->backwards ? walk->first - child.items : walk->end;
    return true;
}

static bool enter_leaf(struct tree_walk *walk)
{
    struct tree_path path;
    tree_home_release(walk->tree->nodes->home, walk->mark);
    if (tree_reads_ahead(walk->tree)) { /* if nobody knows how far it goes: as far again as it has come */
        const uint64_t passed = walk->backwards ? walk->begin - walk->position : walk->position - walk->begin;
        tree_read_ahead(walk->tree, walk->position,
                        walk->expected > passed ? walk->expected - passed : passed, walk->backwards);
    }
    if (!enter_neighbour(walk)) {
        if (!tree_seek_position(walk->tree, walk->position, &path)) {
            return false;
        }
        walk->leaf = path.leaf;
        walk->first = path.before;
        walk->parent = walk->tree->levels > 1 ? path.steps[1] : (struct tree_step){0};
    }
    walk->end = walk->first + node_entries(walk->leaf.bytes);
    walk->places_count = 0;
    return (walk->position >= walk->first && walk->position < walk->end) ||
           tree_nodes_damaged(walk->tree->nodes);
}

/* Those around the position, whose number in the leaf begins with the same digits. */
static bool note_places(struct tree_walk *walk)
{
    const uint64_t index = walk->position - walk->first, begin = index - index % TREE_WALK_PLACES;
    const uint64_t left = walk->end - walk->first - begin;
    size_t at = NODE_HEAD_BYTES;
    uint64_t skipped = 0;
    if (walk->places_count > 0 && walk->known <= walk->first + begin) { /* go on from the last one */
        at = walk->places[walk->places_count - 1];
        skipped = walk->known + walk->places_count - 1 - walk->first;
    }
    if (!tree_skip_items(walk->tree, &walk->leaf, &at, begin - skipped)) {
        return false;
    }
    walk->known = walk->first + begin;
    walk->places_count = left < TREE_WALK_PLACES ? (uint32_t)left : TREE_WALK_PLACES;
    const uint8_t *const bytes = walk->leaf.bytes, *const end = bytes + walk->leaf.size;
    struct node_item read = {.end = bytes + at};
    for (uint32_t i = 0; i < walk->places_count; i++) {
        walk->places[i] = (uint32_t)(read.end - bytes);
        if (!node_read_item(read.end, end, &read)) {
            return tree_nodes_damaged(walk->tree->nodes);
        }
    }
    return true;
}

bool tree_walk_next(struct tree_walk *walk, struct item *item)
{
    struct node_item read;
    if (walk->position >= walk->tree->count || walk->tree->nodes->state != TREE_USABLE) {
        return false;
    }
    if ((walk->position < walk->first || walk->position >= walk->end) && !enter_leaf(walk)) {
        return false;
    }
    if ((walk->places_count == 0 || walk->position < walk->known ||
         walk->position >= walk->known + walk->places_count) &&
        !note_places(walk)) {
        return false;
    }
    const uint8_t *at = walk->leaf.bytes + walk->places[walk->position - walk->known];
    if (!node_read_item(at, walk->leaf.bytes + walk->leaf.size, &read)) {
        return tree_nodes_damaged(walk->tree->nodes);
    }
    *item = read.item;
    walk->position += walk->backwards ? UINT64_MAX : 1; /* before the first is behind the last */
    return true;
}
