/* commands_pubsub.h: what the table tells of publish and subscribe. The session carries these commands out
 * (server/replica/session/pubsub/pubsub.c). */
#ifndef COMMANDS_PUBSUB_H
#define COMMANDS_PUBSUB_H

#include "command_call.h"

/* Each kind has names of its own. The numbers travel between members. */
enum channel_kind { CHANNEL_PLAIN, CHANNEL_PATTERN, CHANNEL_SHARD, CHANNEL_KINDS };

/* The longest key fits, with what a notification puts before it. */
enum { CHANNEL_NAME_BYTES_MAX = 128 * 1024 };

/* No client may publish on these. */
#define PUBSUB_SWITCH_MASTER "+switch-master"
#define PUBSUB_NEW_SENTINEL  "+sentinel"

/* In command_context. The sizes of the names are checked. */
struct pubsub_functions {
    void (*subscribe)(struct command_context *context, enum channel_kind kind);
    void (*unsubscribe)(struct command_context *context, enum channel_kind kind);
    void (*publish)(struct command_context *context, enum channel_kind kind);
    void (*list_channels)(struct command_context *context, enum channel_kind kind);
    void (*count_subscribers)(struct command_context *context, enum channel_kind kind);
    void (*count_channels)(struct command_context *context, enum channel_kind kind);
    void (*reset)(struct command_context *context); /* writes no reply */
};

/* Of a command with COMMAND_SUBSCRIBES or COMMAND_PUBLISHES. */
enum channel_kind command_channel_kind(const struct command *command);
/* False for NULL. */
bool command_unsubscribes(const struct command *command);
/* False: the pattern does not match the channel. To bound the time, it does not look once *steps, which it
 * increases, stands for some microseconds. */
bool command_pattern_may_match(struct argument pattern, struct argument channel, uint64_t *steps);
/* How many of its arguments, from the first on, are channels or patterns for which it takes a right. */
uint32_t command_count_channels(const struct command *command, uint32_t arguments_count);
/* Of a PUBLISH or SPUBLISH. True: the name of its channel is no reason to refuse it. */
bool command_may_publish(const struct command_call *call);
/* It is a channel of keyspace events, such as __keyspace@3__:name, and they are of *database. */
bool command_channel_database(struct argument channel, uint8_t *database);
/* ... of one that is hidden from this client. */
bool command_channel_is_hidden(const struct client_info *client, struct argument channel);

#endif
