/* map_node_record.h: the form of nodes in the table `nodes`, and what the map reads of a root.
 *
 * The key of a node; its numbers are big-endian, so that the nodes of a tree lie together:
 * | offset | bytes | field                    |
 * |      0 |     1 | part of the map          |
 * |      1 |  8, 4 | id of the tree           |
 * |     13 |     8 | number of the node       |
 *
 * Its value is a hash (8), then the node. The chain over the key without its part is a *seed*. The hash is
 * that seed, plus storage_hash_blocks() of the node with it. A root has the sum of the hashes of its nodes.
 * So the digest covers them.
 *
 * A node has no room for a flag, so its checksum is one. A compressed node begins with the hash of what
 * follows, with all bits inverted, as no plain one does. Then come a tag (4), the plain node's hash (8), and
 * compressed bytes (compressed.h). A node without the tag is plain, which shows without reading all of it.
 */
#ifndef MAP_NODE_RECORD_H
#define MAP_NODE_RECORD_H

#include "compressed.h"
#include "map_meta.h"
#include "map_node.h"
#include "storage_bytes.h"

#include <string.h>

enum {
    MAP_TREE_KEY_BYTES = 13, /* what the keys of a tree's nodes begin with */
    MAP_NODE_KEY_BYTES = 21,
    MAP_NODE_HEAD_BYTES = 8,
    MAP_NODE_COMPRESSED_HEAD_BYTES = 20,
    MAP_ROOT_BYTES = 64,
    MAP_ROOT_BYTES_MAX = 176,     /* with what a type keeps behind it */
    MAP_ROOT_HAS_SUBTREES = 0x80, /* in byte 12 of a collection's root */
};

static inline bool map_root_fits(size_t size)
{
    return size >= MAP_ROOT_BYTES && size <= MAP_ROOT_BYTES_MAX;
}

struct map_node_key {
    uint8_t bytes[MAP_NODE_KEY_BYTES];
};

struct map_root {
    struct map_tree tree;
    uint64_t items_bytes;
    uint64_t nodes_sum; /* of their hashes */
    bool has_subtrees;  /* or it has had some: map_subtrees.h */
};

static inline struct map_node_key map_node_make_key(unsigned part, struct map_tree tree, uint64_t number)
{
    struct map_node_key key;
    assert(part < MAP_DATABASES);
    /* Written in the same words in which it is compared. Otherwise the processor stalls. */
    storage_put_u64_big(key.bytes, (uint64_t)part << 56 | tree.entry >> 8);
    storage_put_u64_big(key.bytes + 8, tree.entry << 56 | (uint64_t)tree.number << 24 | number >> 40);
    storage_put_u32(key.bytes + 16, __builtin_bswap32((uint32_t)(number >> 8)));
    key.bytes[20] = (uint8_t)number;
    return key;
}

static inline bool map_node_key_is(const struct map_node_key *key, const uint8_t *other)
{
    return storage_get_u64(key->bytes) == storage_get_u64(other) &&
           storage_get_u64(key->bytes + 8) == storage_get_u64(other + 8) &&
           storage_get_u32(key->bytes + 16) == storage_get_u32(other + 16) && key->bytes[20] == other[20];
}

uint64_t map_node_get_number(const uint8_t *key);
uint64_t map_node_seed(const uint8_t *key);
uint64_t map_node_hash(const uint8_t *key, const uint8_t *bytes, size_t size);

static inline bool map_node_is_same_tree(const uint8_t *left_key, const uint8_t *right_key)
{
    return memcmp(left_key, right_key, MAP_TREE_KEY_BYTES) == 0;
}

static inline bool map_tree_is_same(struct map_tree left, struct map_tree right)
{
    return left.entry == right.entry && left.number == right.number;
}

/* Writes MAP_NODE_HEAD_BYTES + node->size bytes. */
void map_node_encode(uint8_t *stored, const struct map_node *node);
/* Writes MAP_NODE_COMPRESSED_HEAD_BYTES + compressed.size bytes. */
void map_node_encode_compressed(uint8_t *stored, const uint8_t *key, uint64_t hash,
                                struct compressed compressed);
bool map_node_may_be_compressed(const uint8_t *stored, size_t size);

enum map_node_form { MAP_NODE_DAMAGED, MAP_NODE_PLAIN, MAP_NODE_COMPRESSED };
/* *node gets the checksum and the bytes behind it, which are borrowed. */
enum map_node_form map_node_check(const uint8_t *key, size_t key_size, const uint8_t *stored, size_t size,
                                  struct map_node *node);
/* For what map_node_check() has found compressed. *node gets the plain size and hash, and no bytes. */
struct compressed map_node_open_compressed(struct map_node *node);
/* False: key or value has not the form of a plain node, or the hash is wrong. node->bytes is borrowed. */
bool map_node_decode(const uint8_t *key, size_t key_size, const uint8_t *stored, size_t size,
                     struct map_node *node);

/* Of a value that has nodes, as it is stored under this name. Its form must have been checked. */
struct map_root map_root_read(const uint8_t *name, size_t name_size, const struct map_value *stored);

#endif
