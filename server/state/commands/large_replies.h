/* large_replies.h: replies of any size.
 *
 * A read that runs on a view has a `reply_stream`. Its reply leaves while it is written, so it takes little
 * memory. Any other reply is kept whole, within request-memory. Calls that return false have refused the
 * command.
 *
 * A write, such as LPOP or GETDEL, may *defer* a large value: it only notes where that belongs in its reply.
 * A view that is opened right after the write still has the pieces, and they are sent from there.
 */
#ifndef LARGE_REPLIES_H
#define LARGE_REPLIES_H

#include "command.h"
#include "pieces.h"

struct reply_stream {
    size_t part_bytes;                           /* so much is worth sending */
    void (*send)(struct reply_stream *stream);   /* returns when more may be written */
    uint64_t parts_count;                        /* that have left */
    uint64_t uncounted_bytes, uncounted_wait_ns; /* of these parts, for statistics.c */
};

static inline uint64_t large_reply_parts_count(const struct command_context *context)
{
    return context->read.stream == NULL ? 0 : context->read.stream->parts_count;
}

/* What is written so far may leave now. Marks (reply_mark()) are void afterwards. */
static inline void large_reply_maybe_send(struct command_context *context)
{
    struct reply_stream *stream = context->read.stream;
    if (stream != NULL && reply_mark(context->reply) >= stream->part_bytes) {
        stream->parts_count++;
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

/* False: the caller has to write the value itself. All nodes decide alike. */
bool large_reply_maybe_defer(struct command_context *context, const struct pieces *value);
/* On the view: all of a reply, with the values that were deferred. */
void large_reply_send_deferred(struct command_context *context, const struct byte_buffer *reply,
                               const struct byte_buffer *deferred);

uint64_t large_reply_deferred_bytes(const struct byte_buffer *deferred);

#endif
