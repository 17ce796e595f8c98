/* node_bytes.c: see node_bytes.h. */
#include "node_bytes.h"

static uint8_t *write_size(uint8_t *to, size_t size)
{
    assert(size <= UINT32_MAX);
    if (size < NODE_LONG_SIZE) {
        *to = (uint8_t)size;
        return to + 1;
    }
    *to = NODE_LONG_SIZE;
    storage_put_u32(to + 1, (uint32_t)size);
    return to + 5;
}

static uint8_t *write_bytes(uint8_t *to, struct argument from)
{
    if (from.size > 0) {
        memcpy(to, from.bytes, from.size);
    }
    return to + from.size;
}

uint8_t *node_write_item(uint8_t *to, const struct item *item)
{
    to = write_size(write_size(to, item->a.size), item->b.size);
    return write_bytes(write_bytes(to, item->a), item->b);
}

void node_append_item(struct byte_buffer *to, const struct item *item)
{
    uint8_t *const start = byte_buffer_reserve(to, NODE_ITEM_SIZES_BYTES_MAX + item->a.size + item->b.size);
    byte_buffer_commit(to, (size_t)(node_write_item(start, item) - start));
}

bool node_append_with_places(struct byte_buffer *to, const uint8_t *node, size_t size)
{
    const size_t entries = node_entries(node), whole = size + entries * NODE_PLACE_BYTES;
    struct node_child child = {.end = node + NODE_HEAD_BYTES};
    uint8_t *places = write_bytes(byte_buffer_reserve(to, whole), (struct argument){node, size});
    for (size_t i = 0; i < entries; i++) {
        storage_put_u32(places + i * NODE_PLACE_BYTES, (uint32_t)(child.end - node));
        if (!node_read_child(child.end, node + size, &child)) {
            return false;
        }
    }
    byte_buffer_commit(to, whole);
    return true;
}

void node_append_child(struct byte_buffer *to, uint64_t number, uint64_t items, struct argument least)
{
    uint8_t *const start = byte_buffer_reserve(to, 17 + least.size);
    storage_put_u64(start, number);
    storage_put_u32(start + NODE_CHILD_ITEMS_AT, (uint32_t)items);
    uint8_t *at = write_bytes(write_size(start + 12, least.size), least);
    byte_buffer_commit(to, (size_t)(at - start));
}
