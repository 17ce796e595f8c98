/* bus_message.h: what nodes say to each other, as structs; bus_codec.h turns them into frames and back.
 *
 * Each ordered pair of nodes has a connection of its own: a node dials every other member and *sends* on the
 * connection that it dialled; it *receives* on those that it accepted; urgent messages alone go the other
 * way. The dialler says HELLO first; the other side answers HELLO or REFUSED; only then do messages flow. One
 * that asks to join says so in its HELLO, gets one JOIN_ANSWER, and the connection ends.
 */
#ifndef BUS_MESSAGE_H
#define BUS_MESSAGE_H

#include "raft.h"

#include <stdbool.h>
#include <stdint.h>

enum {
    /* docs/internals/formats.md says what each version adds. */
    BUS_PROTOCOL_VERSION = 16,
    BUS_PROTOCOL_VERSION_OF_PROVEN_TAKEOVERS = 16,
    BUS_PROTOCOL_VERSION_OF_SHARED_MAX_CLIENTS = 16,
    BUS_PROTOCOL_VERSION_OF_TURNS = 15, /* nodes give up their logs in turn; more states of a repair */
    BUS_PROTOCOL_VERSION_OF_VERDICTS = 15,
    BUS_PROTOCOL_VERSION_MIN = 14, /* of 0.6.0: older nodes are refused */
    BUS_LISTENERS_MAX = 4,
    BUS_PLAIN_LISTENERS_MAX = 8, /* those for Sentinel's clients included */
    BUS_NAME_BYTES_MAX = 31,
    BUS_HOST_BYTES_MAX = 255,
    BUS_REASON_BYTES_MAX = 400,
    BUS_VERSION_BYTES_MAX = 31,
    BUS_WARNINGS_BYTES_MAX = 255,
    BUS_TIMES_CLASSES = 208,
    BUS_NONCE_BYTES = 16,
    BUS_PROOF_BYTES = 32,
    BUS_FRAME_BYTES_MAX = 160 * 1024 * 1024, /* of one frame's body: an APPEND with one full entry fits */
};

/* Every message, with its number on the wire (never renumber) and who takes it: the connection that brings it
 * (server/runtime/bus/bus_*.c), or the replica. A new one is a row here, a member of struct bus_message, its
 * bytes in bus_codec.c, and a case in server/replica/turn/incoming_messages.c. If a case is forgotten, it
 * does not compile.
 *
 * PROOF is the dialler's proof of the secret, or the other side's before the refusal TAKEN_OVER. It comes
 * only when a secret is set. JOIN_ANSWER goes to one that asked to join, after the handshake. A snapshot has
 * a connection of its own: BEGIN, then raw chunks (map_chunk.h), and END from the other side. COMMANDS also
 * have the number 12 in a frame: see bus_codec.c.
 */
#define BUS_MESSAGES(ROW)                                                                                    \
    ROW(BUS_MESSAGE_HELLO, 1, BUS_FOR_CONNECTION)                                                            \
    ROW(BUS_MESSAGE_REFUSED, 2, BUS_FOR_CONNECTION)                                                          \
    ROW(BUS_MESSAGE_PROOF, 3, BUS_FOR_CONNECTION)                                                            \
    ROW(BUS_MESSAGE_FORMATION, 4, BUS_FOR_REPLICA)                                                           \
    ROW(BUS_MESSAGE_RAFT, 5, BUS_FOR_REPLICA)                                                                \
    ROW(BUS_MESSAGE_REPORT, 6, BUS_FOR_REPLICA)                                                              \
    ROW(BUS_MESSAGE_JOIN_ANSWER, 7, BUS_FOR_CONNECTION)                                                      \
    ROW(BUS_MESSAGE_SNAPSHOT_BEGIN, 8, BUS_FOR_CONNECTION)                                                   \
    ROW(BUS_MESSAGE_SNAPSHOT_END, 9, BUS_FOR_CONNECTION)                                                     \
    ROW(BUS_MESSAGE_STATE, 10, BUS_FOR_REPLICA)                                                              \
    ROW(BUS_MESSAGE_COMMANDS, 11, BUS_FOR_REPLICA)                                                           \
    ROW(BUS_MESSAGE_VITALS, 13, BUS_FOR_REPLICA)                                                             \
    ROW(BUS_MESSAGE_CHANNELS, 14, BUS_FOR_REPLICA)                                                           \
    ROW(BUS_MESSAGE_USES, 15, BUS_FOR_REPLICA)                                                               \
    ROW(BUS_MESSAGE_CLIENTS, 16, BUS_FOR_REPLICA)                                                            \
    ROW(BUS_MESSAGE_POLLS, 17, BUS_FOR_REPLICA)                                                              \
    ROW(BUS_MESSAGE_CONDITION, 18, BUS_FOR_REPLICA)                                                          \
    ROW(BUS_MESSAGE_VERDICT, 19, BUS_FOR_REPLICA)

