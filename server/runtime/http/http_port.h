/* http_port.h: HTTP for those who look after a cluster: people, Prometheus, orchestrators.
 *
 *   GET /live, /ready    is this node alive; can it serve clients
 *   GET /metrics         its numbers, as Prometheus wants them
 *   GET /status.json     the state of the cluster, as this node sees it
 *   GET /                a page that shows it
 *
 * It runs on the loop that turns the replica, and only reads. evhttp (libevent) speaks the protocol. All is
 * bounded: connections, what one may send, and how long it may take. One request is answered for each
 * connection in a turn.
 */
#ifndef HTTP_PORT_H
#define HTTP_PORT_H

#include "http_guests.h"
#include "replica.h"

#include <stdbool.h>

struct event_base;
struct http_port;
struct ssl_st;

/* What the port is given. */
struct http_port_world {
    void *context;
    struct event_base *base;
    struct replica *replica;
    /* An event has come: before the replica is touched. */
    void (*begin_turn)(void *context);
    /* Who is at the other end of this socket: fills in *info. The answer: NULL, or why nobody from there is
     * served. */
    const char *(*greet)(void *context, int file, struct client_info *info);
    /* For the next connection with TLS. */
    struct ssl_st *(*open_session)(void *context);
};

struct http_port *http_port_create(const struct http_port_world *world);
/* While the replica still lives. NULL is allowed. */
void http_port_destroy(struct http_port *port);

/* Takes over a listening socket. */
void http_port_listen(struct http_port *port, int file, bool is_encrypted);
/* No more connections come. Those that stand are told that this node is not ready. */
void http_port_close_doors(struct http_port *port);
/* After the replica's turn, before the loop waits: answers those that had to wait. */
void http_port_end_turn(struct http_port *port, uint64_t now_ms);

#endif
