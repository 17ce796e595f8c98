/* collections_testing.h: collections whose nodes are in memory, and a check of all that a collection says of
 * itself.
 *
 * What get() lends is freed with the next change of any node. So a sanitizer finds whoever keeps it.
 */
#ifndef COLLECTIONS_TESTING_H
#define COLLECTIONS_TESTING_H

#include "collection.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>

#include <cmocka.h>

struct map; /* here: nodes in memory */
struct map *testing_map_create(void);
void testing_map_destroy(struct map *map);
extern const struct map_node_calls TESTING_NODE_CALLS;

/* Nodes of all trees; and of one. */
uint64_t testing_map_nodes(const struct map *map);
uint64_t testing_map_tree_nodes(const struct map *map, struct map_tree tree);
/* Forgets trees that are no longer needed, as the map does. */
void testing_map_keep_only(struct map *map, struct map_tree tree);
/* The bytes of the n-th node that there is, for damage; NULL: there are fewer. */
uint8_t *testing_map_node(struct map *map, uint64_t n, size_t *size);
/* What the nodes and the key's record are, with their places. */
uint64_t testing_collection_hash(struct collection *it);

/* Nodes with a few entries, so that a few items are a high tree. */
extern const struct tree_sizes TESTING_TINY_SIZES;

/* Counts, orders, sizes and sums, and no node that belongs to nothing. */
void testing_check_collection(struct collection *it);
/* The same from the key's record: closes it and opens it again. `record` is where that is; free() it. */
void testing_reopen(struct collection *it, uint8_t **record);

static inline uint64_t testing_next(uint64_t *random)
{
    *random = *random * UINT64_C(6364136223846793005) + UINT64_C(1442695040888963407);
    return *random >> 33;
}

#endif
