/* replica_world.h: what a replica is given: its settings, and the functions that reach the outside. */
#ifndef REPLICA_WORLD_H
#define REPLICA_WORLD_H

#include "bus_message.h"
#include "cluster_settings.h"
#include "credential.h"
#include "disk_job.h"
#include "encoding_settings.h"
#include "log_store.h"
#include "map.h"
#include "members.h"

#include <stdbool.h>
#include <stdint.h>

struct argument;
struct byte_buffer;
struct data_directory;
struct load_process;
struct node_view;
struct replica_client;

enum replica_log_level { REPLICA_LOG_DEBUG, REPLICA_LOG_INFO, REPLICA_LOG_WARNING, REPLICA_LOG_ERROR };

/* Why a node stops by itself. The process exits with this number. */
enum replica_exit {
    REPLICA_EXIT_OK = 0,
    REPLICA_EXIT_USAGE = 2,   /* bad flags or configuration */
    REPLICA_EXIT_START = 3,   /* cannot start: a port in use, a directory that is not ours ... */
    REPLICA_EXIT_REFUSED = 4, /* the cluster refuses this node: wrong or empty disk, another cluster */
    REPLICA_EXIT_DISK = 5,    /* a write failed: start again, or replace the node if it fails again */
    REPLICA_EXIT_CORRUPT = 6, /* what is on disk is damaged: starting again does not help */
    /* The process goes on, and starts the node again. These two come from nodes whose id is not fixed yet. */
    REPLICA_AGAIN = 100,        /* with the settings, and with what is on the disk by then */
    REPLICA_AGAIN_ASKING = 101, /* with REPLICA_ID_WANTED */
};

/* Ends the last line of a fenced node (old_cluster.h), when it stops and at each later start. */
#define REPLICA_FENCED_ADVICE                                                                                \
    "This node must not serve any more. Its files are kept, and may hold writes that the new cluster "       \
    "lacks. To get them, run kvd salvage FILE with this node's settings. Then kvcli pull FILE copies the "   \
    "missing keys into the new cluster, and with --replace --pattern KEY it overwrites a key that both "     \
    "have. Afterwards this node can join with an empty data directory"

static inline bool replica_lives_again(enum replica_exit code)
{
    return code >= REPLICA_AGAIN;
}

/* Who says which id a node has (server/replica/members/join.c). */
enum replica_id_source {
    REPLICA_ID_FIXED = 0, /* its operator, or its disk */
    REPLICA_ID_PROPOSED,  /* the configured members; it counts if they form a cluster */
    REPLICA_ID_WANTED,    /* the cluster that it asks; until then `node_id` is a stand-in */
};

/* The exit code for an error of log or map at the start. */
enum replica_exit replica_exit_at_start(enum storage_status status);

/* A snapshot to be streamed to a follower. */
struct snapshot_order {
    uint64_t peer;
    struct replica_member address;  /* with its disk id */
    struct map *map;                /* open until replica_on_snapshot_sent() */
    struct bus_hello hello;         /* the hello to send */
    uint32_t first_membership_size; /* for SNAPSHOT_BEGIN; 0: none is known */
    uint8_t first_membership[RAFT_MEMBERSHIP_BYTES_MAX];
};

/* A backup to be streamed to a client. */
struct backup_order {
    uint64_t id;
    struct map *map;                               /* open until replica_on_backup_ended() */
    void (*erase_keys)(uint8_t *row, size_t size); /* for map_snapshot_edit_row() of MAP_ROW_GATEWAYS */
    /* For the head of the backup. */
    uint64_t cluster_id[2];
    uint64_t node_id;
    uint64_t wall_clock_ms;
};

/* What requests over COMMAND_REQUEST_BYTES_MAX have reserved, at sockets and in the lanes of gateways. */
struct large_requests {
    uint64_t bytes;
    bool lane_waits; /* for room */
};

enum map_note {
    MAP_NOTE_USABLE,   /* it may have damaged keys, but it gives no wrong answer */
    MAP_NOTE_DAMAGED,  /* it must be checked before it is served */
    MAP_NOTE_OUTDATED, /* it has given old values. It is served only if a whole pass finds no damage at all */
    MAP_NOTE_DIFFERS,  /* its digest is wrong, which no check would show. It must never be served */
    MAP_NOTE_REPLACED, /* by a verified copy: that was one repair */
};

