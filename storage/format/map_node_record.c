/* map_node_record.c: see map_node_record.h. The whole root: server/common/collections/collection.c. */
#include "map_node_record.h"

#include "map_name.h"
#include "storage_bytes.h"
#include "storage_hash.h"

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

bool map_node_decode(const uint8_t *key, size_t key_size, const uint8_t *stored, size_t size,
                     struct map_node *node)
{
    if (key_size != MAP_NODE_KEY_BYTES || map_node_get_number(key) == 0 || size < MAP_NODE_HEAD_BYTES ||
        size - MAP_NODE_HEAD_BYTES > MAP_NODE_BYTES_MAX) {
        return false;
    }
    *node =
        (struct map_node){stored + MAP_NODE_HEAD_BYTES, size - MAP_NODE_HEAD_BYTES, storage_get_u64(stored)};
    return map_node_hash(key, node->bytes, node->size) == node->hash;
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
