/* purge.c: see purge.h. The record of a hash expires with its first field (field_times.h). */
#include "purge.h"

#include "field_times.h"
#include "import_row.h"
#include "key_access.h"
#include "open_key.h"

enum {
    FIELDS_PER_STEP = 16,
    LARGE_NODE_BYTES_MAX = 32 << 20, /* that one purge reads; all nodes count them alike */
};

struct purge {
    struct command_context *context;
    uint32_t spared;
};

static bool has_time_left(const struct command_context *context)
{
    return context->items.large_node_bytes < LARGE_NODE_BYTES_MAX;
}

static void remove_fields(struct command_context *context, const struct argument *key,
                          const struct map_value *value)
{
    struct byte_buffer copy = {0};
    struct open_key open;
    byte_buffer_append(&copy, key->bytes, key->size);
    const struct argument name = {byte_buffer_front(&copy), key->size};
    open_key_begin_found(&open, context, &name, value);
    for (int i = 0; i < FIELDS_PER_STEP && has_time_left(context) && field_times_remove_due(&open.it); i++) {
    }
    open_key_save_as(&open, "hexpired");
    open_key_end(&open);
    byte_buffer_deinit(&copy);
}

static bool has_fields_left(const struct command_context *context, const struct map_value *value)
{
    if (!field_times_are_in(value->has_nodes, value->size)) {
        return false;
    }
    const struct field_times_root times = field_times_read_root(value->bytes);
    const uint64_t end_ms = field_times_end_ms(&times);
    return end_ms == 0 || end_ms > context->log_time_ms;
}

static bool on_due_key(void *pointer, unsigned database, const uint8_t *bytes, size_t size,
                       const struct map_value *value)
{
    struct purge *purge = pointer;
    const struct argument key = {bytes, size};
    if (value->type == MAP_VALUE_UPLOAD) {
        purge->spared++; /* it counts as no key */
        return false;
    }
    const bool is_spared = has_fields_left(purge->context, value);
    if (!is_spared) {
        key_events_mark_token(purge->context, value->type == MAP_VALUE_ANSWER);
        key_changed(purge->context, KEY_REMOVED, (uint8_t)database, &key);
        key_events_mark_token(purge->context, false);
    }
    if (!is_spared && !key_events_are_on(purge->context)) {
        return false;
    }
    struct command_context context = *purge->context;
    context.database = (uint8_t)database;
    if (!is_spared) {
        key_tell_expiry(&context, &key, value);
    } else if (has_time_left(&context)) { /* otherwise the remaining steps come to this key, too */
        remove_fields(&context, &key, value);
        purge->context->items = context.items;
    }
    purge->spared += is_spared ? 1 : 0;
    return is_spared;
}

bool purge_until(struct command_context *context, uint64_t until_ms)
{
    struct purge purge = {context, 0};
    if (import_row_follows(context->map)) {
        return true;
    }
    const size_t steps = map_purge(context->map, until_ms, COMMAND_PURGE_KEYS_MAX, on_due_key, &purge);
    context->counts.keys_removed += (uint32_t)steps - purge.spared;
    return steps < COMMAND_PURGE_KEYS_MAX;
}
