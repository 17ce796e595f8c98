/* purge.c: see purge.h. The record of a hash expires with its first field (field_times.h). */
#include "purge.h"

#include "field_times.h"
#include "open_key.h"

enum { FIELDS_PER_STEP = 16 };

struct purge {
    struct command_context *context;
    uint32_t spared;
};

static bool remove_fields(void *pointer, unsigned database, const uint8_t *key, size_t key_size,
                          const struct map_value *value)
{
    struct purge *purge = pointer;
    if (!field_times_are_in(value->has_nodes, value->size)) {
        return false;
    }
    const struct field_times_root times = field_times_read_root(value->bytes);
    const uint64_t end_ms = field_times_end_ms(&times);
    if (end_ms != 0 && end_ms <= purge->context->log_time_ms) {
        return false;
    }
    struct command_context context = *purge->context;
    struct byte_buffer copy = {0};
    struct open_key open;
    context.database = (uint8_t)database;
    byte_buffer_append(&copy, key, key_size);
    const struct argument name = {byte_buffer_front(&copy), key_size};
    open_key_begin_found(&open, &context, &name, value);
    field_times_remove_due(&open.it, FIELDS_PER_STEP);
    open_key_save(&open);
    open_key_end(&open);
    byte_buffer_deinit(&copy);
    purge->spared++;
    return true;
}

bool purge_until(struct command_context *context, uint64_t until_ms)
{
    struct purge purge = {context, 0};
    const size_t steps = map_purge(context->map, until_ms, COMMAND_PURGE_KEYS_MAX, remove_fields, &purge);
    context->keys_expired += (uint32_t)steps - purge.spared;
    return steps < COMMAND_PURGE_KEYS_MAX;
}
