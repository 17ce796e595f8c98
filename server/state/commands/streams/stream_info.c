/* stream_info.c: XINFO. */
#include "cluster_settings.h"
#include "item_limits.h"
#include "large_replies.h"
#include "stream_replies.h"
#include "stream_rows.h"
#include "stream_tokens.h"
#include "stream_words.h"

enum { KEY_AT = 2, TOKEN_FIELDS = 6, FULL_COUNT_DEFAULT = 10 };

/* UINT64_MAX is -1. */
static void tell_number(struct reply *reply, const char *field, uint64_t number)
{
    reply_field_integer(reply, field, (int64_t)number);
}

static void tell_id(struct reply *reply, const char *field, struct stream_id id)
{
    reply_bulk_text(reply, field);
    stream_reply_id(reply, id);
}

/* A map of so many fields, of which the name is the first. */
static void begin_named(struct command_context *context, size_t fields_count, struct argument name)
{
    large_reply_maybe_send(context);
    reply_map(context->reply, fields_count);
    reply_bulk_text(context->reply, "name");
    stream_reply_name(context, name);
}

/* An array for the items of a range. If they are too many, the command is refused, and none is left. */
static struct stream_range begin_array(struct command_context *context, struct stream_range range)
{
    range.count = items_may_look_up(context, range.count) ? range.count : 0;
    reply_array(context->reply, range.count);
    return range;
}

/* ---- groups and consumers ---- */

static void tell_progress(struct open_stream *open, const struct stream_group *group)
{
    struct reply *reply = open->context->reply;
    tell_id(reply, "last-delivered-id", group->last_id);
    reply_bulk_text(reply, "entries-read");
    if (group->read_count == STREAM_READ_COUNT_UNKNOWN) {
        reply_null(reply);
    } else {
        reply_integer(reply, (int64_t)group->read_count);
    }
    tell_number(reply, "lag", stream_group_lag(&open->it, group));
}

static void xinfo_groups(struct command_context *context)
{
    struct stream_group group;
    OPEN_STREAM(open);
    if (!open_stream_begin_existing(&open, context, &context->arguments[KEY_AT], ERROR_NO_SUCH_KEY)) {
        return;
    }
    struct stream_range left = begin_array(context, stream_groups(&open.it));
    while (items_may_go_on(context) && stream_next_group(&open.it, &left, &group)) {
        begin_named(context, 6, group.name);
        tell_number(context->reply, "consumers", stream_consumers(&open.it, &group).count);
        tell_number(context->reply, "pending", stream_pendings(&open.it, &group, STREAM_ANY_OWNER).count);
        tell_progress(&open, &group);
    }
}

/* The requests of one that polls do not reach the log. */
static uint64_t seen_ms(const struct open_stream *open, const struct stream_group *group,
                        const struct stream_consumer *consumer)
{
    struct command_context *context = open->context;
    const bool polls = context->read.is_polling != NULL &&
                       context->read.is_polling(context, open->key.key, group->name, consumer->name);
    return polls ? stream_now_ms(context) : consumer->seen_ms;
}

static void xinfo_consumers(struct command_context *context)
{
    struct stream_group group;
    struct stream_consumer consumer;
    OPEN_STREAM(open);
    if (!open_stream_begin_existing(&open, context, &context->arguments[KEY_AT], ERROR_NO_SUCH_KEY) ||
        !open_stream_find_group(&open, context->arguments[KEY_AT + 1], NO_GROUP, &group)) {
        return;
    }
    const uint64_t now_ms = stream_now_ms(context);
    struct stream_range left = begin_array(context, stream_consumers(&open.it, &group));
    while (items_may_go_on(context) && stream_next_consumer(&open.it, &left, &consumer)) {
        begin_named(context, 4, consumer.name);
        tell_number(context->reply, "pending", stream_pendings(&open.it, &group, consumer.number).count);
        tell_number(context->reply, "idle", now_ms - min_u64(seen_ms(&open, &group, &consumer), now_ms));
        tell_number(context->reply, "inactive",
                    consumer.active_ms == 0 ? UINT64_MAX : now_ms - min_u64(consumer.active_ms, now_ms));
    }
}

