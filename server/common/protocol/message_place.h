/* message_place.h: where a message or a keyspace event stands in the log. It is the same on all nodes. */
#ifndef MESSAGE_PLACE_H
#define MESSAGE_PLACE_H

#include <stdbool.h>
#include <stdint.h>

enum {
    /* For so long nodes keep messages for a gateway that comes back, and expect it. */
    MESSAGES_KEPT_MS = 15000,
    /* A gateway that needs longer disconnects its subscribers. */
    MESSAGES_RESUME_MS = 10000,
};

struct message_place {
    uint64_t index;  /* of its entry; 0: there is no place */
    uint32_t number; /* among the messages of that entry */
} __attribute__((packed));

struct flight_id {
    uint64_t number;
    uint32_t gateway; /* 0: there is no flight */
} __attribute__((packed));

/* What a gateway has to know to pass on a message of the log once. */
struct message_stamp {
    struct message_place place;
    struct flight_id flight; /* that has published it */
} __attribute__((packed));

static inline bool message_place_is_before(struct message_place one, struct message_place other)
{
    return one.index != other.index ? one.index < other.index : one.number < other.number;
}

static inline struct message_place message_place_after(struct message_place place)
{
    return (struct message_place){place.index, place.number + 1};
}

#endif
