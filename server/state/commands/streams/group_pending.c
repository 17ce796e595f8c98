/* group_pending.c: XPENDING. */
#include "item_limits.h"
#include "stream_replies.h"
#include "stream_rows.h"
#include "stream_words.h"

struct query {
    struct stream_id from, to;
    uint64_t count, idle_ms_min;
    const struct argument *consumer; /* NULL: all */
};

static bool take_query(struct command_context *context, struct query *query)
{
    const uint32_t count = context->arguments_count;
    const bool has_idle = stream_option_is(context, 3, "idle", 1);
    const uint32_t at = has_idle ? 5 : 3;
    if (count < 6 || count > 9) {
        return stream_refuse(context, ERROR_SYNTAX);
    }
    query->consumer = at + 3 < count ? &context->arguments[at + 3] : NULL;
    return (!has_idle || stream_take_amount(context, 4, ERROR_NOT_AN_INTEGER, &query->idle_ms_min)) &&
           (at + 2 < count || stream_refuse(context, ERROR_SYNTAX)) &&
           stream_take_amount(context, at + 2, ERROR_NOT_AN_INTEGER, &query->count) &&
           stream_take_start(context, at, &query->from) && stream_take_end(context, at + 1, &query->to);
}

static void reply_owners(struct open_stream *open, const struct stream_group *group)
{
    struct reply *reply = open->context->reply;
    struct stream_range left = stream_consumers(&open->it, group);
    struct stream_consumer consumer;
    const size_t begin = reply_mark(reply);
    size_t owners_count = 0;
    while (items_may_look_up(open->context, 1) && stream_next_consumer(&open->it, &left, &consumer)) {
        const uint64_t count = stream_pendings(&open->it, group, consumer.number).count;
        if (count > 0) {
            reply_array(reply, 2);
            stream_reply_name(open->context, consumer.name);
            reply_unsigned_text(reply, count);
            owners_count++;
        }
    }
    reply_insert(reply, begin, reply_array, owners_count);
}

static void reply_summary(struct open_stream *open, const struct stream_group *group)
{
    struct reply *reply = open->context->reply;
    const struct stream_range all = stream_pendings(&open->it, group, STREAM_ANY_OWNER);
    struct stream_pending first, last;
    reply_array(reply, 4);
    reply_integer(reply, (int64_t)all.count);
    if (all.count > 0 && stream_pending_at(&open->it, STREAM_ANY_OWNER, all.first, &first) &&
        stream_pending_at(&open->it, STREAM_ANY_OWNER, all.first + all.count - 1, &last)) {
        stream_reply_id(reply, first.id);
        stream_reply_id(reply, last.id);
        reply_owners(open, group);
    } else {
        reply_null(reply);
        reply_null(reply);
        reply_null_array(reply);
    }
}

static void reply_query(struct open_stream *open, const struct stream_group *group, struct query query)
{
    struct stream *stream = &open->it;
    struct reply *reply = open->context->reply;
    struct stream_consumer owner = {.number = STREAM_ANY_OWNER};
    struct stream_pending pending;
    struct stream_range range = {0};
    if (query.consumer == NULL || stream_find_consumer(stream, group, *query.consumer, &owner)) {
        range = stream_pendings_between(stream, group, owner.number, query.from, query.to);
    }
    const uint64_t now_ms = stream_now_ms(open->context);
    if (query.idle_ms_min > 0) { /* mostly few are, and the search ends with the last of them */
        query.count =
            min_u64(query.count, stream_idle_pendings(stream, group, query.idle_ms_min, now_ms).count +
                                     stream_count_aside(stream, group));
    }
    const size_t begin = reply_mark(reply);
    size_t count = 0;
    for (uint64_t i = 0; i < range.count && count < query.count && items_may_look_up(open->context, 1) &&
                         stream_pending_at(stream, owner.number, range.first + i, &pending);
         i++) {
        if (stream_pending_idle_ms(&pending, now_ms) >= query.idle_ms_min) {
            reply_array(reply, 4);
            stream_reply_id(reply, pending.id);
            stream_reply_name(open->context, stream_pending_consumer(stream, group, &pending));
            reply_integer(reply, stream_pending_has_consumer(&pending)
                                     ? (int64_t)stream_pending_idle_ms(&pending, now_ms)
                                     : -1);
            reply_integer(reply, (int64_t)pending.deliveries_count);
            count++;
        }
    }
    reply_insert(reply, begin, reply_array, count);
}

void command_xpending(struct command_context *context)
{
    const bool has_query = context->arguments_count > 3;
    struct query query = {0};
    struct stream_group group;
    if (has_query && !take_query(context, &query)) {
        return;
    }
    OPEN_STREAM(open);
    if (!open_stream_begin(&open, context, &context->arguments[1]) ||
        !open_stream_find_group(&open, context->arguments[2], NO_KEY_OR_GROUP, &group)) {
        return;
    }
    if (has_query) {
        reply_query(&open, &group, query);
    } else {
        reply_summary(&open, &group);
    }
}
