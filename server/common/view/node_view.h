/* node_view.h: what a node knows about itself and its cluster, as plain data for INFO, CLUSTER, RAFT STATUS,
 * HELLO. Filled by the replica before it runs a COMMAND_NEEDS_VIEW command; valid during that call. */
#ifndef NODE_VIEW_H
#define NODE_VIEW_H

#include "archive_state.h"
#include "client_info.h"
#include "database_set.h"
#include "import_state.h"
#include "machine_facts.h"
#include "member_condition.h"
#include "resp_parser.h"
#include "sentinel_view.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* With `id auto`, until the cluster has given the node one. */
#define NODE_VIEW_NO_ID ((uint64_t)INT64_MAX)

/* What a node does about damage. */
enum node_view_repair {
    NODE_VIEW_REPAIR_NONE,
    NODE_VIEW_COPYING,
    NODE_VIEW_NO_COPY,
    NODE_VIEW_IN_DOUBT,
    NODE_VIEW_NO_ROOM,
    NODE_VIEW_CHECKING,
    NODE_VIEW_WAITING,  /* with a damaged log, to be added again */
    NODE_VIEW_REJOINING /* it has given up that log */
};

static inline const char *node_view_repair_name(enum node_view_repair repair)
{
    static const char *const NAMES[] = {"none",    "copying",  "no-copy", "in-doubt",
                                        "no-room", "checking", "waiting", "rejoining"};

    return NAMES[repair];
}

enum {
    NODE_VIEW_MEMBERS_MAX = 17,
    NODE_VIEW_FORCED_MAX = 16,
    NODE_VIEW_GATEWAYS_MAX = 64,
    NODE_VIEW_DATABASES = 256,
    NODE_HOST_BYTES_MAX = 256,
};

enum {
    NODE_VIEW_VERSION_BYTES_MAX = 32,
    NODE_VIEW_SECONDS_MAX = 300, /* five minutes */
    NODE_VIEW_STALLED_MS = 5000, /* a member whose writes wait for so long is not well */
    NODE_VIEW_HAPPENINGS_MAX = 64,
    NODE_VIEW_NAME_BYTES_MAX = 64,
    NODE_VIEW_LOST_GATEWAYS_MAX = 8,
    NODE_VIEW_WARNINGS_BYTES_MAX = 256,
};

struct command_statistics;
struct gateway_facts;
struct load_history;
struct replica;
struct replica_client;
struct time_histogram;
struct verdict;

/* How a member is, as it said last. */
struct node_view_vitals {
    bool known;      /* false: it has said nothing yet, or its kvd is too old to say it */
    uint64_t age_ms; /* for how long this is known; 0 for this node */
    char version[NODE_VIEW_VERSION_BYTES_MAX];
    char http_host[NODE_HOST_BYTES_MAX]; /* "": it serves no HTTP */
    uint16_t http_port;
    bool is_http_tls;
    bool is_loading;                             /* it does not have the data yet */
    uint64_t stalled_ms;                         /* for so long its oldest entry or write has been waiting */
    bool is_damaged;                             /* it has found damage on its disk */
    char warnings[NODE_VIEW_WARNINGS_BYTES_MAX]; /* about its settings, as those of the node below */
    uint64_t disk_free_bytes, data_bytes, clients, applied_index;
    uint64_t lacking_bytes; /* so much has to be freed on its disk for a checkpoint */
    uint64_t lag_entries;   /* committed, as this node knew, and not applied there when it said so */
    uint64_t reads_per_second, writes_per_second; /* that it answered */
    uint64_t read_p99_us, write_p99_us;           /* from request to reply; 0: there were none */
};

/* What all members together did in one second. */
struct node_view_second {
    bool known;       /* false: this node did not run, or lacks the word of a member that counts */
    uint32_t members; /* that are counted here; the others said nothing */
    uint64_t reads, writes;
    uint64_t read_p99_us, write_p99_us; /* 0: there were none */
};

/* The last seconds, the newest one last. */
struct node_view_history {
    uint64_t end_ms; /* Unix time at the end of the newest one */
    uint32_t count;
    struct node_view_second seconds[NODE_VIEW_SECONDS_MAX];
};

