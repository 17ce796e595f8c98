/* rdb_stream_read.c: see rdb_stream.h. The first thing that is wrong ends all loops. Each turn of a loop
 * takes a byte at least, so no count has to be trusted. */
#include "minimum.h"
#include "rdb_packed.h"
#include "rdb_stream.h"
#include "rdb_string.h"

#include <stdlib.h>

enum { SOME_CONSUMER = STREAM_RETURNED + 1, NO_OWNER_YET };

struct input {
    struct storage_reader *reader;
    struct rdb_stream_reading *reading;
    enum rdb_collection_result result;
    uint8_t type;
    size_t copied_until; /* for as_type_19 */
    struct rdb_stream_parts parts;
    struct stream_id first_id;
    struct byte_buffer outer, inner; /* strings: of a node, group or producer; of what is in it */
    struct byte_buffer pendings;     /* the group's, each a struct stream_pending, sorted by ID */
};

static bool is_ok(const struct input *in)
{
    return in->result == RDB_COLLECTION_OK;
}

static bool require(struct input *in, bool holds, enum rdb_collection_result otherwise)
{
    in->result = !holds && is_ok(in) ? otherwise : in->result;
    return is_ok(in);
}

static bool is_well(struct input *in, bool holds)
{
    return require(in, holds, RDB_COLLECTION_MALFORMED);
}

static bool count_bytes(struct input *in, uint64_t bytes)
{
    const uint64_t left = in->reading->limits->bytes_max - in->reading->bytes;
    in->reading->bytes += min_u64(bytes, left);
    return require(in, bytes <= left, RDB_COLLECTION_TOO_MANY_BYTES);
}

static void visit(struct input *in, enum rdb_stream_part part)
{
    struct rdb_stream_reading *reading = in->reading;
    if (require(in, reading->items_count < reading->limits->items_max, RDB_COLLECTION_TOO_MANY_ITEMS)) {
        reading->items_count++;
        (void)is_well(in, reading->visit == NULL || reading->visit(reading->context, part, &in->parts));
    }
}

/* What was read from this offset on is not part of type 19. */
static void leave_out(struct input *in, size_t from)
{
    if (in->reading->as_type_19 != NULL && is_ok(in)) {
        byte_buffer_append(in->reading->as_type_19, in->reader->bytes + in->copied_until,
                           from - in->copied_until);
        in->copied_until = in->reader->offset;
    }
}

/* ---- numbers and strings ---- */

static uint64_t read_length(struct input *in)
{
    uint64_t length;
    return is_well(in, rdb_length_read(in->reader, &length)) ? length : 0;
}

static struct stream_id read_id(struct input *in)
{
    const uint64_t ms = read_length(in);
    return (struct stream_id){ms, read_length(in)};
}

static struct stream_id id_of(struct input *in, const uint8_t *raw)
{
    return is_well(in, raw != NULL) && raw != NULL
               ? (struct stream_id){storage_get_u64_big(raw), storage_get_u64_big(raw + sizeof(uint64_t))}
               : STREAM_ID_MIN;
}

static struct stream_id read_raw_id(struct input *in)
{
    return id_of(in, storage_read_bytes(in->reader, RDB_STREAM_RAW_ID_BYTES));
}

/* Redis has -1 for "never". That becomes 0. */
static uint64_t read_time(struct input *in)
{
    const uint64_t ms = storage_read_u64(in->reader);
    return is_well(in, !in->reader->failed) && ms <= INT64_MAX ? ms : 0;
}

static uint64_t log_time_of(const struct input *in, uint64_t ms)
{
    return stream_shift_time(ms, -in->reading->clock_offset_ms);
}

static struct argument read_string(struct input *in, struct byte_buffer *room)
{
    byte_buffer_consume(room, byte_buffer_size(room));
    const enum rdb_string_result result =
        rdb_string_read(in->reader, in->reading->limits->bytes_max - in->reading->bytes, room);
    return is_well(in, result != RDB_STRING_MALFORMED) &&
                   require(in, result == RDB_STRING_OK, RDB_COLLECTION_TOO_MANY_BYTES) &&
                   count_bytes(in, byte_buffer_size(room)) && byte_buffer_size(room) > 0
               ? (struct argument){byte_buffer_front(room), byte_buffer_size(room)}
               : argument_of_text("");
}

