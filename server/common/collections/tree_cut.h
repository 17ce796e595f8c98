/* tree_cut.h: makes nodes of entries, as many as are needed. */
#ifndef TREE_CUT_H
#define TREE_CUT_H

#include "tree.h"

/* Beyond this a node is cut. */
uint32_t tree_node_max(const struct tree *tree, unsigned level, uint64_t number);

/* Stores nodes->run. The first node takes the place of `old`, which may be a new place: {0}. Without entries
 * the old one goes. nodes->children names what was stored; the first has no least key there.
 *
 * - Keys that are equal stay together.
 * - If the run grows to one side, what was there stays together, for more will come on that side. Otherwise
 *   all nodes have about the same size.
 * - An inner node has two children at least, however long their keys are, or levels would never end. Only at
 *   an end or a border there may be one. */
void tree_store_run(struct tree *tree, unsigned level, const struct tree_step *old);
/* What mostly comes of it: one node takes the place of `old`, under its number. nodes->children is left
 * alone. False: that is not so, or it is an inner node with one child. Nothing was stored. */
bool tree_maybe_store_whole(struct tree *tree, unsigned level, const struct tree_step *old);

#endif
