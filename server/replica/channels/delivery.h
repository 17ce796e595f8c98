/* delivery.h: messages that wait to be handed to the subscribers of this node, and who gets each.
 *
 * Messages come at any time, also in the middle of a command, and are handed out between commands, in their
 * order. That has a budget for each turn: neither many subscribers nor slow patterns hold up the loop.
 *
 * They come by the bus and by the log. A member that has answered for the messages of an entry says so, and
 * this node may not have applied that entry yet. Until it has, what comes by the bus is *held*.
 */
#ifndef DELIVERY_H
#define DELIVERY_H

#include "byte_buffer.h"
#include "channel_table.h"
#include "message_place.h"

#include <stdbool.h>
#include <stdint.h>

struct published {
    enum channel_kind kind; /* not CHANNEL_PATTERN */
    struct argument channel, text;
};

struct kept_message {
    struct published message;
    struct message_stamp stamp;
    bool lacks_text; /* it was too large */
};

enum delivery_source {
    FROM_BUS,
    FROM_GAP,         /* there is no message: one is missing, which was published at `missed_ms` */
    FROM_GAP_AT_NODE, /* the same, but not for subscribers behind gateways */
    FROM_LOG,
    FROM_KEPT,     /* of the log too, for subscribers who resume (kept_messages.h) */
    FROM_KEPT_GAP, /* the same, without its text */
};

/* Messages of one channel that follow each other, for all who have subscribed here to `to`. */
struct handout {
    const struct channel *to; /* their channel, or a pattern */
    struct argument channel;
    const uint8_t *messages;
    uint32_t count;
    uint64_t index; /* of the entry that they come from; UINT64_MAX: they are for all subscriptions */
    enum delivery_source source;
    uint64_t serial;           /* so many were handed out before the first one */
    struct message_place last; /* of the last one, if they are of the log */
    uint64_t missed_ms;
};

struct delivery {
    struct byte_buffer held;
    uint64_t applied_index, awaited_index; /* messages are held while the first is lower */
    struct byte_buffer queue;
    uint64_t added, handed;              /* messages, since the start */
    uint64_t logged_count, logged_bytes; /* of those in the queue that have come from entries */
    struct message_place place;          /* while there are such: all earlier ones are handed out */
    uint64_t work;                       /* in this turn, in steps of glob.h */
    /* To whom the first message goes. They are held, and serve the next ones of its channel too. */
    struct channel **targets;
    uint32_t targets_count, targets_capacity, next_target;
    enum { DELIVERY_UNMATCHED, DELIVERY_MATCHING, DELIVERY_MATCHED } state;
    struct channel *next_pattern; /* DELIVERY_MATCHING; held */
    uint64_t additions;           /* of the table, when matching began */
    struct {
        uint32_t count;
        size_t bytes;
        struct message_place last;
    } run; /* of the queue's front, that is being handed out */
};

void delivery_deinit(struct delivery *delivery, struct channel_table *table);
/* These three copy. */
void delivery_add(struct delivery *delivery, const struct published *message);
void delivery_add_gap(struct delivery *delivery, const struct published *message, uint64_t missed_ms,
                      enum delivery_source source);
/* From the entry that is being applied: it is never held. `index`: as in struct handout. */
void delivery_add_logged(struct delivery *delivery, const struct published *message, uint64_t index,
                         struct message_stamp stamp);
/* One that was handed out before. All that are added together have the same `round`. `next`: the place of
 * the next new one. */
void delivery_add_kept(struct delivery *delivery, const struct kept_message *kept, uint64_t round,
                       struct message_place next);
/* Releases what was held for this entry, or for an earlier one. */
void delivery_note_applied(struct delivery *delivery, uint64_t index);
/* Releases all that is held. */
void delivery_stop_waiting(struct delivery *delivery);
/* No later entry is awaited any more. */
void delivery_wait_at_most(struct delivery *delivery, uint64_t index);
/* False: there are no more, or delivery->work has reached `work_max`. Else the caller hands *handout out now:
 * it is valid until any other call. */
bool delivery_next(struct delivery *delivery, struct channel_table *table, uint64_t work_max,
                   struct handout *handout);
/* As subscribers with this protocol get it. `with_places`: each one behind a NOTE_PLACE, for a gateway. */
void delivery_write(const struct handout *handout, bool with_places, struct reply *reply);
/* The same for one message. `pattern`: NULL for a subscriber of the channel itself. */
void delivery_write_message(const struct published *message, const struct channel *pattern,
                            struct reply *reply);

bool delivery_have_same_channel(const struct published *one, const struct published *other);

static inline bool delivery_is_gap(enum delivery_source source)
{
    return source == FROM_GAP || source == FROM_GAP_AT_NODE;
}

static inline bool delivery_awaits_entry(const struct delivery *delivery)
{
    return delivery->awaited_index > delivery->applied_index;
}

static inline size_t delivery_bytes(const struct delivery *delivery)
{
    return byte_buffer_size(&delivery->queue) + byte_buffer_size(&delivery->held);
}

/* Those that publishers wait for. */
static inline size_t delivery_bus_bytes(const struct delivery *delivery)
{
    return delivery_bytes(delivery) - delivery->logged_bytes;
}

/* What is held does not count. */
static inline bool delivery_is_empty(const struct delivery *delivery)
{
    return delivery->handed == delivery->added;
}

#endif
