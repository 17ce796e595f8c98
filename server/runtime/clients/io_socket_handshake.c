/* io_socket_handshake.c: TLS handshakes of a port's sockets.
 *
 * One of them takes as long as hundreds of requests. So no handshake is done when its socket becomes
 * readable: it stands in line, and after each round of events the port does as many as take IO_HANDSHAKES_US.
 * Those that have begun come first, for they hold memory. Of the others it is the newest: when there are too
 * many, those who have waited for long are likely to have left.
 *
 * At most IO_HANDSHAKES_MAX wait for their clients with a handshake begun. When there is another, the client
 * that has been silent for the longest time loses its place.
 */
#include "io_socket_internal.h"

#include "clock.h"

#include <assert.h>
#include <sys/socket.h>
#include <time.h>

/* ---- lines ----------------------------------------------------------------------------------- */

static void push(struct io_line *line, struct io_socket *socket)
{
    assert(socket->line == NULL);
    socket->line = line;
    TAILQ_INSERT_TAIL(&line->sockets, socket, in_line);
    line->count++;
}

void io_socket_leave(struct io_socket *socket)
{
    struct io_line *line = socket->line;
    if (line == NULL) {
        return;
    }
    TAILQ_REMOVE(&line->sockets, socket, in_line);
    socket->line = NULL;
    line->count--;
}

void io_socket_wake(struct io_socket *socket)
{
    struct io_line *awake = &socket->port->awake;
    if (socket->line != NULL) {
        return;
    }
    if (awake->count == IO_AWAKE_MAX) {
        struct io_socket *oldest = TAILQ_FIRST(&awake->sockets);
        transport_rest(&oldest->transport);
        io_socket_leave(oldest);
    }
    push(awake, socket);
}

/* ---- one of them ----------------------------------------------------------------------------- */

void io_handshake_fail(struct io_socket *socket, const char *problem)
{
    io_socket_leave(socket);
    io_socket_set_reading(socket, false);
    io_socket_set_full(socket, false);
    socket->is_opening = false;
    socket->port->events.on_open(socket->owner, problem, "");
}

void io_handshake_go_on(struct io_socket *socket)
{
    struct io_port *port = socket->port;
    io_socket_leave(socket);
    io_socket_set_reading(socket, false);
    io_socket_set_full(socket, false);
    push(transport_has_begun(&socket->transport) ? &port->due_again : &port->due_first, socket);
}

static void await_client(struct io_socket *socket, enum transport_state state)
{
    struct io_port *port = socket->port;
    if (transport_has_begun(&socket->transport)) {
        if (port->greeted.count == IO_HANDSHAKES_MAX) {
            io_handshake_fail(TAILQ_FIRST(&port->greeted.sockets),
                              "there are too many handshakes at one time");
        }
        push(&port->greeted, socket);
    }
    if (state == TRANSPORT_AWAITS_INPUT) {
        io_socket_set_reading(socket, true);
    } else {
        io_socket_set_full(socket, true);
    }
}

/* It waits for an answer to its first command. */
static void answer_plain_client(const struct io_socket *socket)
{
    static const char answer[] =
        "-ERR this port speaks TLS: use it, as in redis-cli --tls, or another port\r\n";
    const ssize_t sent = send(socket->transport.file, answer, sizeof answer - 1, MSG_NOSIGNAL);
    (void)sent;
}

static void shake_hands(struct io_socket *socket)
{
    char users[TLS_USERS_BYTES_MAX];
    const enum transport_state state = transport_handshake(&socket->transport);
    switch (state) {
    case TRANSPORT_AWAITS_INPUT:
    case TRANSPORT_AWAITS_ROOM:
        await_client(socket, state);
        return;
    case TRANSPORT_BROKEN:
        if (transport_met_plain_text(&socket->transport)) {
            answer_plain_client(socket);
        }
        io_handshake_fail(socket, transport_problem(&socket->transport));
        return;
    case TRANSPORT_READY:
        socket->is_opening = false;
        io_socket_set_reading(socket, true);
        transport_peer_users(&socket->transport, users);
        socket->port->events.on_open(socket->owner, NULL, users);
        return;
    }
}

/* ---- all of them ----------------------------------------------------------------------------- */

bool io_port_has_handshakes(const struct io_port *port)
{
    return port->due_again.count > 0 || port->due_first.count > 0;
}

void io_port_shake_hands(struct io_port *port)
{
    if (!io_port_has_handshakes(port)) {
        return;
    }
    const uint64_t ends_us = clock_read_us(CLOCK_MONOTONIC) + IO_HANDSHAKES_US;
    do {
        struct io_socket *socket = port->due_again.count > 0
                                       ? TAILQ_FIRST(&port->due_again.sockets)
                                       : TAILQ_LAST(&port->due_first.sockets, io_sockets);
        io_socket_leave(socket);
        shake_hands(socket);
    } while (io_port_has_handshakes(port) && clock_read_us(CLOCK_MONOTONIC) < ends_us);
}
