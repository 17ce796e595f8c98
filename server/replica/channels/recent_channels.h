/* recent_channels.h: the channels on which this node has published lately, and when it did so last. After a
 * break, a member learns from them which of its subscribers have missed something (relay.c). Plain data.
 */
#ifndef RECENT_CHANNELS_H
#define RECENT_CHANNELS_H

#include "commands_pubsub.h"
#include "hash_chains.h"

#include <stdint.h>
#include <sys/queue.h>

enum {
    RECENT_CHANNELS_BYTES_MAX = 4 * 1024 * 1024, /* beyond that the oldest are forgotten */
    RECENT_CHANNELS_KEEP_BYTES = 64 * 1024,      /* are kept for members that this node has not met yet */
};

struct recent_channel {
    struct hash_link link;
    TAILQ_ENTRY(recent_channel) of_all;
    uint64_t change, published_ms; /* of its last message; changes are counted as in relay.h */
    uint64_t bus_change;           /* of the last one that has not taken the shortcut between gateways */
    enum channel_kind kind;
    uint32_t name_size;
    uint8_t name[];
};

struct recent_channels {
    uint64_t seed, bytes;
    struct hash_chains by_name;
    TAILQ_HEAD(recent_channel_list, recent_channel) all; /* the oldest first */
    uint64_t forgotten;                                  /* the last change whose channel is not here */
};

/* It must not move afterwards. */
void recent_channels_init(struct recent_channels *recent, uint64_t seed);
void recent_channels_deinit(struct recent_channels *recent);
void recent_channels_add(struct recent_channels *recent, enum channel_kind kind, struct argument name,
                         uint64_t change, uint64_t now_ms, bool is_shortcut);
/* Those without a message after this change, down to RECENT_CHANNELS_KEEP_BYTES. */
void recent_channels_forget(struct recent_channels *recent, uint64_t change);

#endif
