/* transport.h: bytes over a connected, non-blocking socket: as they are, or encrypted by TLS.
 *
 *   transport_plain(), transport_encrypted() -> transport_handshake() until READY
 *       -> transport_read(), transport_write() -> transport_end_output() -> transport_close()
 *
 * A transport is a value. Whoever has the copy that counts has the connection, with all that was read; so it
 * moves to another owner or thread by being copied. One thread at a time uses it.
 *
 * The socket alone says when to go on: watch `file`, level-triggered, as one watches a plain one. Nothing
 * that has arrived ever waits in here: a read hands over all that it took from the socket. After the
 * handshake, reading waits for a readable socket only, and writing for a writable one.
 */
#ifndef TRANSPORT_H
#define TRANSPORT_H

#include "tls_context.h"
#include "tls_users.h"

#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

enum {
    TRANSPORT_READ_BYTES_MIN = 32 * 1024, /* the room that transport_read() needs */
    TRANSPORT_BINDING_BYTES = 32,
};

struct ssl_st;
struct tls_session;

struct transport {
    int file;                /* -1: none */
    struct tls_session *tls; /* NULL: plain bytes */
};

enum transport_state {
    TRANSPORT_READY,
    TRANSPORT_AWAITS_INPUT, /* call again when the socket is readable */
    TRANSPORT_AWAITS_ROOM,  /* ... when it is writable */
    TRANSPORT_BROKEN,       /* transport_problem() says why */
};

/* Both take over the socket. */
struct transport transport_plain(int file);
/* Takes its own reference to the context. Call transport_handshake() when an accepted socket is readable, or
 * a dialled one connected. Until the first message of a client has arrived it needs next to no memory; then
 * about 50 KiB during the handshake. */
struct transport transport_encrypted(int file, struct tls_context *context, enum tls_role role);

/* The same with TLS_DIAL. It tells the server this name (SNI), unless that is an address. */
struct transport transport_encrypted_to(int file, struct tls_context *context, const char *host);

/* For a client that has set up its own OpenSSL session, which the transport takes over. */
struct transport transport_encrypted_with(int file, struct ssl_st *ssl);

/* READY at once for plain bytes. */
enum transport_state transport_handshake(struct transport *transport) __attribute__((warn_unused_result));

/* It holds the memory of a handshake, or of an encrypted connection. */
bool transport_has_begun(const struct transport *transport);

/* Like read(2): the number of bytes, 0 at the other side's end, or -1: errno is EAGAIN or EINTR, or the
 * connection is broken. */
ssize_t transport_read(struct transport *transport, void *bytes, size_t size);
/* Like send(2): how many of the bytes have left, or -1 as above. What has not left comes first in the next
 * call, and nothing of it is missing there. */
ssize_t transport_write(struct transport *transport, const void *bytes, size_t size);
/* Tells the other side that nothing more comes; it may still send. Never AWAITS_INPUT. */
enum transport_state transport_end_output(struct transport *transport);

/* Why the last call failed: "its certificate has expired". Before anything else changes errno. */
const char *transport_problem(const struct transport *transport);
/* The other side began with something that is no TLS. */
bool transport_met_plain_text(const struct transport *transport);

/* The causes of an encrypted connection's end, for a caller that has messages of its own. */
struct transport_fault {
    int system_error; /* errno; 0: none */
    int reason;       /* of OpenSSL's first error; 0: none */
    int first_byte;   /* that the other side has sent; -1: none */
    bool has_ended;   /* the other side sends no more */
};
struct transport_fault transport_get_fault(const struct transport *transport);

/* Between members, after the handshake. Whether the certificate of the other side has this name: as the
 * common name of its subject, or as a DNS name. No wildcards. */
bool transport_peer_has_name(const struct transport *transport, const char *name);
/* The same as a client checks it: a host name, which may match a wildcard, or an address. */
bool transport_peer_is_host(const struct transport *transport, const char *host);
/* Of a client, after the handshake: see tls_users_write(). "": it has shown no certificate. */
void transport_peer_users(const struct transport *transport, char to[TLS_USERS_BYTES_MAX]);
/* Whether this context would take that certificate today, but for its dates. */
bool transport_peer_is_known(const struct transport *transport, struct tls_context *context);
/* A secret that the two ends of this connection have in common, and nobody else. */
void transport_get_binding(const struct transport *transport, uint8_t binding[TRANSPORT_BINDING_BYTES]);

/* Gives back what is only needed while bytes move, 34 KiB with TLS. Getting it again takes about as long as
 * encrypting a small reply. */
void transport_rest(struct transport *transport);
/* Gives back the memory of TLS, and keeps the socket: for one that is only to be emptied. */
void transport_strip(struct transport *transport);
/* At once. With TLS the other side is told, if its socket takes that. {.file = -1} and twice are allowed. */
void transport_close(struct transport *transport);

#endif
