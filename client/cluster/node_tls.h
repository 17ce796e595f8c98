/* node_tls.h: TLS of one connection to a node: kvcli's settings and messages, around a transport.
 *
 * Nothing here waits: a call that would have to says for what, and is made again. Nothing that has arrived
 * waits in here either, so poll() of the socket alone tells when to go on.
 *
 * A node must show a certificate that the given authorities have signed, for the name or the address at which
 * it was asked.
 */
#ifndef NODE_TLS_H
#define NODE_TLS_H

#include "tls_problem.h"
#include "transport.h"

#include <stdbool.h>
#include <stddef.h>

/* Texts are borrowed; NULL: not given. */
struct node_tls_settings {
    const char *ca_file, *ca_directory;      /* who is believed; neither: whom this machine believes */
    char *ca_fingerprint;                    /* in place of these */
    const char *certificate_file, *key_file; /* what is shown: both or none */
    const char *key_password;                /* NULL: it needs none */
    const char *server_name; /* whose certificate each node must have, instead of its host's */
    bool trusts_everybody;
    bool is_for_redis; /* advice names --redis-sni instead of --sni, and so on */
};

struct node_tls_context;

/* NULL: `error` names the file that is of no use, and why. The paths must outlive the context: a new
 * connection reads the files again if they have changed. */
struct node_tls_context *node_tls_context_create(const struct node_tls_settings *settings,
                                                 char error[TLS_PROBLEM_BYTES_MAX]);
void node_tls_context_destroy(struct node_tls_context *context); /* NULL is fine */

enum node_tls_result {
    NODE_TLS_DONE,
    NODE_TLS_AWAITS_INPUT, /* call again when the socket is readable */
    NODE_TLS_AWAITS_ROOM,  /* ... when it is writable */
    NODE_TLS_LOST,         /* the connection ended: node_tls_problem() */
    NODE_TLS_DENIED,       /* one side does not want the other, and will not: node_tls_problem() */
};

enum {
    NODE_TLS_READ_BYTES_MIN = TRANSPORT_READ_BYTES_MIN, /* the room that node_tls_read() needs */
    NODE_TLS_PROBLEM_BYTES_MAX = 240,
};

struct node_tls;

/* For a connected, non-blocking socket, which stays the caller's. `context` must outlive it. */
struct node_tls *node_tls_begin(struct node_tls_context *context, int fd, const char *host);
/* Says goodbye if the connection is sound. What has not left whole is not sent. NULL is fine. */
void node_tls_end(struct node_tls *tls);

/* Until DONE, before all else. */
enum node_tls_result node_tls_handshake(struct node_tls *tls) __attribute__((warn_unused_result));
/* DONE: *got > 0. */
enum node_tls_result node_tls_read(struct node_tls *tls, void *bytes, size_t size, size_t *got)
    __attribute__((warn_unused_result));
/* DONE: all is written. AWAITS_ROOM: *written bytes are; what followed them must come first in the next call.
 * Else: nothing is. A server can read nothing of what is not counted. */
enum node_tls_result node_tls_write(struct node_tls *tls, const void *bytes, size_t size, size_t *written)
    __attribute__((warn_unused_result));
/* The connection stands, and has no bytes to be read. If it has some, read them without waiting for the
 * socket. */
bool node_tls_is_idle(struct node_tls *tls);
/* Why the last call was LOST or DENIED. */
const char *node_tls_problem(const struct node_tls *tls);

#endif