/* `names` gets a copy, unless it is NULL. */
static struct argument read_name(struct input *in, struct byte_buffer *room, struct item_list *names)
{
    const struct argument name = read_string(in, room);
    if (require(in, name.size <= in->reading->limits->element_bytes_max, RDB_COLLECTION_ELEMENT_TOO_LONG) &&
        names != NULL) {
        item_list_add(names, &(struct item){.a = name});
    }
    return name;
}

/* None may have come twice. */
static void end_names(struct input *in, struct item_list *names)
{
    const size_t count = names->count;
    (void)is_well(in, count < 2 || items_drop_repeated(item_list_finish(names), count,
                                                       in->reading->limits->hash_seed, NULL) == count);
    item_list_deinit(names);
}

/* ---- entries ---- */

struct node {
    struct stream_id id;
    struct rdb_packed packed;
    struct rdb_packed fields; /* before the first one that entries may share */
    uint64_t fields_count;
};

static struct argument next_string(struct input *in, struct rdb_packed *packed)
{
    struct argument string = {0};
    return is_well(in, rdb_packed_next(packed, &string)) ? string : argument_of_text("");
}

static uint64_t next_number(struct input *in, struct rdb_packed *packed)
{
    const struct argument digits = next_string(in, packed);
    int64_t number = 0;
    return is_well(in, number_parse_int64(digits.bytes, digits.size, &number)) ? (uint64_t)number : 0;
}

/* Into in->inner, unless the entry is deleted. Shared fields count for each entry that stores them. */
static void read_fields(struct input *in, struct node *node, uint64_t flags)
{
    const bool shares = (flags & RDB_STREAM_ENTRY_SHARES_FIELDS) != 0;
    const size_t bytes_max = in->reading->limits->element_bytes_max;
    struct rdb_packed names = node->fields; /* a number's digits lie in its reader, so a name needs its own */
    byte_buffer_consume(&in->inner, byte_buffer_size(&in->inner));
    for (uint64_t left = shares ? node->fields_count : next_number(in, &node->packed); left > 0 && is_ok(in);
         left--) {
        if (!shares) {
            names = node->packed;
            (void)next_string(in, &node->packed);
        }
        const struct argument name = next_string(in, &names), value = next_string(in, &node->packed);
        if ((flags & RDB_STREAM_ENTRY_IS_DELETED) == 0 && count_bytes(in, shares ? name.size : 0) &&
            require(in,
                    name.size <= bytes_max && value.size <= bytes_max &&
                        byte_buffer_size(&in->inner) + name.size + value.size <= 2 * bytes_max,
                    RDB_COLLECTION_ELEMENT_TOO_LONG)) {
            node_append_item(&in->inner, &(struct item){name, value});
        }
    }
}

static void read_entry(struct input *in, struct node *node)
{
    struct stream_entry *entry = &in->parts.entry;
    struct stream_id id = node->id;
    const uint64_t flags = next_number(in, &node->packed);
    id.ms += next_number(in, &node->packed);
    id.sequence += next_number(in, &node->packed);
    read_fields(in, node, flags);
    (void)next_number(in, &node->packed); /* its size, for walking backwards */
    if ((flags & RDB_STREAM_ENTRY_IS_DELETED) == 0 &&
        is_well(in, stream_id_is_below(entry->id, id) && byte_buffer_size(&in->inner) > 0)) {
        *entry = (struct stream_entry){id, {byte_buffer_front(&in->inner), byte_buffer_size(&in->inner)}};
        in->first_id = in->parts.head.length++ == 0 ? id : in->first_id;
        visit(in, RDB_STREAM_ENTRY);
    }
}

static void read_node(struct input *in)
{
    const struct argument key = read_string(in, &in->outer);
    struct node node = {.id = id_of(in, key.size == RDB_STREAM_RAW_ID_BYTES ? key.bytes : NULL)};
    rdb_packed_begin(&node.packed, RDB_LISTPACK, read_string(in, &in->outer));
    uint64_t entries_left = next_number(in, &node.packed);
    entries_left += next_number(in, &node.packed);
    node.fields_count = next_number(in, &node.packed);
    node.fields = node.packed;
    for (uint64_t left = node.fields_count; left > 0 && is_ok(in); left--) {
        (void)next_string(in, &node.packed);
    }
    (void)is_well(in, next_number(in, &node.packed) == 0);
    for (; entries_left > 0 && is_ok(in); entries_left--) {
        read_entry(in, &node);
    }
    (void)is_well(in, rdb_packed_ended_well(&node.packed));
}

