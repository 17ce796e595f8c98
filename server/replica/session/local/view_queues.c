/* view_queues.c: see view_queues.h. */
#include "view_queues.h"

#include "clocks.h"
#include "map_pace.h"
#include "replica_state.h"
#include "stream_groups.h"

#include <string.h>

/* Entries without a consumer come first in the order by time, and have no idle time. */
static uint64_t longest_idle_ms(struct stream *stream, const struct stream_group *group, uint64_t now_ms)
{
    const struct stream_range all = stream_idle_pendings(stream, group, 0, now_ms);
    const uint64_t unowned = stream_idle_pendings(stream, group, INT64_MAX, now_ms).count;
    struct stream_pending oldest;
    const bool is_there = unowned < all.count && stream_idle_pending_at(stream, all.first + unowned, &oldest);
    return is_there ? stream_pending_idle_ms(&oldest, now_ms) : 0;
}

static void read_groups(struct collection *items, uint64_t now_ms, struct queue_state *state)
{
    struct stream stream;
    struct stream_group group;
    stream_open(&stream, items);
    struct stream_range left = stream_groups(&stream);
    for (size_t i = 0; i < QUEUE_GROUPS_MAX && stream_next_group(&stream, &left, &group); i++) {
        if (group.name.size > QUEUE_GROUP_NAME_BYTES_MAX) {
            continue;
        }
        struct queue_group *told = &state->groups[state->groups_count++];
        memcpy(told->name, group.name.bytes, group.name.size);
        told->name_size = group.name.size;
        told->lag = stream_group_lag(&stream, &group);
        told->pending = stream_pendings(&stream, &group, STREAM_ANY_OWNER).count;
        told->idle_ms = longest_idle_ms(&stream, &group, now_ms);
        state->length = told->lag > state->length ? told->lag : state->length;
    }
    stream_close(&stream);
}

static void read_key(const struct replica *replica, const struct queue_name *name, struct queue_state *state)
{
    const uint8_t *key = (const uint8_t *)name->key;
    const size_t size = strlen(name->key);
    struct map_value value;
    if (!map_look(replica->map, name->database, key, size, &value)) {
        return;
    }
    state->type = value_type(value.type)->name;
    const bool is_queue =
        value.type == MAP_VALUE_LIST || value.type == MAP_VALUE_SORTED_SET || value.type == MAP_VALUE_STREAM;
    if (!is_queue || !map_get(replica->map, name->database, key, size, &value)) {
        return;
    }
    const struct tree_home home = {.calls = &MAP_NODE_CALLS, .map = replica->map, .is_read_only = true};
    struct collection items;
    collection_open(&items, &home, (enum collection_type)value.type,
                    &(struct collection_value){value.has_nodes, value.bytes, value.size});
    if (value.type == MAP_VALUE_STREAM) {
        read_groups(&items, clocks_stamp_ms(replica), state);
    } else {
        state->length = collection_count(&items);
    }
    collection_close(&items);
}

void view_queues_read(struct replica *replica, const struct queue_name *name, struct queue_state *state)
{
    state->type = "none";
    state->length = state->groups_count = 0;
    if (replica->map != NULL) {
        struct map_task task = {.blocks = true}; /* the view cannot last over a pause */
        struct map_task *before = map_set_task(replica->map, &task);
        read_key(replica, name, state);
        (void)map_set_task(replica->map, before);
        if (task.has_met_damage) {
            state->type = QUEUE_TYPE_DAMAGED;
            state->length = state->groups_count = 0;
        }
    }
}