/* Something that happened in the cluster, as this node saw it. */
struct node_view_happening {
    uint64_t id;      /* from 1 on; never used again until the node is restarted */
    uint64_t time_ms; /* Unix time */
    /* "leader-lost"      `node` led, and nobody leads in its place yet
     * "failover"         ended that: `to` leads instead of `from`, after `without_writes_ms`
     * "leader-changed"   `from` handed leadership over to `to`
     * "node-lost", "node-back"
     * "cut-off"          this node, `node`, lost the others
     * "cut-off-ended"    ... and found them again
     * "member-added", "member-promoted", "member-removed"
     * "snapshot-begun", "snapshot-ended"   `node` is being sent all data
     * "gateway-lost", "gateway-back"       `gateway` was at `node`, or is */
    const char *kind;
    uint64_t node;     /* whom it is about; 0: see `from` and `to` */
    uint64_t from, to; /* 0 if there is none */
    uint64_t without_writes_ms;
    char gateway[NODE_VIEW_NAME_BYTES_MAX];
};

/* The last of them, the newest one last. */
struct node_view_story {
    uint32_t count;
    struct node_view_happening happenings[NODE_VIEW_HAPPENINGS_MAX];
};

/* A lost majority that was given up (kvd force-new-cluster). */
struct node_view_forced {
    uint64_t time_ms, node_id;
    char cluster_id[33]; /* the former one, 32 hex digits */
    uint64_t last_term, last_index, commit_index;
};

struct node_view_member {
    uint64_t node_id; /* 1, 2, 3 ... */
    char hex_id[41];  /* 40 hex digits, the same on every node */
    /* Client address of the listener that this client came in by; "" unknown yet. */
    char host[NODE_HOST_BYTES_MAX];
    uint16_t port;    /* 0 unknown yet */
    bool is_tls_port; /* it speaks TLS, as the client does */
    char bus_host[NODE_HOST_BYTES_MAX];
    uint16_t bus_port;
    bool is_self;
    bool is_leader;
    bool connected;     /* a bus connection to it stands; true for self */
    uint64_t silent_ms; /* for how long nothing has come from it; 0 for self */
    bool has_failed;    /* ... and that is too long */
    const char *kind;   /* "voter", "learner", "outgoing" (votes until the change is done), "none" */
    bool is_incoming;   /* a voter only by the change that is under way */
    bool disk_known;    /* it has been there */
    bool becomes_voter, is_standby;
    uint64_t standby_lag_ms; /* 0: not known */
    uint64_t replaces;       /* 0: nobody */
    /* known to the leader only */
    bool progress_known;
    const char *progress; /* "probe", "replicate", "snapshot" */
    uint64_t match_index;
    uint64_t next_index;
    bool recently_active;
    bool needs_snapshot; /* also before its stream has begun */
    /* Of the snapshot that is being streamed to it; all 0: none is. */
    uint64_t snapshot_keys, snapshot_keys_total, snapshot_bytes;
    bool low_space;        /* as it said last; false: not, or not known */
    bool differs;          /* known to the leader only: its digest was not that of the others */
    int64_t clock_skew_ms; /* known to the leader only: against the median of the members */
    bool is_forgetful;     /* this node refused it, for its disk has less than it had confirmed */
    uint32_t rules_known;  /* the newest rules that it can go by, as it said last; 0: not known */
    /* How the connections with it are protected, in both directions; NULL: there is none. */
    const char *bus_tls;    /* "yes", "no" */
    const char *bus_secret; /* "yes", "old" (it is being changed), "no" */
    /* Why this node could not connect to it the last time; NULL: it is connected, or nothing is known. */
    const char *bus_problem;
    bool is_refused; /* ... a node has answered there, and one of the two did not accept the other */
    bool is_late;    /* it leads, or this node does, and heartbeats or their answers are overdue */
    bool only_calls; /* it connects to this node, but this node cannot connect to it */
    bool is_older;   /* it runs kvd 0.6.0, and tells no condition */
    const struct member_condition *condition; /* NULL: it has told none lately */
    uint64_t condition_age_ms;
    const char *damage; /* what it has found on its disk; NULL: nothing, or it tells only that it has */
    enum node_view_repair repair;
    struct node_view_vitals vitals;
};

/* What CONFIG RESETSTAT sets back, for INFO. */
struct node_view_counts {
    uint64_t clients_total, clients_refused, input_bytes_total, output_bytes_total;
    uint64_t commands_total, redirects_total, unknown_total, error_replies_total;
    uint64_t items_put_back_total;
    uint64_t keys_found_total, keys_missed_total, keys_expired_total, keys_evicted_total;
    uint64_t cluster_keys_expired_total, cluster_keys_evicted_total; /* also under other leaders */
    uint64_t denied_logins_total, denied_commands_total, denied_keys_total, denied_channels_total;
    uint64_t denied_databases_total, denied_certificates_total;
    uint64_t slow_readers_total; /* that were closed */
};

