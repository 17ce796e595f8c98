/* bus_link.c: reads, decodes and writes frames. With a plain socket, each is one system call, as without a
 * transport. */
#include "bus_link.h"

#include "allocate.h"

#include <assert.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>

enum {
    READ_BYTES_MIN = TRANSPORT_READ_BYTES_MIN,
    READ_BYTES_MAX = 256 * 1024, /* in one event */
    KEEP_BYTES = 256 * 1024,     /* of an empty buffer */
    LAST_WORDS_MS = 1000,
    DISCARDED_BYTES_MAX = 64 * 1024,
};

static void finish(struct bus_link *link, enum bus_link_end end, const char *reason)
{
    bool silent = link->close_when_sent;

    if (link->transport.tls != NULL && !link->connecting && !link->has_heard) {
        end = BUS_LINK_NO_TLS;
    }
    bus_link_close(link);
    if (!silent) {
        link->handlers->on_end(link, end, reason);
    }
}

static void set_writing(struct bus_link *link, bool writing)
{
    if (link->writing != writing) {
        link->writing = writing;
        if ((writing ? event_add(&link->write_event, NULL) : event_del(&link->write_event)) != 0) {
            abort();
        }
    }
}

/* True: frames may flow. */
static bool secure(struct bus_link *link)
{
    if (link->is_secured) {
        return true;
    }
    enum transport_state state = transport_handshake(&link->transport);

    if (state == TRANSPORT_BROKEN) {
        finish(link, BUS_LINK_NO_TLS, transport_problem(&link->transport));
        return false;
    }
    set_writing(link, state == TRANSPORT_AWAITS_ROOM);
    link->is_secured = state == TRANSPORT_READY;
    if (link->is_secured && link->handlers->on_connected != NULL) {
        link->handlers->on_connected(link);
        bus_link_flush(link);
    }
    return link->is_secured && !link->closed;
}

/* ---- input ----------------------------------------------------------------------------------- */

/* Hands over complete frames. False: the link was closed meanwhile. */
static bool decode(struct bus_link *link)
{
    for (;;) {
        struct bus_message message;
        size_t consumed = 0;

        link->wanted = 0;
        switch (bus_codec_decode(byte_buffer_front(&link->input), byte_buffer_size(&link->input),
                                 link->body_bytes_max, &message, &consumed, &link->wanted)) {
        case BUS_CODEC_NEED_MORE:
            return true;
        case BUS_CODEC_ERROR:
            finish(link, BUS_LINK_GARBAGE, "these bytes are no frame of the bus");
            return false;
        case BUS_CODEC_MESSAGE:
            link->handlers->on_message(link, &message);
            bus_message_deinit(&message);
            if (link->closed || link->close_when_sent) {
                return false;
            }
            byte_buffer_consume(&link->input, consumed);
            if (link->paused) {
                return false;
            }
            break;
        }
        if (byte_buffer_size(&link->input) == 0) {
            return true;
        }
    }
}

/* What is still missing of the present frame, within bounds: memory grows with what arrives, not with what is
 * announced. */
static size_t bytes_to_read(const struct bus_link *link)
{
    size_t have = byte_buffer_size(&link->input);
    size_t missing = link->wanted > have ? link->wanted - have : 0;

    if (missing < READ_BYTES_MIN) {
        return READ_BYTES_MIN;
    }
    return missing > READ_BYTES_MAX ? READ_BYTES_MAX : missing;
}

static void take_input(struct bus_link *link)
{
    link->has_backlog = false;
    if (!decode(link)) {
        return;
    }
    if (byte_buffer_size(&link->input) > 0) {
        link->handlers->on_partial(link);
    } else {
        byte_buffer_trim(&link->input, KEEP_BYTES);
    }
}

static void receive(struct bus_link *link)
{
    size_t room = bytes_to_read(link);
    ssize_t got = transport_read(&link->transport, byte_buffer_reserve(&link->input, room), room);

    if (got > 0) {
        link->has_heard = true;
        byte_buffer_commit(&link->input, (size_t)got);
    }
    if (got > 0 || link->has_backlog) {
        take_input(link);
    } else if (got == 0) {
        finish(link, BUS_LINK_CLOSED, "closed by the other side");
    } else if (errno != EAGAIN && errno != EINTR) {
        finish(link, BUS_LINK_BROKEN, transport_problem(&link->transport));
    }
}

static void on_readable(evutil_socket_t file, short what, void *context)
{
    struct bus_link *link = context;

    (void)file;
    (void)what;
    loop_begin_turn(link->loop);
    if (link->close_when_sent) {
        return;
    }
    if (link->handlers->on_knock != NULL && !link->handlers->on_knock(link)) {
        return;
    }
    if (!link->closed && secure(link)) {
        receive(link);
    }
}

/* ---- output ---------------------------------------------------------------------------------- */

void bus_link_queue(struct bus_link *link, const struct bus_message *message)
{
    assert(!link->closed);
    bus_codec_encode(&link->output, message);
}

static bool may_send(const struct bus_link *link)
{
    return !link->closed && link->is_secured && !link->writing;
}

/* As much as the socket takes. False: it is broken, errno says how. */
static bool send_some(struct bus_link *link)
{
    size_t size = byte_buffer_size(&link->output);

    if (size == 0) {
        return true;
    }
    ssize_t sent = transport_write(&link->transport, byte_buffer_front(&link->output), size);

    if (sent > 0) {
        byte_buffer_consume(&link->output, (size_t)sent);
    }
    return sent >= 0 || errno == EAGAIN || errno == EINTR;
}

