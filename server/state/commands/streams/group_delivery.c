/* group_delivery.c: see group_delivery.h. */
#include "group_delivery.h"

#include "minimum.h"
#include "stream_rows.h"

struct delivery {
    struct open_stream *open;
    const struct stream_read *read;
    struct stream_budget *budget;
    struct stream_group group;
    struct stream_consumer consumer;
    uint64_t now_ms, count;
    bool has_changed;
};

static bool wants_more(const struct delivery *delivery)
{
    open_key_maybe_pause(&delivery->open->key);
    return delivery->count < delivery->read->count && stream_budget_is_left(delivery->budget);
}

/* `before`: as CLAIM tells of it; NULL: it does not. */
static void reply_entry(struct delivery *delivery, const struct stream_entry *entry,
                        const struct stream_pending *before)
{
    struct reply *reply = delivery->open->context->reply;
    const bool tells = before != NULL && delivery->read->wish.claim_idle_ms != STREAM_CLAIMS_NOTHING;
    stream_budget_spend(delivery->budget, entry);
    stream_reply_entry(reply, entry, tells ? 2 : 0);
    if (tells) { /* in Redis, a released entry is idle since 1970 */
        reply_integer(reply,
                      (int64_t)(stream_pending_has_consumer(before)
                                    ? stream_pending_idle_ms(before, delivery->now_ms)
                                    : stream_wall_clock_ms(delivery->open->context, delivery->now_ms)));
        reply_integer(reply, (int64_t)before->deliveries_count);
    }
    delivery->count++;
    delivery->has_changed = true;
}

static void make_pending(struct delivery *delivery, const struct stream_pending *before)
{
    const struct stream_pending pending = {before->id, delivery->consumer.number, delivery->now_ms,
                                           before->deliveries_count + 1};
    stream_put_pending(&delivery->open->it, &delivery->group, &pending);
}

static void deliver_history(struct delivery *delivery, struct stream_id behind)
{
    struct stream *stream = &delivery->open->it;
    struct stream_pending pending = {.id = behind};
    struct stream_entry entry;
    while (wants_more(delivery) && stream_id_increase(&pending.id) &&
           stream_next_pending(stream, &delivery->group, delivery->consumer.number, pending.id, &pending)) {
        const bool is_there = stream_find_entry(stream, pending.id, &entry);
        reply_entry(delivery, &entry, NULL);
        if (is_there) {
            make_pending(delivery, &pending);
        }
    }
}

static void deliver_first_time(struct delivery *delivery, const struct stream_entry *entry)
{
    const struct stream_pending before = {entry->id, delivery->consumer.number, delivery->now_ms, 0};
    reply_entry(delivery, entry, &before);
    if (!delivery->read->needs_no_ack) {
        make_pending(delivery, &before);
        delivery->consumer.active_ms = delivery->now_ms;
    }
}

static void deliver_again(struct delivery *delivery, const struct stream_pending *pending)
{
    struct stream *stream = &delivery->open->it;
    struct stream_entry entry;
    if (pending->owner == STREAM_RETURNED) {
        delivery->has_changed |= stream_remove_pending(stream, &delivery->group, pending->id);
    }
    if (!stream_find_entry(stream, pending->id, &entry)) {
        stream_set_pending_aside(stream, &delivery->group, pending->id);
    } else if (pending->owner == STREAM_RETURNED) {
        deliver_first_time(delivery, &entry);
    } else {
        reply_entry(delivery, &entry, pending);
        make_pending(delivery, pending);
        delivery->consumer.active_ms = delivery->now_ms;
    }
}

/* It chooses first, because with CLAIM 0 an entry that it has just delivered is idle again. Of the pending
 * entries whose entries are gone, it sets only so many aside at a time. */
static void deliver_idle(struct delivery *delivery)
{
    struct stream *stream = &delivery->open->it;
    const uint64_t idle_ms = delivery->read->wish.claim_idle_ms;
    struct stream_range range = stream_idle_pendings(stream, &delivery->group, idle_ms, delivery->now_ms);
    struct byte_buffer chosen = {0};
    struct stream_pending pending;
    if (!stream_work_is_whole(delivery->open->context)) {
        range.count = min_u64(range.count, STREAM_BUDGET.entries);
    }
    for (uint64_t i = 0, found = 0;
         i < range.count && found < delivery->read->count && wants_more(delivery) &&
         stream_idle_pending_at(stream, range.first + i, &pending);
         i++) {
        const bool is_there = stream_find_entry(stream, pending.id, &(struct stream_entry){0});
        if (is_there || i - found < STREAM_BUDGET.entries) {
            byte_buffer_append(&chosen, &pending, sizeof pending);
        }
        found += is_there;
    }
    for (size_t at = 0; at < byte_buffer_size(&chosen) && wants_more(delivery); at += sizeof pending) {
        memcpy(&pending, byte_buffer_front(&chosen) + at, sizeof pending);
        deliver_again(delivery, &pending);
    }
    byte_buffer_deinit(&chosen);
}

static void deliver_returned(struct delivery *delivery)
{
    struct stream_group *group = &delivery->group;
    struct stream_pending pending;
    while (group->has_returned && wants_more(delivery)) {
        group->has_returned =
            stream_next_pending(&delivery->open->it, group, STREAM_RETURNED, STREAM_ID_MIN, &pending);
        if (group->has_returned) {
            deliver_again(delivery, &pending);
        }
    }
}

