/* delivery.c: see delivery.h.
 *
 * A subscriber costs the same for one message as for many. So messages of one channel that follow each other
 * are handed out as one *run*. Not if a pattern matches too: who has both must get them in their order.
 */
#include "delivery.h"

#include "allocate.h"
#include "gateway_frames.h"
#include "minimum.h"
#include "storage_hash.h"

#include <stdlib.h>
#include <string.h>

enum {
    RUN_BYTES_MAX = 64 * 1024,
    QUEUE_KEEP_BYTES = 256 * 1024,
    STEPS_OF_MESSAGE = 32,
    STEPS_OF_SUBSCRIBER = 16,
    BYTES_PER_STEP = 4,
};

/* In the queue, before channel and text. In `held`, the index that it waits for stands before that. */
struct head {
    uint16_t kind, source;
    uint32_t channel_size, text_size;
    uint64_t number; /* `index` of struct handout; of a gap `missed_ms`; of a kept one its round */
    struct message_stamp stamp;
} __attribute__((packed));

static void write_message(struct byte_buffer *out, const struct published *message,
                          enum delivery_source source, uint64_t number, struct message_stamp stamp)
{
    const struct head head = {(uint16_t)message->kind,      (uint16_t)source, (uint32_t)message->channel.size,
                              (uint32_t)message->text.size, number,           stamp};
    (void)byte_buffer_reserve(out, sizeof head + head.channel_size + head.text_size);
    byte_buffer_append(out, &head, sizeof head);
    byte_buffer_append(out, message->channel.bytes, message->channel.size);
    byte_buffer_append(out, message->text.bytes, message->text.size);
}

static struct head read_head(const uint8_t *bytes)
{
    struct head head;
    memcpy(&head, bytes, sizeof head);
    return head;
}

/* Returns its size in the queue. */
static size_t read_message(const uint8_t *bytes, struct published *message)
{
    const struct head head = read_head(bytes);
    *message = (struct published){
        .kind = (enum channel_kind)head.kind,
        .channel = {bytes + sizeof head, head.channel_size},
        .text = {bytes + sizeof head + head.channel_size, head.text_size},
    };
    return sizeof head + head.channel_size + head.text_size;
}

/* ---- the order of bus and log -------------------------------------------------------------------- */

/* Where the next message from the bus belongs. */
static struct byte_buffer *make_place(struct delivery *delivery)
{
    if (!delivery_awaits_entry(delivery)) {
        delivery->added++;
        return &delivery->queue;
    }
    byte_buffer_append(&delivery->held, &delivery->awaited_index, sizeof delivery->awaited_index);
    return &delivery->held;
}

void delivery_add(struct delivery *delivery, const struct published *message)
{
    write_message(make_place(delivery), message, FROM_BUS, UINT64_MAX, (struct message_stamp){0});
}

void delivery_add_gap(struct delivery *delivery, const struct published *message, uint64_t missed_ms,
                      enum delivery_source source)
{
    write_message(make_place(delivery), message, source, missed_ms, (struct message_stamp){0});
}

static void count_logged(struct delivery *delivery, const struct published *message,
                         struct message_place next)
{
    if (delivery->logged_count++ == 0) {
        delivery->place = next;
    }
    delivery->logged_bytes += sizeof(struct head) + message->channel.size + message->text.size;
    delivery->added++;
}

void delivery_add_logged(struct delivery *delivery, const struct published *message, uint64_t index,
                         struct message_stamp stamp)
{
    write_message(&delivery->queue, message, FROM_LOG, index, stamp);
    count_logged(delivery, message, stamp.place);
}

void delivery_add_kept(struct delivery *delivery, const struct kept_message *kept, uint64_t round,
                       struct message_place next)
{
    write_message(&delivery->queue, &kept->message, kept->lacks_text ? FROM_KEPT_GAP : FROM_KEPT, round,
                  kept->stamp);
    count_logged(delivery, &kept->message, next);
}

static void let_go(struct delivery *delivery, uint64_t index)
{
    struct byte_buffer *held = &delivery->held;
    while (byte_buffer_size(held) > 0) {
        uint64_t awaited;
        struct published message;
        memcpy(&awaited, byte_buffer_front(held), sizeof awaited);
        if (awaited > index) {
            return;
        }
        const uint8_t *bytes = byte_buffer_front(held) + sizeof awaited;
        const size_t size = read_message(bytes, &message);
        byte_buffer_append(&delivery->queue, bytes, size);
        delivery->added++;
        byte_buffer_consume(held, sizeof awaited + size);
        byte_buffer_trim(held, QUEUE_KEEP_BYTES);
    }
}