/* Publish and subscribe, at this node. */
struct node_view_messages {
    uint64_t subscribers, subscriptions;
    uint64_t channels, patterns, shard_channels; /* that have subscribers */
    uint64_t waiting_bytes;                      /* of memory, for what they have not taken yet */
    uint64_t published_total, delivered_total, dropped_subscribers_total;
};

/* CLIENT TRACKING, at this node. */
struct node_view_tracking {
    uint64_t clients, keys, items, prefixes, bytes;
    uint64_t invalidations_total, evicted_total, dropped_total;
};

/* As the system says. */
struct node_view_usage {
    uint64_t memory_peak_bytes; /* resident */
    uint64_t machine_memory_bytes;
    uint64_t system_us, user_us, children_system_us, children_user_us;
    uint64_t loop_system_us, loop_user_us; /* of the thread that serves clients */
};

/* What never changes of a process. */
struct node_view_process {
    char run_id[41];                   /* 40 hex digits, others with each start */
    char system[200];                  /* "Linux 6.1.0 x86_64" */
    char program[NODE_HOST_BYTES_MAX]; /* its file */
    bool is_supervised;                /* systemd or its like waits for it */
    uint64_t memory_bytes;             /* resident, when it had started */
};

/* The settings that kvd itself has, for CONFIG. */
struct node_view_settings {
    void *context;
    /* The setting with this number, from 0. False: there are no more. The value lives until the next call. */
    bool (*get)(void *context, uint32_t number, const char **name, const char **value);
    /* Changes all of these settings on this node, or none: names as from get() and values in turn. False:
     * `problem` tells why not, and *wrong is the place of the name that it is about. */
    bool (*change)(void *context, const struct argument *pairs, uint32_t count, uint32_t *wrong,
                   char *problem, size_t problem_bytes);
    /* Answers as `change` does, and changes nothing. */
    bool (*check)(void *context, const struct argument *pairs, uint32_t count, uint32_t *wrong, char *problem,
                  size_t problem_bytes);
    /* True: the value of this name is a size in k, m or g, and means *bytes. NULL: no setting is a size. */
    bool (*count_bytes)(struct argument name, struct argument value, uint64_t *bytes);
};

struct queue_name; /* queue_names.h */
struct queue_state;

enum node_view_reset { NODE_VIEW_RESET_COUNTS, NODE_VIEW_RESET_SLOW_LOG, NODE_VIEW_RESET_LATENCY };

/* What the other nodes have answered: see all_nodes.h. */
struct node_view_others {
    enum { OTHERS_ARE_LEFT_OUT, OTHERS_ARE_ASKED, OTHERS_ASK } part; /* in SLOWLOG */
    struct argument lines;
    uint64_t count;
};

/* Which names the client may see in the top lists. Zeros: none. */
struct node_view_reader {
    const struct replica_client *client;
    bool (*may_see_key)(const struct replica_client *client, uint8_t database, const struct argument *key);
    bool may_see_clients;
};

/* Bits: why writes are refused or held, beside an import and a leader that is low on space. */
enum { WRITES_OVER_MAXMEMORY = 1, WRITES_LACK_ROOM = 2, WRITES_PAUSED = 4 };

