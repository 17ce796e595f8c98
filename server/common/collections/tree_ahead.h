/* tree_ahead.h: while nodes come from the disk, a walk asks for those ahead of it. So they are read together,
 * and not one after the other. So does a command with many members. Only time depends on this. */
#ifndef TREE_AHEAD_H
#define TREE_AHEAD_H

#include "tree.h"

enum { TREE_AHEAD_ITEMS = 64 }; /* that are asked for by name at a time */

static inline bool tree_reads_ahead(const struct tree *tree)
{
    const struct tree_home *home = tree->nodes->home;
    return tree->levels > 1 && home->calls->reads_ahead != NULL && home->calls->reads_ahead(home->map);
}

/* If the leaf of the item at `position` is not in memory: asks for the nodes of `count` items from there
 * on. Only if tree_reads_ahead(). */
void tree_read_ahead(struct tree *tree, uint64_t position, uint64_t count, bool backwards);

/* In a tree by key: asks for the nodes on the way to this item. False: one is not in memory. Only if
 * tree_reads_ahead(). */
bool tree_ask_for(struct tree *tree, struct argument a);
/* If the first item is not in memory, asks for it and for those behind it, which stand `step` bytes apart. */
void tree_ask_for_next(struct tree *tree, const struct argument *first, size_t step, size_t count);

#endif
