/* connection.h: the connections of clients: bytes in, requests to the replica, replies out.
 *
 * What it is not: it knows no command and no cluster.
 *
 * Bounds. What a client sent and nobody has understood yet stays in a buffer of its own, only as large as
 * needed; the sum of all is capped: over the cap, a request that needs more than CONNECTION_INPUT_BYTES_FREE
 * is refused and thrown away as it arrives, so that the whole is at most cap + clients_max *
 * CONNECTION_INPUT_BYTES_FREE. What is understood is the replica's: it says when to stop reading.
 *
 * Then the client has to wait. But one that takes no replies may be sending a long pipeline, of which it
 * reads nothing before all is sent. It is read on, and its requests wait as it sent them:
 * connection_backlog.c.
 *
 * Fairness. Everybody gets a little in each turn: a small request is taken at once, and some of each client's
 * replies are written; subscribers have only the share. Whoever wants more stands in a line, which moves on
 * as long as the clients' share of the turn lasts (loop_begin_share()), and goes on from there in the next
 * turn.
 *
 * Replies are written at the end of the turn, directly; EV_WRITE is asked for only when the socket is full.
 */
#ifndef CONNECTION_H
#define CONNECTION_H

#include "io_threads.h"
#include "rate_meter.h"
#include "strangers.h"

#include <stddef.h>
#include <stdint.h>
#include <sys/queue.h>

enum {
    CONNECTION_WRITE_BYTES_MAX = 128 * 1024, /* before others have written as much */
    CONNECTION_INPUT_BYTES_FREE = 16 * 1024,
    CONNECTION_HANDSHAKE_MS = 10000, /* for that of TLS */
    CONNECTIONS_SPARE = 32, /* above clients_max, for clients that hear by TLS that there are too many */
};

struct connection;

struct connection_group {
    TAILQ_HEAD(, connection) all;
    uint32_t count;
};

struct connections {
    struct loop *loop;
    struct io_threads *io;
    uint32_t clients_max;
    uint64_t input_bytes_max;
    struct connection_group clients; /* by id */
    struct connection_group opening; /* their TLS handshakes are not over; the oldest first */
    struct connection_group ending;  /* their sockets are not closed yet */
    struct event opening_timer;
    struct tls_context *tls;    /* for new ones; borrowed */
    struct strangers strangers; /* whose handshakes failed lately */
    /* Both are lines: who is to go on stands at the end. */
    struct connection *ready_first, *ready_last; /* have output or a new state: connections_flush() */
    struct connection *resume_first,
        *resume_last;       /* have input, or may be read again: connections_resume() */
    uint32_t plain_from;    /* listeners from this number on are plain */
    uint32_t sentinel_from; /* ... and from this one on, for Sentinel's clients */
    uint32_t replica_from;  /* ... and from this one on, for those that expect a replica */
    uint32_t role_ports;    /* a bit for each listener of `role-listen` */
    uint64_t next_id;
    uint64_t input_bytes; /* capacity of all input buffers and parsers, but for backlogs */
    uint64_t backlog_bytes, backlog_bytes_max; /* requests of clients that have to wait */
    struct event backlog_timer;
    uint64_t clients_total, clients_refused, input_bytes_total, output_bytes_total;
    uint64_t input_events_total, output_events_total; /* times that bytes came or left */
    struct rate_meter input_rate, output_rate;
    uint8_t *scratch; /* where sockets are read to first */
    /* Takes over a socket. */
    void (*back_up)(void *context, struct transport transport, const struct backup_order *order);
    void *context;
};

void connections_init(struct connections *connections, struct loop *loop, uint32_t io_threads,
                      uint32_t clients_max, uint64_t input_bytes_max, uint64_t backlog_bytes_max);
/* Ends all clients, and runs the loop for a moment, until they have closed too or *is_urgent. A client that
 * sends to a closed socket gets a reset, and may lose the replies that it has not read. */
void connections_finish(struct connections *connections, const bool *is_urgent);
/* Closes all. While the replica still lives. */
void connections_deinit(struct connections *connections);

/* Takes over an accepted socket; over clients_max the client is told and closed. So is one that
 * protected mode keeps out. `is_from_afar`: as in client_info.h. */
void connections_open(struct connections *connections, int file, uint32_t listener, bool is_from_afar);
/* The same for one that speaks TLS. It becomes a client when its handshake is over. */
void connections_open_encrypted(struct connections *connections, int file, uint32_t listener,
                                bool is_from_afar);
/* One of the administrator's socket: ADMIN_SOCKET_CLIENTS may come above clients_max. */
void connections_open_administrator(struct connections *connections, int file);
/* io.read_ahead. */
bool connection_read_ahead(void *context);
/* io.client_ready. */
void connection_on_ready(struct connection *connection);
/* io.start_backup: the socket goes to connections->back_up() when all replies are sent, and the connection
 * ends. */
void connection_become_backup(struct connection *connection, const struct backup_order *order);

/* Before the loop waits. True: there is input already. */
bool connections_have_input(struct connections *connections);
/* Before the end of the turn: takes what threads have read, and goes on with connections that were held
 * back, or that had sent much. */
void connections_resume(struct connections *connections);
/* After the end of the turn: writes replies, closes what is done. */
void connections_flush(struct connections *connections);
/* True when one of these has something to do: the next turn should not wait. */
bool connections_have_work(const struct connections *connections);

#endif
