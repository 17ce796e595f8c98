/* node_connection.c: one connection to one node. */
#include "node_connection.h"

#include "address_lookup.h"
#include "unix_address.h"

#include <assert.h>
#include <errno.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

enum {
    NODE_CONNECTION_READ_BYTES = 64 * 1024,
    NODE_CONNECTION_SOCKET_PAUSE_MS = 10,
};
_Static_assert((int)NODE_CONNECTION_READ_BYTES >= (int)NODE_TLS_READ_BYTES_MIN, "room for what TLS reads");

static enum node_connection_result node_connection_fail(struct node_connection *connection,
                                                        const char *format, ...)
    __attribute__((format(printf, 2, 3)));

static enum node_connection_result node_connection_fail(struct node_connection *connection,
                                                        const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(connection->error, sizeof connection->error, format, arguments);
    va_end(arguments);
    node_connection_close(connection);
    return NODE_CONNECTION_FAILED;
}

static enum node_connection_result node_connection_deny(struct node_connection *connection, const char *why)
{
    (void)node_connection_fail(connection, "%s", why);
    return NODE_CONNECTION_DENIED;
}

/* LOST or DENIED. */
static enum node_connection_result node_connection_fail_tls(struct node_connection *connection,
                                                            enum node_tls_result how)
{
    char problem[NODE_TLS_PROBLEM_BYTES_MAX];
    snprintf(problem, sizeof problem, "%s", node_tls_problem(connection->tls));
    return how == NODE_TLS_DENIED ? node_connection_deny(connection, problem)
                                  : node_connection_fail(connection, "%s", problem);
}

/* What a wait that did not end in DEADLINE_READY means. */
static enum node_connection_result node_connection_give_up(struct node_connection *connection,
                                                           enum deadline_result waited, const char *what)
{
    assert(waited != DEADLINE_READY);
    node_connection_close(connection);
    if (waited == DEADLINE_CANCELLED) {
        snprintf(connection->error, sizeof connection->error, "interrupted");
        return NODE_CONNECTION_CANCELLED;
    }
    snprintf(connection->error, sizeof connection->error, "%s", what);
    return NODE_CONNECTION_TIMED_OUT;
}

void node_connection_init(struct node_connection *connection)
{
    struct answer_limits limits = ANSWER_LIMITS_DEFAULT;
    *connection = (struct node_connection){.fd = -1};
    answer_reader_init(&connection->reader, &limits);
}

void node_connection_deinit(struct node_connection *connection)
{
    node_connection_close(connection);
    answer_reader_deinit(&connection->reader);
}

void node_connection_close(struct node_connection *connection)
{
    node_tls_end(connection->tls);
    connection->tls = NULL;
    connection->was_heard = false;
    if (connection->fd >= 0) {
        close(connection->fd);
        connection->fd = -1;
    }
    answer_reader_reset(&connection->reader);
}

static enum node_connection_result node_connection_encrypt(struct node_connection *connection,
                                                           struct node_tls_context *context,
                                                           const struct deadline *deadline)
{
    connection->tls = node_tls_begin(context, connection->fd, connection->peer.host);
    for (;;) {
        enum node_tls_result result = node_tls_handshake(connection->tls);
        if (result == NODE_TLS_DONE) {
            return NODE_CONNECTION_OK;
        }
        if (result == NODE_TLS_LOST || result == NODE_TLS_DENIED) {
            return node_connection_fail_tls(connection, result);
        }
        enum deadline_result waited =
            deadline_wait(deadline, connection->fd, result == NODE_TLS_AWAITS_ROOM ? POLLOUT : POLLIN);
        if (waited != DEADLINE_READY) {
            return node_connection_give_up(connection, waited,
                                           "no answer in time to TLS, which it may not speak at this port");
        }
    }
}

