/* commands_string.c: GET, MGET, STRLEN, APPEND, GETDEL, GETSET, MSET, MSETNX. SET is in commands_set.c. */
#include "allocate.h"
#include "command_text.h"
#include "item_limits.h"
#include "key_access.h"
#include "large_replies.h"
#include "open_string.h"
#include "request_memory.h"
#include "string_rows.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static void reply_value_or_null(struct command_context *context, bool found, const struct map_value *value)
{
    if (found && !value->has_nodes) {
        reply_bulk(context->reply, value->bytes, value->size);
    } else if (found) {
        (void)string_reply(context, value);
    } else {
        reply_null(context->reply);
    }
}

void command_get(struct command_context *context)
{
    struct map_value value;
    bool found = key_find_any_string(context, &context->arguments[1], &value);
    reply_value_or_null(context, found, &value);
}

/* A reply that ONCE keeps has a fixed limit. */
void command_mget(struct command_context *context)
{
    struct byte_buffer *out = context->reply->out;
    size_t before_bytes = out == NULL ? 0 : byte_buffer_size(out);
    reply_array(context->reply, context->arguments_count - 1);
    const uint64_t mark = map_mark(context->map);
    for (uint32_t i = 1; i < context->arguments_count; i++) {
        struct map_value value;
        map_release(context->map, mark);
        bool found = key_find(context, &context->arguments[i], &value) && value.type == MAP_VALUE_STRING;
        reply_value_or_null(context, found, &value);
        if (context->write.keeps_reply && out != NULL &&
            byte_buffer_size(out) - before_bytes > COMMAND_REPLY_BYTES_MAX) {
            out->end = out->start + before_bytes;
            reply_error_format(context->reply, ERROR_REPLY_TOO_LONG, COMMAND_REPLY_BYTES_MAX);
            return;
        }
        large_reply_maybe_send(context);
        if (!items_may_work(context, PACE_LOOKUP + (found ? value.size : 0)) ||
            !request_memory_take(context, 0)) {
            return;
        }
    }
}

void command_strlen(struct command_context *context)
{
    struct map_value value;
    bool found = key_find_any_string(context, &context->arguments[1], &value);
    reply_integer(context->reply, found ? (int64_t)string_size(&value) : 0);
}

void command_append(struct command_context *context)
{
    const struct argument *key = &context->arguments[1];
    const struct argument *more = &context->arguments[2];
    struct open_string open;
    (void)open_string_begin(&open, context, key);
    const uint64_t at = open.text.size;
    if (open_string_may_grow(&open, at + more->size, false) && open_string_prepare(&open, at + more->size)) {
        open_string_write(&open, at, *more);
        (void)open_string_save(&open, "append");
        reply_integer(context->reply, (int64_t)open.text.size);
    }
}

void command_getdel(struct command_context *context)
{
    const struct argument *key = &context->arguments[1];
    struct map_value value;
    bool found = key_find_any_string(context, key, &value);
    reply_value_or_null(context, found, &value);
    if (found) {
        key_delete(context, key);
    }
}

void command_getset(struct command_context *context)
{
    const struct argument *key = &context->arguments[1];
    struct map_value value;
    bool found = key_find_any_string(context, key, &value);
    reply_value_or_null(context, found, &value);
    (void)string_store(context, "set", key, &context->arguments[2], 0);
}

const char *command_check_pairs(const struct command *command, const struct argument *arguments,
                                uint32_t count, char buffer[COMMAND_ERROR_BYTES_MAX])
{
    (void)arguments;
    if (count % 2 == 1) {
        return NULL;
    }
    snprintf(buffer, COMMAND_ERROR_BYTES_MAX, "ERR wrong number of arguments for '%s' command",
             command->name);
    return buffer;
}

/* False: the arguments are not pairs, and that was answered. */
static bool check_pairs(struct command_context *context)
{
    char buffer[COMMAND_ERROR_BYTES_MAX];
    const char *error =
        command_check_pairs(context->command, context->arguments, context->arguments_count, buffer);
    if (error != NULL) {
        reply_error(context->reply, error);
    }
    return error == NULL;
}

static void store_pairs(struct command_context *context)
{
    for (uint32_t i = 1; i + 1 < context->arguments_count; i += 2) {
        const struct argument *value = &context->arguments[i + 1];
        (void)string_store(context, "set", &context->arguments[i], value, 0);
        (void)items_may_work(context, PACE_LOOKUP + value->size);
    }
}

void command_mset(struct command_context *context)
{
    if (!check_pairs(context)) {
        return;
    }
    store_pairs(context);
    reply_simple(context->reply, "OK");
}

void command_msetnx(struct command_context *context)
{
    if (!check_pairs(context)) {
        return;
    }
    for (uint32_t i = 1; i < context->arguments_count; i += 2) {
        struct map_value value;
        if (key_find(context, &context->arguments[i], &value)) {
            reply_integer(context->reply, 0);
            return;
        }
    }
    store_pairs(context);
    reply_integer(context->reply, 1);
}
