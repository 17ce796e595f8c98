/* node_rows.h: the commands about the node and the connection; opcodes 301.., 401.. and 501..
 * See command_row.h. */
#ifndef NODE_ROWS_H
#define NODE_ROWS_H
#include "command_local.h"
#include "command_row.h"

/* What HELLO and INFO tell clients, which look at it to learn what a server can do. */
#define COMMAND_REDIS_VERSION "7.4.0"

void command_add_users(struct command_context *context);
void command_replace_users(struct command_context *context);
uint32_t command_rules_of_users(const struct argument *arguments, uint32_t count); /* of these two */
COMMAND_CHECK(command_check_ping);
/* CLIENT SETNAME and HELLO's SETNAME. False: it is no name for a connection, and the error was answered. */
bool command_check_client_name(struct command_context *context, const struct argument *name);
void command_set_client_name(struct command_context *context, const struct argument *name);
/* The arguments of WAIT or WAITAOF. NULL, or the error. */
const char *command_read_wait(const struct argument *arguments, uint32_t count, struct command_copies *wanted,
                              int64_t *timeout_ms);
void command_write_sentinel(struct byte_buffer *text, const struct node_view *node); /* for INFO */
/* The lines of RAFT STATUS, each key with a prefix; for INFO, too. */
void command_write_raft_status(struct byte_buffer *text, const struct node_view *node, const char *prefix,
                               const char *line_end);
void command_raft_status(struct command_context *context);
/* Sections of INFO. */
bool command_info_shows_modules(const struct argument *arguments, uint32_t count);
void command_write_counts(struct byte_buffer *text, const struct node_view *node);
void command_write_errors(struct byte_buffer *text, const struct node_view *node);
void command_write_latencies(struct byte_buffer *text, const struct node_view *node);
#endif

CONTAINER_ROW(acl, 313, COMMAND_ACL_SUBCOMMANDS, COMMAND_LOCAL, .secrets = SECRETS_OF_ACL,
              .group = GROUP_SERVER, .since = "6.0.0", .summary = "Manages users and their permissions.")
COMMAND_ROW(asking, 504, command_asking, COMMAND_LOCAL | COMMAND_FAST | COMMAND_CONNECTION, .arity = 1,
            .group = GROUP_CLUSTER, .since = "3.0.0", .complexity = "O(1)",
            .summary = "Does nothing: slots never move between nodes of kvd.", .syntax = "")
COMMAND_ROW(auth, 404, command_auth,
            COMMAND_LOCAL | COMMAND_LOADING | COMMAND_STALE | COMMAND_FAST | COMMAND_NO_AUTH |
                COMMAND_CONNECTION,
            .arity = -2, .secrets = SECRETS_OF_AUTH, .group = GROUP_CONNECTION, .since = "1.0.0",
            .complexity = "O(1)",
            .summary = "Logs the connection in, with a password or with a user name and password.",
            .syntax = "[username] password")
COMMAND_ROW(bgrewriteaof, 316, command_bgrewriteaof,
            COMMAND_LOCAL | COMMAND_ADMIN | COMMAND_NOSCRIPT | COMMAND_NOT_WHILE_LOADING |
                COMMAND_ALLOW_MULTI,
            .arity = 1, .group = GROUP_SERVER, .since = "1.0.0", .complexity = "O(1)",
            .summary = "Starts a checkpoint, which writes this node's recent changes to its data file.",
            .syntax = "")
COMMAND_ROW(bgsave, 317, command_bgsave,
            COMMAND_LOCAL | COMMAND_ADMIN | COMMAND_NOSCRIPT | COMMAND_NOT_WHILE_LOADING |
                COMMAND_ALLOW_MULTI,
            .arity = -1, .group = GROUP_SERVER, .since = "1.0.0", .complexity = "O(1)",
            .summary = "Starts a checkpoint, which writes this node's recent changes to its data file.",
            .syntax = "[SCHEDULE]")
CONTAINER_ROW(client, 406, COMMAND_CLIENT_SUBCOMMANDS,
              COMMAND_SETS_CONNECTION | COMMAND_LOCAL | COMMAND_NEEDS_VIEW, .group = GROUP_CONNECTION,
              .since = "2.4.0", .summary = "Inspects and controls client connections.")
CONTAINER_ROW(cluster, 501, COMMAND_CLUSTER_SUBCOMMANDS, COMMAND_LOCAL | COMMAND_NEEDS_VIEW,
              .group = GROUP_CLUSTER, .since = "3.0.0",
              .summary = "Describes the cluster the way Redis Cluster does.")
CONTAINER_ROW(config, 306, COMMAND_CONFIG_SUBCOMMANDS, COMMAND_LOCAL | COMMAND_NEEDS_VIEW,
              .secrets = SECRETS_OF_CONFIG, .group = GROUP_SERVER, .since = "2.0.0",
              .summary = "Reads and changes settings.")
COMMAND_ROW(echo, 402, command_echo,
            COMMAND_LOCAL | COMMAND_LOADING | COMMAND_STALE | COMMAND_FAST | COMMAND_CONNECTION, .arity = 2,
            .group = GROUP_CONNECTION, .since = "1.0.0", .complexity = "O(1)",
            .summary = "Returns the message.", .syntax = "message")