/* ---- XINFO STREAM FULL ---- */

static void tell_pendings(struct open_stream *open, const struct stream_group *group, uint64_t owner,
                          uint64_t count)
{
    struct command_context *context = open->context;
    struct stream_range range = stream_pendings(&open->it, group, owner);
    struct stream_pending pending;
    reply_bulk_text(context->reply, "pending");
    range = begin_array(context, (struct stream_range){range.first, min_u64(range.count, count)});
    for (uint64_t i = 0; i < range.count && items_may_go_on(context) &&
                         stream_pending_at(&open->it, owner, range.first + i, &pending);
         i++) {
        reply_array(context->reply, owner == STREAM_ANY_OWNER ? 4 : 3);
        stream_reply_id(context->reply, pending.id);
        if (owner == STREAM_ANY_OWNER) {
            stream_reply_name(context, stream_pending_consumer(&open->it, group, &pending));
        }
        reply_integer(context->reply, (int64_t)stream_wall_clock_ms(context, pending.delivered_ms));
        reply_integer(context->reply, (int64_t)pending.deliveries_count);
        large_reply_maybe_send(context);
    }
}

/* nacked-count comes only where XNACK has released entries: see tell_head(). */
static void tell_whole_group(struct open_stream *open, const struct stream_group *group, uint64_t count)
{
    struct command_context *context = open->context;
    struct stream_consumer consumer;
    const uint64_t released_count = stream_pendings(&open->it, group, STREAM_RELEASED).count;
    begin_named(context, released_count > 0 ? 8 : 7, group->name);
    tell_progress(open, group);
    tell_number(context->reply, "pel-count", stream_pendings(&open->it, group, STREAM_ANY_OWNER).count);
    if (released_count > 0) {
        tell_number(context->reply, "nacked-count", released_count);
    }
    tell_pendings(open, group, STREAM_ANY_OWNER, count);
    reply_bulk_text(context->reply, "consumers");
    struct stream_range left = begin_array(context, stream_consumers(&open->it, group));
    while (items_may_go_on(context) && stream_next_consumer(&open->it, &left, &consumer)) {
        begin_named(context, 5, consumer.name);
        tell_number(context->reply, "seen-time",
                    stream_wall_clock_ms(context, seen_ms(open, group, &consumer)));
        tell_number(context->reply, "active-time",
                    consumer.active_ms == 0 ? UINT64_MAX : stream_wall_clock_ms(context, consumer.active_ms));
        tell_number(context->reply, "pel-count", stream_pendings(&open->it, group, consumer.number).count);
        tell_pendings(open, group, consumer.number, count);
    }
}

static void tell_all(struct open_stream *open, uint64_t count)
{
    struct stream_group group;
    reply_bulk_text(open->context->reply, "entries");
    stream_reply_range(open, stream_entries(&open->it), count, false);
    reply_bulk_text(open->context->reply, "groups");
    struct stream_range left = begin_array(open->context, stream_groups(&open->it));
    while (items_may_go_on(open->context) && stream_next_group(&open->it, &left, &group)) {
        tell_whole_group(open, &group, count);
    }
}

/* ---- XINFO STREAM ---- */

static void tell_tokens(struct open_stream *open)
{
    struct reply *reply = open->context->reply;
    const struct stream_range producers = stream_producers(&open->it);
    const uint64_t now_ms = stream_now_ms(open->context);
    uint64_t producers_count = 0, tokens_count = 0;
    for (uint64_t i = 0; i < producers.count && items_may_look_up(open->context, 1); i++) {
        const uint64_t count =
            stream_producer_at(&open->it, producers.first + i, now_ms, &(struct argument){0}).count;
        producers_count += count > 0;
        tokens_count += count;
    }
    tell_number(reply, "idmp-duration", open->it.head.token_seconds);
    tell_number(reply, "idmp-maxsize", open->it.head.tokens_max);
    tell_number(reply, "pids-tracked", producers_count);
    tell_number(reply, "iids-tracked", tokens_count);
    tell_number(reply, "iids-added", open->it.head.tokens_added_count);
    tell_number(reply, "iids-duplicates", open->it.head.duplicates_count);
}

