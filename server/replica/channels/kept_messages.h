/* kept_messages.h: the last messages and keyspace events of the log, for the subscribers of a gateway that
 * changes its node. Plain data.
 */
#ifndef KEPT_MESSAGES_H
#define KEPT_MESSAGES_H

#include "delivery.h"

struct kept_messages {
    struct byte_buffer bytes;
    struct message_place first; /* none is missing from here on */
    uint64_t due_ms;            /* when old ones are dropped next */
};

/* Drops all. The next one has this place, or a later one. */
void kept_messages_restart(struct kept_messages *kept, struct message_place first);
/* Copies it. The oldest ones make room. */
void kept_messages_add(struct kept_messages *kept, const struct published *message,
                       struct message_stamp stamp, uint64_t now_ms, size_t bytes_max);
void kept_messages_drop_old(struct kept_messages *kept, uint64_t now_ms);
uint64_t kept_messages_deadline_ms(const struct kept_messages *kept);
/* Begin with *at = 0. False: there are no more. */
bool kept_messages_next(const struct kept_messages *kept, size_t *at, struct kept_message *next);

#endif