static void deliver_new(struct delivery *delivery)
{
    struct stream *stream = &delivery->open->it;
    struct stream_entry entry;
    for (uint64_t index = stream->head.length - stream_entries_behind(stream, delivery->group.last_id).count;
         wants_more(delivery) && stream_entry_at(stream, index, &entry); index++) {
        stream_group_advance(stream, &delivery->group, entry.id, index == 0);
        deliver_first_time(delivery, &entry);
    }
}

uint64_t group_delivery_run(struct open_stream *open, const struct stream_read *read, struct stream_id id,
                            struct stream_budget *budget)
{
    struct delivery delivery = {
        .open = open, .read = read, .budget = budget, .now_ms = open->context->log_time_ms};
    if (!stream_find_group(&open->it, read->wish.group, &delivery.group)) {
        return 0; /* it is damaged */
    }
    delivery.has_changed =
        open_stream_see_consumer(open, &delivery.group, read->consumer, &delivery.consumer);
    if (stream_id_is(id, STREAM_ID_MAX)) {
        if (read->wish.claim_idle_ms != STREAM_CLAIMS_NOTHING) {
            deliver_idle(&delivery);
        }
        deliver_returned(&delivery);
        deliver_new(&delivery);
        stream_put_group(&open->it, &delivery.group);
    } else {
        deliver_history(&delivery, id);
    }
    stream_put_consumer(&open->it, &delivery.group, &delivery.consumer);
    open_stream_save(open, delivery.has_changed ? STREAM_PENDING_CHANGED : STREAM_TOUCHED, NULL);
    return delivery.count;
}

bool group_delivery_has_gap(struct stream *stream, const struct stream_group *group,
                            const struct stream_wish *wish)
{
    const uint64_t owner = wish->claim_idle_ms == STREAM_CLAIMS_NOTHING ? STREAM_RETURNED : STREAM_ANY_OWNER;
    struct stream_pending lowest;
    return stream_has_gap_behind(stream, group->last_id) ||
           (stream->head.is_feed && stream_next_pending(stream, group, owner, STREAM_ID_MIN, &lowest) &&
            !stream_find_entry(stream, lowest.id, &(struct stream_entry){0}));
}

bool group_delivery_is_due(const struct command_context *cause, uint8_t database, const struct argument *key,
                           const struct stream_wish *wish)
{
    const struct command_call call = {.command = command_by_opcode(COMMAND_OPCODE_READ_TRANSACTION),
                                      .database = database};
    struct command_context look = command_call_caused_by(cause, &call, NULL);
    struct stream_group group;
    OPEN_STREAM(open);
    return !open_stream_begin(&open, &look, key) || !stream_find_group(&open.it, wish->group, &group) ||
           stream_group_lag(&open.it, &group) > 0 || group_delivery_has_gap(&open.it, &group, wish) ||
           (wish->claim_idle_ms != STREAM_CLAIMS_NOTHING &&
            stream_idle_pendings(&open.it, &group, wish->claim_idle_ms, look.log_time_ms).count > 0);
}

bool group_delivery_has_consumer(const struct command_context *cause, uint8_t database,
                                 const struct argument *key, const struct stream_read *read)
{
    const struct command_call call = {.command = command_by_opcode(COMMAND_OPCODE_READ_TRANSACTION),
                                      .database = database};
    struct command_context look = command_call_caused_by(cause, &call, NULL);
    struct stream_group group;
    OPEN_STREAM(open);
    return open_stream_begin(&open, &look, key) && stream_find_group(&open.it, read->wish.group, &group) &&
           stream_find_consumer(&open.it, &group, read->consumer, &(struct stream_consumer){0});
}

void group_delivery_note_seen(const struct command_context *cause, uint8_t database,
                              const struct argument *key, const struct stream_read *read)
{
    const struct command_call call = {.command = command_by_opcode(OPCODE_xreadgroup), .database = database};
    struct command_context write = command_call_caused_by(cause, &call, &(struct reply){.protocol = 2});
    struct stream_group group;
    struct stream_consumer consumer;
    OPEN_STREAM(open);
    if (open_stream_begin(&open, &write, key) && stream_find_group(&open.it, read->wish.group, &group) &&
        stream_find_consumer(&open.it, &group, read->consumer, &consumer)) {
        consumer.seen_ms = write.log_time_ms;
        stream_put_consumer(&open.it, &group, &consumer);
        open_stream_save(&open, STREAM_TOUCHED, NULL);
    }
}

bool group_delivery_undo(struct stream *stream, struct stream_group *group, const struct stream_read *read,
                         struct stream_id id)
{
    struct stream_pending pending;
    const bool is_untouched =
        stream_find_pending(stream, group, id, &pending)
            ? !read->needs_no_ack && pending.deliveries_count == 1 && stream_pending_has_consumer(&pending) &&
                  argument_compare(stream_pending_consumer(stream, group, &pending), read->consumer) == 0
            : read->needs_no_ack && (stream->head.is_feed /* it has to tell of the gap */ ||
                                     stream_find_entry(stream, id, &(struct stream_entry){0}));
    if (!is_untouched || stream_id_is_below(group->last_id, id)) {
        return false;
    }
    stream_put_pending(stream, group, &(struct stream_pending){.id = id, .owner = STREAM_RETURNED});
    group->has_returned = true;
    return true;
}
