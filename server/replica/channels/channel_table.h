/* channel_table.h: all channels and patterns to which somebody listens: with their subscribers at this node,
 * and with the number of those at each other member. Plain data: it knows no client and no bus.
 *
 * A channel is there as long as it has subscribers anywhere, or is held. A function that takes the last one
 * away frees it.
 */
#ifndef CHANNEL_TABLE_H
#define CHANNEL_TABLE_H

#include "byte_buffer.h"
#include "commands_pubsub.h"
#include "hash_chains.h"

#include <stdbool.h>
#include <stdint.h>
#include <sys/queue.h>

/* The link of a gateway to its node. Zeros: none. */
struct channel_gateway {
    uint32_t id, generation;
};

/* No link has this generation. It stands for subscriptions that have ended, but which the gateway may still
 * make again. They get no messages, are not counted, and are not among `here`. */
enum { CHANNEL_GENERATION_ENDED = 0 };

#define CHANNEL_MEMBER_HERE UINT32_MAX

/* The subscribers of a channel at another member, or behind one gateway. */
struct channel_interest {
    uint32_t member; /* a small number that stands for it. CHANNEL_MEMBER_HERE: these are among `here` */
    uint32_t count;  /* not 0 */
    struct channel_gateway gateway;
};

static inline bool channel_interest_has_ended(const struct channel_interest *interest)
{
    return interest->gateway.id != 0 && interest->gateway.generation == CHANNEL_GENERATION_ENDED;
}

struct channel {
    struct hash_link link;
    TAILQ_ENTRY(channel) of_kind;
    struct subscription **here;
    struct channel_interest *interests;
    uint32_t here_count, here_capacity, interests_count;
    uint32_t holds;
    enum channel_kind kind;
    uint32_t name_size;
    uint8_t name[];
};

struct subscription {
    struct hash_link link;
    LIST_ENTRY(subscription) of_subscriber;
    struct channel *channel;
    struct subscriber *subscriber;
    uint32_t place; /* in channel->here */
    /* When it was made, and up to where the log was known to be committed then. channels.c sets them. */
    uint64_t since_ms, since_index;
};

/* {0}: one without subscriptions. It must not move while it has some. */
struct subscriber {
    LIST_HEAD(, subscription) subscriptions[CHANNEL_KINDS];
    uint32_t counts[CHANNEL_KINDS];
    struct channel_gateway gateway; /* that it is behind, for good */
    struct byte_buffer *ended;      /* may be NULL: see channels_unsubscribe() */
    bool is_apart;                  /* for good: see channels.apart */
};

struct channel_table {
    uint64_t seed;
    struct hash_chains channels, subscriptions;
    TAILQ_HEAD(, channel) of_kind[CHANNEL_KINDS]; /* the oldest first */
    uint32_t here_counts[CHANNEL_KINDS];          /* of channels with subscribers at this node */
    uint64_t here_name_bytes;                     /* ... and of their names */
    uint64_t additions;                           /* how many subscriptions there have been here */
    uint64_t gateway_interests_count;             /* of all channels, here or elsewhere */
};

/* It must not move afterwards. It holds no memory when its last channel is gone. */
void channel_table_init(struct channel_table *table, uint64_t seed);
struct channel *channel_table_find(const struct channel_table *table, enum channel_kind kind,
                                   struct argument name);

/* NULL: it has no such subscription. */
struct subscription *channel_table_find_subscription(const struct channel_table *table,
                                                     const struct subscriber *subscriber,
                                                     enum channel_kind kind, struct argument name);
/* False: it does not get a message on this channel. */
bool channel_table_may_reach(const struct channel_table *table, const struct subscriber *subscriber,
                             enum channel_kind kind, struct argument name);
/* It has no such subscription yet. */
struct subscription *channel_table_subscribe(struct channel_table *table, struct subscriber *subscriber,
                                             enum channel_kind kind, struct argument name);
void channel_table_unsubscribe(struct channel_table *table, struct subscription *subscription);

/* So many subscribers are at that member from now on; it may be 0. */
void channel_table_set_interest(struct channel_table *table, enum channel_kind kind, struct argument name,
                                struct channel_interest interest);
/* Counts one more, or one less, at this node. It frees no channel. */
void channel_table_count_for_gateway(struct channel_table *table, struct channel *channel,
                                     struct channel_gateway gateway, bool adds);
/* It has none any more. Walks all channels. */
void channel_table_forget_member(struct channel_table *table, uint32_t member);

/* A channel that is held stays, and keeps its place among those of its kind. */
static inline void channel_hold(struct channel *channel)
{
    channel->holds++;
}
void channel_table_release(struct channel_table *table, struct channel *channel);

static inline struct argument channel_name(const struct channel *channel)
{
    return (struct argument){.bytes = channel->name, .size = channel->name_size};
}

/* Those at this node that are behind this gateway, or behind none. */
uint32_t channel_count_here(const struct channel *channel, struct channel_gateway gateway);
/* Adds to *steps how much work it was: see glob_match_counted(). */
bool channel_matches(struct argument pattern, struct argument name, uint64_t *steps);

#endif
