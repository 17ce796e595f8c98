/* tree_walk.h: the items of a tree one after the other, from any position, in both directions. Each step
 * takes O(1), and one in a leaf O(log n). */
#ifndef TREE_WALK_H
#define TREE_WALK_H

#include "tree.h"

enum { TREE_WALK_PLACES = 32 };

struct tree_walk {
    struct tree *tree;
    uint64_t position; /* of the next item */
    bool backwards;
    /* To read ahead: its first position, and how many items it will take if its caller knows that, or 0. */
    uint64_t begin, expected;
    uint64_t mark; /* what was read since is released with each leaf; UINT64_MAX: nothing is */
    struct map_node leaf;
    struct tree_step parent;           /* of the leaf; number 0: none */
    uint64_t first, end;               /* positions of the leaf's items */
    uint64_t known;                    /* the first whose place is known; they are `places_count` */
    uint32_t places[TREE_WALK_PLACES]; /* in the leaf */
    uint32_t places_count;
};

/* The tree must not change while somebody walks. */
void tree_walk_begin(struct tree_walk *walk, struct tree *tree, uint64_t first, bool backwards);
/* False: there are no more, or the tree is damaged. The item is borrowed until the next change. */
bool tree_walk_next(struct tree_walk *walk, struct item *item);

#endif
