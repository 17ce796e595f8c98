/* config.h: the settings of one node: where they come from, what they are, and what is wrong with them.
 *
 * One table (config_table.c) defines every setting: its name, type, default, range and help. Flags,
 * environment variables, the configuration file, `--help`, `--check-config` and the manual's table all come
 * from it.
 *
 * Order: file < environment (KVD_ELECTION_TIMEOUT) < flags (--election-timeout 1s, --election-timeout=1s). Of
 * a list (listen, cluster, join) the strongest source that names it gives all of it. All errors are
 * collected, each with where it came from; none stops the reading of the rest.
 */
#ifndef CONFIG_H
#define CONFIG_H

#include "bus_proof.h"
#include "encoding_settings.h"
#include "log_line.h"
#include "log_store.h"
#include "replica.h"
#include "tls_context.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

enum {
    CONFIG_TEXT_BYTES_MAX = 4096, /* of one value */
    CONFIG_HIDDEN_PASSWORD_BYTES = 65,
    CONFIG_FILE_BYTES_MAX = 1024 * 1024,
    CONFIG_SETTINGS_MAX = 128,
    CONFIG_LISTENERS_MAX = BUS_LISTENERS_MAX + BUS_PLAIN_LISTENERS_MAX,
    CONFIG_MASTER_NAME_BYTES_MAX = 128,
    CONFIG_HTTP_LISTENERS_MAX = 2, /* one of them with TLS */
};

/* Where a listener for clients, or for HTTP, binds, and what it tells others. */
struct config_listener {
    char bind_host[BUS_HOST_BYTES_MAX + 1]; /* "" : every address, IPv6 and IPv4 */
    uint16_t bind_port;                     /* 0: any free port (announced as it turns out) */
    struct bus_listener_address announced;  /* port 0: as bound */
    bool is_plain;                          /* for clients that know no clusters */
    bool is_sentinel;                       /* ... and only ask it as a Sentinel */
    bool is_replica;                        /* ... or expect a replica */
    bool tells_role;                        /* ... or the real role of this node */
    bool is_encrypted;                      /* of a setting that begins with `tls-` */
    bool is_only_here;                      /* see config_open_to_others() */
};

enum config_tls { CONFIG_TLS_NO, CONFIG_TLS_OPTIONAL, CONFIG_TLS_YES };

struct config {
    /* What config_read() was given, to read it again; borrowed. */
    const struct setting_table *table;
    int arguments_count;
    char *const *arguments, *const *environment;

    const struct tls_context *tls_in_force; /* borrowed; NULL: none. New certificates must be no worse */

    /* As set. Numbers are in the unit of the name; durations in ms, sizes in bytes. */
    struct replica_options replica; /* only the fields that the table names */
    uint64_t set_id;                /* 0: auto */
    bool joins_callers;             /* see config_only_rejoin() */
    char *cluster;
    char *join;
    char *member_addresses;
    char *listen;
    char *plain_listen;
    char *sentinel_listen, *tls_sentinel_listen;
    char *role_listen, *tls_role_listen;
    char *replica_listen, *tls_replica_listen;
    char *sentinel_master_name;
    uint64_t sentinel_login; /* 0 no, 1 yes */
    char *admin_socket;      /* "": in the data directory; "no": none */
    char *tls_listen;
    char *tls_plain_listen;
    char *http_listen, *tls_http_listen;
    char *bus_listen;
    char *data;
    char *cluster_secret;
    char *secret_file;
    char *old_secret_file;
    uint64_t election_timeout_ms, heartbeat_interval_ms, unreachable_delay_ms;
    uint64_t write_buffer_bytes;
    uint64_t checkpoint_replay_ms;
    uint64_t log_map_bytes, data_map_bytes, disk_reserve_bytes;
    bool disk_reserve_starts_small; /* nobody has set it */
    uint64_t compression;           /* enum compression */
    uint64_t snapshot_rate_bytes;
    uint64_t io_threads, clients_max, client_memory_bytes, pipeline_memory_bytes;
    char *tls_cert_file, *tls_key_file, *tls_key_file_pass;
    char *tls_client_cert_file, *tls_client_key_file, *tls_client_key_file_pass;
    char *tls_ca_cert_file, *tls_ca_cert_dir, *tls_ca_key_file;
    uint64_t tls_cert_lifetime_ms;
    char *tls_protocols, *tls_ciphers, *tls_ciphersuites;
    uint64_t tls_auth_clients;      /* enum tls_clients */
    uint64_t tls_auth_clients_user; /* enum tls_user_field */
    uint64_t tls_replication;       /* enum config_tls */
    char *tls_member_name;
    uint64_t tls_prefer_server_ciphers, tls_session_caching;
    uint64_t tls_sessions_max, tls_session_s;
    char *requirepass; /* "#" and the hash of the password; "": there is none */
    uint64_t latency_event_ms, idle_timeout_s;
    char *queues;
    char *skip_command;
    struct encoding_settings encodings;
    uint64_t list_listpack_size, list_compress_depth; /* only told again */
    struct {                                          /* see config_first_values.c */
        char *caches, *key_events;
        uint64_t json, bloom, stream_block, token_seconds, tokens_max;
    } first;
    uint64_t log_level;  /* enum replica_log_level */
    uint64_t log_format; /* enum log_format */

