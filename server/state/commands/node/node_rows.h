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
              .group = GROUP_SERVER, .since = "6.0.0", .summary = "Says who may do what.")
COMMAND_ROW(asking, 504, command_asking, COMMAND_LOCAL | COMMAND_FAST | COMMAND_CONNECTION, .arity = 1,
            .group = GROUP_CLUSTER, .since = "3.0.0", .complexity = "O(1)",
            .summary = "Does nothing: slots never move between nodes of kvd.", .syntax = "")
COMMAND_ROW(auth, 404, command_auth,
            COMMAND_LOCAL | COMMAND_LOADING | COMMAND_STALE | COMMAND_FAST | COMMAND_NO_AUTH |
                COMMAND_CONNECTION,
            .arity = -2, .secrets = SECRETS_OF_AUTH, .group = GROUP_CONNECTION, .since = "1.0.0",
            .complexity = "O(1)", .summary = "Logs the connection in.", .syntax = "[username] password")
COMMAND_ROW(bgrewriteaof, 316, command_bgrewriteaof,
            COMMAND_LOCAL | COMMAND_ADMIN | COMMAND_NOSCRIPT | COMMAND_NOT_WHILE_LOADING |
                COMMAND_ALLOW_MULTI,
            .arity = 1, .group = GROUP_SERVER, .since = "1.0.0", .complexity = "O(1)",
            .summary = "Begins a checkpoint on this node, after which its log can be shortened.",
            .syntax = "")
COMMAND_ROW(bgsave, 317, command_bgsave,
            COMMAND_LOCAL | COMMAND_ADMIN | COMMAND_NOSCRIPT | COMMAND_NOT_WHILE_LOADING |
                COMMAND_ALLOW_MULTI,
            .arity = -1, .group = GROUP_SERVER, .since = "1.0.0", .complexity = "O(1)",
            .summary = "Begins a checkpoint on this node.", .syntax = "[SCHEDULE]")
CONTAINER_ROW(client, 406, COMMAND_CLIENT_SUBCOMMANDS,
              COMMAND_SETS_CONNECTION | COMMAND_LOCAL | COMMAND_NEEDS_VIEW, .group = GROUP_CONNECTION,
              .since = "2.4.0", .summary = "About the connections of this node.")
CONTAINER_ROW(cluster, 501, COMMAND_CLUSTER_SUBCOMMANDS, COMMAND_LOCAL | COMMAND_NEEDS_VIEW,
              .group = GROUP_CLUSTER, .since = "3.0.0",
              .summary = "Describes the cluster the way Redis Cluster does.")
CONTAINER_ROW(config, 306, COMMAND_CONFIG_SUBCOMMANDS, COMMAND_LOCAL | COMMAND_NEEDS_VIEW,
              .secrets = SECRETS_OF_CONFIG, .group = GROUP_SERVER, .since = "2.0.0",
              .summary = "Tells what Redis tools ask a server's configuration for.")
COMMAND_ROW(echo, 402, command_echo,
            COMMAND_LOCAL | COMMAND_LOADING | COMMAND_STALE | COMMAND_FAST | COMMAND_CONNECTION, .arity = 2,
            .group = GROUP_CONNECTION, .since = "1.0.0", .complexity = "O(1)",
            .summary = "Returns the message.", .syntax = "message")
CONTAINER_ROW(gateway, 331, COMMAND_GATEWAY_SUBCOMMANDS, COMMAND_LOCAL | COMMAND_ADMIN | COMMAND_NOSCRIPT,
              .secrets = SECRETS_OF_GATEWAY, .group = GROUP_SERVER, .since = "kvd 0.4",
              .summary = "Used by kvd gateway.")
COMMAND_ROW(hello, 403, command_hello,
            COMMAND_LOCAL | COMMAND_NEEDS_VIEW | COMMAND_LOADING | COMMAND_STALE | COMMAND_FAST |
                COMMAND_NO_AUTH | COMMAND_CONNECTION,
            .arity = -1, .secrets = SECRETS_OF_HELLO, .group = GROUP_CONNECTION, .since = "6.0.0",
            .complexity = "O(1)", .summary = "Chooses the protocol version and names the connection.",
            .syntax = "[protover [AUTH username password] [SETNAME clientname]]")
