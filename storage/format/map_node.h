/* map_node.h: nodes of trees, as plain data, and the calls of whoever keeps them.
 *
 * A large collection is a tree (server/common/collections/). Its nodes are records of their own. Whoever
 * keeps them does not know what they hold.
 *
 * What the map (MAP_NODE_CALLS) promises and asks:
 * - A tree lives as long as a key has its root. One key at most has it, in the database of its nodes.
 * - A new tree must get its key in the entry that made it. Otherwise it is dead.
 * - The nodes of a tree that has died can be read until the end of that entry, unless the database is
 *   cleared. Until then a key may also get its root again.
 * - Whoever changes a node puts the root too, in the same entry: it has the sum of the nodes' hashes.
 * - The bytes of a node or of a key's value stay valid while other nodes and keys are put or removed. They
 *   are gone when that node or key is changed or removed, the database is cleared, the draft that has them is
 *   dropped, or a checkpoint ends or is thawed. They do not outlast their command, or map_release().
 */
#ifndef MAP_NODE_H
#define MAP_NODE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct map;

/* Items that cannot be told apart by their hashes share a node. */
enum { MAP_NODE_BYTES_MAX = 1024 * 1024 * 1024 };
/* With its hash and LMDB's header, such a node fills a page of 4 KiB. */
enum { MAP_NODE_PIECE_BYTES = 4072 };

/* Nodes from this number on are never compressed: commands pass very many of them to read a few bytes. */
#define MAP_NODE_PLAIN_FROM (UINT64_C(1) << 62)

/* The entry that made the tree, and a number within that entry. */
struct map_tree {
    uint64_t entry;
    uint32_t number;
};

struct map_node {
    const uint8_t *bytes; /* borrowed, see above */
    size_t size;
    uint64_t hash; /* of the node and its place */
};

enum { MAP_PREFETCH_MAX = 64 }; /* keys or nodes in one call */

struct map_next_node {
    struct map_tree tree;
    uint64_t number;
    unsigned database;
};

/* A tree's nodes have numbers from 1 on. */
struct map_node_calls {
    struct map_tree (*new_tree)(struct map *map); /* an id that was never used */
    /* False: there is no such node, or it cannot be read. */
    bool (*get)(struct map *map, unsigned database, struct map_tree tree, uint64_t number,
                struct map_node *node);
    /* Stores a copy, and returns the node's hash. */
    uint64_t (*put)(struct map *map, unsigned database, struct map_tree tree, uint64_t number,
                    const uint8_t *bytes, size_t size);
    void (*remove)(struct map *map, unsigned database, struct map_tree tree, uint64_t number);
    /* As put(), for a few bytes within a node that is there. Returns what is added to its hash. */
    uint64_t (*overwrite)(struct map *map, unsigned database, struct map_tree tree, uint64_t number,
                          size_t at, const uint8_t *bytes, size_t size);
    /* Nodes may have to come from the disk, and it is worth asking for them ahead. May be NULL: never. */
    bool (*reads_ahead)(struct map *map);
    /* Only after reads_ahead() was true. Never waits. False: the node is not in memory, and is read with
     * the next one that get() needs. */
    bool (*ask)(struct map *map, unsigned database, struct map_tree tree, uint64_t number);
    /* A piece of a large value must be there, and get() has not found it. */
    void (*report_loss)(struct map *map);
    /* Has the processor fetch what get() will touch for these nodes. */
    void (*prefetch)(struct map *map, const struct map_next_node *nodes, size_t count);
    /* As map_mark() and map_release(). Both may be NULL. */
    uint64_t (*mark)(const struct map *map);
    void (*release)(struct map *map, uint64_t mark);
};

#endif
