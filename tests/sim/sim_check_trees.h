/* sim_check_trees.h: the collections of a map are what their roots say, node for node.
 *
 * Each node has the level and the items that its parent says, and its keys between the parent's bounds; none
 * is larger than it may be; the top has more than one child. Counts, bytes and the sum of the hashes are
 * those in the root. Both orders of a sorted set have the same members and scores. A tree does not change
 * while its key keeps its version. No node belongs to no root and to no dead tree.
 */
#ifndef SIM_CHECK_TREES_H
#define SIM_CHECK_TREES_H

#include "sim_node.h"

struct map_value;

/* Both between entries only: a command may pause before it has stored its root. Returns the number of
 * items. */
uint64_t sim_check_trees_of_key(struct sim_node *node, unsigned database, const uint8_t *key, size_t key_size,
                                const struct map_value *value);
void sim_check_trees_of_map(struct sim_node *node);

/* All that was applied is on the disk, and no node of a dead tree is. */
bool sim_check_trees_are_swept(struct sim_node *node);

#endif
