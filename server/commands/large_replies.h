/* large_replies.h: replies of any size.
 *
 * A read that runs on a view has a `reply_stream`. Its reply leaves while it is written, so it takes little
 * memory. Any other reply is kept whole, within request-memory. Calls that return false have refused the
 * command.
 */
#ifndef LARGE_REPLIES_H
#define LARGE_REPLIES_H

#include "command.h"
#include "pieces.h"

struct reply_stream {
    size_t part_bytes;                         /* so much is worth sending */
    void (*send)(struct reply_stream *stream); /* returns when the reply's buffer is empty */
    bool is_broken; /* out: a command was refused when a part of its reply had left */
};

/* What is written so far may leave now. Marks (reply_mark()) are void afterwards. */
static inline void large_reply_maybe_send(struct command_context *context)
{
    struct reply_stream *stream = context->read.stream;
    if (stream != NULL && reply_mark(context->reply) >= stream->part_bytes) {
        context->read.has_sent = true;
        stream->send(stream);
    }
}

/* These may send. The first adds bytes that are in the protocol's form already. */
bool large_reply_add(struct command_context *context, struct argument bytes);
bool large_reply_range(struct command_context *context, const struct pieces *value, uint64_t from,
                       uint64_t size);

static inline bool large_reply_bulk(struct command_context *context, struct argument bytes)
{
    if (bytes.size > PACE_SLICE) {
        const struct pieces whole = pieces_of_bytes(bytes);
        return large_reply_range(context, &whole, 0, bytes.size);
    }
    reply_bulk(context->reply, bytes.bytes, bytes.size);
    large_reply_maybe_send(context);
    return true;
}

#endif