struct node_view {
    /* this node */
    uint64_t node_id;
    const char *version;    /* "0.1.0" */
    const char *build;      /* git description */
    uint64_t now_ms;        /* monotonic */
    uint64_t wall_clock_ms; /* Unix time */
    uint64_t wall_clock_us; /* ... when the view was made, and not when the turn began */
    uint64_t uptime_ms;
    uint64_t process_id;
    const struct node_view_process *process;
    struct machine_facts machine; /* without the times, which `load` has */
    const char *data_directory;
    const char *config_file; /* "" */
    const char *warnings;    /* about its settings: names of events, separated by commas; "": none */
    const char *bind;        /* addresses where clients are listened to, separated by blanks */
    uint16_t port;           /* client port of the client's listener, announced */
    uint16_t bus_port;
    const char *own_bus_host; /* where its bus listens, whatever the members have agreed; NULL: not known */
    uint16_t own_bus_port;
    bool is_plain;                 /* for a client that takes this node for one Redis server */
    bool is_sentinel;              /* ... or for a Sentinel */
    bool is_replica;               /* ... or for a replica of the master in `sentinel` */
    bool tells_role;               /* it came by a role port */
    struct sentinel_view sentinel; /* for such a client; the command SENTINEL gets nothing but this */
    /* consensus */
    const char *role; /* raft_role_name(), "forming" before the cluster is formed */
    uint64_t term;
    uint64_t vote;
    uint64_t leader_id; /* 0: none known */
    bool leader_ready;
    uint64_t transferee;
    uint64_t leader_priority;
    /* Known to the leader only: the voter that it will hand over to (0: none), and how soon. */
    uint64_t preferred_id, preferred_wait_ms;
    uint64_t first_index, last_index, last_term, durable_index, commit_index, applied_index;
    uint64_t map_durable_index;
    uint64_t election_age_ms; /* how long no leader has been known; 0 when one is */
    bool state_ok;            /* a leader is known, or the election is younger than the parking time */
    bool formed;
    const char *read_error; /* kvcli has tried a read through the leader in vain; else NULL */
    char cluster_id[33];    /* 32 hex digits */
    char disk_id[17];
    /* state machine */
    uint64_t value_bytes_max;
    uint64_t key_count, expiring_keys, digest, log_time_ms;
    struct node_view_database {
        uint64_t keys, expiring_keys;
    } databases[NODE_VIEW_DATABASES];
    struct database_set hidden_databases; /* from the client that asks */
    const char *queues; /* the setting; their keys are looked up only for those who ask, with `clients` */
    void (*read_queue)(struct replica *replica, const struct queue_name *name, struct queue_state *state);
    bool serves_stale_reads; /* it is a standby that needs no leader for them */
    enum import_state import_state;
    uint32_t rules_version; /* in force */
    uint32_t rules_known;   /* the newest that this node can go by */
    int64_t clock_skew_ms;  /* of this node against the median of the members; 0 unknown */
    /* traffic */
    struct node_view_counts counts;        /* since the start */
    struct node_view_counts counts_before; /* the part of them from before the last CONFIG RESETSTAT */
    struct node_view_usage usage;
    const struct command_statistics *statistics;
    uint64_t slow_commands_max;
    uint64_t reads_total, writes_total;                    /* of clients, carried out */
    const struct time_histogram *read_times, *write_times; /* from their arrival to their replies */
    const struct time_histogram *commit_times;             /* from an entry's proposal to its commit */
    const struct time_histogram *stage_times;              /* one for each of load_stage.h */
    struct load_history *load;
    struct node_view_reader reader;
    int64_t certificate_end_s;    /* Unix time; 0: this node has none */
    int64_t certificate_whole_s;  /* from its first moment to its last one */
    int64_t ca_end_s, ca_whole_s; /* the same, of the CA of its chain that is warned of first */
    uint64_t requests_per_second, input_bytes_per_second, output_bytes_per_second;
    uint64_t input_events_total, output_events_total; /* times that something was read, or written */
    uint64_t clients_connected, clients_max;
    uint32_t clients_held;    /* by CLIENT PAUSE */
    uint32_t clients_blocked; /* by BLPOP and its like, or WAIT */
    uint32_t io_threads;      /* that serve clients' sockets; 0: the thread that carries out commands does */
    struct node_view_messages messages;
    struct node_view_tracking tracking;
    uint64_t commands_parked, reads_pending, writes_pending;
    uint64_t entries_applied_total, elections_total;
    uint64_t memory_resident_bytes, client_memory_bytes, buffer_bytes;
    uint32_t scripts_count, functions_count, libraries_count; /* that are kept */
    uint64_t scripts_bytes, functions_bytes;                  /* ... with their libraries */
    /* That pops of any node wait for, plus those of this node's XREADs; those of XREADGROUP. */
    uint64_t blocking_keys, blocking_group_keys;
    uint64_t log_bytes, log_file_bytes, map_file_bytes;
    uint64_t data_bytes;                        /* what is stored, as of the last checkpoint */
    uint64_t log_limit_bytes, data_limit_bytes; /* beyond them, what makes the data grow is refused */
    uint64_t maxmemory_bytes;                   /* as set */
    uint64_t eviction_policy;                   /* enum eviction_policy */
    bool is_above_own_maxmemory;                /* a follower goes by the leader's, until it leads */
    bool has_caches;                            /* cache-databases names some */
    uint64_t write_obstacles;                   /* WRITES_ bits */
    bool low_space;           /* the disk is nearly full: what makes the data grow is refused */
    uint64_t disk_free_bytes; /* of the filesystem, beyond what this node has reserved */
    const char *damage;       /* what the scrub found on the disk; "": nothing */
    enum node_view_repair repair;
    bool cannot_answer; /* because of damage */
    uint64_t recent_repairs;
    uint64_t scrubs_total;
    uint64_t log_room_bytes, map_room_bytes; /* reserved: can be written on a full disk */
    bool checkpoint_running;
    uint64_t map_used_bytes;                   /* of map_file_bytes: the pages that are not free */
    uint64_t map_disk_bytes;                   /* map_file_bytes, and the room that is reserved behind them */
    const char *compaction, *compaction_error; /* of the data file, as RAFT STATUS tells them */
    uint64_t compaction_bytes;
    uint64_t snapshot_from; /* a snapshot from this node is being loaded or installed; 0: none */
    uint64_t snapshot_index, snapshot_keys, snapshot_bytes; /* ... up to this entry; so much has arrived */
    uint64_t snapshots_sent_total, snapshots_failed_total, snapshots_installed_total;
    uint64_t checkpoints_total, checkpoints_ms_total;
    uint64_t checkpoint_age_ms;  /* since the end of the last one; none: since the start */
    uint64_t checkpoint_took_ms; /* the last one; 0: there was none */
    uint64_t checkpoint_runs_ms; /* for how long one is being written; 0: none is */
    bool checkpoint_lacks_space; /* the last one did not fit on the disk */
    uint64_t backups_total, backups_failed_total;
    uint64_t last_backup_ms; /* Unix time at which any member's last whole backup was begun; 0: not known */
    struct archive_state archive;
    /* Unix time up to which an archive that asks this node has all writes; 0: none; ARCHIVE_LOST_MS */
    uint64_t archived_ms;
    struct offsite_state offsite;