/* Why a node starts again. No file is given up by that. */
enum restart_cause {
    RESTART_SUSPECTED,   /* the part has failed. The next start reads it again: see suspected_part */
    RESTART_DAMAGED,     /* it runs without the part: on an empty map, or with `damaged_log` */
    RESTART_LOST_WRITES, /* the same for a log that reads well, at all later starts too */
};

/* The functions that reach the outside. Each gets `context`. */
struct replica_io {
    void *context;
    /* Sends a message to a peer, or drops it if there is no connection. The message stays the caller's:
     * encode or copy it now. Raft messages to one peer must arrive in order, but some may be lost. */
    void (*send)(void *context, uint64_t peer, const struct bus_message *message);
    /* Bytes of messages to this peer that the network has not taken yet. */
    size_t (*queued_bytes)(void *context, uint64_t peer);
    /* The messages sent so far should leave now, because the turn will take longer. May be NULL. */
    void (*send_now)(void *context);
    /* Takes a job, and gives it back with replica_on_disk_job_done(). */
    void (*submit)(void *context, struct disk_job *job);
    /* The client has output to send, or another state (wants input, closing). At most once in a turn for each
     * client. */
    void (*client_ready)(void *context, struct replica_client *client, void *connection);
    /* Its client has closed this socket, although that has not been read yet. May be NULL. */
    bool (*has_hung_up)(int file_descriptor);
    /* Of such a socket: the time from its last bytes to its end. 0: it is not known. May be NULL. */
    uint64_t (*silence_before_end_ms)(int file_descriptor);
    /* True: much input is arriving, and the end of the connection may be behind it. It is read for a moment,
     * even if the replica wants no input. Ask again soon. May be NULL. */
    bool (*read_ahead)(void *connection);
    /* Clients have connected that replica_client_open() is still to be called for. May be NULL. */
    bool (*has_unaccepted)(void *context);
    /* Stop the process with this code after this turn. */
    void (*stop)(void *context, enum replica_exit code, const char *reason);
    /* Logs one event. `event` is a word; `fields` is "key=value key=value", or "". */
    void (*log)(void *context, enum replica_log_level level, const char *event, const char *fields);
    /* Fills in the numbers of *view that only the runtime knows (clients_*, memory_*, *_bytes_total,
     * ports). */
    void (*fill_view)(void *context, struct node_view *view);
    /* What this process has got of the machine since the last call. May be NULL. */
    void (*measure_process)(void *context, struct load_process *process);
    /* The clock of replica_set_time() in microseconds, right now and not at the start of the turn. */
    uint64_t (*now_us)(void *context);
    /* Nanoseconds since some moment, to measure commands. Nothing else depends on it. May be NULL: all times
     * are 0. */
    uint64_t (*clock_ns)(void *context);
    /* The same, but it only goes on while this thread runs. May be NULL: as clock_ns. */
    uint64_t (*processor_ns)(void *context);
    /* Unix time in microseconds, at this moment and not at the beginning of the turn. Only clients are told.
     */
    uint64_t (*wall_clock_us)(void *context);
    /* Streams the map to a follower. Calls replica_on_snapshot_opened() when the stream begins, and always
     * replica_on_snapshot_sent() in the end. May be NULL: this node sends no snapshots. */
    void (*send_snapshot)(void *context, const struct snapshot_order *order);
    /* Takes over a client's connection when its output is sent, streams a backup on it, and always calls
     * replica_on_backup_ended() in the end. The client is closing: read no more from it. May be NULL: this
     * node makes no backups. */
    void (*start_backup)(void *context, void *connection, const struct backup_order *order);
    /* Fills in bytes that nobody can guess, for ACL GENPASS. */
    void (*fill_random)(void *context, uint8_t *bytes, size_t size);
    /* Gives memory that is free back to the system, for MEMORY PURGE. May be NULL. */
    void (*release_memory)(void *context);
    /* Puts a name and a value in force that a client has set for all nodes. A value without bytes (NULL)
     * stands for the node's own. May be NULL. */
    void (*take_setting)(void *context, const struct argument *pair);
    /* Remove all maps but the live one from the disk. May be NULL. */
    void (*map_replaced)(void *context);
    /* The node is no member any more, and will stop. May be NULL. */
    void (*note_removed)(void *context);
    /* Appends it. False: this node has no CA's key, or no secret. May be NULL. */
    bool (*read_credential)(void *context, enum credential what, struct byte_buffer *to);
    /* The node must never start on this data again. May be NULL. */
    void (*fence)(void *context);
    /* For `self_repair` (repair.h): tells later starts what has become of the live map. */
    void (*note_map)(void *context, enum map_note note);
    /* False: this disk has failed too often. */
    bool (*may_repair)(void *context);
    /* Starts the node again at once. It returns only if that is not possible. May be NULL. */
    void (*restart)(void *context, enum storage_part part, enum restart_cause cause, const char *reason);
    /* The node has its data again, so the files of the member that it was can go. */
    void (*remove_old_files)(void *context);
};