/* The length and the first ID follow from the entries. */
static void read_head(struct input *in)
{
    struct stream_head *head = &in->parts.head;
    (void)read_length(in);
    head->last_id = read_id(in);
    if (in->type >= RDB_STREAM_WITH_COUNTS) {
        (void)read_id(in);
        head->deleted_id = read_id(in);
        head->added_count = read_length(in);
    }
    head->added_count = max_u64(head->added_count, head->length);
    (void)is_well(in, !stream_id_is_below(head->last_id, in->parts.entry.id));
}

/* ---- groups ---- */

static struct stream_pending *pendings_of(struct input *in, size_t *count)
{
    *count = byte_buffer_size(&in->pendings) / sizeof(struct stream_pending);
    return (struct stream_pending *)(void *)in->pendings.bytes;
}

static int compare_ids(const void *left, const void *right)
{
    const struct stream_pending *one = left, *other = right;
    return stream_id_is_below(other->id, one->id) - stream_id_is_below(one->id, other->id);
}

static int compare_times(const void *left, const void *right)
{
    const struct stream_pending *one = left, *other = right;
    return one->delivered_ms == other->delivered_ms  ? compare_ids(left, right)
           : one->delivered_ms < other->delivered_ms ? -1
                                                     : 1;
}

static void read_pendings(struct input *in)
{
    struct stream_pending pending = {.owner = NO_OWNER_YET};
    for (uint64_t left = read_length(in); left > 0 && is_ok(in); left--) {
        const struct stream_id before = pending.id;
        pending.id = read_raw_id(in);
        pending.delivered_ms = read_time(in);
        pending.deliveries_count = read_length(in);
        (void)is_well(in, stream_id_is_below(before, pending.id));
        byte_buffer_append(&in->pendings, &pending, sizeof pending);
    }
}

/* `are_in_order`: their order counts, and not their times. */
static void read_owned_ids(struct input *in, uint64_t owner, bool are_in_order)
{
    size_t count;
    struct stream_pending *all = pendings_of(in, &count);
    for (uint64_t i = 0, told = read_length(in); i < told && is_well(in, count > 0); i++) {
        const struct stream_pending key = {.id = read_raw_id(in)};
        struct stream_pending *found = bsearch(&key, all, count, sizeof *all, compare_ids);
        if (!is_well(in, found != NULL && found->owner == NO_OWNER_YET) || found == NULL) {
            return;
        }
        found->owner = owner;
        found->delivered_ms = are_in_order ? i : found->delivered_ms;
        if (owner == SOME_CONSUMER) {
            in->parts.pending = *found;
            in->parts.pending.delivered_ms = log_time_of(in, found->delivered_ms);
            visit(in, RDB_STREAM_PENDING);
        }
    }
}

static uint64_t owner_of(const struct stream_consumer *consumer)
{
    for (uint64_t owner = 0; owner <= STREAM_RETURNED && consumer->seen_ms == 0; owner++) {
        const struct argument prefix = argument_of_text(RDB_STREAM_PLACEHOLDERS[owner]);
        if (consumer->name.size >= prefix.size &&
            memcmp(consumer->name.bytes, prefix.bytes, prefix.size) == 0) {
            return owner;
        }
    }
    return SOME_CONSUMER;
}

static void read_consumers(struct input *in)
{
    struct stream_consumer *consumer = &in->parts.consumer;
    struct item_list names = {0};
    for (uint64_t left = read_length(in); left > 0 && is_ok(in); left--) {
        *consumer = (struct stream_consumer){.name = read_name(in, &in->inner, &names)};
        consumer->seen_ms = log_time_of(in, read_time(in));
        const size_t active_at = in->reader->offset;
        consumer->active_ms =
            in->type >= RDB_STREAM_WITH_ACTIVE_TIMES ? log_time_of(in, read_time(in)) : consumer->seen_ms;
        leave_out(in, active_at);
        const uint64_t owner = owner_of(consumer);
        if (owner == SOME_CONSUMER) {
            visit(in, RDB_STREAM_CONSUMER);
        }
        read_owned_ids(in, owner, false);
    }
    end_names(in, &names);
}