enum bus_message_type {
#define BUS_MESSAGE_NUMBER(type, number, taker) type = number,
    BUS_MESSAGES(BUS_MESSAGE_NUMBER)
#undef BUS_MESSAGE_NUMBER
};

enum bus_message_taker { BUS_FOR_CONNECTION, BUS_FOR_REPLICA };

static inline bool bus_message_is_for_replica(enum bus_message_type type)
{
    switch (type) {
#define BUS_MESSAGE_TAKER(type, number, taker)                                                               \
    case type:                                                                                               \
        return (taker) == BUS_FOR_REPLICA;
        BUS_MESSAGES(BUS_MESSAGE_TAKER)
#undef BUS_MESSAGE_TAKER
    }
    return false;
}

/* What a node has promised by what is on its disk, and its time. A node whose disk has less than it once said
 * has forgotten promises. Each number never goes back; 0: not said. */
struct bus_state {
    uint64_t term;        /* on its disk */
    uint64_t index;       /* of the last entry that is committed and on its disk */
    uint64_t log_time_ms; /* now, by its reckoning */
};

/* The names of listeners with TLS begin with this, and no others do. */
#define BUS_TLS_NAME_BEGIN "tls:"

/* Where clients reach a node by the listener of this name. */
struct bus_listener_address {
    char name[BUS_NAME_BYTES_MAX + 1];
    char host[BUS_HOST_BYTES_MAX + 1];
    uint16_t port;
};

/* Where clients that know no clusters reach a node: for its data, or to ask it as a Sentinel. */
struct bus_plain_listeners {
    uint32_t count;
    struct bus_plain_address {
        char host[BUS_HOST_BYTES_MAX + 1];
        uint16_t port;
        bool has_tls, is_sentinel, is_replica, tells_role; /* at most one of the last three */
    } list[BUS_PLAIN_LISTENERS_MAX];
};

/* Where a node serves HTTP. */
struct bus_http_address {
    char host[BUS_HOST_BYTES_MAX + 1]; /* "" and 0: nowhere */
    uint16_t port;
    bool has_tls;
};

enum bus_formation_state { /* same numbers as enum log_formation */
                           BUS_FORMATION_NONE = 0,
                           BUS_FORMATION_PREPARED = 1,
                           BUS_FORMATION_FORMED = 2,
};

/* Who a node is (pitfall 28: identities of cluster, node and disk). */
struct bus_hello {
    uint16_t protocol_version, protocol_version_min;
    uint32_t rules_version; /* the newest state machine rules that the node can apply */
    uint64_t from, to;      /* node ids; to 0: whoever is at this address, from one that joins; from 0: it
                             * joins, and has no id yet */
    uint64_t disk_id;
    uint64_t cluster_id[2]; /* 0 while BUS_FORMATION_NONE */
    enum bus_formation_state formation;
    uint64_t members_hash; /* of the configured initial members: ids, not addresses. With keeps_old_log, which
                            * forms nothing: the hash seed of its old map, or 0 */
    uint32_t listeners_count;
    struct bus_listener_address listeners[BUS_LISTENERS_MAX];
    uint8_t nonce[BUS_NONCE_BYTES]; /* filled and checked by the transport */
    uint8_t proof[BUS_PROOF_BYTES];
    uint64_t membership_index; /* of the entry that set the members that it goes by; 0: those that formed */
    bool joins_as_standby;
    bool keeps_old_log;                    /* it joins, and gives up its damaged log when it is added */
    bool joining;                          /* it asks to be added, and has never been a member */
    bool snapshot;                         /* this connection brings a snapshot, and nothing else */
    char bus_host[BUS_HOST_BYTES_MAX + 1]; /* where its bus is reached; "" and 0: not known */
    uint16_t bus_port;
    uint32_t rules_version_min; /* the oldest that it can apply */
    uint64_t process_id;        /* random, new with each start */
    struct bus_state state;     /* its index: the last entry on the disk, committed or not */
    struct bus_plain_listeners plain;
    uint64_t request_bytes_max;
};

