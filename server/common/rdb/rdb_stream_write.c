/* rdb_stream_write.c: see rdb_stream.h. */
#include "rdb_packed.h"
#include "rdb_stream.h"
#include "rdb_string.h"

enum { NODE_ENTRIES_MAX = 100, NODE_BYTES_MAX = 4096 }; /* Redis' defaults */

static bool may_go_on(const struct rdb_stream_writing *out, uint64_t bytes)
{
    return collection_is_usable(out->stream->items) && out->may_go_on(out->context, bytes);
}

static void write_id(struct byte_buffer *to, struct stream_id id)
{
    rdb_length_write(to, id.ms);
    rdb_length_write(to, id.sequence);
}

static void write_raw_id(struct byte_buffer *to, struct stream_id id)
{
    uint8_t raw[RDB_STREAM_RAW_ID_BYTES];
    storage_put_u64_big(raw, id.ms);
    storage_put_u64_big(raw + sizeof id.ms, id.sequence);
    byte_buffer_append(to, raw, sizeof raw);
}

static void write_time(struct byte_buffer *to, uint64_t ms)
{
    storage_put_u64(byte_buffer_reserve(to, sizeof ms), ms);
    byte_buffer_commit(to, sizeof ms);
}

/* ---- entries ---- */

static bool have_same_names(struct argument fields, struct argument others)
{
    struct item field, other;
    while (stream_next_field(&fields, &field)) {
        if (!stream_next_field(&others, &other) || argument_compare(field.a, other.a) != 0) {
            return false;
        }
    }
    return others.size == 0;
}

static void pack_entry(struct rdb_listpack *pack, const struct stream_entry *first, struct stream_entry entry)
{
    const bool shares = have_same_names(entry.fields, first->fields);
    const uint64_t before = pack->count;
    rdb_listpack_add_number(pack, shares ? RDB_STREAM_ENTRY_SHARES_FIELDS : 0);
    rdb_listpack_add_number(pack, entry.id.ms - first->id.ms);
    rdb_listpack_add_number(pack, entry.id.sequence - first->id.sequence);
    if (!shares) {
        rdb_listpack_add_number(pack, stream_count_fields(entry.fields));
    }
    for (struct item field; stream_next_field(&entry.fields, &field);) {
        if (!shares) {
            rdb_listpack_add_string(pack, field.a);
        }
        rdb_listpack_add_string(pack, field.b);
    }
    rdb_listpack_add_number(pack, pack->count - before);
}

static void write_node(struct byte_buffer *to, const struct stream_entry *entries, size_t count)
{
    struct rdb_listpack pack = {0};
    struct argument fields = entries[0].fields;
    rdb_listpack_add_number(&pack, count);
    rdb_listpack_add_number(&pack, 0);
    rdb_listpack_add_number(&pack, stream_count_fields(fields));
    for (struct item field; stream_next_field(&fields, &field);) {
        rdb_listpack_add_string(&pack, field.a);
    }
    rdb_listpack_add_number(&pack, 0);
    for (size_t i = 0; i < count; i++) {
        pack_entry(&pack, &entries[0], entries[i]);
    }
    rdb_length_write(to, RDB_STREAM_RAW_ID_BYTES);
    write_raw_id(to, entries[0].id);
    rdb_listpack_end(&pack, to);
}

/* The entries of one node, from the start of this range. Returns their number. */
static size_t read_node(const struct rdb_stream_writing *out, struct stream_range range,
                        struct stream_entry entries[NODE_ENTRIES_MAX])
{
    struct collection_walk walk;
    size_t count = 0;

    collection_walk_begin(&walk, out->stream->items, range.first, false);
    collection_walk_expect(&walk, range.count);
    for (size_t bytes = 0; count < range.count && count < NODE_ENTRIES_MAX && bytes < NODE_BYTES_MAX;
         count++) {
        if (!stream_walk_next(&walk, &entries[count]) || !may_go_on(out, entries[count].fields.size)) {
            return 0;
        }
        bytes += entries[count].fields.size;
    }
    return count;
}

/* Returns their number. */
static uint64_t write_nodes(const struct rdb_stream_writing *out, bool only_counts)
{
    const struct tree_home *home = out->stream->items->nodes.home;
    struct stream_range left = stream_entries(out->stream);
    struct stream_entry entries[NODE_ENTRIES_MAX];
    const uint64_t mark = tree_home_mark(home);
    uint64_t nodes_count = 0;

    for (size_t count; (count = read_node(out, left, entries)) > 0; nodes_count++) {
        if (!only_counts) {
            write_node(out->to, entries, count);
        }
        tree_home_release(home, mark);
        left.first += count;
        left.count -= count;
    }
    return nodes_count;
}

/* ---- groups ---- */

/* Of one owner only the IDs. */
static void write_pendings(const struct rdb_stream_writing *out, const struct stream_group *group,
                           uint64_t owner)
{
    const struct stream_range range = stream_pendings(out->stream, group, owner);
    struct stream_pending pending;
    rdb_length_write(out->to, range.count);
    for (uint64_t i = 0; i < range.count && may_go_on(out, 0) &&
                         stream_pending_at(out->stream, owner, range.first + i, &pending);
         i++) {
        write_raw_id(out->to, pending.id);
        if (owner == STREAM_ANY_OWNER) {
            write_time(out->to, stream_pending_has_consumer(&pending)
                                    ? stream_shift_time(pending.delivered_ms, out->clock_offset_ms)
                                    : stream_idle_rank(out->stream, group, pending.id));
            rdb_length_write(out->to, pending.deliveries_count);
        }
    }
}