CONTAINER_ROW(gateway, 331, COMMAND_GATEWAY_SUBCOMMANDS, COMMAND_LOCAL | COMMAND_ADMIN | COMMAND_NOSCRIPT,
              .secrets = SECRETS_OF_GATEWAY, .group = GROUP_SERVER, .since = "kvd 0.4",
              .summary = "Connects a gateway to a node. Only kvd gateway sends it.")
COMMAND_ROW(hello, 403, command_hello,
            COMMAND_LOCAL | COMMAND_NEEDS_VIEW | COMMAND_LOADING | COMMAND_STALE | COMMAND_FAST |
                COMMAND_NO_AUTH | COMMAND_CONNECTION,
            .arity = -1, .secrets = SECRETS_OF_HELLO, .group = GROUP_CONNECTION, .since = "6.0.0",
            .complexity = "O(1)",
            .summary = "Chooses RESP2 or RESP3, and describes the server. It can also log in and name the "
                       "connection.",
            .syntax = "[protover [AUTH username password] [SETNAME clientname]]")
CONTAINER_ROW(hotkeys, 323, COMMAND_HOTKEYS_SUBCOMMANDS, COMMAND_LOCAL | COMMAND_NEEDS_VIEW,
              .group = GROUP_SERVER, .since = "kvd 0.6", .summary = "Reports the most used keys.")
COMMAND_ROW(info, 304, command_info,
            COMMAND_LOCAL | COMMAND_NEEDS_VIEW | COMMAND_LOADING | COMMAND_STALE | COMMAND_DANGEROUS,
            .arity = -1, .group = GROUP_SERVER, .since = "1.0.0", .complexity = "O(1)",
            .summary = "Returns the node's state and statistics, in sections.",
            .syntax = "[section [section ...]]",
            .tips = "nondeterministic_output request_policy:all_shards response_policy:special")
COMMAND_ROW(lastsave, 318, command_lastsave,
            COMMAND_LOCAL | COMMAND_NEEDS_VIEW | COMMAND_LOADING | COMMAND_STALE | COMMAND_FAST |
                COMMAND_ADMIN | COMMAND_ALLOW_MULTI,
            .arity = 1, .group = GROUP_SERVER, .since = "1.0.0", .complexity = "O(1)",
            .summary = "Returns the Unix time of this node's last checkpoint.", .syntax = "",
            .tips = "nondeterministic_output")
CONTAINER_ROW(latency, 309, COMMAND_LATENCY_SUBCOMMANDS, COMMAND_LOCAL | COMMAND_NEEDS_VIEW,
              .group = GROUP_SERVER, .since = "2.8.13", .summary = "Reports how long commands take.")
CONTAINER_ROW(memory, 310, COMMAND_MEMORY_SUBCOMMANDS, COMMAND_READ | COMMAND_LOOKS, KEYS(2, 2, 1, KEY_RO),
              .group = GROUP_SERVER, .since = "4.0.0",
              .summary = "Reports this node's memory use, and the size of keys.")
CONTAINER_ROW(module, 320, COMMAND_MODULE_SUBCOMMANDS, COMMAND_LOCAL, .group = GROUP_SERVER, .since = "4.0.0",
              .summary = "Lists the built-in modules.")
COMMAND_ROW(monitor, 314, command_monitor,
            COMMAND_SETS_CONNECTION | COMMAND_LOCAL | COMMAND_NOSCRIPT | COMMAND_LOADING | COMMAND_STALE |
                COMMAND_ADMIN,
            .arity = 1, .group = GROUP_SERVER, .since = "1.0.0", .complexity = "O(1)",
            .summary = "Streams the commands that this node executes for its clients.", .syntax = "")
COMMAND_ROW(ping, 401, command_ping, COMMAND_LOCAL | COMMAND_FAST | COMMAND_CONNECTION, .arity = -1,
            .check = command_check_ping, .group = GROUP_CONNECTION, .since = "1.0.0", .complexity = "O(1)",
            .summary = "Replies PONG, or with the given message.", .syntax = "[message]",
            .tips = "request_policy:all_shards response_policy:all_succeeded")
COMMAND_ROW(quit, 407, command_quit,
            COMMAND_LOCAL | COMMAND_LOADING | COMMAND_STALE | COMMAND_FAST | COMMAND_NO_AUTH |
                COMMAND_CONNECTION,
            .arity = -1, .group = GROUP_CONNECTION, .since = "1.0.0", .complexity = "O(1)",
            .summary = "Closes the connection after all replies have been sent.", .syntax = "")
CONTAINER_ROW(raft, 308, COMMAND_RAFT_SUBCOMMANDS,
              COMMAND_LOCAL | COMMAND_NEEDS_VIEW | COMMAND_ADMIN | COMMAND_LOADING | COMMAND_STALE,
              .group = GROUP_SERVER, .since = "kvd 0.1",
              .summary = "Shows the state of replication, and manages the cluster's members.")
