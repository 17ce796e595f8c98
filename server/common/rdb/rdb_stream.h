/* rdb_stream.h: a stream as Redis writes it into an RDB file. Pure: it knows no map and no client.
 *
 *   stream    nodes | length, last ID | (19) first ID, highest deleted ID, entries added | groups |
 *             (26) seconds, tokens at most, producers, tokens added, duplicates
 *   node      a string with a raw ID | a listpack: entries, deleted entries, fields, 0, and then the entries
 *   entry     flags | its ID less the node's | values for the node's fields, or fields with values | its size
 *   group     name, last ID | (19) entries read | pending entries | consumers | (27) raw IDs without one
 *   pending   raw ID, time, deliveries
 *   consumer  name, time seen | (21) time active | raw IDs
 *   producer  name | tokens, each a name and an ID
 *
 * (19) means: from type 19 on. A count stands before each list. An ID is two lengths (rdb_string.h), and a
 * raw ID is 16 bytes, big-endian. A time is 8 bytes of the wall clock, little-endian.
 *
 * kvd writes type 19, which Redis 7.0 reads, or 26 for a stream that uses tokens. In both, each pending entry
 * needs a consumer. So those without one go to a placeholder: a consumer that was seen at time 0, and has a
 * name of RDB_STREAM_PLACEHOLDERS. Their times are 1, 2, 3 and so on. The reader undoes that.
 */
#ifndef RDB_STREAM_H
#define RDB_STREAM_H

#include "rdb_collection.h"
#include "storage_bytes.h"
#include "stream_groups.h"
#include "stream_tokens.h"

enum {
    RDB_STREAM_OLDEST = 15,
    RDB_STREAM_WITH_COUNTS = 19,
    RDB_STREAM_WITH_ACTIVE_TIMES = 21,
    RDB_STREAM_WITH_TOKENS = 26,
    RDB_STREAM_WITH_RELEASED = 27,
};
enum { RDB_STREAM_RAW_ID_BYTES = 16 };
enum { RDB_STREAM_ENTRY_IS_DELETED = 1, RDB_STREAM_ENTRY_SHARES_FIELDS = 2 };

/* By owner. A number follows if a consumer has the name. */
extern const char *const RDB_STREAM_PLACEHOLDERS[STREAM_RETURNED + 1];

bool rdb_type_is_stream(uint8_t type);

/* ---- reading: it holds one node, or the names and pending entries of one group ---- */

/* In the order in which they come. */
enum rdb_stream_part {
    RDB_STREAM_ENTRY,
    RDB_STREAM_GROUP,
    RDB_STREAM_CONSUMER,  /* of the last group */
    RDB_STREAM_PENDING,   /* of the last consumer; its owner is not filled in */
    RDB_STREAM_OWNERLESS, /* a pending entry of the last group, in the order in which they were released */
    RDB_STREAM_TOKEN,
    RDB_STREAM_END, /* now the head is complete */
};

/* The last one of each kind. */
struct rdb_stream_parts {
    struct stream_head head;
    struct stream_entry entry;
    struct stream_group group;
    struct stream_consumer consumer;
    struct stream_pending pending;
    struct stream_token token;
};

struct rdb_stream_reading {
    /* Each part is an item. An entry may have the bytes of two elements. */
    const struct rdb_collection_limits *limits;
    int64_t clock_offset_ms; /* it is taken off all times */
    /* NULL: the stream is only checked. False ends the reading as malformed. */
    bool (*visit)(void *context, enum rdb_stream_part part, struct rdb_stream_parts *parts);
    void *context;
    uint64_t items_count, bytes; /* what it has read, as the limits count */
    size_t tokens_at;            /* from type 26 on: the reader's offset at "seconds" */
    struct byte_buffer
        *as_type_19; /* gets the value without what later types add; may be NULL. Up to type 26 */
};

/* Reads the type and the value, and leaves the reader behind them. Parts are visited before the rest is
 * checked. */
enum rdb_collection_result rdb_stream_read(struct storage_reader *reader, struct rdb_stream_reading *reading)
    __attribute__((warn_unused_result));
/* The same after its type. */
enum rdb_collection_result rdb_stream_read_value(struct storage_reader *reader, uint8_t type,
                                                 struct rdb_stream_reading *reading);
/* For a visitor that fills a new stream. */
void rdb_stream_store(struct stream *stream, enum rdb_stream_part part, struct rdb_stream_parts *parts,
                      uint64_t now_ms);

/* ---- writing ---- */

struct rdb_stream_writing {
    struct byte_buffer *to;
    struct stream *stream;
    uint64_t now_ms;
    int64_t clock_offset_ms; /* it is added to all times */
    /* Before each part, with the bytes of its names and fields. After false it must stay false, and what was
     * written is of no use. */
    bool (*may_go_on)(void *context, uint64_t bytes);
    void *context;
};

/* The type and the value. */
void rdb_stream_write(const struct rdb_stream_writing *writing);
/* For a file: the value alone, of type 15, 19 or 26. may_go_on() may take what has been written so far. */
void rdb_stream_write_value(const struct rdb_stream_writing *writing, uint8_t type);

#endif
