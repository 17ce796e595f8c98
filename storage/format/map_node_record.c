/* map_node_record.c: see map_node_record.h. The whole root: server/common/collections/collection.c. */
#include "map_node_record.h"

#include "map_name.h"
#include "storage_bytes.h"
#include "storage_hash.h"

enum { COMPRESSED_TAG = 0x5a444bff, TAG_BYTES = 4 };

uint64_t map_node_get_number(const uint8_t *key)
{
    return storage_get_u64_big(key + MAP_TREE_KEY_BYTES);
}

uint64_t map_node_seed(const uint8_t *key)
{
    return storage_hash_chain(0, key + 1, MAP_NODE_KEY_BYTES - 1);
}

uint64_t map_node_hash(const uint8_t *key, const uint8_t *bytes, size_t size)
{
    const uint64_t seed = map_node_seed(key);
    return seed + storage_hash_blocks(seed, bytes, size, 0, size);
}

void map_node_encode(uint8_t *stored, const struct map_node *node)
{
    storage_put_u64(stored, node->hash);
    if (node->size > 0) {
        memcpy(stored + MAP_NODE_HEAD_BYTES, node->bytes, node->size);
    }
}

void map_node_encode_compressed(uint8_t *stored, const uint8_t *key, uint64_t hash,
                                struct compressed compressed)
{
    uint8_t *const rest = stored + MAP_NODE_HEAD_BYTES;
    const uint8_t *end = mempcpy(stored + MAP_NODE_COMPRESSED_HEAD_BYTES, compressed.bytes, compressed.size);
    storage_put_u32(rest, COMPRESSED_TAG);
    storage_put_u64(rest + TAG_BYTES, hash);
    storage_put_u64(stored, ~map_node_hash(key, rest, (size_t)(end - rest)));
}

bool map_node_may_be_compressed(const uint8_t *stored, size_t size)
{
    return size > MAP_NODE_COMPRESSED_HEAD_BYTES + COMPRESSED_HEAD_BYTES &&
           storage_get_u32(stored + MAP_NODE_HEAD_BYTES) == COMPRESSED_TAG;
}

enum map_node_form map_node_check(const uint8_t *key, size_t key_size, const uint8_t *stored, size_t size,
                                  struct map_node *node)
{
    if (key_size != MAP_NODE_KEY_BYTES || map_node_get_number(key) == 0 || size < MAP_NODE_HEAD_BYTES ||
        size - MAP_NODE_HEAD_BYTES > MAP_NODE_BYTES_MAX) {
        return MAP_NODE_DAMAGED;
    }
    *node =
        (struct map_node){stored + MAP_NODE_HEAD_BYTES, size - MAP_NODE_HEAD_BYTES, storage_get_u64(stored)};
    const uint64_t hash = map_node_hash(key, node->bytes, node->size);
    if (hash == node->hash) {
        return MAP_NODE_PLAIN;
    }
    return ~hash == node->hash && map_node_may_be_compressed(stored, size) ? MAP_NODE_COMPRESSED
                                                                           : MAP_NODE_DAMAGED;
}

struct compressed map_node_open_compressed(struct map_node *node)
{
    const size_t before = MAP_NODE_COMPRESSED_HEAD_BYTES - MAP_NODE_HEAD_BYTES;
    const struct compressed compressed = {node->bytes + before, node->size - before};
    *node =
        (struct map_node){NULL, compressed_plain_size(compressed), storage_get_u64(node->bytes + TAG_BYTES)};
    return compressed;
}

bool map_node_decode(const uint8_t *key, size_t key_size, const uint8_t *stored, size_t size,
                     struct map_node *node)
{
    return map_node_check(key, key_size, stored, size, node) == MAP_NODE_PLAIN;
}

struct map_root map_root_read(const uint8_t *name, size_t name_size, const struct map_value *stored)
{
    struct map_value value = *stored;
    struct map_key key;
    const bool is_sound = map_name_get_key(name, name_size, &value, &key);
    assert(is_sound && value.has_nodes && map_root_fits(value.size));
    return (struct map_root){
        .tree = {storage_get_u64(value.bytes), storage_get_u32(value.bytes + 8)},
        .items_bytes = storage_get_u64(value.bytes + 16),
        .nodes_sum = storage_get_u64(value.bytes + 32),
        .has_subtrees = map_type_is_collection(value.type) && value.bytes[12] >= MAP_ROOT_HAS_SUBTREES,
    };
}