void bus_link_send_now(struct bus_link *link)
{
    if (may_send(link)) {
        (void)send_some(link); /* a broken one is found again when it is flushed */
    }
}

void bus_link_flush(struct bus_link *link)
{
    if (!may_send(link)) {
        return;
    }
    if (!send_some(link)) {
        finish(link, BUS_LINK_BROKEN, transport_problem(&link->transport));
        return;
    }
    if (byte_buffer_size(&link->output) > 0) {
        set_writing(link, true);
        return;
    }
    byte_buffer_trim(&link->output, KEEP_BYTES);
    if (link->ends_output) { /* the deadline, or the other side, does the rest */
        link->ends_output = transport_end_output(&link->transport) == TRANSPORT_AWAITS_ROOM;
        set_writing(link, link->ends_output);
    }
}

static void on_connected(struct bus_link *link)
{
    int problem = 0;
    socklen_t size = sizeof problem;

    if (getsockopt(link->transport.file, SOL_SOCKET, SO_ERROR, &problem, &size) != 0) {
        problem = errno;
    }
    if (problem != 0) {
        finish(link, BUS_LINK_BROKEN, strerror(problem));
        return;
    }
    link->connecting = false;
    if (event_add(&link->read_event, NULL) != 0) {
        abort();
    }
}

static void on_writable(evutil_socket_t file, short what, void *context)
{
    struct bus_link *link = context;

    (void)file;
    (void)what;
    loop_begin_turn(link->loop);
    set_writing(link, false);
    if (link->connecting) {
        on_connected(link);
    }
    if (!link->closed && secure(link)) {
        bus_link_flush(link);
    }
}

/* ---- the rest -------------------------------------------------------------------------------- */

static void on_deadline(evutil_socket_t file, short what, void *context)
{
    struct bus_link *link = context;

    (void)file;
    (void)what;
    loop_begin_turn(link->loop);
    finish(link, BUS_LINK_LATE,
           link->connecting                                   ? "no connection in time"
           : link->transport.tls != NULL && !link->is_secured ? "no handshake of TLS in time"
                                                              : "no hello in time");
}

struct bus_link *bus_link_create(struct loop *loop, const struct bus_link_handlers *handlers, void *owner,
                                 struct transport transport, bool connecting, size_t body_bytes_max)
{
    struct bus_link *link = allocate_zeroed(1, sizeof *link);
    int file = transport.file;

    link->loop = loop;
    link->handlers = handlers;
    link->owner = owner;
    link->transport = transport;
    link->connecting = connecting;
    link->body_bytes_max = body_bytes_max;
    if (event_assign(&link->read_event, loop->base, file, EV_READ | EV_PERSIST, on_readable, link) != 0 ||
        event_assign(&link->write_event, loop->base, file, EV_WRITE | EV_PERSIST, on_writable, link) != 0 ||
        evtimer_assign(&link->deadline, loop->base, on_deadline, link) != 0) {
        abort();
    }
    if (connecting) {
        set_writing(link, true);
    } else if (event_add(&link->read_event, NULL) != 0) {
        abort();
    }
    return link;
}

void bus_link_encrypt(struct bus_link *link, struct tls_context *context)
{
    assert(!link->is_secured && link->transport.tls == NULL);
    link->transport = transport_encrypted(link->transport.file, context, TLS_ACCEPT_MEMBER);
}

void bus_link_set_deadline(struct bus_link *link, uint32_t ms)
{
    const struct timeval in = {ms / 1000, (suseconds_t)(ms % 1000) * 1000};

    if ((ms == 0 ? event_del(&link->deadline) : event_add(&link->deadline, &in)) != 0) {
        abort();
    }
}

void bus_link_close_when_sent(struct bus_link *link)
{
    assert(!link->closed);
    link->close_when_sent = true;
    (void)event_del(&link->read_event);
    bus_link_set_deadline(link, LAST_WORDS_MS);
    bus_link_end_output(link);
}

void bus_link_end_output(struct bus_link *link)
{
    link->ends_output = true;
    bus_link_flush(link);
}

void bus_link_pause(struct bus_link *link)
{
    link->paused = true;
    (void)event_del(&link->read_event);
    bus_link_set_deadline(link, 0);
}

void bus_link_resume(struct bus_link *link)
{
    if (link->paused) {
        link->paused = false;
        link->has_backlog = true;
        if (event_add(&link->read_event, NULL) != 0) {
            abort();
        }
        event_active(&link->read_event, EV_READ, 0);
    }
}

struct transport bus_link_take_transport(struct bus_link *link)
{
    struct transport transport = link->transport;

    assert(link->paused && !link->closed);
    link->closed = true;
    set_writing(link, false);
    link->transport = transport_plain(-1);
    return transport;
}

void bus_link_close(struct bus_link *link)
{
    if (link->closed) {
        return;
    }
    link->closed = true;
    (void)event_del(&link->read_event);
    (void)event_del(&link->write_event);
    (void)event_del(&link->deadline);
    if (!link->has_heard) { /* else the other side would see a reset, and not what was said last */
        (void)recv(link->transport.file, NULL, DISCARDED_BYTES_MAX, MSG_DONTWAIT | MSG_TRUNC);
    }
    transport_close(&link->transport);
}

void bus_link_destroy(struct bus_link *link)
{
    bus_link_close(link);
    byte_buffer_deinit(&link->input);
    byte_buffer_deinit(&link->output);
    free(link);
}