void delivery_note_applied(struct delivery *delivery, uint64_t index)
{
    delivery->applied_index = index;
    let_go(delivery, index);
}

void delivery_wait_at_most(struct delivery *delivery, uint64_t index)
{
    struct byte_buffer *held = &delivery->held;
    delivery->awaited_index = min_u64(delivery->awaited_index, index);
    for (size_t at = held->start; at < held->end;) {
        uint64_t awaited;
        struct published message;
        memcpy(&awaited, held->bytes + at, sizeof awaited);
        awaited = min_u64(awaited, index);
        memcpy(held->bytes + at, &awaited, sizeof awaited);
        at += sizeof awaited + read_message(held->bytes + at + sizeof awaited, &message);
    }
    let_go(delivery, delivery->applied_index);
}

void delivery_stop_waiting(struct delivery *delivery)
{
    delivery->awaited_index = 0;
    let_go(delivery, UINT64_MAX);
}

/* ---- who gets the first message ------------------------------------------------------------------ */

bool delivery_have_same_channel(const struct published *one, const struct published *other)
{
    return one->kind == other->kind && one->channel.size == other->channel.size &&
           memcmp(one->channel.bytes, other->channel.bytes, one->channel.size) == 0;
}

static void add_target(struct delivery *delivery, struct channel *channel)
{
    if (delivery->targets_count == delivery->targets_capacity) {
        delivery->targets_capacity = 2 * delivery->targets_capacity + 1;
        delivery->targets =
            allocate_resized(delivery->targets, delivery->targets_capacity, sizeof(struct channel *));
    }
    delivery->targets[delivery->targets_count++] = channel;
    channel_hold(channel);
}

static void set_next_pattern(struct delivery *delivery, struct channel_table *table, struct channel *pattern)
{
    if (pattern != NULL) {
        channel_hold(pattern);
    }
    if (delivery->next_pattern != NULL) {
        channel_table_release(table, delivery->next_pattern);
    }
    delivery->next_pattern = pattern;
}

static void drop_targets(struct delivery *delivery, struct channel_table *table)
{
    while (delivery->targets_count > 0) {
        channel_table_release(table, delivery->targets[--delivery->targets_count]);
    }
    set_next_pattern(delivery, table, NULL);
    delivery->state = DELIVERY_UNMATCHED;
}

static void begin_matching(struct delivery *delivery, struct channel_table *table,
                           const struct published *message)
{
    struct channel *channel = channel_table_find(table, message->kind, message->channel);
    if (channel != NULL && channel->here_count > 0) {
        add_target(delivery, channel);
    }
    if (message->kind == CHANNEL_PLAIN && table->here_counts[CHANNEL_PATTERN] > 0) {
        set_next_pattern(delivery, table, TAILQ_FIRST(&table->of_kind[CHANNEL_PATTERN]));
    }
    delivery->additions = table->additions;
    delivery->state = DELIVERY_MATCHING;
}

static void go_on_matching(struct delivery *delivery, struct channel_table *table, struct argument name,
                           uint64_t work_max)
{
    struct channel *pattern = delivery->next_pattern;
    for (; pattern != NULL && delivery->work < work_max; pattern = TAILQ_NEXT(pattern, of_kind)) {
        delivery->work++;
        if (pattern->here_count > 0 && channel_matches(channel_name(pattern), name, &delivery->work)) {
            add_target(delivery, pattern);
        }
    }
    set_next_pattern(delivery, table, pattern);
    delivery->state = pattern == NULL ? DELIVERY_MATCHED : DELIVERY_MATCHING;
}

/* ---- runs ---------------------------------------------------------------------------------------- */

static void begin_run(struct delivery *delivery, const struct channel_table *table)
{
    const uint8_t *front = byte_buffer_front(&delivery->queue);
    struct published first, next;
    size_t bytes = read_message(front, &first);
    uint32_t count = 1;
    /* A pattern is written out with each message. */
    const size_t extra = delivery->targets_count == 1 ? delivery->targets[0]->name_size : 0;
    const struct head head = read_head(front);
    const bool may_go_on = delivery->targets_count <= 1 && delivery->additions == table->additions &&
                           !delivery_is_gap(head.source);
    delivery->run.last = head.stamp.place;
    while (may_go_on && bytes < byte_buffer_size(&delivery->queue)) {
        const size_t size = read_message(front + bytes, &next);
        const struct head other = read_head(front + bytes);
        if (bytes + size + count * extra > RUN_BYTES_MAX || !delivery_have_same_channel(&first, &next) ||
            other.source != head.source || other.number != head.number) {
            break;
        }
        bytes += size;
        count++;
        delivery->run.last = other.stamp.place;
    }
    delivery->run.count = count;
    delivery->run.bytes = bytes;
    delivery->next_target = 0;
    delivery->work += (uint64_t)count * STEPS_OF_MESSAGE;
}