    uint64_t membership_index; /* of the entry that set the members; 0: those that formed the cluster */
    const char
        *membership; /* "stable", "changing" (not committed yet), "joint" (old and new voters together) */
    uint32_t forced_count;
    struct node_view_forced forced[NODE_VIEW_FORCED_MAX];
    uint32_t members_count; /* the leader (or the last known one) first, then by id */
    struct node_view_member members[NODE_VIEW_MEMBERS_MAX];
    const struct verdict *heard_verdict; /* of the leader; NULL: this node leads, or has heard none lately */
    const struct node_view_history *history;
    const struct node_view_story *story;

    struct node_view_settings settings;
    uint32_t gateways_count; /* that are attached to any member */
    struct node_view_gateway {
        const char *name;
        uint64_t node_id;
    } gateways[NODE_VIEW_GATEWAYS_MAX]; /* the first ones by name */
    /* Of each of these (gateway_facts.h). NULL: it or its node is of 0.6.0, or it has just attached. */
    const struct gateway_facts *gateway_facts[NODE_VIEW_GATEWAYS_MAX];
    uint32_t lost_gateways_count;
    const char *lost_gateways[NODE_VIEW_LOST_GATEWAYS_MAX]; /* names */
    struct node_view_others others;
    /* Calls visit for every connected client, by id. */
    void (*for_each_client)(struct replica *replica,
                            void (*visit)(void *context, const struct client_info *client), void *context);
    /* Closes a connection, another than the one that asks, at once: no reply leaves any more. */
    void (*close_client)(struct replica *replica, const struct client_info *client);
    bool (*unblock_client)(struct replica *replica, uint64_t id,
                           bool with_error); /* false: it does not wait */
    void (*reset)(struct replica *replica, enum node_view_reset what);
    /* Requests of clients, or only writes, wait for so long; 0: they go on. */
    void (*pause_clients)(struct replica *replica, uint64_t ms, bool is_for_all);
    /* There is a user of this name. */
    bool (*has_user)(struct replica *replica, const struct argument *name);
    struct replica *replica; /* for these functions */
};

/* How far the leader knows its log to reach. A new leader has only its last word of a dead or frozen
 * member. */
static inline uint64_t node_view_known_index(const struct node_view_member *member)
{
    return member->match_index != 0 ? member->match_index : member->vitals.applied_index;
}

/* By its own word, or by the leader's. */
static inline bool node_view_is_loading(const struct node_view_member *member)
{
    return member->vitals.is_loading || member->needs_snapshot || member->snapshot_keys_total > 0;
}

/* Members by their ids: the first one behind `before`; NULL: there is none. */
const struct node_view_member *node_view_next_member(const struct node_view *view, uint64_t before);

/* NULL: it is no member. */
const struct node_view_member *node_view_find_member(const struct node_view *view, uint64_t node_id);
const struct node_view_member *node_view_leader(const struct node_view *view); /* NULL: none is known */
bool node_view_has_older_member(const struct node_view *view);

/* Libraries connect to each node that they are told of, so no other node tells them of a standby. */
static inline bool node_view_is_listed(const struct node_view_member *member)
{
    return !member->is_standby || member->is_self;
}

static inline uint32_t node_view_count_listed(const struct node_view *node)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < node->members_count; i++) {
        count += node_view_is_listed(&node->members[i]) ? 1 : 0;
    }
    return count;
}

#endif
