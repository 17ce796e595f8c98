/* rdb_stream.c: see rdb_stream.h. Reading and writing have their own files. */
#include "rdb_stream.h"

#include "minimum.h"

const char *const RDB_STREAM_PLACEHOLDERS[] = {
    [STREAM_RELEASED] = "kvd:released", [STREAM_RETURNED] = "kvd:returned"};

bool rdb_type_is_stream(uint8_t type)
{
    return type == RDB_STREAM_OLDEST || type == RDB_STREAM_WITH_COUNTS ||
           type == RDB_STREAM_WITH_ACTIVE_TIMES || type == RDB_STREAM_WITH_TOKENS ||
           type == RDB_STREAM_WITH_RELEASED;
}

static void take_head(struct stream *stream, struct stream_head head)
{
    head.last_number = stream->head.last_number;
    stream->head = head;
}

void rdb_stream_store(struct stream *stream, enum rdb_stream_part part, struct rdb_stream_parts *parts,
                      uint64_t now_ms)
{
    switch (part) {
    case RDB_STREAM_ENTRY:
        stream_append(stream, &parts->entry);
        break;
    case RDB_STREAM_GROUP:
        stream_put_group(stream, &parts->group);
        break;
    case RDB_STREAM_CONSUMER:
        stream_put_consumer(stream, &parts->group, &parts->consumer);
        break;
    case RDB_STREAM_PENDING:
        parts->pending.owner = parts->consumer.number;
        stream_put_pending(stream, &parts->group, &parts->pending);
        break;
    case RDB_STREAM_OWNERLESS:
        stream_put_pending(stream, &parts->group, &parts->pending);
        if (parts->pending.owner == STREAM_RETURNED && !parts->group.has_returned) {
            parts->group.has_returned = true;
            stream_put_group(stream, &parts->group);
        }
        break;
    case RDB_STREAM_TOKEN:
        take_head(stream, parts->head);
        parts->token.added_ms = min_u64(parts->token.added_ms, now_ms);
        stream_add_token(stream, &parts->token, now_ms);
        break;
    case RDB_STREAM_END:
        take_head(stream, parts->head);
        break;
    }
    if (!stream->has_head) { /* a token may push out another, and the collection must not become empty */
        stream_save_head(stream);
    }
}