CONTAINER_ROW(hotkeys, 323, COMMAND_HOTKEYS_SUBCOMMANDS, COMMAND_LOCAL | COMMAND_NEEDS_VIEW,
              .group = GROUP_SERVER, .since = "kvd 0.6", .summary = "About the keys that are used most.")
COMMAND_ROW(info, 304, command_info,
            COMMAND_LOCAL | COMMAND_NEEDS_VIEW | COMMAND_LOADING | COMMAND_STALE | COMMAND_DANGEROUS,
            .arity = -1, .group = GROUP_SERVER, .since = "1.0.0", .complexity = "O(1)",
            .summary = "Tells the node's state, in sections.", .syntax = "[section [section ...]]",
            .tips = "nondeterministic_output request_policy:all_shards response_policy:special")
COMMAND_ROW(lastsave, 318, command_lastsave,
            COMMAND_LOCAL | COMMAND_NEEDS_VIEW | COMMAND_LOADING | COMMAND_STALE | COMMAND_FAST |
                COMMAND_ADMIN | COMMAND_ALLOW_MULTI,
            .arity = 1, .group = GROUP_SERVER, .since = "1.0.0", .complexity = "O(1)",
            .summary = "Tells the Unix time of this node's last checkpoint.", .syntax = "",
            .tips = "nondeterministic_output")
CONTAINER_ROW(latency, 309, COMMAND_LATENCY_SUBCOMMANDS, COMMAND_LOCAL | COMMAND_NEEDS_VIEW,
              .group = GROUP_SERVER, .since = "2.8.13", .summary = "About the time that commands take.")
CONTAINER_ROW(memory, 310, COMMAND_MEMORY_SUBCOMMANDS, COMMAND_READ | COMMAND_LOOKS, KEYS(2, 2, 1, KEY_RO),
              .group = GROUP_SERVER, .since = "4.0.0",
              .summary = "About the memory of this node, and the room that keys take.")
CONTAINER_ROW(module, 320, COMMAND_MODULE_SUBCOMMANDS, COMMAND_LOCAL, .group = GROUP_SERVER, .since = "4.0.0",
              .summary = "Tells of the built-in modules.")
COMMAND_ROW(monitor, 314, command_monitor,
            COMMAND_SETS_CONNECTION | COMMAND_LOCAL | COMMAND_NOSCRIPT | COMMAND_LOADING | COMMAND_STALE |
                COMMAND_ADMIN,
            .arity = 1, .group = GROUP_SERVER, .since = "1.0.0", .complexity = "O(1)",
            .summary = "Shows from then on which commands this node carries out for its clients.",
            .syntax = "")
COMMAND_ROW(ping, 401, command_ping, COMMAND_LOCAL | COMMAND_FAST | COMMAND_CONNECTION, .arity = -1,
            .check = command_check_ping, .group = GROUP_CONNECTION, .since = "1.0.0", .complexity = "O(1)",
            .summary = "Answers PONG, or the message.", .syntax = "[message]",
            .tips = "request_policy:all_shards response_policy:all_succeeded")
COMMAND_ROW(quit, 407, command_quit,
            COMMAND_LOCAL | COMMAND_LOADING | COMMAND_STALE | COMMAND_FAST | COMMAND_NO_AUTH |
                COMMAND_CONNECTION,
            .arity = -1, .group = GROUP_CONNECTION, .since = "1.0.0", .complexity = "O(1)",
            .summary = "Closes the connection after the replies.", .syntax = "")
CONTAINER_ROW(raft, 308, COMMAND_RAFT_SUBCOMMANDS,
              COMMAND_LOCAL | COMMAND_NEEDS_VIEW | COMMAND_ADMIN | COMMAND_LOADING | COMMAND_STALE,
              .group = GROUP_SERVER, .since = "kvd 0.1", .summary = "About the consensus between the nodes.")
COMMAND_ROW(readonly, 502, command_readonly,
            COMMAND_LOCAL | COMMAND_LOADING | COMMAND_STALE | COMMAND_FAST | COMMAND_CONNECTION, .arity = 1,
            .group = GROUP_CLUSTER, .since = "3.0.0", .complexity = "O(1)",
            .summary = "Lets this connection read from a follower.", .syntax = "")
COMMAND_ROW(readwrite, 503, command_readwrite,
            COMMAND_LOCAL | COMMAND_LOADING | COMMAND_STALE | COMMAND_FAST | COMMAND_CONNECTION, .arity = 1,
            .group = GROUP_CLUSTER, .since = "3.0.0", .complexity = "O(1)", .summary = "Undoes READONLY.",
            .syntax = "")
