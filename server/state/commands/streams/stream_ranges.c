/* stream_ranges.c: XLEN, XRANGE and XREVRANGE. */
#include "stream_replies.h"
#include "stream_rows.h"
#include "stream_words.h"

void command_xlen(struct command_context *context)
{
    OPEN_STREAM(open);
    if (open_stream_begin(&open, context, &context->arguments[1])) {
        reply_integer(context->reply, (int64_t)open.it.head.length);
    }
}

void command_xrange(struct command_context *context)
{
    const bool backwards = context->command->opcode == OPCODE_xrevrange;
    struct stream_id from, to;
    uint64_t count = UINT64_MAX;
    if (!stream_take_start(context, backwards ? 3 : 2, &from) ||
        !stream_take_end(context, backwards ? 2 : 3, &to)) {
        return;
    }
    for (uint32_t at = 4; at < context->arguments_count; at += 2) {
        if (!(stream_option_is(context, at, "count", 1) || stream_refuse(context, ERROR_SYNTAX)) ||
            !stream_take_amount(context, at + 1, ERROR_NOT_AN_INTEGER, &count)) {
            return;
        }
    }
    OPEN_STREAM(open);
    if (!open_stream_begin(&open, context, &context->arguments[1])) {
        return;
    }
    if (open.exists && count == 0) {
        reply_null_array(context->reply);
    } else {
        stream_reply_range(&open, stream_entries_between(&open.it, from, to), count, backwards);
    }
}