COMMAND_ROW(readonly, 502, command_readonly,
            COMMAND_LOCAL | COMMAND_LOADING | COMMAND_STALE | COMMAND_FAST | COMMAND_CONNECTION, .arity = 1,
            .group = GROUP_CLUSTER, .since = "3.0.0", .complexity = "O(1)",
            .summary = "Allows this connection to read from a follower's cluster port.", .syntax = "")
COMMAND_ROW(readwrite, 503, command_readwrite,
            COMMAND_LOCAL | COMMAND_LOADING | COMMAND_STALE | COMMAND_FAST | COMMAND_CONNECTION, .arity = 1,
            .group = GROUP_CLUSTER, .since = "3.0.0", .complexity = "O(1)",
            .summary = "Undoes READONLY, so that a follower redirects reads to the leader again.",
            .syntax = "")
COMMAND_ROW(replicaof, 321, command_replicaof,
            COMMAND_LOCAL | COMMAND_NEEDS_VIEW | COMMAND_ADMIN | COMMAND_NOSCRIPT | COMMAND_STALE |
                COMMAND_NOT_WHILE_LOADING | COMMAND_ALLOW_MULTI,
            .arity = 3, .group = GROUP_SERVER, .since = "5.0.0", .complexity = "O(1)",
            .summary = "Accepts only NO ONE, which changes nothing. kvd cannot replicate another server this "
                       "way.",
            .syntax = "NO ONE")
COMMAND_ROW(reset, 408, command_reset,
            COMMAND_LOCAL | COMMAND_LOADING | COMMAND_STALE | COMMAND_FAST | COMMAND_NO_AUTH |
                COMMAND_CONNECTION,
            .arity = 1, .group = GROUP_CONNECTION, .since = "6.2.0", .complexity = "O(1)",
            .summary = "Resets the connection to the state of a new one.", .syntax = "")
COMMAND_ROW(role, 312, command_role,
            COMMAND_LOCAL | COMMAND_NEEDS_VIEW | COMMAND_NOSCRIPT | COMMAND_LOADING | COMMAND_STALE |
                COMMAND_FAST | COMMAND_ADMIN,
            .arity = 1, .group = GROUP_SERVER, .since = "2.8.12", .complexity = "O(1)",
            .summary = "Returns the role that this port reports: master, slave or sentinel.", .syntax = "")
COMMAND_ROW(save, 319, command_save,
            COMMAND_LOCAL | COMMAND_NEEDS_VIEW | COMMAND_ADMIN | COMMAND_NOSCRIPT |
                COMMAND_NOT_WHILE_LOADING | COMMAND_NO_MULTI,
            .arity = 1, .group = GROUP_SERVER, .since = "1.0.0",
            .complexity = "O(N) where N is the number of changes since the last checkpoint",
            .summary = "Writes this node's recent changes to its data file, and waits until that checkpoint "
                       "is done.",
            .syntax = "")
CONTAINER_ROW(sentinel, 330, COMMAND_SENTINEL_SUBCOMMANDS, COMMAND_LOCAL | COMMAND_NOSCRIPT,
              .group = GROUP_SERVER, .since = "2.8.4",
              .summary = "Describes the cluster the way Redis Sentinel does.")
COMMAND_ROW(slaveof, 322, command_replicaof,
            COMMAND_LOCAL | COMMAND_NEEDS_VIEW | COMMAND_ADMIN | COMMAND_NOSCRIPT | COMMAND_STALE |
                COMMAND_NOT_WHILE_LOADING | COMMAND_ALLOW_MULTI,
            .arity = 3, .group = GROUP_SERVER, .since = "1.0.0", .complexity = "O(1)",
            .summary = "Another name for REPLICAOF.", .syntax = "NO ONE")
CONTAINER_ROW(slowlog, 311, COMMAND_SLOWLOG_SUBCOMMANDS, COMMAND_LOCAL | COMMAND_NEEDS_VIEW,
              .group = GROUP_SERVER, .since = "2.2.12", .summary = "Reports slow commands.")
COMMAND_ROW(time, 307, command_time, COMMAND_LOCAL | COMMAND_LOADING | COMMAND_STALE | COMMAND_FAST,
            .arity = 1, .group = GROUP_SERVER, .since = "2.6.0", .complexity = "O(1)",
            .summary = "Returns this node's Unix time, in seconds and microseconds.", .syntax = "",
            .tips = "nondeterministic_output")
COMMAND_ROW(wait, 415, command_wait, COMMAND_LOCAL | COMMAND_CONNECTION, .arity = 3, .group = GROUP_GENERIC,
            .since = "3.0.0", .complexity = "O(1)",
            .summary = "Waits until the given number of other nodes have this connection's writes on disk.",
            .syntax = "numreplicas timeout", .tips = "request_policy:all_shards response_policy:agg_min")
COMMAND_ROW(
    waitaof, 416, command_waitaof, COMMAND_LOCAL | COMMAND_CONNECTION, .arity = 4, .group = GROUP_GENERIC,
    .since = "7.2.0", .complexity = "O(1)",
    .summary = "Waits until this node and the given number of others have this connection's writes on "
               "disk.",
    .syntax = "numlocal numreplicas timeout", .tips = "request_policy:all_shards response_policy:agg_min")