static void write_consumer(const struct rdb_stream_writing *out, uint8_t type,
                           const struct stream_group *group, const struct stream_consumer *consumer)
{
    rdb_string_write(out->to, consumer->name.bytes, consumer->name.size);
    write_time(out->to, stream_shift_time(consumer->seen_ms, out->clock_offset_ms));
    if (type >= RDB_STREAM_WITH_ACTIVE_TIMES) {
        write_time(out->to, consumer->active_ms == 0
                                ? UINT64_MAX
                                : stream_shift_time(consumer->active_ms, out->clock_offset_ms));
    }
    write_pendings(out, group, consumer->number);
}

static void write_placeholder(const struct rdb_stream_writing *out, uint8_t type,
                              const struct stream_group *group, uint64_t owner)
{
    char text[2 * NUMBER_TEXT_BYTES_MAX];
    const size_t size = (size_t)(stpcpy(text, RDB_STREAM_PLACEHOLDERS[owner]) - text);
    struct argument name = {(const uint8_t *)text, size};
    struct stream_consumer consumer;
    for (uint64_t number = 2; stream_find_consumer(out->stream, group, name, &consumer) && may_go_on(out, 0);
         number++) {
        name.size = size + number_write_uint64(text + size, number);
    }
    write_consumer(out, type, group, &(struct stream_consumer){.name = name, .number = owner});
}

static void write_group(const struct rdb_stream_writing *out, uint8_t type, const struct stream_group *group)
{
    const bool has_released = stream_pendings(out->stream, group, STREAM_RELEASED).count > 0;
    const bool has_returned = stream_pendings(out->stream, group, STREAM_RETURNED).count > 0;
    struct stream_range left = stream_consumers(out->stream, group);
    struct stream_consumer consumer;
    rdb_string_write(out->to, group->name.bytes, group->name.size);
    write_id(out->to, group->last_id);
    if (type >= RDB_STREAM_WITH_COUNTS) {
        rdb_length_write(out->to, group->read_count);
    }
    write_pendings(out, group, STREAM_ANY_OWNER);
    rdb_length_write(out->to, left.count + has_released + has_returned);
    while (stream_next_consumer(out->stream, &left, &consumer) && may_go_on(out, consumer.name.size)) {
        write_consumer(out, type, group, &consumer);
    }
    if (has_released) {
        write_placeholder(out, type, group, STREAM_RELEASED);
    }
    if (has_returned) {
        write_placeholder(out, type, group, STREAM_RETURNED);
    }
}

/* ---- tokens ---- */

static void write_producer(const struct rdb_stream_writing *out, uint64_t position)
{
    struct stream_token token;
    const struct stream_range range = stream_producer_at(out->stream, position, out->now_ms, &token.producer);
    rdb_string_write(out->to, token.producer.bytes, token.producer.size);
    rdb_length_write(out->to, range.count);
    for (uint64_t i = 0; i < range.count && stream_token_at(out->stream, range.first + i, &token) &&
                         may_go_on(out, token.producer.size + token.name.size);
         i++) {
        rdb_string_write(out->to, token.name.bytes, token.name.size);
        write_id(out->to, token.id);
    }
}

static void write_tokens(const struct rdb_stream_writing *out)
{
    const struct stream_head *head = &out->stream->head;
    const struct stream_range producers = stream_producers(out->stream);
    rdb_length_write(out->to, head->token_seconds);
    rdb_length_write(out->to, head->tokens_max);
    rdb_length_write(out->to, producers.count);
    for (uint64_t i = 0; i < producers.count && may_go_on(out, 0); i++) {
        write_producer(out, producers.first + i);
    }
    rdb_length_write(out->to, head->tokens_added_count);
    rdb_length_write(out->to, head->duplicates_count);
}

static void write_after_nodes(const struct rdb_stream_writing *writing, uint8_t type)
{
    struct stream *stream = writing->stream;
    struct byte_buffer *to = writing->to;
    struct stream_range left = stream_groups(stream);
    struct stream_group group;
    rdb_length_write(to, stream->head.length);
    write_id(to, stream->head.last_id);
    if (type >= RDB_STREAM_WITH_COUNTS) {
        write_id(to, stream_id_at(stream, 0));
        write_id(to, stream->head.deleted_id);
        rdb_length_write(to, stream->head.added_count);
    }
    rdb_length_write(to, left.count);
    while (stream_next_group(stream, &left, &group) && may_go_on(writing, group.name.size)) {
        write_group(writing, type, &group);
    }
    if (type >= RDB_STREAM_WITH_TOKENS) {
        write_tokens(writing);
    }
}

void rdb_stream_write(const struct rdb_stream_writing *writing)
{
    struct byte_buffer *to = writing->to;
    const uint8_t type =
        stream_uses_tokens(writing->stream) ? RDB_STREAM_WITH_TOKENS : RDB_STREAM_WITH_COUNTS;
    byte_buffer_append(to, &type, 1);
    rdb_length_write(to, UINT64_MAX); /* the longest form, which is filled in last */
    const size_t count_at = byte_buffer_size(to) - sizeof(uint64_t);
    const uint64_t count = write_nodes(writing, false);
    storage_put_u64_big(to->bytes + to->start + count_at, count);
    write_after_nodes(writing, type);
}

void rdb_stream_write_value(const struct rdb_stream_writing *writing, uint8_t type)
{
    rdb_length_write(writing->to, write_nodes(writing, true));
    (void)write_nodes(writing, false);
    write_after_nodes(writing, type);
}
