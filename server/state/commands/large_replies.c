/* large_replies.c: see large_replies.h. */
#include "large_replies.h"

#include "item_limits.h"
#include "key_access.h"
#include "minimum.h"
#include "request_memory.h"

bool large_reply_add(struct command_context *context, struct argument bytes)
{
    for (size_t at = 0; at < bytes.size && context->reply->out != NULL; at += PACE_SLICE) {
        if (at > 0 && !items_may_work(context, PACE_SLICE)) {
            return false;
        }
        byte_buffer_append(context->reply->out, bytes.bytes + at, min_u64(bytes.size - at, PACE_SLICE));
        large_reply_maybe_send(context);
    }
    return true;
}

/* A write in the log cannot be refused. But its reply must not end the node. */
static bool is_left_out(struct command_context *context, uint64_t size)
{
    if (context->memory == NULL || context->read.stream != NULL || context->write.keeps_reply ||
        context->write.may_block || size <= context->memory->bytes_max) {
        return false;
    }
    reply_error(context->reply,
                "ERR the command was carried out, but its reply is larger than request-memory");
    return true;
}

bool large_reply_range(struct command_context *context, const struct pieces *value, uint64_t from,
                       uint64_t size)
{
    if (context->reply->out == NULL) {
        return true;
    }
    if (!items_may_work(context, size >= PACE_TURN ? size : 0) || /* a quick read gives up at once */

        (context->read.stream == NULL && !request_memory_has(context, size))) {
        return false;
    }
    if (is_left_out(context, size)) {
        return true;
    }
    reply_bulk_head(context->reply, size);
    if (context->read.stream == NULL) {
        (void)byte_buffer_reserve(context->reply->out, size + 2);
    }
    FOR_EACH_PART (walk, value, from, from + size) {
        (void)large_reply_add(context, walk.part);
    }
    return items_may_work(context, 0) && large_reply_add(context, argument_of_text("\r\n"));
}

/* ---- deferred values ---- */

struct deferred_value {
    size_t at; /* in the reply */
    uint8_t database;
    struct pieces value;
};

/* A blocking pop keeps its reply if it can, so that its elements can be put back. So does a write that
 * came through a gateway. */
bool large_reply_maybe_defer(struct command_context *context, const struct pieces *value)
{
    if (context->write.deferred == NULL || value->home == NULL ||
        value->size <= (context->write.may_block || context->write.is_marked
                            ? ITEMS_BYTES_MAX - context->items.bytes
                            : value->home->whole_bytes_max)) {
        return false;
    }
    if (context->reply->out != NULL) {
        const struct deferred_value deferred = {reply_mark(context->reply), context->database, *value};
        byte_buffer_append(context->write.deferred, &deferred, sizeof deferred);
    }
    return true;
}

void large_reply_send_deferred(struct command_context *context, const struct byte_buffer *reply,
                               const struct byte_buffer *deferred)
{
    struct tree_home home;
    struct deferred_value next;
    size_t sent = 0;
    for (size_t at = 0; at < byte_buffer_size(deferred); at += sizeof next) {
        memcpy(&next, byte_buffer_front(deferred) + at, sizeof next);
        context->database = next.database;
        key_make_home(context, &home);
        next.value.home = &home;
        if (next.at > sent) {
            (void)large_reply_add(context,
                                  (struct argument){byte_buffer_front(reply) + sent, next.at - sent});
        }
        (void)large_reply_range(context, &next.value, 0, next.value.size);
        sent = next.at;
    }
    if (byte_buffer_size(reply) > sent) {
        (void)large_reply_add(
            context, (struct argument){byte_buffer_front(reply) + sent, byte_buffer_size(reply) - sent});
    }
}

uint64_t large_reply_deferred_bytes(const struct byte_buffer *deferred)
{
    struct deferred_value next;
    uint64_t bytes = 0;
    for (size_t at = 0; at < byte_buffer_size(deferred); at += sizeof next) {
        memcpy(&next, byte_buffer_front(deferred) + at, sizeof next);
        bytes += next.value.size;
    }
    return bytes;
}
