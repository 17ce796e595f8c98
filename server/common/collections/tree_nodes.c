/* tree_nodes.c: see tree_nodes.h. */
#include "tree_nodes.h"

static const uint8_t EMPTY_LEAF[NODE_HEAD_BYTES] = {0};

void tree_nodes_reset(struct tree_nodes *nodes)
{
    nodes->has_id = nodes->has_large_items = false;
    nodes->id = (struct map_tree){0};
    nodes->next = 1;
    nodes->hash_sum = 0;
    nodes->small = (struct argument){EMPTY_LEAF, sizeof EMPTY_LEAF};
}

void tree_nodes_deinit(struct tree_nodes *nodes)
{
    byte_buffer_deinit(&nodes->small_bytes);
    byte_buffer_deinit(&nodes->run.bytes);
    byte_buffer_deinit(&nodes->parent.bytes);
    byte_buffer_deinit(&nodes->children.bytes);
    byte_buffer_deinit(&nodes->with_places);
}

bool tree_nodes_damaged(struct tree_nodes *nodes)
{
    nodes->state = nodes->state == TREE_USABLE ? TREE_DAMAGED : nodes->state;
    return false;
}

bool tree_nodes_stop(struct tree_nodes *nodes)
{
    nodes->state = nodes->state == TREE_USABLE ? TREE_STOPPED : nodes->state;
    return false;
}

bool tree_nodes_get(struct tree_nodes *nodes, uint64_t number, unsigned level, struct map_node *node)
{
    const struct tree_home *home = nodes->home;
    if (nodes->state != TREE_USABLE) {
        return false;
    }
    if (number == 0) {
        *node = (struct map_node){.bytes = nodes->small.bytes, .size = nodes->small.size};
    } else if (!nodes->has_id || !home->calls->get(home->map, home->database, nodes->id, number, node)) {
        return pace_is_stopped(home->pace) ? tree_nodes_stop(nodes) : tree_nodes_damaged(nodes);
    }
    if (node->size > TREE_LARGE_NODE_BYTES && home->large_node_bytes != NULL) {
        *home->large_node_bytes += node->size;
        if (!pace_note(home->pace, 0)) { /* the map has counted its bytes */
            return tree_nodes_stop(nodes);
        }
    }
    return (node_hide_places(node, level) && (number == 0 || node_entries(node->bytes) > 0)) ||
           tree_nodes_damaged(nodes);
}

static void put_small(struct tree_nodes *nodes, const uint8_t *bytes, size_t size)
{
    byte_buffer_consume(&nodes->small_bytes, byte_buffer_size(&nodes->small_bytes));
    byte_buffer_append(&nodes->small_bytes, bytes, size);
    nodes->small = (struct argument){byte_buffer_front(&nodes->small_bytes), size};
}

void tree_nodes_put(struct tree_nodes *nodes, uint64_t number, uint64_t old_hash, const uint8_t *bytes,
                    size_t size)
{
    const struct tree_home *home = nodes->home;
    if (!tree_nodes_may_change(nodes)) {
        return;
    }
    if (number == 0) {
        put_small(nodes, bytes, size);
        return;
    }
    if (bytes[0] > 0) {
        byte_buffer_consume(&nodes->with_places, byte_buffer_size(&nodes->with_places));
        if (!node_append_with_places(&nodes->with_places, bytes, size)) {
            (void)tree_nodes_damaged(nodes);
            return;
        }
        bytes = byte_buffer_front(&nodes->with_places);
        size = byte_buffer_size(&nodes->with_places);
    }
    if (!nodes->has_id) {
        nodes->id = home->calls->new_tree(home->map);
        nodes->has_id = true;
        nodes->small = (struct argument){EMPTY_LEAF, sizeof EMPTY_LEAF};
    }
    nodes->hash_sum += home->calls->put(home->map, home->database, nodes->id, number, bytes, size) - old_hash;
}

void tree_nodes_overwrite(struct tree_nodes *nodes, uint64_t number, size_t at, const uint8_t *bytes,
                          size_t size)
{
    const struct tree_home *home = nodes->home;
    if (tree_nodes_may_change(nodes)) {
        nodes->hash_sum +=
            home->calls->overwrite(home->map, home->database, nodes->id, number, at, bytes, size);
    }
}

void tree_nodes_remove(struct tree_nodes *nodes, uint64_t number, uint64_t old_hash)
{
    const struct tree_home *home = nodes->home;
    if (!tree_nodes_may_change(nodes)) {
        return;
    }
    if (number == 0) {
        nodes->small = (struct argument){EMPTY_LEAF, sizeof EMPTY_LEAF};
        return;
    }
    home->calls->remove(home->map, home->database, nodes->id, number);
    nodes->hash_sum -= old_hash;
}

inline uint8_t *tree_run_begin_with_room(struct tree_run *run, size_t bytes)
{
    *run = (struct tree_run){.bytes = {.bytes = run->bytes.bytes, .capacity = run->bytes.capacity}};
    uint8_t *head = byte_buffer_reserve(&run->bytes, NODE_HEAD_BYTES + bytes);
    node_set_head(head, 0, 0);
    byte_buffer_commit(&run->bytes, NODE_HEAD_BYTES);
    return head + NODE_HEAD_BYTES;
}