    struct { /* of `kvd gateway`, which also uses some of the fields above */
        char *nodes, *name, *user, *password, *password_file, *unix_socket, *unix_socket_mode, *node_name,
            *state_file;
        uint64_t node_timeout_ms, outage_timeout_ms, has_raised_timeouts, keeps_subscribers, has_tls_to_nodes;
    } gateway;

    /* What follows from them. */
    bool password_is_odd; /* of requirepass: see config_password_is_odd() */
    char *config_file;    /* "" */
    char *passed_over;    /* names of Redis that have no meaning here, with commas between them */
    /* By their place in the table: where settings were set ("kvd.conf:7", "flag --id"); NULL: by nobody. */
    char *origins[CONFIG_SETTINGS_MAX];
    bool is_from_file[CONFIG_SETTINGS_MAX]; /* the configuration file */
    uint64_t started[CONFIG_SETTINGS_MAX];  /* for those that cannot be changed: see config_reload.c */
    uint64_t id;                            /* as set, or what is known of it (config_id.c) */
    enum replica_id_source id_source;
    bool may_form; /* with `id auto`: `cluster` has this node */
    uint32_t members_count;
    struct replica_member members[RAFT_NODES_MAX]; /* by id; this node included */
    uint32_t joins_count;
    struct replica_member joins[RAFT_NODES_MAX]; /* addresses */
    struct replica_member proposed;              /* with `id auto`: this node, as the settings alone see it */
    uint32_t cluster_count;
    struct replica_member cluster_members[RAFT_NODES_MAX]; /* with `id auto`: those of `cluster` */
    uint32_t listeners_count; /* first `listen` and `tls-listen`, then the plain ones, then Sentinel's */
    struct config_listener listeners[CONFIG_LISTENERS_MAX];
    uint32_t http_listeners_count; /* first the one with TLS */
    struct config_listener http_listeners[CONFIG_HTTP_LISTENERS_MAX];
    char bus_bind_host[BUS_HOST_BYTES_MAX + 1];
    uint16_t bus_bind_port;               /* 0: a single node without a bus */
    struct replica_member bus_listens_at; /* by bus-listen, if that is set: `cluster` may be outdated */
    /* See config_open_to_others(): this name stands for this loopback address here. */
    char own_name[BUS_HOST_BYTES_MAX + 1], own_address[BUS_HOST_BYTES_MAX + 1];
    bool bus_is_only_here;      /* only this machine reaches it by that */
    bool bus_is_announced_here; /* others are told a loopback address */
    struct bus_secrets secrets;
};

/* What the command line asks for. */
enum config_request {
    CONFIG_RUN,
    CONFIG_HELP,
    CONFIG_VERSION,
    CONFIG_CHECK,
    CONFIG_PRINT_TABLE,
    CONFIG_PRINT_LINES,
};

/* Sentences, one per line, without a final line end. */
struct config_errors {
    char *text; /* malloc'ed; NULL while there is none */
    size_t count;
};

/* Reads everything; the arguments include argv[0]; `environment` is like environ. True: *config is usable. In
 * both cases config_deinit() and config_errors_deinit() free what was made. With HELP, VERSION and
 * PRINT_TABLE nothing is read: it has the defaults of this machine. */
bool config_read(struct config *config, int arguments_count, char *const *arguments, char *const *environment,
                 enum config_request *request, struct config_errors *errors)
    __attribute__((warn_unused_result));
void config_deinit(struct config *config);
/* With `id auto`: from now on the node has the id and the task that follow from what its disk knows. `asks`:
 * it is known that there is a cluster. */
void config_follow_disk(struct config *config, const struct log_identity *identity, bool asks);
/* Before that, for a node that has given up its log: it never forms a cluster, and its id is as with
 * `auto`. */
void config_only_rejoin(struct config *config);
/* Whether others reach this node at that bus address. */
bool config_is_own_address(const struct config *config, const struct replica_member *member);

/* The ids and addresses of member-addresses. Returns how many there are. */
uint32_t config_list_member_addresses(const struct config *config,
                                      struct replica_member list[RAFT_NODES_MAX]);

/* A node without a bus has nobody to get its data from. */
static inline bool config_can_repair(const struct config *config)
{
    return config->replica.self_repair && config->bus_bind_port != 0;
}
/* Copies what is set of config->replica. */
void config_fill_replica(const struct config *config, struct replica_options *options);
/* ... and the first values of a new cluster, with what follows from them. */
void config_fill_first_values(const struct config *config, struct replica_options *options);
/* The cluster stores this setting. The node's own value counts only for a new cluster. */
bool config_is_first_value(const char *name);
/* Whoever comes by this listener has shown a certificate. */
bool config_needs_certificate(const struct config *config, uint32_t listener);
void config_errors_deinit(struct config_errors *errors);
/* Before the ports are opened: where a name of this machine stands for a loopback address, others would not
 * reach them. Changes where they listen if that is safe, and notes it for config_find_warnings() if not. May
 * block for names. */
