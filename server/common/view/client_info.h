/* client_info.h: what a connected client said about itself, and what CLIENT LIST shows. Plain data. */
#ifndef CLIENT_INFO_H
#define CLIENT_INFO_H

#include "database_set.h"

#include <stdbool.h>
#include <stdint.h>
#include <string.h>

enum { CLIENT_NAME_BYTES_MAX = 128, CLIENT_ADDRESS_BYTES_MAX = 64 };

struct command;
struct command_subcommand;

/* How much of an address is the host: without the port. */
static inline size_t client_host_size(const char *address)
{
    const char *colon = strrchr(address, ':');
    return colon == NULL ? strlen(address) : (size_t)(colon - address);
}

/* Which database a connection has selected. */
struct selection {
    uint8_t database;
};

/* As CLIENT TRACKING was told. Zeros while it is off. */
struct tracking_options {
    bool is_on, is_bcast, is_optin, is_optout, is_noloop;
    bool has_broken_redirect; /* an invalidation has found that client gone */
    uint64_t redirect_id;     /* 0: it gets its invalidations itself */
};

/* Ids differ between nodes, so that behind a load balancer REDIRECT and CLIENT KILL cannot name a stranger.
 * They stay below 2^53, for clients whose numbers are doubles. */
static inline uint64_t client_first_id(uint64_t node_id)
{
    return node_id % 9000 * 1000000000000 + 1;
}

/* The clients of a gateway keep their ids on every node. */
static inline uint64_t client_first_id_of_gateway(uint32_t gateway)
{
    return 9000 * UINT64_C(1000000000000) + gateway % 7000 * UINT64_C(1000000000);
}

struct client_info {
    uint64_t id;                                  /* from client_first_id() on; 0: it has no connection */
    char address[CLIENT_ADDRESS_BYTES_MAX];       /* "127.0.0.1:50412" or "[::1]:50412" */
    char local_address[CLIENT_ADDRESS_BYTES_MAX]; /* ours */
    int file_descriptor;
    uint32_t listener;   /* which listener it came in by */
    uint64_t created_ms; /* node_view.now_ms's clock */
    uint64_t last_command_ms;
    char name[CLIENT_NAME_BYTES_MAX]; /* CLIENT SETNAME, HELLO SETNAME; "" */
    char library_name[CLIENT_NAME_BYTES_MAX];
    char library_version[CLIENT_NAME_BYTES_MAX];
    const struct command *last_command;               /* NULL: none */
    const struct command_subcommand *last_subcommand; /* NULL: it has none */
    int protocol;                                     /* 2 or 3 */
    struct selection selection;
    bool readonly;         /* READONLY was sent: may read from a follower */
    bool is_plain;         /* it came by a plain listener: this node is one Redis server for it */
    bool is_sentinel;      /* ... by one for Sentinel's clients: it gets no data */
    bool expects_replica;  /* ... by a replica port: see role_ports.h */
    bool expects_role;     /* ... by a role port: the same */
    uint32_t upload_bytes; /* for tests: its requests are sent in pieces from this size on; 0: as usual */
    bool is_administrator; /* it came by the administrator's socket, and may do everything */
    const char *user;      /* as whom it is logged in; NULL: nobody told */
    bool is_stranger;      /* it has to log in first */
    bool is_from_afar;     /* not by loopback or a Unix socket, and it did not have to show a certificate */
    bool is_own;           /* it is the HTTP port's, or has said with RAFT LOG that it is an archive */
    bool is_monitor;       /* MONITOR: it sees the commands of others */
    struct database_set hidden_databases, hidden_events; /* see database_rights.h */
    struct tracking_options tracking;
    bool asking;
    bool no_evict, no_touch;                     /* as CLIENT was told; the first is only shown */
    uint64_t written_index;                      /* the log entry of its last write; 0: it has none */
    uint32_t channels, patterns, shard_channels; /* to which it has subscribed */
    uint64_t query_bytes;                        /* input from the present request on */
    uint64_t query_room_bytes;                   /* memory that is kept for more of it */
    uint64_t last_query_bytes;                   /* query_bytes when its last request was parsed */
    /* Filled when they are asked for: */
    bool is_blocked;      /* BLPOP and its like, WAIT */
    const char *waits[2]; /* in CLIENT LIST: of its oldest request in flight, and of its next one; or NULL */
    uint32_t watched_keys;
    uint64_t queued_commands;
    int64_t transaction_commands; /* since MULTI; -1: no transaction is open */
    uint64_t transaction_bytes;
    uint64_t output_bytes;      /* replies not sent yet */
    uint64_t output_room_bytes; /* memory that is kept for them */
    uint64_t pending_bytes; /* of requests that are not answered, and of replies that wait for earlier ones */
    uint64_t memory_bytes;  /* all that the client takes beside its input */
};

static inline bool client_info_is_subscriber(const struct client_info *client)
{
    return client->channels > 0 || client->patterns > 0 || client->shard_channels > 0;
}

/* How much of a line of CLIENT INFO or ACL LOG this client gets; `reader` may be NULL. go-redis rejects
 * fields that Redis lacks, so its line ends before them. */
static inline size_t client_info_shown_size(const struct client_info *reader, const uint8_t *line,
                                            size_t size)
{
    const bool is_strict =
        reader != NULL && strncmp(reader->library_name, "go-redis", strlen("go-redis")) == 0;
    const uint8_t *own_fields = is_strict ? memmem(line, size, " queued=", strlen(" queued=")) : NULL;
    return own_fields == NULL ? size : (size_t)(own_fields - line);
}

/* What CLIENT GETREDIR answers. */
static inline int64_t client_info_redirect(const struct client_info *client)
{
    return client->tracking.is_on ? (int64_t)client->tracking.redirect_id : -1;
}

#endif
