/* map_subtrees.h: a tree may own other trees, which live and die with it. Each holds one large element of a
 * collection, and never changes. So such an element is added, moved and removed without a copy.
 *
 * One node of the owner lists them. Each record has the id of a subtree (8, 4), the sum of the hashes of its
 * nodes (8), and the number by which the owner knows it (8). The sum in the owner's root includes these sums.
 */
#ifndef MAP_SUBTREES_H
#define MAP_SUBTREES_H

#include "map_node_record.h"

#define MAP_SUBTREES_NODE ((uint64_t)INT64_MAX)

enum { MAP_SUBTREE_BYTES = 28 };

struct map_subtree {
    struct map_tree tree;
    uint64_t nodes_sum, number;
};

/* False: the list ends before this one. */
static inline bool map_subtree_read(const struct map_node *list, size_t index, struct map_subtree *subtree)
{
    if (index >= list->size / MAP_SUBTREE_BYTES) {
        return false;
    }
    const uint8_t *at = list->bytes + index * MAP_SUBTREE_BYTES;
    *subtree = (struct map_subtree){
        {storage_get_u64(at), storage_get_u32(at + 8)}, storage_get_u64(at + 12), storage_get_u64(at + 20)};
    return true;
}

static inline void map_subtree_write(uint8_t to[MAP_SUBTREE_BYTES], const struct map_subtree *subtree)
{
    storage_put_u64(to, subtree->tree.entry);
    storage_put_u32(to + 8, subtree->tree.number);
    storage_put_u64(to + 12, subtree->nodes_sum);
    storage_put_u64(to + 20, subtree->number);
}

#endif
