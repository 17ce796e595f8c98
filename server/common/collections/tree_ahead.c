/* tree_ahead.c: see tree_ahead.h. Inner nodes know how many items are below each child. So a subtree whose
 * top is not in memory can be skipped, and its neighbours asked for. */
#include "tree_ahead.h"

struct ahead {
    struct tree *tree;
    bool backwards;
    uint64_t skipped, wanted; /* items in the walk's direction that are still to be passed, and asked for */
    bool has_missed;
};

/* False: no more nodes are to be asked for. */
static bool visit(struct ahead *ahead, uint64_t number, unsigned level, uint64_t items)
{
    struct tree_nodes *nodes = ahead->tree->nodes;
    const struct tree_home *home = nodes->home;
    struct map_node node;
    struct node_child child;
    if (items <= ahead->skipped) {
        ahead->skipped -= items;
        return true;
    }
    if (!home->calls->reads_ahead(home->map)) {
        return false;
    }
    const bool is_there = home->calls->ask(home->map, home->database, nodes->id, number);
    if (!is_there || level == 0) {
        const uint64_t passed = items - ahead->skipped;
        ahead->skipped = 0;
        ahead->wanted -= passed < ahead->wanted ? passed : ahead->wanted;
        ahead->has_missed = ahead->has_missed || !is_there;
        return ahead->has_missed && ahead->wanted > 0;
    }
    bool goes_on = tree_nodes_get(nodes, number, level, &node);
    const uint32_t entries = goes_on ? node_entries(node.bytes) : 0;
    for (uint32_t i = 0; i < entries && goes_on; i++) {
        goes_on = node_find_child(&node, ahead->backwards ? entries - 1 - i : i, &child) &&
                  visit(ahead, child.number, level - 1, child.items);
    }
    return goes_on;
}

void tree_read_ahead(struct tree *tree, uint64_t position, uint64_t count, bool backwards)
{
    if (position < tree->count) {
        struct ahead ahead = {.tree = tree,
                              .backwards = backwards,
                              .skipped = backwards ? tree->count - 1 - position : position,
                              .wanted = count};
        (void)visit(&ahead, tree->top, tree->levels - 1, tree->count - tree->uncounted);
    }
}

bool tree_ask_for(struct tree *tree, struct argument a)
{
    const struct tree_home *home = tree->nodes->home;
    uint8_t hash[TREE_HASH_BYTES];
    const struct argument key = tree_key(tree, a, hash);
    struct node_child child = {.number = tree->top};
    struct map_node node;
    for (unsigned level = tree->levels; level-- > 0;) {
        if (!home->calls->ask(home->map, home->database, tree->nodes->id, child.number)) {
            return false;
        }
        if (level > 0 && !(tree_nodes_get(tree->nodes, child.number, level, &node) &&
                           tree_find_child(&node, key, &child))) {
            break;
        }
    }
    return true;
}

void tree_ask_for_next(struct tree *tree, const struct argument *first, size_t step, size_t count)
{
    for (size_t i = 0; count > 1 && i < count && i < TREE_AHEAD_ITEMS && tree_reads_ahead(tree); i++) {
        const struct argument *next = (const void *)((const uint8_t *)first + i * step);
        if (tree_ask_for(tree, *next) && i == 0) {
            return;
        }
    }
}