/* The command of the log that is being applied. An index of 0: none is. */
struct running_command {
    uint64_t index;
    uint32_t number; /* within the entry */
    uint16_t opcode;
};

/* A row of config_table.c may name any uint64_t here. Of a choice, it gets the number: 0 or 1. */
struct replica_options {
    uint64_t node_id;
    enum replica_id_source id_source;
    bool may_form; /* with REPLICA_ID_WANTED: it is one of the members that form a cluster if there is none */
    /* Copied: ids and addresses of the configured initial members, this node included. They count until the
     * cluster is formed; their addresses count until the log has some. A node that joins has only itself
     * here. */
    const struct replica_member *members;
    uint32_t members_count;
    /* Copied: addresses of members. A node with an empty directory asks them to be added to their cluster. */
    const struct replica_member *joins;
    uint32_t joins_count;
    uint64_t joins_as_standby;
    const char *forming_refusal; /* stays the caller's: why this node forms no cluster. NULL: it may */
    uint64_t first_values[CLUSTER_SETTINGS_COUNT]; /* see first_values.h */
    unsigned first_values_given;                   /* a bit for each that somebody has set */
    const struct bus_listener_address
        *listeners; /* copied; the names and announced addresses of the own client listeners */
    uint32_t listeners_count;
    struct bus_plain_listeners plain; /* as they are announced; their numbers follow those of `listeners` */
    struct bus_http_address http;     /* as it is announced */
    const char *sentinel_master_name; /* stays the caller's; needed only with plain listeners */
    bool sentinel_is_open;            /* Sentinel's questions need no login */

    /* Random numbers from outside. */
    uint64_t seed;
    uint64_t new_cluster_id[2]; /* used if this node proposes the cluster */

    struct log_store *log;        /* log and map stay the caller's */
    struct log_identity identity; /* as on disk; disk_id is not 0 */
    /* Called when the cluster is formed, because the map's hash seed comes from the cluster's id. Errors: see
     * map_open(). */
    enum storage_status (*open_map)(void *context, uint64_t hash_seed, struct map **map,
                                    struct storage_error *error);
    const struct data_directory *directory; /* stays the caller's; NULL: nobody looks after its lock */
    const char *data_directory;             /* for INFO */
    const char *config_file;
    char admin_socket[256]; /* for advice: its path, as a word for a shell. "": not known */
    bool lacks_admin_socket;

    const struct encoding_settings *encodings; /* stays the caller's; NULL: the defaults */
    const char *queues;                        /* stays the caller's; queue_names.h */
    const char *skipped_commands;              /* stays the caller's; skip_rule.h. NULL: none */
    struct running_command
        *running;           /* the replica keeps it up to date, for a crash to be told. May be NULL */
    uint64_t died_at_index; /* an earlier process has died at a command of this entry; 0: at none */

