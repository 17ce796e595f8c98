/* command_functions.h: the functions that the rows of the command table name. For the folder's own files.
 *
 * A command's function may rely on the arity of its row. Its check looks at the same words as the function
 * does, before the log; the function looks again, because what comes from the log is not taken on trust.
 */
#ifndef COMMAND_FUNCTIONS_H
#define COMMAND_FUNCTIONS_H

#include "command.h"

/* What HELLO and INFO tell clients, which look at it to learn what a server can do. */
#define COMMAND_REDIS_VERSION "7.0.15"

#define COMMAND_CHECK(name)                                                                                  \
    const char *name(const struct command *command, const struct argument *arguments, uint32_t count,        \
                     char *buffer, size_t buffer_bytes)

/* command_run.c */
void command_origin(struct command_context *context);

/* commands_transaction.c */
void command_watch(struct command_context *context);
void command_unwatch(struct command_context *context);
void command_exec(struct command_context *context);
void command_transaction(struct command_context *context);
void command_ticketed_pop(struct command_context *context);
void command_read_transaction(struct command_context *context);
void command_effects(struct command_context *context);
void command_script_elsewhere(struct command_context *context);
uint32_t command_rules_of_transaction(const struct argument *arguments, uint32_t count);
uint32_t command_rules_of_led_transaction(const struct argument *arguments, uint32_t count);

/* commands_scripting.c */
void command_add_scripts(struct command_context *context);
void command_replace_scripts(struct command_context *context);
extern const struct command_subcommand COMMAND_SCRIPT_SUBCOMMANDS[];
extern const struct command_subcommand COMMAND_FUNCTION_SUBCOMMANDS[];

/* commands_acl.c */
void command_add_users(struct command_context *context);
void command_replace_users(struct command_context *context);
extern const struct command_subcommand COMMAND_ACL_SUBCOMMANDS[];

/* commands_pubsub.c */
void command_subscribe(struct command_context *context);
void command_unsubscribe(struct command_context *context);
void command_publish(struct command_context *context);
extern const struct command_subcommand COMMAND_PUBSUB_SUBCOMMANDS[];

/* once.c */
void command_once(struct command_context *context);
COMMAND_CHECK(command_check_once);

/* commands_string.c */
void command_get(struct command_context *context);
void command_mget(struct command_context *context);
void command_strlen(struct command_context *context);
void command_append(struct command_context *context);
void command_getdel(struct command_context *context);
void command_getset(struct command_context *context);
void command_mset(struct command_context *context);
void command_msetnx(struct command_context *context);
COMMAND_CHECK(command_check_pairs);

/* commands_range.c */
void command_getrange(struct command_context *context);
void command_setrange(struct command_context *context);
uint64_t command_setrange_bytes(const struct argument *arguments, uint32_t count);
COMMAND_CHECK(command_check_getrange);
COMMAND_CHECK(command_check_setrange);

/* commands_lcs.c */
void command_lcs(struct command_context *context);

/* commands_compare.c */
void command_digest(struct command_context *context);
void command_delex(struct command_context *context);
void command_delifeq(struct command_context *context);
COMMAND_CHECK(command_check_delex);

/* commands_set.c: SET, its older forms, GETEX and MSETEX */
void command_set(struct command_context *context);
void command_setnx(struct command_context *context);
void command_setex(struct command_context *context);
void command_psetex(struct command_context *context);
void command_getex(struct command_context *context);
void command_msetex(struct command_context *context);
uint32_t command_set_rules(const struct argument *arguments, uint32_t count);
COMMAND_CHECK(command_check_msetex);
COMMAND_CHECK(command_check_set);
COMMAND_CHECK(command_check_setex);
COMMAND_CHECK(command_check_getex);

/* commands_counter.c */
void command_incr(struct command_context *context);
void command_decr(struct command_context *context);
void command_incrby(struct command_context *context);
void command_decrby(struct command_context *context);
void command_incrbyfloat(struct command_context *context);
COMMAND_CHECK(command_check_incrbyfloat);
COMMAND_CHECK(command_check_incrby);
COMMAND_CHECK(command_check_decrby);

/* commands_bits.c */
void command_setbit(struct command_context *context);
void command_getbit(struct command_context *context);
void command_bitcount(struct command_context *context);
void command_bitpos(struct command_context *context);
void command_bitop(struct command_context *context);
COMMAND_CHECK(command_check_setbit);
uint64_t command_setbit_bytes(const struct argument *arguments, uint32_t count);
COMMAND_CHECK(command_check_bitop);

/* commands_bitfield.c: BITFIELD and BITFIELD_RO */
void command_bitfield(struct command_context *context);
COMMAND_CHECK(command_check_bitfield);
uint64_t command_bitfield_bytes(const struct argument *arguments, uint32_t count);

/* commands_hyperloglog.c */
void command_pfadd(struct command_context *context);
void command_pfcount(struct command_context *context);
void command_pfmerge(struct command_context *context);
void command_pfdebug(struct command_context *context);
void command_pfselftest(struct command_context *context);

