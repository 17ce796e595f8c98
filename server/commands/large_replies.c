/* large_replies.c: see large_replies.h. */
#include "large_replies.h"

#include "item_limits.h"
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