static void visit_ownerless(struct input *in)
{
    size_t count, ownerless = 0;
    struct stream_pending *all = pendings_of(in, &count);
    for (size_t i = 0; i < count && is_well(in, all[i].owner != NO_OWNER_YET); i++) {
        all[ownerless] = all[i];
        ownerless += !stream_pending_has_consumer(&all[i]);
    }
    if (ownerless > 1) {
        qsort(all, ownerless, sizeof *all, compare_times);
    }
    for (size_t i = 0; i < ownerless; i++) {
        in->parts.pending = all[i];
        visit(in, RDB_STREAM_OWNERLESS);
    }
}

/* The oldest type does not have it. Redis knows it at both ends of the stream. */
static uint64_t guess_read_count(const struct input *in, struct stream_id id)
{
    const struct stream_head *head = &in->parts.head;
    if (head->length == 0 || stream_id_is(id, head->last_id)) {
        return head->length;
    }
    return stream_id_is_below(in->first_id, id) ? STREAM_READ_COUNT_UNKNOWN : stream_id_is(id, in->first_id);
}

static void read_groups(struct input *in)
{
    struct stream_group *group = &in->parts.group;
    struct item_list names = {0};
    for (uint64_t left = read_length(in); left > 0 && is_ok(in); left--) {
        *group = (struct stream_group){.name = read_name(in, &in->outer, &names)};
        group->last_id = read_id(in);
        group->read_count =
            in->type >= RDB_STREAM_WITH_COUNTS ? read_length(in) : guess_read_count(in, group->last_id);
        visit(in, RDB_STREAM_GROUP);
        read_pendings(in);
        read_consumers(in);
        if (in->type >= RDB_STREAM_WITH_RELEASED) {
            read_owned_ids(in, STREAM_RELEASED, true);
        }
        visit_ownerless(in);
        byte_buffer_deinit(&in->pendings);
    }
    end_names(in, &names);
}

/* ---- tokens ---- */

/* A token is as old as its ID says. Each is stored with the name of its producer. */
static void read_tokens(struct input *in)
{
    struct stream_head *head = &in->parts.head;
    struct stream_token *token = &in->parts.token;
    head->token_seconds = read_length(in);
    head->tokens_max = read_length(in);
    (void)is_well(in, head->token_seconds > 0 && head->token_seconds <= STREAM_TOKEN_SECONDS_MAX &&
                          head->tokens_max > 0 && head->tokens_max <= STREAM_TOKENS_MAX);
    for (uint64_t producers = read_length(in); producers > 0 && is_ok(in); producers--) {
        token->producer = read_name(in, &in->outer, NULL);
        for (uint64_t left = read_length(in); left > 0 && count_bytes(in, token->producer.size); left--) {
            token->name = read_name(in, &in->inner, NULL);
            token->id = read_id(in);
            token->added_ms = log_time_of(in, token->id.ms);
            visit(in, RDB_STREAM_TOKEN);
        }
    }
    head->tokens_added_count = read_length(in);
    head->duplicates_count = read_length(in);
}

enum rdb_collection_result rdb_stream_read(struct storage_reader *reader, struct rdb_stream_reading *reading)
{
    const uint8_t *type = storage_read_bytes(reader, 1);
    reading->items_count = reading->bytes = 0;
    if (type == NULL || !rdb_type_is_stream(*type)) {
        return RDB_COLLECTION_OTHER_TYPE;
    }
    return rdb_stream_read_value(reader, *type, reading);
}

enum rdb_collection_result rdb_stream_read_value(struct storage_reader *reader, uint8_t type,
                                                 struct rdb_stream_reading *reading)
{
    struct input in = {.reader = reader, .reading = reading, .type = type, .copied_until = reader->offset};
    for (uint64_t left = read_length(&in); left > 0 && is_ok(&in); left--) {
        read_node(&in);
    }
    read_head(&in);
    read_groups(&in);
    reading->tokens_at = reader->offset;
    if (in.type >= RDB_STREAM_WITH_TOKENS) {
        read_tokens(&in);
    }
    leave_out(&in, reading->tokens_at);
    visit(&in, RDB_STREAM_END);
    byte_buffer_deinit(&in.outer);
    byte_buffer_deinit(&in.inner);
    return in.result;
}