/* commands_expiry.c */
void command_clock(struct command_context *context);
COMMAND_CHECK(command_check_clock);
void command_expire(struct command_context *context);
void command_pexpire(struct command_context *context);
void command_expireat(struct command_context *context);
void command_pexpireat(struct command_context *context);
void command_ttl(struct command_context *context);
void command_pttl(struct command_context *context);
void command_expiretime(struct command_context *context);
void command_pexpiretime(struct command_context *context);
void command_persist(struct command_context *context);
COMMAND_CHECK(command_check_expire);

/* commands_generic.c */
void command_del(struct command_context *context);
void command_exists(struct command_context *context);
void command_type(struct command_context *context);
void command_dbsize(struct command_context *context);
void command_flushall(struct command_context *context);
void command_flushdb(struct command_context *context);
void command_purge(struct command_context *context);
COMMAND_CHECK(command_check_flush);
COMMAND_CHECK(command_check_purge);
const char *command_type_name(enum map_value_type type);

/* commands_rename.c */
void command_rename(struct command_context *context);
void command_renamenx(struct command_context *context);
void command_copy(struct command_context *context);
COMMAND_CHECK(command_check_copy);
COMMAND_CHECK(command_check_move);
COMMAND_CHECK(command_check_swapdb);

/* commands_dump.c */
void command_dump(struct command_context *context);
void command_restore(struct command_context *context);
uint64_t command_restore_bytes(const struct argument *arguments, uint32_t count);
uint32_t command_restore_rules(const struct argument *arguments, uint32_t count);
COMMAND_CHECK(command_check_restore);

/* commands_keys.c */
void command_keys(struct command_context *context);
void command_randomkey(struct command_context *context);
COMMAND_CHECK(command_check_keys);

/* commands_scan.c */
void command_scan(struct command_context *context);
COMMAND_CHECK(command_check_scan);

/* commands_connection.c */
void command_ping(struct command_context *context);
void command_echo(struct command_context *context);
void command_hello(struct command_context *context);
void command_auth(struct command_context *context);
void command_select(struct command_context *context);
uint32_t command_select_rules(const struct argument *arguments, uint32_t count);
uint32_t command_copy_rules(const struct argument *arguments, uint32_t count);
void command_move(struct command_context *context);
void command_swapdb(struct command_context *context);
void command_quit(struct command_context *context);
void command_reset(struct command_context *context);
void command_monitor(struct command_context *context);
void command_readonly(struct command_context *context);
void command_readwrite(struct command_context *context);
void command_asking(struct command_context *context);
COMMAND_CHECK(command_check_ping);

/* commands_client.c */
extern const struct command_subcommand COMMAND_CLIENT_SUBCOMMANDS[];
/* CLIENT SETNAME and HELLO's SETNAME. False: it is no name for a connection, and the error was answered. */
bool command_check_client_name(struct command_context *context, const struct argument *name);
void command_set_client_name(struct command_context *context, const struct argument *name);

/* commands_cluster.c */
extern const struct command_subcommand COMMAND_CLUSTER_SUBCOMMANDS[];

/* commands_replication.c */
void command_role(struct command_context *context);
/* The arguments of WAIT or WAITAOF. NULL, or the error. */
const char *command_read_wait(const struct argument *arguments, uint32_t count, struct command_copies *wanted,
                              int64_t *timeout_ms);
void command_wait(struct command_context *context);
void command_waitaof(struct command_context *context);

/* commands_save.c */
void command_save(struct command_context *context);
void command_bgsave(struct command_context *context);
void command_bgrewriteaof(struct command_context *context);
void command_lastsave(struct command_context *context);

/* commands_sentinel.c */
extern const struct command_subcommand COMMAND_SENTINEL_SUBCOMMANDS[];
void command_write_sentinel(struct byte_buffer *text, const struct node_view *node); /* for INFO */

/* commands_raft.c */
extern const struct command_subcommand COMMAND_RAFT_SUBCOMMANDS[];
/* The lines of RAFT STATUS, each key with a prefix; for INFO, too. */
void command_write_raft_status(struct byte_buffer *text, const struct node_view *node, const char *prefix,
                               const char *line_end);

/* commands_info.c */
void command_info(struct command_context *context);

/* commands_statistics.c */
extern const struct command_subcommand COMMAND_SLOWLOG_SUBCOMMANDS[];
extern const struct command_subcommand COMMAND_LATENCY_SUBCOMMANDS[];
/* Sections of INFO. */
void command_write_counts(struct byte_buffer *text, const struct node_view *node);
void command_write_errors(struct byte_buffer *text, const struct node_view *node);
void command_write_latencies(struct byte_buffer *text, const struct node_view *node);

/* commands_config.c */
extern const struct command_subcommand COMMAND_CONFIG_SUBCOMMANDS[];

/* commands_server.c */
extern const struct command_subcommand COMMAND_MEMORY_SUBCOMMANDS[];
extern const struct command_subcommand COMMAND_OBJECT_SUBCOMMANDS[];
void command_time(struct command_context *context);

/* commands_command.c, command_docs.c */
extern const struct command_subcommand COMMAND_COMMAND_SUBCOMMANDS[];
void command_command(struct command_context *context);
void command_docs(struct command_context *context);

/* command_help.c: the HELP subcommand of every container, from its rows. */
void command_help(struct command_context *context);

#endif