COMMAND_ROW(replicaof, 321, command_replicaof,
            COMMAND_LOCAL | COMMAND_NEEDS_VIEW | COMMAND_ADMIN | COMMAND_NOSCRIPT | COMMAND_STALE |
                COMMAND_NOT_WHILE_LOADING | COMMAND_ALLOW_MULTI,
            .arity = 3, .group = GROUP_SERVER, .since = "5.0.0", .complexity = "O(1)",
            .summary = "Confirms that this port is that of a primary.", .syntax = "NO ONE")
COMMAND_ROW(reset, 408, command_reset,
            COMMAND_LOCAL | COMMAND_LOADING | COMMAND_STALE | COMMAND_FAST | COMMAND_NO_AUTH |
                COMMAND_CONNECTION,
            .arity = 1, .group = GROUP_CONNECTION, .since = "6.2.0", .complexity = "O(1)",
            .summary = "Makes the connection as it was when it was new.", .syntax = "")
COMMAND_ROW(role, 312, command_role,
            COMMAND_LOCAL | COMMAND_NEEDS_VIEW | COMMAND_NOSCRIPT | COMMAND_LOADING | COMMAND_STALE |
                COMMAND_FAST | COMMAND_ADMIN,
            .arity = 1, .group = GROUP_SERVER, .since = "2.8.12", .complexity = "O(1)",
            .summary = "Tells whether this node leads, and who else is there.", .syntax = "")
COMMAND_ROW(save, 319, command_save,
            COMMAND_LOCAL | COMMAND_NEEDS_VIEW | COMMAND_ADMIN | COMMAND_NOSCRIPT |
                COMMAND_NOT_WHILE_LOADING | COMMAND_NO_MULTI,
            .arity = 1, .group = GROUP_SERVER, .since = "1.0.0",
            .complexity = "O(N) where N is the number of changes since the last checkpoint",
            .summary = "Writes a checkpoint on this node, and waits for it.", .syntax = "")
CONTAINER_ROW(sentinel, 330, COMMAND_SENTINEL_SUBCOMMANDS, COMMAND_LOCAL | COMMAND_NOSCRIPT,
              .group = GROUP_SERVER, .since = "2.8.4",
              .summary = "Describes the cluster the way Redis Sentinel does.")
COMMAND_ROW(slaveof, 322, command_replicaof,
            COMMAND_LOCAL | COMMAND_NEEDS_VIEW | COMMAND_ADMIN | COMMAND_NOSCRIPT | COMMAND_STALE |
                COMMAND_NOT_WHILE_LOADING | COMMAND_ALLOW_MULTI,
            .arity = 3, .group = GROUP_SERVER, .since = "1.0.0", .complexity = "O(1)",
            .summary = "The same as REPLICAOF.", .syntax = "NO ONE")
CONTAINER_ROW(slowlog, 311, COMMAND_SLOWLOG_SUBCOMMANDS, COMMAND_LOCAL | COMMAND_NEEDS_VIEW,
              .group = GROUP_SERVER, .since = "2.2.12", .summary = "About commands that took long.")
COMMAND_ROW(time, 307, command_time, COMMAND_LOCAL | COMMAND_LOADING | COMMAND_STALE | COMMAND_FAST,
            .arity = 1, .group = GROUP_SERVER, .since = "2.6.0", .complexity = "O(1)",
            .summary = "Tells this node's clock.", .syntax = "", .tips = "nondeterministic_output")
COMMAND_ROW(wait, 415, command_wait, COMMAND_LOCAL | COMMAND_CONNECTION, .arity = 3, .group = GROUP_GENERIC,
            .since = "3.0.0", .complexity = "O(1)",
            .summary = "Waits until so many other nodes have this connection's writes on disk.",
            .syntax = "numreplicas timeout", .tips = "request_policy:all_shards response_policy:agg_min")
COMMAND_ROW(waitaof, 416, command_waitaof, COMMAND_LOCAL | COMMAND_CONNECTION, .arity = 4,
            .group = GROUP_GENERIC, .since = "7.2.0", .complexity = "O(1)",
            .summary = "Waits until this node, and so many others, have this connection's writes on disk.",
            .syntax = "numlocal numreplicas timeout",
            .tips = "request_policy:all_shards response_policy:agg_min")
