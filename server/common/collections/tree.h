/* tree.h: a counted tree: finds items by key or by position, in O(log n).
 *
 * Items are in leaves, all on level 0. An inner node knows of each child how many items are below it, and the
 * least key that belongs there. A tree with one leaf may be small: that leaf is node 0 (tree_nodes.h).
 *
 * A sorted set has two trees in the same nodes, for its two orders.
 */
#ifndef TREE_H
#define TREE_H

#include "tree_nodes.h"

enum {
    /* An inner node is cut only if it has four children, so 2^32 items need fewer. */
    TREE_LEVELS_MAX = 40,
    TREE_HASH_BYTES = 8,
};

enum tree_order {
    TREE_BY_HASH,     /* of a. Within a leaf, items may stand as they came */
    TREE_BY_BYTES,    /* of a */
    TREE_BY_POSITION, /* chosen by whoever inserts */
};

struct tree {
    struct tree_nodes *nodes;
    enum tree_order order;
    unsigned levels; /* 0: this order does not exist */
    uint64_t top;
    uint64_t count; /* of items */
    uint64_t bytes; /* of items, as they are stored */
    /* For tree_append(). */
    uint64_t last_leaf; /* 0: not known */
    uint16_t uncounted; /* items of the last leaf that the nodes above it do not count yet */
    bool is_appending;
};

/* A node on the way down. What is said of the child is for inner nodes. */
struct tree_step {
    uint64_t number;
    uint64_t hash;
    uint64_t items; /* without the uncounted ones */
    uint32_t child; /* 0: the first */
    size_t at;      /* where the child is named */
};

/* The way to a leaf. It is valid until the next change. */
struct tree_path {
    struct tree_step steps[TREE_LEVELS_MAX]; /* by level */
    struct map_node leaf;
    uint64_t before;        /* items before the leaf, if a position was looked for */
    bool is_first, is_last; /* no leaf is before it; none follows it */
    struct argument
        bound; /* if a key was looked for: the least one behind the leaf, unless that is the last */
};

/* Where an item is in a leaf, or where it would be. */
struct tree_place {
    bool is_there;
    size_t from, to; /* its bytes */
    uint32_t index;
    struct item item;
};

/* An empty one, whose only leaf is node 0. */
void tree_reset(struct tree *tree);

/* By what items are sorted. `hash` is room for it. */
struct argument tree_key(const struct tree *tree, struct argument a, uint8_t hash[TREE_HASH_BYTES]);

/* All these return false if the tree is damaged. */
bool tree_seek_key(struct tree *tree, struct argument key, struct tree_path *path);
/* Between two leaves, or at the end: before the item that is there now, or behind the last one. */
bool tree_seek_position(struct tree *tree, uint64_t position, struct tree_path *path);
bool tree_find(struct tree *tree, struct argument a, struct tree_path *path, struct tree_place *place);
/* How many items are before `a`, which need not be there. In a tree by bytes. */
bool tree_rank(struct tree *tree, struct argument a, uint64_t *rank);
/* The child of an inner node below which this key belongs. */
bool tree_find_child(const struct map_node *node, struct argument key, struct node_child *child);
/* As tree_seek_key(), with path->before. */
bool tree_seek_ranked(struct tree *tree, struct argument key, struct tree_path *path);
/* Where the item with this index begins in the leaf, from the item at `from` on, which has index 0. */
bool tree_skip_items(struct tree *tree, const struct map_node *leaf, size_t *from, uint64_t index);

#endif
