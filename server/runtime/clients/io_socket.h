/* io_socket.h: a client's socket on an event base: bytes in, bytes out, and its end.
 *
 * All calls and events of a socket belong to the thread of its port's base.
 */
#ifndef IO_SOCKET_H
#define IO_SOCKET_H

#include "byte_buffer.h"
#include "transport.h"

#include <event2/event.h>
#include <event2/event_struct.h>

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/queue.h>

enum {
    IO_READ_BYTES_MAX = 64 * 1024, /* in one event */
    /* After io_socket_finish(), what the client still sends is thrown away, until it has sent nothing for so
     * long, or for so many times as long at most. */
    IO_LINGER_MS = 1000,
    IO_LINGERS_MAX = 10,
    IO_HANDSHAKES_US = 1000, /* for the handshakes of a port, after each round of events */
    IO_HANDSHAKES_MAX = 1000,
    IO_AWAKE_MAX = 500,
};

enum io_end {
    IO_END_OF_INPUT = 1,  /* the client sends no more */
    IO_END_OF_OUTPUT = 2, /* nothing reaches it any more; what it has sent is still read */
    IO_END_OF_BOTH = IO_END_OF_INPUT | IO_END_OF_OUTPUT,
};

/* What a socket tells. `owner` is the one of io_socket_open(). */
struct io_events {
    /* Only with TLS, and the first event then: the handshake is over. With a problem, a constant text, the
     * socket does nothing any more, and is to be ended. `users`: see transport_peer_users(). */
    void (*on_open)(void *owner, const char *problem, const char *users);
    void (*on_bytes)(void *owner, const uint8_t *bytes, size_t size);
    /* So many of the bytes that the socket kept have left; it takes more. */
    void (*on_written)(void *owner, size_t size);
    void (*on_end)(void *owner, enum io_end end); /* each direction is told of once */
    /* The last event, after one of the calls that end the socket. After io_socket_release() the transport
     * belongs to the owner; else its file is -1. */
    void (*on_closed)(void *owner, struct transport transport);
};

struct io_line {
    TAILQ_HEAD(io_sockets, io_socket) sockets;
    uint32_t count;
};

/* Where sockets live. */
struct io_port {
    struct event_base *base;
    struct io_events events;
    bool keeps_output; /* sockets keep what the system does not take at once */
    void *context;     /* of whoever handles the events */
    uint8_t *scratch;  /* IO_READ_BYTES_MAX */
    /* TLS handshakes: those that we are to begin, and to go on with; those whose client is to go on. In each
     * the one that has waited for the longest time is the first. */
    struct io_line due_first, due_again, greeted;
    struct io_line awake; /* sockets with TLS that have lately moved bytes, and keep the memory for it */
};

struct io_socket {
    struct io_port *port;
    void *owner;
    struct transport transport;
    struct event read_event, write_event;
    struct byte_buffer output;
    struct io_line *line; /* of the port, in which it stands; NULL: none */
    TAILQ_ENTRY(io_socket) in_line;
    bool is_opening; /* the handshake is not over */
    bool is_reading;
    bool is_full;   /* the system takes no more: write_event is added */
    bool is_deaf;   /* nothing reaches the client any more */
    bool has_ended; /* nothing more comes from the client */
    bool lingers;
    bool is_closed;
    size_t lingered_bytes; /* in the present IO_LINGER_MS ... */
    uint32_t lingerings;   /* ... which is so many-eth */
};

void io_port_init(struct io_port *port, struct event_base *base, const struct io_events *events,
                  bool keeps_output, void *context);
void io_port_deinit(struct io_port *port);
/* After each round of events: some of the TLS handshakes that are due. */
void io_port_shake_hands(struct io_port *port);
/* There are more: the next round should not wait. */
bool io_port_has_handshakes(const struct io_port *port);

/* Takes over the transport, and reads from it. */
void io_socket_open(struct io_socket *socket, struct io_port *port, struct transport transport, void *owner);
void io_socket_set_reading(struct io_socket *socket, bool is_reading);
/* Returns how many bytes have left. The rest is kept if the port says so. Else on_written() tells when to try
 * again. */
size_t io_socket_send(struct io_socket *socket, const uint8_t *bytes, size_t size);
/* One of these ends it: at once; when the client has closed too, or is silent; or it leaves the
 * transport open. A client that still sends needs the second one to see the last replies: if we closed at
 * once, the system would reset the connection. */
void io_socket_close(struct io_socket *socket);
void io_socket_finish(struct io_socket *socket);
void io_socket_release(struct io_socket *socket);

#endif
