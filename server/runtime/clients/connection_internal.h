/* connection_internal.h: what connection.c (one client) and connections.c (all of them) share. */
#ifndef CONNECTION_INTERNAL_H
#define CONNECTION_INTERNAL_H

#include "connection.h"

#include "byte_buffer.h"
#include "resp_parser.h"

enum { CONNECTIONS_SCRATCH_BYTES = 2 * IO_READ_BYTES_MAX };

/* What there is to know before the TLS handshake is over. */
struct connection_opening {
    int file;
    uint32_t listener;
    bool is_from_afar;
    const char *refusal; /* the error that is all it gets; NULL: there was a place for it */
    uint64_t since_ms;
    char address[STRANGER_ADDRESS_BYTES_MAX + 1]; /* the system forgets it when the client breaks off */
};

struct connection_large {
    uint64_t bytes;          /* in replica_large_requests() */
    uint64_t waits_until_ms; /* 0: it does not wait for room */
    bool is_arriving;        /* else the replica has it */
};

struct connection_flow {
    uint64_t since_ms, bytes; /* what has been read lately */
    uint64_t busy_ms;         /* when much was arriving last */
    uint64_t ahead_until_ms;  /* see connection_read_ahead() */
};

struct connection {
    struct connections *owner;
    struct connection_group *group;
    TAILQ_ENTRY(connection) in_group;
    struct connection *ready_next, *resume_next;
    struct connection_opening *opening; /* NULL: it was or is a client */
    struct replica_client *client;      /* NULL: opening or ending */
    struct io_client *socket;
    size_t leaving;           /* bytes of its output that the socket has, and that have not left */
    struct byte_buffer input; /* the start of an unfinished request, or what is held back */
    size_t input_counted;     /* of `input` and `parser` in owner->input_bytes */
    size_t backlog_counted;   /* of `input` in owner->backlog_bytes */
    struct resp_parser parser;
    struct connection_large large;
    struct connection_flow flow;
    bool had_password; /* what has just arrived: it is wiped */
    bool held_back;    /* the replica wants no input now */
    bool reads_on;     /* ... and it is read all the same */
    bool is_refused;   /* its requests are only counted */
    bool input_ended;  /* the client sends no more, or it is not listened to any more */
    bool end_told;     /* ... and the replica knows: by an error, or by our mark */
    bool is_deaf;      /* nothing reaches the client any more: its replies are thrown away */
    bool broken;       /* close without another word */
    bool on_ready_list, on_resume_list;
    uint64_t refused_count;      /* requests that are still to be answered with an error */
    uint32_t quiet_looks;        /* since a refused one had anything to say or to hear */
    struct backup_order *backup; /* the socket is to become this stream; NULL: is not */
};

/* ---- connection.c ---- */

extern const struct io_events connection_events;

/* In no group yet, and without a socket. */
struct connection *connection_create(struct connections *owner);
/* The replica gets to know it. `info` says how it came in. */
void connection_begin(struct connection *connection, int file, struct client_info info);
/* The error is all that the client gets. */
void connection_deny(struct connection *connection, const char *error);
/* `end_socket`: io_client_close(), io_client_finish(), or io_client_release() for a backup. May free the
 * connection. */
void connection_end(struct connection *connection, void (*end_socket)(struct io_client *socket));
/* If one was to begin on it. */
void connection_give_up_backup(struct connection *connection, const char *reason);
/* Writes, and then sees whether this was the end. May free the connection. */
void connection_flush(struct connection *connection);
/* Goes on with its input. */
void connection_resume(struct connection *connection);

/* The client sends no more, or is not listened to any more, and all that it sent has been understood. */
void connection_mark_end(struct connection *connection);

/* ---- connection_backlog.c ---- */

void connections_init_backlogs(struct connections *connections);
void connections_deinit_backlogs(struct connections *connections);
void connection_note_read(struct connection *connection, size_t size);
/* It is held back. True: it is to be read all the same. */
bool connection_is_read_on(struct connection *connection);
/* Goes on with a refused one: counts the requests that are there, and answers some. */
void connection_refuse(struct connection *connection);
void connections_arm_timer(struct connections *owner); /* it looks at those that are held, or have memory */

/* ---- connection_large.c ---- */

/* For an unfinished request over MAP_VALUE_BYTES_MAX: it goes on, is held back, or is refused. */
void connection_admit_large(struct connection *connection);
void connection_release_large(struct connection *connection);
/* For a request that waits; NULL: that of a gateway. True: another one has memory and waits for more. */
bool connections_refuse_silent_ones(const struct connections *owner, const struct connection *waiting);

/* ---- connections.c ---- */

void connections_push_resume(struct connection *connection);
/* From the one that it is in. */
void connections_move(struct connection *connection, struct connection_group *group);
/* Out of all lists, too. */
void connections_move_to_ending(struct connection *connection);
void connections_free(struct connection *connection); /* an ending one */
bool connections_have_place(const struct connections *connections, bool is_from_afar);
/* It has a socket. */
void connections_begin_client(struct connection *connection, const struct connection_opening *opening);

/* ---- connection_opening.c ---- */

void connections_init_opening(struct connections *connections);
void connections_deinit_opening(struct connections *connections);
/* If all places are taken, one that is opening leaves. */
void connections_make_room(struct connections *connections);
/* The event on_open. */
void connection_on_open(void *connection, const char *problem, const char *users);

#endif
