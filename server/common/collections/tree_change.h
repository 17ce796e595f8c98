/* tree_change.h: changes of a leaf, and what follows from them above it.
 *
 * The changed leaf is stored as one node or several. Its parent then names these, and may itself become
 * several nodes; and so on. Above the first one that stays one node, only counts are overwritten.
 */
#ifndef TREE_CHANGE_H
#define TREE_CHANGE_H

#include "tree.h"

/* Items take the place of others. */
struct tree_splice {
    size_t from, to;  /* bytes of the leaf that go */
    uint32_t removed; /* how many items that are */
    const struct item *items;
    size_t count;
};

/* Items must not be those of this collection. The path is used up. */
void tree_splice(struct tree *tree, struct tree_path *path, const struct tree_splice *splice);

/* For an item that sorts last. Until the last leaf is full, no other node is read or written. */
void tree_append(struct tree *tree, const struct item *item);

/* nodes->run takes the place of the leaf at the end of the path. */
void tree_replace_leaf(struct tree *tree, struct tree_path *path);

#endif