enum bus_refusal {
    BUS_REFUSAL_VERSION = 1,
    BUS_REFUSAL_NOT_A_MEMBER = 2,
    BUS_REFUSAL_CLUSTER = 3, /* another cluster */
    BUS_REFUSAL_DISK = 4,    /* the id is known with another disk */
    BUS_REFUSAL_SECRET = 5,
    BUS_REFUSAL_MEMBERS = 6, /* the initial members are configured differently */
    BUS_REFUSAL_ADDRESS = 7, /* you meant to reach another node than this */
    /* you were a member, and are one no more; also since your disk has lost what it had confirmed */
    BUS_REFUSAL_REMOVED = 8,
    BUS_REFUSAL_NOT_YET = 9, /* since version 5: this node waits to be told that it is a member */
    /* as BUS_REFUSAL_CLUSTER, and this node has made that cluster out of yours */
    BUS_REFUSAL_TAKEN_OVER = 10,
};

/* What one that asked to join is to do next. */
enum bus_join_step {
    BUS_JOIN_ADDED = 1, /* you are a member of this cluster */
    BUS_JOIN_WAIT = 2,  /* not yet, as the reason says: ask again */
    BUS_JOIN_ASK = 3,   /* ask the node at this address */
    /* Since version 9, to one that has no id: you are a member of this cluster, with this id. */
    BUS_JOIN_NUMBER = 4,
};

struct bus_join_answer {
    enum bus_join_step step;
    uint64_t cluster_id[2];                /* 0: the node that was asked has no cluster yet */
    uint64_t node_id;                      /* NUMBER */
    char bus_host[BUS_HOST_BYTES_MAX + 1]; /* ASK */
    uint16_t bus_port;
    char reason[BUS_REASON_BYTES_MAX + 1];
};

/* Formation: all initial members store the same record before anyone votes; see formation.h. */
enum bus_formation_step {
    BUS_FORMATION_PROPOSE = 1, /* store this */
    BUS_FORMATION_ACCEPT = 2,  /* I have stored it */
    BUS_FORMATION_COMMIT = 3,  /* everybody has stored it: you are formed */
};

struct bus_member {
    uint64_t node_id;
    uint64_t disk_id;
};

struct bus_formation {
    enum bus_formation_step step;
    uint64_t cluster_id[2];
    uint32_t members_count;
    struct bus_member members[RAFT_NODES_MAX];
};

/* What a node does about damage. On-wire numbers. */
enum bus_repair {
    BUS_REPAIR_NONE,
    BUS_REPAIR_COPYING,  /* it gets the data from another member */
    BUS_REPAIR_NO_COPY,  /* it would, but no healthy one answers */
    BUS_REPAIR_IN_DOUBT, /* about the end of its log */
    /* Since version 15. Older nodes are told COPYING. */
    BUS_REPAIR_NO_ROOM,  /* its disk has no room for the copy */
    BUS_REPAIR_CHECKING, /* it reads its files again, to see whether they are damaged */
};

static inline bool bus_repair_is_of_damage(enum bus_repair repair)
{
    return repair != BUS_REPAIR_NONE && repair != BUS_REPAIR_IN_DOUBT;
}

/* What a member says of itself, to everybody, again and again. */
struct bus_report {
    bool low_space;        /* its disk is nearly full: it wants no data that grows */
    uint64_t digest_index; /* an entry that it has applied, 0: none yet ... */
    uint64_t digest;       /* ... and the digest of its map at that entry */
    enum bus_repair repair;
    bool cannot_answer;    /* since version 15: because of damage, its clients should go elsewhere */
    uint64_t wanted_index; /* it asks the receiver for a snapshot that has this entry; 0: it does not */
};

/* What a member answered in a second. */
struct bus_answers {
    uint64_t per_second;
    /* How many of them took how long: each power of two of nanoseconds, from 2^10 on, in eight equal classes.
     */
    uint32_t times[BUS_TIMES_CLASSES];
};

/* Whether a member should lead: server/replica/members/priorities.c. Without a priority and a chosen term,
 * nothing of it is sent. */
struct bus_priority {
    uint32_t priority;       /* its leader-priority */
    uint8_t voters_in_touch; /* with it, itself included */
    uint64_t fit_ms;         /* for so long nothing has been wrong with it */
    uint64_t chosen_term;    /* an operator told it to hand over to the leader of this term; 0: none */
};

