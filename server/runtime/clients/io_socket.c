/* io_socket.c: see io_socket.h. */
#include "io_socket_internal.h"

#include "private_memory.h"

#include <errno.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <unistd.h>

void io_port_init(struct io_port *port, struct event_base *base, const struct io_events *events,
                  bool keeps_output, void *context)
{
    *port = (struct io_port){.base = base,
                             .events = *events,
                             .keeps_output = keeps_output,
                             .context = context,
                             .scratch = private_memory_map(IO_READ_BYTES_MAX)};
    if (port->scratch == NULL) {
        abort();
    }
    TAILQ_INIT(&port->due_first.sockets);
    TAILQ_INIT(&port->due_again.sockets);
    TAILQ_INIT(&port->greeted.sockets);
    TAILQ_INIT(&port->awake.sockets);
}

void io_port_deinit(struct io_port *port)
{
    private_memory_unmap(port->scratch, IO_READ_BYTES_MAX);
    port->scratch = NULL;
}

/* ---- the end --------------------------------------------------------------------------------- */

static void tell_end(struct io_socket *socket, enum io_end end)
{
    if (socket->is_opening) {
        io_handshake_fail(socket, "the system watches no more sockets");
        return;
    }
    const int known = (socket->has_ended ? IO_END_OF_INPUT : 0) | (socket->is_deaf ? IO_END_OF_OUTPUT : 0);
    const int news = (int)end & ~known;
    if ((news & IO_END_OF_INPUT) != 0) {
        io_socket_set_reading(socket, false);
        socket->has_ended = true;
    }
    if ((news & IO_END_OF_OUTPUT) != 0) { /* it would be writable all the time */
        (void)event_del(&socket->write_event);
        byte_buffer_deinit(&socket->output);
        socket->is_deaf = true;
    }
    if (news != 0) {
        socket->port->events.on_end(socket->owner, (enum io_end)news);
    }
}

static void end_socket(struct io_socket *socket, bool is_released)
{
    io_socket_leave(socket);
    (void)event_del(&socket->read_event);
    (void)event_del(&socket->write_event);
    byte_buffer_deinit(&socket->output);
    if (!is_released) {
        transport_close(&socket->transport);
    }
    socket->is_closed = true;
    socket->port->events.on_closed(socket->owner, socket->transport);
}

void io_socket_close(struct io_socket *socket)
{
    end_socket(socket, false);
}

void io_socket_release(struct io_socket *socket)
{
    end_socket(socket, true);
}

static const struct timeval linger_time = {IO_LINGER_MS / 1000, IO_LINGER_MS % 1000 * 1000};

static void on_linger_over(evutil_socket_t file, short what, void *context)
{
    struct io_socket *socket = context;
    (void)file;
    (void)what;
    if (socket->lingered_bytes == 0 || ++socket->lingerings >= IO_LINGERS_MAX ||
        event_add(&socket->write_event, &linger_time) != 0) {
        io_socket_close(socket);
        return;
    }
    socket->lingered_bytes = 0;
}

/* Returns false at the client's end. */
static bool throw_away(struct io_socket *socket)
{
    const ssize_t got = read(socket->transport.file, socket->port->scratch, IO_READ_BYTES_MAX);
    socket->lingered_bytes += got > 0 ? (size_t)got : 0;
    return got > 0 || (got < 0 && (errno == EAGAIN || errno == EINTR));
}

void io_socket_finish(struct io_socket *socket)
{
    const enum transport_state state =
        socket->has_ended || socket->is_deaf ? TRANSPORT_BROKEN : transport_end_output(&socket->transport);
    if (state == TRANSPORT_BROKEN) {
        io_socket_close(socket);
        return;
    }
    if (state == TRANSPORT_AWAITS_ROOM) { /* for the last word of TLS: the end of the socket must do */
        (void)shutdown(socket->transport.file, SHUT_WR);
    }
    transport_strip(&socket->transport);
    socket->lingers = true;
    io_socket_set_reading(socket, true);
    /* The place of the write event is free: it becomes the timer. */
    (void)event_del(&socket->write_event);
    if (evtimer_assign(&socket->write_event, socket->port->base, on_linger_over, socket) != 0 ||
        event_add(&socket->write_event, &linger_time) != 0) {
        io_socket_close(socket);
    }
}