void config_open_to_others(struct config *config);
/* After that. False: other machines could reach the bus without a secret or mutual TLS, so the node must not
 * run with these settings. `problem` says what to do. */
bool config_check_bus(const struct config *config, char *problem, size_t problem_bytes);
/* Members speak only TLS, and no client has a certificate that would pass for a member's. */
bool config_tls_proves_members(const struct config *config);

/* Clients or browsers connect by TLS. */
bool config_serves_tls(const struct config *config);
/* Ports that face the network, and take connections without TLS. */
uint32_t config_count_clear_ports(const struct config *config);
/* Something of this node speaks TLS. */
bool config_uses_tls(const struct config *config);
/* A gateway has no such setting. */
static inline bool config_issues_certificate(const struct config *config)
{
    return config->tls_ca_key_file != NULL && config->tls_ca_key_file[0] != '\0';
}
/* From the files as they are now. NULL: `problem` says why not. */
struct tls_context *config_make_tls(const struct config *config, char problem[TLS_PROBLEM_BYTES_MAX]);

/* For replica_io.read_credential. */
bool config_read_credential(const struct config *config, enum credential what, struct byte_buffer *to);
/* Another number: some of these files have changed, or the node's own certificate is to be renewed. */
uint64_t config_stamp_tls(const struct config *config);
/* Whether others would accept its certificates today: members, if they talk by TLS. */
bool config_check_certificates(const struct config *config, const struct tls_context *tls,
                               char problem[TLS_PROBLEM_BYTES_MAX]);

/* ---- while the node runs ---- */

struct config_change {
    const char *name, *value;
};
/* Makes all changes, or none. False: `problem` says why not, and *wrong which change it is about. */
bool config_change(struct config *config, const struct config_change *changes, uint32_t count,
                   uint32_t *wrong, char *problem, size_t problem_bytes) __attribute__((warn_unused_result));
/* Answers the same, and makes none. */
bool config_could_change(struct config *config, const struct config_change *changes, uint32_t count,
                         uint32_t *wrong, char *problem, size_t problem_bytes)
    __attribute__((warn_unused_result));
/* True: the value may not be what was meant, and `problem` says why. CONFIG SET refuses it. A node still
 * starts with it, and warns. */
bool config_doubts_change(const struct config_change *change, char *problem, size_t problem_bytes);
/* True: the value is a size in k, m or g. CONFIG SET takes *bytes in its place, as Redis does. */
bool config_count_in_thousands(const struct config_change *change, uint64_t *bytes);
/* From the files that the settings name. False: `problem` says why, and nothing has changed. */
bool config_read_secrets_again(struct config *config, char *problem, size_t problem_bytes)
    __attribute__((warn_unused_result));
/* By their place in the table. */
struct config_news {
    bool has_changed[CONFIG_SETTINGS_MAX];
    bool waits[CONFIG_SETTINGS_MAX]; /* for the next start of the node */
};
/* All settings, from where they came at the start (config_reload.c). As above. */
bool config_read_again(struct config *config, struct config_news *news, char *problem, size_t problem_bytes)
    __attribute__((warn_unused_result));
/* The same for one setting, whatever has changed it since. */
bool config_read_one_again(struct config *config, const char *name, char *problem, size_t problem_bytes)
    __attribute__((warn_unused_result));
/* The setting says how TLS is spoken: config_make_tls() depends on it. */
bool config_is_of_tls(const char *name);
/* The name of the setting at this place of the table, NULL behind its end; and its value, as one would write
 * it. A secret has none: "". */
const char *config_name(uint32_t place);
void config_write_value(const struct config *config, uint32_t place, char to[CONFIG_TEXT_BYTES_MAX]);
/* The value of this setting is a secret. */
bool config_is_hidden(const char *name);
/* "#" and the hash of the password; one that is hidden already, and an empty one, stay as they are. */
void config_hide_password(const char *text, char hidden[CONFIG_HIDDEN_PASSWORD_BYTES + 1]);

/* For people: what is wrong with the settings. */
void config_print_errors(const struct config_errors *errors, FILE *to);
/* Prints what kvd can do instead of serving: `kvd restore` and its like. */
typedef void config_print_offline(FILE *to);
/* `defaults` are those of this machine. */
void config_print_help(const struct config *defaults, config_print_offline *offline, FILE *to);
void config_print_table(const struct config *config, FILE *to); /* Markdown */
/* What kvd knows, for the manual pages and the shells' completion: a line for each, with tabs between the
 * fields:
 *   setting  GROUP  NAME  VALUE  RANGE  DEFAULT  CHANGEABLE (yes, no)  CHOICES (a|b)  HELP
 *   flag     NAME  VALUE  HELP
 *   offline  NAME  SYNTAX  HELP
 *   command  GROUP  NAME  SYNTAX  SUMMARY      "config set" is a name, too
 *   advice   NAME  KIND (problem, warning)  TEXT */
void config_print_lines(config_print_offline *offline, FILE *to);
/* The effective settings as a configuration file; the secret is not shown. */
void config_print_effective(const struct config *config, FILE *to);

#endif
