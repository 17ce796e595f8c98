/* fuzz_streams.c: any bytes as a stream in the format of Redis, and as one in a key's record (libFuzzer).
 * Chance seldom makes either, so the bytes are also taken as changes of a sound one.
 *
 * Nobody reads or writes beyond an end, all loops end, and the limits hold. What is read can be stored and
 * used without damage, and is written and read again as the same.
 */
#include "allocate.h"
#include "rdb_stream.h"

#include <stdlib.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

enum { NOW_MS = 5000, LEAF_BYTES_MAX = 1 << 20 };

/* All fits into the key's record. fuzz_collections.c tries nodes. */
static const struct tree_home HOME = {
    .sizes = {LEAF_BYTES_MAX, LEAF_BYTES_MAX, LEAF_BYTES_MAX, LEAF_BYTES_MAX}};
static const struct rdb_collection_limits LIMITS = {
    .items_max = 50, .bytes_max = 2000, .element_bytes_max = 300};

struct kept {
    struct collection items;
    struct stream it;
};

static void begin(struct kept *kept, const struct collection_value *record)
{
    collection_open(&kept->items, &HOME, COLLECTION_STREAM, record);
    stream_open(&kept->it, &kept->items);
}

static void end(struct kept *kept)
{
    stream_close(&kept->it);
    collection_close(&kept->items);
}

static bool store(void *stream, enum rdb_stream_part part, struct rdb_stream_parts *parts)
{
    rdb_stream_store(stream, part, parts, NOW_MS);
    return true;
}

static bool load(struct kept *kept, const struct byte_buffer *value,
                 const struct rdb_collection_limits *limits)
{
    struct storage_reader reader = storage_reader_init(value->bytes, value->end);
    struct rdb_stream_reading reading = {.limits = limits, .visit = store, .context = &kept->it};
    begin(kept, NULL);
    const bool is_read = rdb_stream_read(&reader, &reading) == RDB_COLLECTION_OK;
    assert(reading.items_count <= limits->items_max && reading.bytes <= limits->bytes_max);
    return is_read;
}

static bool always(void *context, uint64_t bytes)
{
    (void)context, (void)bytes;
    return true;
}

static struct byte_buffer dump(struct stream *stream)
{
    struct byte_buffer value = {0};
    rdb_stream_write(
        &(struct rdb_stream_writing){.to = &value, .stream = stream, .now_ms = NOW_MS, .may_go_on = always});
    return value;
}

/* Adds one of everything. */
static void grow(struct stream *stream, const char *fields, const char *group_name, uint64_t owner)
{
    const struct stream_id id = stream_next_id(stream, NOW_MS);
    struct stream_group group;
    struct stream_consumer consumer;
    if (stream_id_is_below(stream->head.last_id, id)) {
        stream_append(stream, &(struct stream_entry){id, argument_of_text(fields)});
    }
    (void)stream_find_group(stream, argument_of_text(group_name), &group);
    stream_put_group(stream, &group);
    (void)stream_find_consumer(stream, &group, argument_of_text(fields), &consumer);
    stream_put_consumer(stream, &group, &consumer);
    stream_put_pending(
        stream, &group,
        &(struct stream_pending){id, owner == STREAM_ANY_OWNER ? consumer.number : owner, NOW_MS, 1});
    if (stream_uses_tokens(stream)) {
        stream_add_token(stream, &(struct stream_token){group.name, consumer.name, id, NOW_MS}, NOW_MS);
    }
    stream_save_head(stream);
}

static void use(struct stream *stream)
{
    struct stream_group group;
    struct stream_pending pending;
    grow(stream, "\1\1hv", "g", STREAM_ANY_OWNER);
    for (struct stream_range left = stream_groups(stream); stream_next_group(stream, &left, &group);) {
        const struct stream_range idle = stream_idle_pendings(stream, &group, 0, NOW_MS);
        if (idle.count > 0 && stream_idle_pending_at(stream, idle.first, &pending)) {
            stream_set_pending_aside(stream, &group, pending.id);
        }
        while (stream_next_pending(stream, &group, STREAM_ANY_OWNER, STREAM_ID_MIN, &pending) &&
               stream_remove_pending(stream, &group, pending.id)) {
            (void)stream_delete(stream, pending.id);
        }
    }
}

static void try_value(const struct byte_buffer *value)
{
    struct rdb_collection_limits limits = LIMITS;
    struct kept first, second;
    limits.bytes_max = UINT32_MAX; /* numbers become digits */
    if (load(&first, value, &LIMITS)) {
        struct byte_buffer written = dump(&first.it);
        const bool is_read = load(&second, &written, &limits);
        struct byte_buffer again = dump(&second.it);
        const bool may_have_expired =
            stream_token_items(&first.it).count > stream_token_items(&second.it).count;
        assert(is_read && (may_have_expired ||
                           (again.end == written.end && memcmp(again.bytes, written.bytes, again.end) == 0)));
        use(&first.it);
        assert(!collection_is_damaged(&first.items));
        byte_buffer_deinit(&written);
        byte_buffer_deinit(&again);
        end(&second);
    }
    end(&first);
}

static void try_record(const struct byte_buffer *record)
{
    struct kept kept;
    begin(&kept, &(struct collection_value){false, record->bytes, record->end});
    struct byte_buffer value = dump(&kept.it);
    use(&kept.it);
    byte_buffer_deinit(&value);
    end(&kept);
}

static struct byte_buffer make_sound(bool is_record, bool has_tokens)
{
    struct byte_buffer bytes = {0};
    struct kept kept;
    begin(&kept, NULL);
    kept.it.head.token_seconds = kept.it.head.tokens_max = has_tokens ? 2 : 0;
    grow(&kept.it, "\1\1fv", "g", STREAM_ANY_OWNER);
    grow(&kept.it, "\1\1fw", "g", STREAM_RELEASED);
    grow(&kept.it, "\1\1fv\1\1gw", "h", STREAM_RETURNED);
    if (is_record) {
        byte_buffer_append(&bytes, kept.items.nodes.small.bytes, kept.items.nodes.small.size);
    } else {
        bytes = dump(&kept.it);
    }
    end(&kept);
    return bytes;
}

/* data: flags; then the bytes, or changes: where (2), the new byte */
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    enum { IS_RECORD = 1, HAS_TOKENS = 2, ARE_CHANGES = 4 };
    struct byte_buffer bytes = {0};
    if (size < 2 || size > LEAF_BYTES_MAX / 2) {
        return 0;
    }
    if ((data[0] & ARE_CHANGES) != 0) {
        bytes = make_sound((data[0] & IS_RECORD) != 0, (data[0] & HAS_TOKENS) != 0);
        for (size_t at = 1; at + 3 <= size; at += 3) {
            bytes.bytes[storage_get_u16(data + at) % bytes.end] = data[at + 2];
        }
    } else {
        byte_buffer_append(&bytes, data + 1, size - 1);
    }
    struct byte_buffer exact = {.bytes = allocate_copy(bytes.bytes, bytes.end),
                                .end = bytes.end}; /* for the sanitizer */
    ((data[0] & IS_RECORD) != 0 ? try_record : try_value)(&exact);
    free(exact.bytes);
    byte_buffer_deinit(&bytes);
    return 0;
}
