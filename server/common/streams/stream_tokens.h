/* stream_tokens.h: what a stream remembers for XADD IDMP. A token is what Redis calls an idempotent ID.
 *
 * A token counts for head.token_seconds, and a producer has at most head.tokens_max. Those that have expired
 * are removed when others are added.
 */
#ifndef STREAM_TOKENS_H
#define STREAM_TOKENS_H

#include "stream.h"

enum { STREAM_TOKEN_SECONDS_MAX = 86400, STREAM_TOKENS_MAX = 10000 };
enum { STREAM_CONTENT_TOKEN_BYTES = 16 }; /* of those that IDMPAUTO makes, here and in Redis */

struct stream_token {
    struct argument producer, name;
    struct stream_id id; /* of the entry that was added with it */
    uint64_t added_ms;
};

static inline bool stream_uses_tokens(const struct stream *stream)
{
    return stream->head.tokens_max > 0;
}

/* By producer and name. Fills in the rest. False: there is none, or it has expired. */
bool stream_find_token(struct stream *stream, struct stream_token *token, uint64_t now_ms);
/* Adds or replaces it. Its names must not be borrowed from the stream. */
void stream_add_token(struct stream *stream, const struct stream_token *token, uint64_t now_ms);
/* All items that are about tokens. The caller may remove them from the collection. */
struct stream_range stream_token_items(struct stream *stream);

struct stream_range stream_producers(struct stream *stream);
/* Returns its tokens that have not expired, the oldest first. */
struct stream_range stream_producer_at(struct stream *stream, uint64_t position, uint64_t now_ms,
                                       struct argument *name);
/* Fills in all but the producer. */
bool stream_token_at(struct stream *stream, uint64_t position, struct stream_token *token);

#endif
