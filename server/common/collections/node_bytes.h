/* node_bytes.h: the bytes of a tree's nodes.
 *
 * | bytes | field                                                                    |
 * |     4 | level (lowest byte; a leaf has 0), number of entries                     |
 * |       | entries of a leaf: size of a, size of b, a, b                            |
 * |       | entries above: number of the child (8), items below it (4), size of its  |
 * |       | least key, least key                                                     |
 * | 4 * n | only above leaves: the *places*, where each of the n entries begins      |
 *
 * A size below 255 takes one byte. A larger one takes four more, behind a byte of 255.
 *
 * Nodes may come from a damaged disk: reading stops at their end, and says so.
 */
#ifndef NODE_BYTES_H
#define NODE_BYTES_H

#include "map_node.h"
#include "prefetch.h"
#include "resp_parser.h"
#include "storage_bytes.h"

enum {
    NODE_HEAD_BYTES = 4,
    NODE_LONG_SIZE = 255,
    NODE_PLACE_BYTES = 4,
    NODE_CHILD_ITEMS_AT = 8,
    NODE_ITEM_SIZES_BYTES_MAX = 10,
    NODE_UNCACHED_LEVELS = 2, /* the lowest ones have too many nodes for the processor's cache */
};

struct item {
    struct argument a, b; /* hash: field, value; sorted set: member, score; others: a alone */
};

struct node_item {
    struct item item;
    const uint8_t *end;
};

struct node_child {
    uint64_t number;
    uint32_t items;
    struct argument least; /* all keys below the child are at least this; the first child's does not count */
    const uint8_t *end;
};

static inline uint32_t node_entries(const uint8_t *node)
{
    return storage_get_u32(node) >> 8;
}

static inline void node_set_head(uint8_t *node, unsigned level, uint32_t entries)
{
    storage_put_u32(node, level | entries << 8);
}

/* NULL: the bytes end in it. */
static inline const uint8_t *node_read_size(const uint8_t *at, const uint8_t *end, size_t *size)
{
    if (at == end) {
        return NULL;
    }
    *size = *at++;
    if (*size < NODE_LONG_SIZE) {
        return at;
    }
    if (end - at < 4) {
        return NULL;
    }
    *size = storage_get_u32(at);
    return at + 4;
}

/* False: the bytes end in it. */
static inline bool node_read_item(const uint8_t *at, const uint8_t *end, struct node_item *read)
{
    struct item *item = &read->item;
    at = node_read_size(at, end, &item->a.size);
    at = at == NULL ? NULL : node_read_size(at, end, &item->b.size);
    if (at == NULL || (size_t)(end - at) < item->a.size + item->b.size) {
        return false;
    }
    item->a.bytes = at;
    item->b.bytes = at + item->a.size;
    read->end = item->b.bytes + item->b.size;
    return true;
}

/* False: the bytes end in it. */
static inline bool node_read_child(const uint8_t *at, const uint8_t *end, struct node_child *child)
{
    if (end - at < 12) {
        return false;
    }
    child->number = storage_get_u64(at);
    child->items = storage_get_u32(at + NODE_CHILD_ITEMS_AT);
    at = node_read_size(at + 12, end, &child->least.size);
    if (at == NULL || (size_t)(end - at) < child->least.size) {
        return false;
    }
    child->least.bytes = at;
    child->end = at + child->least.size;
    return true;
}

/* Takes the places of an inner node out of its size. False: it is no node of this level. */
static inline bool node_hide_places(struct map_node *node, unsigned level)
{
    if (node->size < NODE_HEAD_BYTES || node->bytes[0] != level) {
        return false;
    }
    const size_t places = level > 0 ? (size_t)node_entries(node->bytes) * NODE_PLACE_BYTES : 0;
    if ((level > 0 && places == 0) || places > node->size - NODE_HEAD_BYTES) {
        return false;
    }
    node->size -= places;
    return true;
}

/* A search would wait for its parts one after the other. */
static inline void node_prefetch(const struct map_node *node)
{
    enum { BYTES_MAX = 2048 };
    prefetch_bytes(node->bytes, node->size <= BYTES_MAX ? node->size : 0);
}

/* These two are for an inner node as tree_nodes_get() finds it: the places are behind its size. */
static inline size_t node_child_place(const struct map_node *node, uint32_t index)
{
    return storage_get_u32(node->bytes + node->size + (size_t)index * NODE_PLACE_BYTES);
}

/* False: it is not within the node. */
static inline bool node_find_child(const struct map_node *node, uint32_t index, struct node_child *child)
{
    const size_t at = node_child_place(node, index);
    return at >= NODE_HEAD_BYTES && at < node->size &&
           node_read_child(node->bytes + at, node->bytes + node->size, child);
}

/* Appends an inner node, and its places. False: it has fewer entries than it says. */
bool node_append_with_places(struct byte_buffer *to, const uint8_t *node, size_t size);
/* Returns its end. */
uint8_t *node_write_item(uint8_t *to, const struct item *item);
void node_append_item(struct byte_buffer *to, const struct item *item);
void node_append_child(struct byte_buffer *to, uint64_t number, uint64_t items, struct argument least);

/* As memcmp, and the shorter first. Keys of inner nodes have few bytes, and most others differ in their first
 * eight: a hash, or a score. */
static inline int argument_compare(struct argument left, struct argument right)
{
    const size_t common = left.size < right.size ? left.size : right.size;
    int order = 0;
    if (common < sizeof(uint64_t)) {
        for (size_t i = 0; i < common; i++) {
            if (left.bytes[i] != right.bytes[i]) {
                return left.bytes[i] - right.bytes[i];
            }
        }
    } else {
        const uint64_t one = storage_get_u64_big(left.bytes), other = storage_get_u64_big(right.bytes);
        if (one != other) {
            return one < other ? -1 : 1;
        }
        order = memcmp(left.bytes, right.bytes, common);
    }
    return order != 0 ? order : (left.size > right.size) - (left.size < right.size);
}

/* Members often begin alike, so their last bytes are compared first. */
static inline bool argument_is_same(struct argument left, struct argument right)
{
    return left.size == right.size &&
           (left.size == 0 || left.bytes[left.size - 1] == right.bytes[left.size - 1]) &&
           argument_compare(left, right) == 0;
}

#endif