/* How a member is, in every second. */
struct bus_vitals {
    uint64_t second;                         /* that has ended: the sender counts them from its start */
    char version[BUS_VERSION_BYTES_MAX + 1]; /* of its kvd */
    struct bus_http_address http;
    uint64_t disk_free_bytes, data_bytes, clients, applied_index;
    bool is_damaged;         /* it has found damage on its disk */
    uint64_t wall_clock_ms;  /* of the sender, when it sent */
    uint64_t last_backup_ms; /* Unix time at which the cluster's last whole backup was begun; 0: not known */
    struct bus_answers reads, writes;
    /* About its settings: names, separated by commas. Older versions do not say it. */
    char warnings[BUS_WARNINGS_BYTES_MAX + 1];
    struct bus_priority priority;
    uint64_t request_bytes_max;
    struct bus_maxmemory {
        uint64_t bytes;    /* above which it refuses writes; 0: no limit */
        uint64_t settings; /* how often shared settings had changed, plus 1; 0: it does not say */
    } maxmemory;
    uint64_t standby_lag_ms;                        /* 0: it is no standby */
    bool has_stale_reads;                           /* see users_lease.h */
    uint64_t archive_heard_ms, archive_complete_ms; /* see archive_state.h */
    uint64_t offsite_ms;                            /* the same */
    uint64_t stalled_ms;                            /* see stalls.c */
    bool is_loading;                                /* it does not have the data yet */
    uint64_t sent_us;                               /* by the sender's monotonic clock */
    uint64_t echo_us; /* the receiver's last sent_us, plus the time since that arrived; 0: none has */
    struct raft_payload *load;          /* see load_report.h; NULL: none */
    uint64_t room_bytes, lacking_bytes; /* see disk_steps.h; 0: it does not say */
};

/* Tells one state of the users from any other: server/replica/entries/users_mark.h. 0, 0: nobody has changed
 * them. */
struct bus_users_mark {
    uint64_t begun_index, size; /* of the map's row */
};

/* Of plain clients, for the leader of this term: server/replica/entries/forwarding.c. */
struct bus_commands {
    uint64_t process_id; /* of the node that answers them */
    uint64_t term;
    uint64_t begin;               /* commands of this term with lower numbers are not sent (again) */
    uint64_t first;               /* of the first one here */
    struct bus_users_mark users;  /* by which they were judged */
    struct raft_payload *payload; /* the commands, back to back. Owned */
};

/* A piece of what a member tells of subscribers and messages: server/replica/channels/relay.c. */
struct bus_channels {
    uint64_t process_id;          /* of the sender */
    uint64_t session;             /* from 1 */
    uint64_t position;            /* of the piece, in the sender's stream */
    uint64_t acknowledged;        /* so much of the receiver's stream has arrived, ... */
    uint64_t handed;              /* ... and so much is with the subscribers */
    struct raft_payload *payload; /* may be empty. Owned */
};

struct bus_snapshot_begin {
    struct raft_entry_id upto;
    uint64_t keys_count; /* about: for people */
    /* With which the cluster was formed; for a state in which no entry has set another. Owned. */
    struct raft_payload *membership;
};

struct bus_snapshot_end {
    bool ok; /* all of it is on the receiver's disk */
    char reason[BUS_REASON_BYTES_MAX + 1];
};

struct bus_refused {
    enum bus_refusal code;
    char reason[BUS_REASON_BYTES_MAX + 1];
    uint64_t
        successor; /* BUS_REFUSAL_TAKEN_OVER: the node that has taken over; 0: the one that was dialled */
    bool has_lost_writes; /* BUS_REFUSAL_REMOVED: that is why (promises.c) */
};

struct bus_message {
    enum bus_message_type type;
    uint64_t wall_clock_ms; /* of the sender, when it sent; RAFT only */
    union {
        struct bus_hello hello;
        struct bus_refused refused;
        uint8_t proof[BUS_PROOF_BYTES];
        struct bus_formation formation;
        struct bus_report report;
        struct bus_state state;
        struct bus_vitals vitals;
        struct bus_commands commands;
        struct bus_channels channels;
        /* Of USES, CLIENTS, POLLS, CONDITION and VERDICT: bus_codec.c says who reads them. Owned. */
        struct raft_payload *bytes;
        struct bus_join_answer join_answer;
        struct bus_snapshot_begin snapshot_begin;
        struct bus_snapshot_end snapshot_end;
        struct raft_message raft; /* decoded: owns its entries, raft_message_deinit() */
    };
};

static inline bool bus_same_cluster(const uint64_t one[2], const uint64_t other[2])
{
    return one[0] == other[0] && one[1] == other[1];
}

/* Makes *refused a refusal; false, to be returned. */
bool bus_message_refuse(struct bus_message *refused, enum bus_refusal code, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

#endif
