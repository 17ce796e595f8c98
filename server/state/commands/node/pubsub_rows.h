/* pubsub_rows.h: the commands of pub/sub; opcodes 451.. See command_row.h. */
#ifndef PUBSUB_ROWS_H
#define PUBSUB_ROWS_H
#include "command_row.h"

#define PUBSUB_ROW(name, opcode, run, flags, ...)                                                            \
    COMMAND_ROW(name, opcode, run,                                                                           \
                (flags) | COMMAND_LOCAL | COMMAND_PUBSUB | COMMAND_LOADING | COMMAND_STALE,                  \
                .group = GROUP_PUBSUB, __VA_ARGS__)
#endif

PUBSUB_ROW(psubscribe, 451, command_subscribe, COMMAND_SUBSCRIBES | COMMAND_NOSCRIPT, .arity = -2,
           .variant = CHANNEL_PATTERN, .since = "2.0.0", .complexity = "O(1) for each pattern",
           .summary = "Subscribes to all channels that match the patterns.",
           .syntax = "pattern [pattern ...]")
PUBSUB_ROW(publish, 452, command_publish, COMMAND_PUBLISHES | COMMAND_FAST, .arity = 3, .since = "2.0.0",
           .complexity = "O(N + M) for N subscribers of the channel, and M subscribed patterns",
           .summary = "Sends a message to the subscribers of a channel, at all nodes.",
           .syntax = "channel message")
CONTAINER_ROW(pubsub, 453, COMMAND_PUBSUB_SUBCOMMANDS, COMMAND_LOCAL | COMMAND_PUBSUB, .group = GROUP_PUBSUB,
              .since = "2.8.0", .summary = "Reports channels and their subscribers.")
PUBSUB_ROW(punsubscribe, 454, command_unsubscribe, COMMAND_SUBSCRIBES | COMMAND_NOSCRIPT, .arity = -1,
           .variant = CHANNEL_PATTERN, .since = "2.0.0", .complexity = "O(1) for each pattern",
           .summary = "Unsubscribes from the given patterns, or from all.",
           .syntax = "[pattern [pattern ...]]")
PUBSUB_ROW(spublish, 455, command_publish, COMMAND_PUBLISHES | COMMAND_FAST, .arity = 3,
           .variant = CHANNEL_SHARD, .since = "7.0.0",
           .complexity = "O(N) where N is the number of the shard channel's subscribers",
           .summary = "Sends a message to the subscribers of a shard channel, at all nodes.",
           .syntax = "shardchannel message")
PUBSUB_ROW(ssubscribe, 456, command_subscribe, COMMAND_SUBSCRIBES | COMMAND_NOSCRIPT, .arity = -2,
           .variant = CHANNEL_SHARD, .since = "7.0.0", .complexity = "O(1) for each shard channel",
           .summary = "Subscribes to shard channels.", .syntax = "shardchannel [shardchannel ...]")
PUBSUB_ROW(subscribe, 457, command_subscribe, COMMAND_SUBSCRIBES | COMMAND_NOSCRIPT, .arity = -2,
           .since = "2.0.0", .complexity = "O(1) for each channel", .summary = "Subscribes to channels.",
           .syntax = "channel [channel ...]")
PUBSUB_ROW(sunsubscribe, 458, command_unsubscribe, COMMAND_SUBSCRIBES | COMMAND_NOSCRIPT, .arity = -1,
           .variant = CHANNEL_SHARD, .since = "7.0.0", .complexity = "O(1) for each shard channel",
           .summary = "Unsubscribes from the given shard channels, or from all.",
           .syntax = "[shardchannel [shardchannel ...]]")
PUBSUB_ROW(unsubscribe, 459, command_unsubscribe, COMMAND_SUBSCRIBES | COMMAND_NOSCRIPT, .arity = -1,
           .since = "2.0.0", .complexity = "O(1) for each channel",
           .summary = "Unsubscribes from the given channels, or from all.",
           .syntax = "[channel [channel ...]]")