/* ---- bytes ----------------------------------------------------------------------------------- */

/* If the system does not watch one more socket, this one is broken. Its owner, who may have called us, is
 * told by an event like any other. */
static void watch(struct event *event, bool is_wanted)
{
    if ((is_wanted ? event_add(event, NULL) : event_del(event)) != 0) {
        event_active(event, EV_TIMEOUT, 0);
    }
}

static void on_readable(evutil_socket_t file, short what, void *context)
{
    struct io_socket *socket = context;
    (void)file;
    if (socket->lingers) {
        if (!throw_away(socket)) {
            io_socket_close(socket);
        }
        return;
    }
    if (what == EV_TIMEOUT) {
        tell_end(socket, IO_END_OF_BOTH);
        return;
    }
    if (socket->is_opening) {
        io_handshake_go_on(socket);
        return;
    }
    if (socket->transport.tls != NULL) {
        io_socket_wake(socket);
    }
    const ssize_t got = transport_read(&socket->transport, socket->port->scratch, IO_READ_BYTES_MAX);
    if (got > 0) {
        socket->port->events.on_bytes(socket->owner, socket->port->scratch, (size_t)got);
    } else if (got == 0 || (errno != EAGAIN && errno != EINTR)) {
        tell_end(socket, got < 0 ? IO_END_OF_BOTH : IO_END_OF_INPUT);
    }
}

void io_socket_set_reading(struct io_socket *socket, bool is_reading)
{
    const bool wanted = is_reading && !socket->has_ended;
    if (socket->is_reading != wanted) {
        socket->is_reading = wanted;
        watch(&socket->read_event, wanted);
    }
}

void io_socket_set_full(struct io_socket *socket, bool is_full)
{
    if (socket->is_full != is_full) {
        socket->is_full = is_full;
        watch(&socket->write_event, is_full);
    }
}

static size_t send_now(struct io_socket *socket, const uint8_t *bytes, size_t size)
{
    if (socket->transport.tls != NULL) {
        io_socket_wake(socket);
    }
    const ssize_t sent = transport_write(&socket->transport, bytes, size);
    if (sent < 0 && errno != EAGAIN && errno != EINTR) {
        tell_end(socket, IO_END_OF_OUTPUT);
        return 0;
    }
    io_socket_set_full(socket, sent < (ssize_t)size);
    return sent > 0 ? (size_t)sent : 0;
}

size_t io_socket_send(struct io_socket *socket, const uint8_t *bytes, size_t size)
{
    const size_t sent = socket->is_full || socket->is_deaf ? 0 : send_now(socket, bytes, size);
    if (sent < size && socket->port->keeps_output && !socket->is_deaf) {
        byte_buffer_append(&socket->output, bytes + sent, size - sent);
    }
    return sent;
}

static void on_writable(evutil_socket_t file, short what, void *context)
{
    struct io_socket *socket = context;
    size_t sent = 0;
    (void)file;
    if (what == EV_TIMEOUT) {
        tell_end(socket, IO_END_OF_BOTH);
        return;
    }
    if (socket->is_opening) {
        io_handshake_go_on(socket);
        return;
    }
    if (byte_buffer_size(&socket->output) == 0) {
        io_socket_set_full(socket, false);
    } else {
        sent = send_now(socket, byte_buffer_front(&socket->output), byte_buffer_size(&socket->output));
        byte_buffer_consume(&socket->output, sent);
        byte_buffer_shrink(&socket->output, 0);
    }
    socket->port->events.on_written(socket->owner, sent);
}

void io_socket_open(struct io_socket *socket, struct io_port *port, struct transport transport, void *owner)
{
    const int file = transport.file;
    *socket = (struct io_socket){
        .port = port, .owner = owner, .transport = transport, .is_opening = transport.tls != NULL};
    if (event_assign(&socket->read_event, port->base, file, EV_READ | EV_PERSIST, on_readable, socket) != 0 ||
        event_assign(&socket->write_event, port->base, file, EV_WRITE | EV_PERSIST, on_writable, socket) !=
            0) {
        abort(); /* wrong use of libevent: ours */
    }
    io_socket_set_reading(socket, true);
}