static void end_run(struct delivery *delivery, struct channel_table *table)
{
    const uint8_t *front = byte_buffer_front(&delivery->queue);
    struct published first, next;
    bool keeps_targets =
        delivery->run.bytes < byte_buffer_size(&delivery->queue) && delivery->additions == table->additions;
    if (keeps_targets) {
        (void)read_message(front, &first);
        (void)read_message(front + delivery->run.bytes, &next);
        keeps_targets = delivery_have_same_channel(&first, &next);
    }
    if (!keeps_targets) {
        drop_targets(delivery, table);
    }
    if (read_head(front).source == FROM_LOG) {
        delivery->place = message_place_after(delivery->run.last);
    }
    if (read_head(front).source >= FROM_LOG) {
        delivery->logged_count -= delivery->run.count;
        delivery->logged_bytes -= delivery->run.bytes;
    }
    byte_buffer_consume(&delivery->queue, delivery->run.bytes);
    byte_buffer_trim(&delivery->queue, QUEUE_KEEP_BYTES);
    delivery->handed += delivery->run.count;
    delivery->run.count = 0;
}

bool delivery_next(struct delivery *delivery, struct channel_table *table, uint64_t work_max,
                   struct handout *handout)
{
    for (;;) {
        if (delivery->run.count > 0 && delivery->next_target == delivery->targets_count) {
            end_run(delivery, table);
        }
        if (delivery_is_empty(delivery) || delivery->work >= work_max) {
            return false;
        }
        struct published first;
        (void)read_message(byte_buffer_front(&delivery->queue), &first);
        if (delivery->state == DELIVERY_UNMATCHED) {
            begin_matching(delivery, table, &first);
        } else if (delivery->state == DELIVERY_MATCHING) {
            go_on_matching(delivery, table, first.channel, work_max);
        } else if (delivery->run.count == 0) {
            begin_run(delivery, table);
        } else {
            const struct head head = read_head(byte_buffer_front(&delivery->queue));
            *handout = (struct handout){.to = delivery->targets[delivery->next_target++],
                                        .channel = first.channel,
                                        .messages = byte_buffer_front(&delivery->queue),
                                        .count = delivery->run.count,
                                        .index = head.source == FROM_LOG ? head.number : UINT64_MAX,
                                        .source = (enum delivery_source)head.source,
                                        .serial = delivery->handed,
                                        .last = delivery->run.last,
                                        .missed_ms = delivery_is_gap(head.source) ? head.number : 0};
            delivery->work += (uint64_t)handout->to->here_count * STEPS_OF_SUBSCRIBER +
                              delivery->run.bytes / BYTES_PER_STEP;
            return true;
        }
    }
}

void delivery_deinit(struct delivery *delivery, struct channel_table *table)
{
    drop_targets(delivery, table);
    free(delivery->targets);
    byte_buffer_deinit(&delivery->queue);
    byte_buffer_deinit(&delivery->held);
}

/* ---- as subscribers get it ----------------------------------------------------------------------- */

void delivery_write_message(const struct published *message, const struct channel *pattern,
                            struct reply *reply)
{
    reply_push(reply, pattern != NULL ? 4 : 3);
    if (pattern != NULL) {
        reply_bulk_text(reply, "pmessage");
        reply_bulk(reply, pattern->name, pattern->name_size);
    } else {
        reply_bulk_text(reply, message->kind == CHANNEL_SHARD ? "smessage" : "message");
    }
    reply_bulk(reply, message->channel.bytes, message->channel.size);
    reply_bulk(reply, message->text.bytes, message->text.size);
}

void delivery_write(const struct handout *handout, bool with_places, struct reply *reply)
{
    const struct channel *to = handout->to;
    const uint32_t subscription =
        with_places ? (uint32_t)storage_hash_key(to->kind, to->name, to->name_size) | 1 : 0;
    const uint8_t *at = handout->messages;
    for (uint32_t i = 0; i < handout->count; i++) {
        struct published message;
        if (with_places) {
            frame_write_place(reply->out, (struct place_note){read_head(at).stamp, subscription});
        }
        at += read_message(at, &message);
        delivery_write_message(&message, to->kind == CHANNEL_PATTERN ? to : NULL, reply);
    }
}
