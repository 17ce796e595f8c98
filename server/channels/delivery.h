/* delivery.h: messages that wait to be handed to the subscribers of this node, and who gets each.
 *
 * Messages come at any time, also in the middle of a command, and are handed out between commands, in their
 * order. That has a budget for each turn: neither many subscribers nor slow patterns hold up the loop.
 */
#ifndef DELIVERY_H
#define DELIVERY_H

#include "byte_buffer.h"
#include "channel_table.h"

#include <stdbool.h>
#include <stdint.h>

struct published {
    enum channel_kind kind; /* not CHANNEL_PATTERN */
    struct argument channel, text;
};

/* Messages of one channel that follow each other, for all who have subscribed here to `to`. */
struct handout {
    const struct channel *to; /* their channel, or a pattern */
    const uint8_t *messages;
    uint32_t count;
};

struct delivery {
    struct byte_buffer queue;
    uint64_t added, handed; /* messages, since the start */
    uint64_t work;          /* in this turn, in steps of glob.h */
    /* To whom the first message goes. They are held, and serve the next ones of its channel too. */
    struct channel **targets;
    uint32_t targets_count, targets_capacity, next_target;
    enum { DELIVERY_UNMATCHED, DELIVERY_MATCHING, DELIVERY_MATCHED } state;
    struct channel *next_pattern; /* DELIVERY_MATCHING; held */
    uint64_t additions;           /* of the table, when matching began */
    struct {
        uint32_t count;
        size_t bytes;
    } run; /* of the queue's front, that is being handed out */
};

void delivery_deinit(struct delivery *delivery, struct channel_table *table);
/* Copies. */
void delivery_add(struct delivery *delivery, const struct published *message);
/* False: there are no more, or delivery->work has reached `work_max`. Else the caller hands *handout out now:
 * it is valid until any other call. */
bool delivery_next(struct delivery *delivery, struct channel_table *table, uint64_t work_max,
                   struct handout *handout);
/* As subscribers with this protocol get it. */
void delivery_write(const struct handout *handout, struct reply *reply);
/* The same for one message. `pattern`: NULL for a subscriber of the channel itself. */
void delivery_write_message(const struct published *message, const struct channel *pattern,
                            struct reply *reply);

static inline bool delivery_is_empty(const struct delivery *delivery)
{
    return delivery->handed == delivery->added;
}

#endif
