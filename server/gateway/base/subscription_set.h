/* subscription_set.h: what a connection has subscribed to, so that it can subscribe again at another node. */
#ifndef SUBSCRIPTION_SET_H
#define SUBSCRIPTION_SET_H

#include "command_call.h"
#include "commands_pubsub.h"
#include "hash_chains.h"

#include <sys/queue.h>

/* {0} is empty. */
struct subscription_set {
    struct hash_chains by_name;
    LIST_HEAD(, kept_subscription) of_kind[CHANNEL_KINDS];
    size_t bytes;
};

/* SUBSCRIBE, UNSUBSCRIBE or one of their like has succeeded. */
void subscription_set_follow(struct subscription_set *set, const struct command_call *call, uint64_t seed);
void subscription_set_clear(struct subscription_set *set);
/* Of a PUBLISH or SPUBLISH. False: its message does not come by these subscriptions. */
bool subscription_set_may_hear(const struct subscription_set *set, const struct command_call *call,
                               uint64_t seed);
/* It has only the channel of CLIENT TRACKING. */
bool subscription_set_only_invalidates(const struct subscription_set *set);
/* Appends requests, and returns how many. */
uint32_t subscription_set_write(const struct subscription_set *set, struct byte_buffer *to);

#define INVALIDATION_CHANNEL "__redis__:invalidate"

#endif