static enum node_connection_result node_connection_open_address(struct node_connection *connection,
                                                                const struct addrinfo *address,
                                                                struct node_tls_context *tls,
                                                                const struct deadline *deadline)
{
    int fd = socket(address->ai_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (fd < 0) {
        return node_connection_fail(connection, "cannot make a socket: %s", strerror(errno));
    }
    connection->fd = fd;
    if (connect(fd, address->ai_addr, address->ai_addrlen) != 0) {
        if (errno != EINPROGRESS && errno != EINTR) {
            return node_connection_fail(connection, "cannot connect: %s", strerror(errno));
        }
        enum deadline_result waited = deadline_wait(deadline, fd, POLLOUT);
        if (waited != DEADLINE_READY) {
            return node_connection_give_up(connection, waited, "cannot connect: no answer in time");
        }
        int code = 0;
        socklen_t size = sizeof code;
        if (getsockopt(fd, SOL_SOCKET, SO_ERROR, &code, &size) != 0 || code != 0) {
            return node_connection_fail(connection, "cannot connect: %s", strerror(code));
        }
    }
    int on = 1;
    (void)setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
    return tls == NULL ? NODE_CONNECTION_OK : node_connection_encrypt(connection, tls, deadline);
}

static enum node_connection_result node_connection_open_socket(struct node_connection *connection,
                                                               const struct deadline *deadline)
{
    connection->fd = socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (connection->fd < 0) {
        return node_connection_fail(connection, "cannot make a socket: %s", strerror(errno));
    }
    for (;;) {
        struct unix_address to;
        bool connected =
            unix_address_open(&to, connection->peer.host) &&
            connect(connection->fd, (const struct sockaddr *)&to.address, sizeof to.address) == 0;
        unix_address_close(&to);
        if (connected) {
            return NODE_CONNECTION_OK;
        }
        if (errno != EAGAIN && errno != EINTR) {
            return node_connection_fail(connection, "cannot connect: %s", strerror(errno));
        }
        /* Too many others are waiting there; poll() does not tell when it is our turn. */
        enum deadline_result slept = deadline_sleep(deadline, NODE_CONNECTION_SOCKET_PAUSE_MS);
        if (slept != DEADLINE_READY) {
            return node_connection_give_up(connection, slept, "cannot connect: no answer in time");
        }
    }
}

enum node_connection_result node_connection_open(struct node_connection *connection,
                                                 const struct endpoint *peer, struct node_tls_context *tls,
                                                 const struct deadline *deadline)
{
    node_connection_close(connection);
    connection->peer = *peer;
    if (endpoint_is_socket(peer)) {
        return node_connection_open_socket(connection, deadline);
    }
    struct addrinfo *found = NULL;
    char reason[128];
    switch (address_lookup_find(peer, deadline, &found, reason, sizeof reason)) {
    case ADDRESS_LOOKUP_FOUND:
        break;
    case ADDRESS_LOOKUP_NOT_FOUND:
        return node_connection_fail(connection, "cannot resolve the name: %s", reason);
    case ADDRESS_LOOKUP_TIMED_OUT:
        return node_connection_give_up(connection, DEADLINE_PASSED,
                                       "cannot resolve the name: no answer in time");
    case ADDRESS_LOOKUP_CANCELLED:
        return node_connection_give_up(connection, DEADLINE_CANCELLED, "");
    }
    enum node_connection_result result = NODE_CONNECTION_FAILED;
    for (const struct addrinfo *address = found; address != NULL; address = address->ai_next) {
        /* One address that swallows packets must not use up the time of the others. */
        uint64_t remaining = deadline_remaining_ms(deadline);
        struct deadline share =
            deadline_within(deadline, address->ai_next == NULL ? remaining : remaining / 2);
        result = node_connection_open_address(connection, address, tls, &share);
        if (result != NODE_CONNECTION_FAILED && result != NODE_CONNECTION_TIMED_OUT) {
            break;
        }
    }
    freeaddrinfo(found);
    return result;
}

bool node_connection_is_stale(struct node_connection *connection)
{
    if (connection->fd < 0 || byte_buffer_size(&connection->reader.input) > 0) {
        return true;
    }
    if (connection->tls != NULL) {
        return !node_tls_is_idle(connection->tls);
    }
    char byte;
    ssize_t size = recv(connection->fd, &byte, 1, MSG_PEEK | MSG_DONTWAIT);
    return !(size < 0 && (errno == EAGAIN || errno == EWOULDBLOCK || errno == EINTR));
}

/* What a TLS server sends to somebody who does not speak it: an alert, version 3. */
static bool is_tls_alert(const uint8_t *bytes, size_t size)
{
    return size >= 2 && bytes[0] == 21 && bytes[1] == 3;
}

/* Such a server may also go without a word. */
static const char *node_connection_hint(const struct node_connection *connection)
{
    bool may_speak_tls = !connection->was_heard && !endpoint_is_socket(&connection->peer);
    return may_speak_tls ? " (if it speaks TLS at this port: --tls)" : "";
}

static enum node_connection_result node_connection_read_plain(struct node_connection *connection,
                                                              uint8_t *place, size_t *size)
{
    ssize_t got = recv(connection->fd, place, NODE_CONNECTION_READ_BYTES, MSG_DONTWAIT);
    *size = got > 0 ? (size_t)got : 0;
    if (got < 0 && errno != EAGAIN && errno != EWOULDBLOCK && errno != EINTR) {
        return node_connection_fail(connection, "connection lost: %s%s", strerror(errno),
                                    node_connection_hint(connection));
    }
    if (got == 0) {
        return node_connection_fail(connection, "the server closed the connection%s",
                                    node_connection_hint(connection));
    }
    if (!connection->was_heard && is_tls_alert(place, *size)) {
        return node_connection_deny(connection, "it speaks TLS at this port: --tls");
    }
    return NODE_CONNECTION_OK;
}

static enum node_connection_result node_connection_read_tls(struct node_connection *connection,
                                                            uint8_t *place, size_t *size)
{
    enum node_tls_result result = node_tls_read(connection->tls, place, NODE_CONNECTION_READ_BYTES, size);
    bool failed = result == NODE_TLS_LOST || result == NODE_TLS_DENIED;
    return failed ? node_connection_fail_tls(connection, result) : NODE_CONNECTION_OK;
}

enum node_connection_result node_connection_read(struct node_connection *connection, size_t *size)
{
    uint8_t *place = byte_buffer_reserve(&connection->reader.input, NODE_CONNECTION_READ_BYTES);
    enum node_connection_result result = connection->tls != NULL
                                             ? node_connection_read_tls(connection, place, size)
                                             : node_connection_read_plain(connection, place, size);
    if (result == NODE_CONNECTION_OK) {
        byte_buffer_commit(&connection->reader.input, *size);
        connection->was_heard = connection->was_heard || *size > 0;
    }
    return result;
}

enum node_connection_result node_connection_write(struct node_connection *connection, const void *bytes,
                                                  size_t size, size_t *written)
{
    if (connection->tls != NULL) {
        enum node_tls_result result = node_tls_write(connection->tls, bytes, size, written);
        bool failed = result == NODE_TLS_LOST || result == NODE_TLS_DENIED;
        return failed ? node_connection_fail_tls(connection, result) : NODE_CONNECTION_OK;
    }
    ssize_t sent = send(connection->fd, bytes, size, MSG_NOSIGNAL | MSG_DONTWAIT);
    *written = sent > 0 ? (size_t)sent : 0;
    if (sent < 0 && errno != EAGAIN && errno != EWOULDBLOCK && errno != EINTR) {
        return node_connection_fail(connection, "connection lost: %s", strerror(errno));
    }
    return NODE_CONNECTION_OK;
}

enum node_connection_result node_connection_send(struct node_connection *connection, const void *bytes,
                                                 size_t size, const struct deadline *deadline)
{
    const uint8_t *from = bytes;
    assert(connection->fd >= 0);
    while (size > 0) {
        enum deadline_result waited = deadline_wait(deadline, connection->fd, POLLOUT | POLLIN);
        if (waited != DEADLINE_READY) {
            return node_connection_give_up(connection, waited, "the server did not take the request in time");
        }
        size_t arrived;
        enum node_connection_result result = node_connection_read(connection, &arrived);
        if (result != NODE_CONNECTION_OK) {
            return result;
        }
        if (arrived > 0) {
            return NODE_CONNECTION_ANSWERED;
        }
        size_t sent;
        result = node_connection_write(connection, from, size, &sent);
        if (result != NODE_CONNECTION_OK) {
            return result;
        }
        from += sent;
        size -= sent;
    }
    return NODE_CONNECTION_OK;
}

enum node_connection_result node_connection_receive(struct node_connection *connection, struct answer *answer,
                                                    const struct deadline *deadline)
{
    struct deadline until = *deadline;
    assert(connection->fd >= 0);
    for (;;) {
        switch (answer_reader_next(&connection->reader, answer)) {
        case ANSWER_READER_ANSWER:
            if (answer->type != ANSWER_PUSH || connection->keeps_pushes) {
                return NODE_CONNECTION_OK;
            }
            answer_deinit(answer);
            continue;
        case ANSWER_READER_MALFORMED: {
            char reason[sizeof connection->reader.error];
            memcpy(reason, connection->reader.error, sizeof reason);
            return node_connection_fail(connection, "%s", reason);
        }
        case ANSWER_READER_NEED_MORE:
            break;
        }
        size_t arrived;
        enum node_connection_result result = node_connection_read(connection, &arrived);
        if (result != NODE_CONNECTION_OK) {
            return result;
        }
        if (arrived == 0) {
            enum deadline_result waited = deadline_wait(&until, connection->fd, POLLIN);
            if (waited != DEADLINE_READY) {
                return node_connection_give_up(connection, waited, "no answer in time");
            }
        } else if (connection->idle_ms != 0) {
            until = deadline_in(connection->idle_ms, deadline->cancel_fd);
        }
    }
}
