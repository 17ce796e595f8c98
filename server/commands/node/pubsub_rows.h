/* pubsub_rows.h: the rows of publish and subscribe, for command_rows.h. No include guard. */

#define PUBSUB_ROW(name, opcode, arity, flags, run, since, complexity, summary, syntax)                      \
    COMMAND_ROW(name, opcode, arity,                                                                         \
                (flags) | COMMAND_LOCAL | COMMAND_PUBSUB | COMMAND_LOADING | COMMAND_STALE, 0, 0, 0, run,    \
                NULL, "pubsub", since, complexity, summary, syntax, NULL, NULL, NULL)

PUBSUB_ROW(psubscribe, 451, -2, COMMAND_SUBSCRIBES | COMMAND_NOSCRIPT, command_subscribe, "2.0.0",
           "O(1) for each pattern", "Listens to all channels that match a pattern.", "pattern [pattern ...]")
PUBSUB_ROW(publish, 452, 3, COMMAND_PUBLISHES | COMMAND_FAST, command_publish, "2.0.0",
           "O(N+M) where N is the number of the channel's subscribers and M that of all patterns",
           "Sends a message to the subscribers of a channel, at all nodes.", "channel message")
COMMAND_ROW(pubsub, 453, -2, COMMAND_LOCAL | COMMAND_PUBSUB | COMMAND_CONTAINER, 0, 0, 0, NULL, NULL,
            "pubsub", "2.8.0", "Depends on the subcommand.", "Tells who listens to what.", "", NULL, NULL,
            COMMAND_PUBSUB_SUBCOMMANDS)
PUBSUB_ROW(punsubscribe, 454, -1, COMMAND_SUBSCRIBES | COMMAND_NOSCRIPT, command_unsubscribe, "2.0.0",
           "O(1) for each pattern", "Stops listening to these patterns, or to all.",
           "[pattern [pattern ...]]")
PUBSUB_ROW(spublish, 455, 3, COMMAND_PUBLISHES | COMMAND_FAST, command_publish, "7.0.0",
           "O(N) where N is the number of the shard channel's subscribers",
           "Sends a message to the subscribers of a shard channel, at all nodes.", "shardchannel message")
PUBSUB_ROW(ssubscribe, 456, -2, COMMAND_SUBSCRIBES | COMMAND_NOSCRIPT, command_subscribe, "7.0.0",
           "O(1) for each shard channel", "Listens to shard channels.", "shardchannel [shardchannel ...]")
PUBSUB_ROW(subscribe, 457, -2, COMMAND_SUBSCRIBES | COMMAND_NOSCRIPT, command_subscribe, "2.0.0",
           "O(1) for each channel", "Listens to channels.", "channel [channel ...]")
PUBSUB_ROW(sunsubscribe, 458, -1, COMMAND_SUBSCRIBES | COMMAND_NOSCRIPT, command_unsubscribe, "7.0.0",
           "O(1) for each shard channel", "Stops listening to these shard channels, or to all.",
           "[shardchannel [shardchannel ...]]")
PUBSUB_ROW(unsubscribe, 459, -1, COMMAND_SUBSCRIBES | COMMAND_NOSCRIPT, command_unsubscribe, "2.0.0",
           "O(1) for each channel", "Stops listening to these channels, or to all.",
           "[channel [channel ...]]")

#undef PUBSUB_ROW