    uint32_t election_timeout_ms;
    uint32_t heartbeat_interval_ms;
    uint32_t unreachable_delay_ms;
    uint64_t leader_priority, leader_priority_delay_ms; /* see priorities.c */
    uint64_t parking_ms;            /* how long a command waits for a leader before -CLUSTERDOWN */
    uint64_t command_timeout_ms;    /* how long a command waits in all, before -UNKNOWN */
    uint64_t script_timeout_ms;     /* how long a script may run, or an EXEC with some */
    uint64_t tracked_keys_max;      /* for CLIENT TRACKING. 0: any number */
    uint64_t busy_reply_ms;         /* a script that runs longer makes others get -BUSY. 0: never */
    uint64_t entries_in_flight_max; /* proposed by this leader and not committed yet */
    /* After an entry was answered, the next one waits for the commands of those clients until so many turns
     * in a row have brought none (returning_clients.c). 0: it does not wait, and small entries leave at
     * once. */
    uint32_t gather_idle_turns;
    /* An entry takes no further commands when it has this many bytes. */
    uint64_t entry_bytes_max;
    uint64_t checkpoint_log_bytes; /* a checkpoint starts after this many bytes of applied log */
    uint64_t checkpoint_idle_ms;   /* ... or after so long without writes */
    uint64_t log_tail_bytes;  /* kept in the log for slow followers, though the map on disk has it; 0: auto */
    uint64_t data_bytes_max;  /* maxmemory; 0: no limit */
    uint64_t eviction_policy; /* maxmemory-policy: enum eviction_policy */
    /* Requests and replies of one client in flight, before nothing more is read from it. */
    uint64_t client_pending_bytes_max;
    uint64_t pending_bytes_max; /* ... of all clients */
    /* Memory that one request may take: for its reply, or for what it changes. 0: kvd's own. */
    uint64_t request_bytes_max;
    uint64_t pop_room_bytes;   /* for tests: see pop_room.h. 0: kvd's own */
    uint64_t pinned_bytes_max; /* by which the data file may grow during a read; 0: the default */
    /* Clients that sent READONLY get answers from the local map as it is, without a read index. */
    uint64_t follower_reads_stale, standby_reads_stale;
    uint64_t leader_reads_lease; /* see leases.h */
    uint64_t outage_closes;    /* plain clients get no -CLUSTERDOWN and no -UNKNOWN: their connection ends */
    uint64_t protected_mode;   /* for the clients of gateways. The runtime denies the others */
    uint64_t puts_doubts_back; /* pops-in-doubt: see server/state/waiters/README.md */
    /* The SHA-256 of the password that this node wants of the default user, as hexadecimal digits; "": none.
     */
    char default_password[65];
    uint64_t acl_log_entries_max; /* kept for ACL LOG */
    uint64_t slow_command_us;     /* SLOWLOG keeps commands that take so long; UINT64_MAX: none */
    uint64_t slow_commands_max;   /* ... the last ones of them */
    uint64_t latency_event_us;    /* LATENCY tells of commands that take so long; 0: of none */
    uint64_t idle_timeout_ms;     /* clients that do nothing for longer are closed; 0: never */
    /* Limits of the Raft core (struct raft_config). 0: kvd's own. */
    uint32_t append_bytes_max, inflight_messages_max, inflight_bytes_max;
    uint64_t cache_bytes_max, unstable_bytes_max;
    /* Work of applying in one turn (map_work_bytes()). 0: kvd's own. */
    uint64_t apply_work_per_turn;
    /* So many bytes a second of log and map on disk are read again and checked (0: none), with this pause
     * between two passes. */
    uint64_t scrub_rate;
    uint64_t scrub_pause_ms;
    uint64_t self_repair;
    enum map_note map_note;           /* of an earlier run: usable, damaged or outdated */
    enum storage_part suspected_part; /* by RESTART_SUSPECTED: it is checked while the node serves */
    /* Stays the caller's; NULL: none. What is wrong with the node's own log. `log` is an empty stand-in then.
     * The caller gives up the damaged one when the cluster has given the node its new id. */
    const char *damaged_log;
    uint64_t old_cluster_id[2]; /* of the damaged log: it joins no other. Zeros: that is lost */
    uint64_t old_hash_seed;     /* of its map, if that id is lost. 0: not known */
    bool has_old_files;         /* it has given up its log, and comes back as a new member */
    bool joins_callers;         /* ... and also asks those that look for it at its address */
    /* The newest rules that this node claims to know (rules.c). 0: those that kvd knows. */
    uint32_t rules_version_max;
    uint32_t rules_version_served; /* for tests too; 0: COMMAND_RULES_VERSION_SERVED */
    /* Members compare the digests of their maps after each so many entries; all must have the same number. 0:
     * kvd's own. */
    uint64_t digest_interval;
};

#endif
