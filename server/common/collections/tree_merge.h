/* tree_merge.h: puts many items into a tree at once. Each leaf is written once, so to build a tree costs
 * little more than to sort its items. */
#ifndef TREE_MERGE_H
#define TREE_MERGE_H

#include "tree.h"

struct tree_new_item {
    struct item item;
    uint64_t hash;    /* of a, in a tree by hash */
    uint64_t arrival; /* items of one leaf may stand as they came */
    bool is_stored;   /* its leaf has it as it is */
};

/* Sorts items as the tree does. Of equal ones the last stays, in the place of the first. Returns how many
 * stay. Arrivals are set by the caller. Not for lists. */
size_t tree_sort_items(const struct tree *tree, struct tree_new_item *items, size_t count);

/* Adds sorted items, or replaces what is there. They must not be those of this collection. */
void tree_merge(struct tree *tree, const struct tree_new_item *items, size_t count);

#endif
