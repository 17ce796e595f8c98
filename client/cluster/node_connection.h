/* node_connection.h: one connection to one node, plain or encrypted: opened, written and read with a deadline
 * each time.
 *
 * Requests are sent whole and their replies read in order. The connection knows nothing of commands,
 * redirects or retries; what it tells precisely is how far a request got: one whose last byte was not handed
 * to the kernel was certainly not executed, because a server runs no command before it has it whole.
 *
 * After any result but NODE_CONNECTION_OK the connection is closed and may be opened again.
 */
#ifndef NODE_CONNECTION_H
#define NODE_CONNECTION_H

#include "answer.h"
#include "answer_reader.h"
#include "deadline.h"
#include "endpoint.h"
#include "node_tls.h"

#include <stdbool.h>
#include <stddef.h>

enum node_connection_result {
    NODE_CONNECTION_OK,
    NODE_CONNECTION_ANSWERED, /* node_connection_send() only: the server answered before it had the whole
                               * request, so it has not executed it; node_connection_receive() gives the
                               * answer, then close */
    NODE_CONNECTION_FAILED,   /* refused, lost, garbage: connection->error says what */
    NODE_CONNECTION_DENIED,   /* it was reached, but does not let us in, or is not trusted: another try would
                               * end in the same way */
    NODE_CONNECTION_TIMED_OUT,
    NODE_CONNECTION_CANCELLED,
};

struct node_connection {
    int fd;               /* -1: closed */
    struct node_tls *tls; /* NULL: plain */
    struct endpoint peer;
    struct answer_reader reader;
    bool was_heard;    /* it has sent something */
    bool keeps_pushes; /* set by the owner; it outlasts a close */
    uint64_t idle_ms;  /* set by the owner; if not 0, the timeout starts anew whenever bytes arrive */
    char error[320];   /* of the last call that failed, without the peer's name */
};

void node_connection_init(struct node_connection *connection);
/* Closes it too. */
void node_connection_deinit(struct node_connection *connection);
void node_connection_close(struct node_connection *connection);

/* Tries each of the host's addresses in turn. `tls` NULL: plain, as Unix sockets always are. Who is to be
 * served needs node_access_open() instead. */
enum node_connection_result node_connection_open(struct node_connection *connection,
                                                 const struct endpoint *peer, struct node_tls_context *tls,
                                                 const struct deadline *deadline)
    __attribute__((warn_unused_result));
/* True when an open, idle connection has been closed by the other side, or has bytes that nobody asked for.
 */
bool node_connection_is_stale(struct node_connection *connection);
enum node_connection_result node_connection_send(struct node_connection *connection, const void *bytes,
                                                 size_t size, const struct deadline *deadline)
    __attribute__((warn_unused_result));
/* Both do not wait, and tell how many bytes it was, perhaps none: for who sends without waiting for replies.
 * What is read goes to connection->reader. What was not written must come first in the next call. */
enum node_connection_result node_connection_write(struct node_connection *connection, const void *bytes,
                                                  size_t size, size_t *written)
    __attribute__((warn_unused_result));
enum node_connection_result node_connection_read(struct node_connection *connection, size_t *size)
    __attribute__((warn_unused_result));
/* The next reply; the caller owns it. Push messages are dropped, unless keeps_pushes. */
enum node_connection_result node_connection_receive(struct node_connection *connection, struct answer *answer,
                                                    const struct deadline *deadline)
    __attribute__((warn_unused_result));

#endif