/* Clients for Redis 7.4 refuse fields that they do not know. So only a stream with tokens tells of them. */
static void tell_head(struct open_stream *open, size_t more_fields)
{
    struct reply *reply = open->context->reply;
    const struct stream_head *head = &open->it.head;
    const uint64_t block = cluster_setting_stream_block(open->context->map);
    const uint64_t blocks_count = (head->length + block - 1) / block;
    reply_map(reply, 7 + more_fields + (stream_uses_tokens(&open->it) ? TOKEN_FIELDS : 0));
    tell_number(reply, "length", head->length);
    tell_number(reply, "radix-tree-keys", blocks_count);
    tell_number(reply, "radix-tree-nodes", blocks_count + 1);
    tell_id(reply, "last-generated-id", head->last_id);
    tell_id(reply, "max-deleted-entry-id", head->deleted_id);
    tell_number(reply, "entries-added", head->added_count);
    tell_id(reply, "recorded-first-entry-id", stream_id_at(&open->it, 0));
    if (stream_uses_tokens(&open->it)) {
        tell_tokens(open);
    }
}

static void tell_entry(struct open_stream *open, const char *field, uint64_t index)
{
    struct stream_entry entry;
    reply_bulk_text(open->context->reply, field);
    if (stream_entry_at(&open->it, index, &entry) && items_may_read(open->context, entry.fields.size)) {
        stream_reply_entry(open->context->reply, &entry, 0);
    } else {
        reply_null(open->context->reply);
    }
}

static void xinfo_stream(struct command_context *context)
{
    const bool has_count = context->arguments_count == 6 && stream_option_is(context, 4, "count", 1);
    int64_t count = FULL_COUNT_DEFAULT;
    OPEN_STREAM(open);
    if (!open_stream_begin_existing(&open, context, &context->arguments[KEY_AT], ERROR_NO_SUCH_KEY)) {
        return;
    }
    if (context->arguments_count == 3) {
        tell_head(&open, 3);
        tell_number(context->reply, "groups", stream_groups(&open.it).count);
        tell_entry(&open, "first-entry", 0);
        tell_entry(&open, "last-entry", open.it.head.length - 1);
    } else if (!stream_option_is(context, 3, "full", 0) || (context->arguments_count > 4 && !has_count)) {
        command_reply_wrong_options(context->reply, &context->arguments[1], "XINFO");
    } else if (!has_count || stream_take_integer(context, 5, ERROR_NOT_AN_INTEGER, &count)) {
        tell_head(&open, 2);
        tell_all(&open, count < 0 ? FULL_COUNT_DEFAULT : count == 0 ? UINT64_MAX : (uint64_t)count);
    }
}

const struct command_subcommand COMMAND_XINFO_SUBCOMMANDS[] = {
    {"consumers", 4, COMMAND_READ, xinfo_consumers, "Describes the consumers of a group.", "key group",
     "nondeterministic_output", "O(M log N) for M consumers"},
    {"groups", 3, COMMAND_READ, xinfo_groups, "Describes the groups of a stream, with their lag.", "key",
     NULL, "O(M log N) for M groups"},
    {"help", 2, COMMAND_LOCAL | COMMAND_LOADING | COMMAND_STALE, command_help, "Prints this help.", "", NULL,
     NULL},
    {"stream", -3, COMMAND_READ, xinfo_stream,
     "Returns a stream's length, IDs, and first and last entries. FULL adds entries and groups.",
     "key [FULL [COUNT count]]", NULL, "O(log N). With FULL, O(M log N) for M items that are returned"},
    {NULL, 0, 0, NULL, NULL, NULL, NULL, NULL},
};
