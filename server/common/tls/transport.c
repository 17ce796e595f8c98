/* transport.c: see transport.h.
 *
 * OpenSSL reads and writes through a BIO of our own. After the handshake transport_read() fetches from the
 * socket itself, and OpenSSL gets those bytes from memory. They stand behind the room for one record in the
 * caller's memory, and are decrypted to its front: the plain bytes cannot reach those that still wait, for
 * only the first record, which had begun to arrive before, can be longer than what was read of it.
 */
#include "transport.h"

#include "allocate.h"
#include "tls_problem.h"

#include <assert.h>
#include <errno.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <unistd.h>

enum { RECORD_BYTES_MAX = SSL3_RT_MAX_PLAIN_LENGTH };

_Static_assert((int)TRANSPORT_READ_BYTES_MIN > (int)RECORD_BYTES_MAX,
               "a read has room for a record, and for input");

struct tls_session {
    struct tls_context *context; /* until the handshake begins */
    SSL *ssl;                    /* from then on */
    int file;
    enum tls_role role;
    enum tls_user_field user_field;
    bool needs_own_key;     /* see has_own_key() */
    int first_byte, reason; /* see struct transport_fault */
    int hello_bytes;        /* which the socket was told to wait for; 0: none */
    bool is_open;           /* the handshake is over */
    bool has_ended;         /* the other side sends no more */
    bool met_plain_text;    /* ... instead of a handshake */
    const uint8_t *input;   /* fetched from the socket, not taken by OpenSSL yet */
    size_t input_bytes;
    int system_error;    /* errno of the last call that failed for good */
    int output_error;    /* the same of sending to a client, which can still be read */
    const char *problem; /* NULL: it is not broken */
};

/* ---- between OpenSSL and the socket ---------------------------------------------------------- */

static int take_input(BIO *bio, char *to, int size)
{
    struct tls_session *session = BIO_get_data(bio);
    size_t some = session->input_bytes < (size_t)size ? session->input_bytes : (size_t)size;
    BIO_clear_retry_flags(bio);
    if (some > 0) {
        memcpy(to, session->input, some);
        session->input += some;
        session->input_bytes -= some;
        return (int)some;
    }
    if (session->is_open) {
        BIO_set_retry_read(bio);
        return -1;
    }
    const ssize_t got = read(session->file, to, (size_t)size);
    if (got < 0 && (errno == EAGAIN || errno == EINTR)) {
        BIO_set_retry_read(bio);
    } else if (got <= 0) {
        session->has_ended = got == 0;
        session->system_error = got == 0 ? 0 : errno;
    } else if (session->first_byte < 0) {
        session->first_byte = (unsigned char)to[0];
    }
    return (int)got;
}

static int give_output(BIO *bio, const char *bytes, int size)
{
    struct tls_session *session = BIO_get_data(bio);
    const ssize_t sent = send(session->file, bytes, (size_t)size, MSG_NOSIGNAL);
    BIO_clear_retry_flags(bio);
    if (sent < 0 && (errno == EAGAIN || errno == EINTR)) {
        BIO_set_retry_write(bio);
    } else if (sent < 0 && session->role == TLS_ACCEPT_CLIENT) {
        session->output_error = errno; /* OpenSSL must not know, or it would give up the input too */
        return size;
    } else if (sent < 0) {
        session->system_error = errno;
    }
    return (int)sent;
}

static long control(BIO *bio, int command, long number, void *pointer)
{
    (void)bio;
    (void)number;
    (void)pointer;
    return command == BIO_CTRL_FLUSH; /* nothing is kept */
}

static pthread_once_t method_once = PTHREAD_ONCE_INIT;
static BIO_METHOD *method; /* constant once it is made */

static void make_method(void)
{
    method = BIO_meth_new(BIO_get_new_index() | BIO_TYPE_SOURCE_SINK, "kvd socket");
    if (method == NULL || BIO_meth_set_read(method, take_input) != 1 ||
        BIO_meth_set_write(method, give_output) != 1 || BIO_meth_set_ctrl(method, control) != 1) {
        abort(); /* out of memory */
    }
}

static void attach(struct tls_session *session, SSL *ssl)
{
    (void)pthread_once(&method_once, make_method);
    BIO *bio = BIO_new(method);
    if (bio == NULL) {
        abort();
    }
    BIO_set_data(bio, session);
    BIO_set_init(bio, 1);
    session->ssl = ssl;
    SSL_set_bio(ssl, bio, bio);
}

static void begin(struct tls_session *session)
{
    attach(session, tls_context_open_session(session->context, session->role));
    tls_context_unref(session->context);
    session->context = NULL;
}

/* Whether there is something to begin with. The system wakes us for the whole first message of a client, so
 * that those who send half of it cost nothing. */
static bool has_hello(struct tls_session *session)
{
    enum { HEAD_BYTES = 5, TYPE_HANDSHAKE = 22 }; /* type, version, size */
    uint8_t head[HEAD_BYTES] = {0};
    int here = 0, one = 1;
    const ssize_t got = recv(session->file, head, sizeof head, MSG_PEEK);
    if (got < 0 && (errno == EAGAIN || errno == EINTR)) {
        return false;
    }
    const int size = head[3] << 8 | head[4];
    const int wanted = got < HEAD_BYTES ? HEAD_BYTES : HEAD_BYTES + size;
    if (got <= 0 || head[0] != TYPE_HANDSHAKE || size > RECORD_BYTES_MAX || wanted == session->hello_bytes ||
        ioctl(session->file, FIONREAD, &here) != 0 || here >= wanted) {
        (void)setsockopt(session->file, SOL_SOCKET, SO_RCVLOWAT, &one, sizeof one);
        return true; /* or it is nonsense, or its end: OpenSSL says what */
    }
    session->hello_bytes = wanted;
    return setsockopt(session->file, SOL_SOCKET, SO_RCVLOWAT, &wanted, sizeof wanted) != 0;
}

/* ---- what a call to OpenSSL has come to -------------------------------------------------------- */

/* `result` is what the call returned: not what was wanted. */
static enum transport_state look(struct tls_session *session, int result)
{
    if (session->system_error != 0) {
        session->problem = strerror(session->system_error);
        return TRANSPORT_BROKEN;
    }
    switch (SSL_get_error(session->ssl, result)) {
    case SSL_ERROR_WANT_READ:
        return TRANSPORT_AWAITS_INPUT;
    case SSL_ERROR_WANT_WRITE:
        return TRANSPORT_AWAITS_ROOM;
    case SSL_ERROR_ZERO_RETURN:
        session->has_ended = true;
        return TRANSPORT_READY;
    default:
        session->reason = ERR_GET_LIB(ERR_peek_error()) == ERR_LIB_SSL ? ERR_GET_REASON(ERR_peek_error()) : 0;
        session->problem = session->has_ended
                               ? "closed by the other side during the handshake"
                               : tls_problem_of_session(session->ssl, &session->met_plain_text);
        return TRANSPORT_BROKEN;
    }
}

/* So that an old complaint is not taken for one of the next call. Clearing takes longer than looking. */
static void forget_errors(void)
{
    if (ERR_peek_error() != 0) {
        ERR_clear_error();
    }
}

static ssize_t fail(const struct tls_session *session)
{
    errno = session->system_error != 0 ? session->system_error : EPROTO;
    return -1;
}

static ssize_t try_again(void)
{
    errno = EAGAIN;
    return -1;
}

/* ---- encrypted --------------------------------------------------------------------------------- */

/* The exported key is of this connection alone. In TLS 1.2 without the extension, somebody in the middle can
 * have the same one with both sides (RFC 7627). */
static bool has_own_key(SSL *ssl)
{
    return SSL_version(ssl) >= TLS1_3_VERSION || SSL_get_extms_support(ssl) == 1;
}

static enum transport_state finish_handshake(struct tls_session *session)
{
    session->is_open = !session->needs_own_key || has_own_key(session->ssl);
    if (!session->is_open) {
        session->problem = "it has neither TLS 1.3 nor the extended master secret of TLS 1.2";
    }
    return session->is_open ? TRANSPORT_READY : TRANSPORT_BROKEN;
}

static enum transport_state shake_hands(struct tls_session *session)
{
    if (session->is_open || session->problem != NULL) {
        return session->is_open ? TRANSPORT_READY : TRANSPORT_BROKEN;
    }
    if (session->ssl == NULL && session->role != TLS_DIAL && !has_hello(session)) {
        return TRANSPORT_AWAITS_INPUT;
    }
    if (session->ssl == NULL) {
        begin(session);
    }
    forget_errors();
    const int result = SSL_do_handshake(session->ssl);
    const enum transport_state state = result == 1 ? finish_handshake(session) : look(session, result);
    (void)SSL_free_buffers(session->ssl); /* nothing may come for long */
    return state;
}

/* Decrypts all of the session's input; returns how many bytes it gave. */
static size_t decrypt(struct tls_session *session, uint8_t *to, size_t room)
{
    size_t given = 0;
    forget_errors();
    for (;;) {
        const int got = SSL_read(session->ssl, to + given, (int)(room - given));
        if (got <= 0) {
            (void)look(session, got);
            return given;
        }
        given += (size_t)got;
        assert(SSL_pending(session->ssl) == 0);
        if (session->input_bytes == 0) {
            return given;
        }
    }
}

static ssize_t read_encrypted(struct tls_session *session, uint8_t *bytes, size_t size)
{
    if (session->problem != NULL || session->has_ended) {
        return session->problem != NULL ? fail(session) : 0;
    }
    const ssize_t arrived = read(session->file, bytes + RECORD_BYTES_MAX, size - RECORD_BYTES_MAX);
    if (arrived <= 0) {
        return arrived;
    }
    session->input = bytes + RECORD_BYTES_MAX;
    session->input_bytes = (size_t)arrived;
    const size_t given = decrypt(session, bytes, size);
    session->input_bytes = 0; /* there is some after an end only */
    if (given == 0) {
        return session->problem != NULL ? fail(session) : session->has_ended ? 0 : try_again();
    }
    if (session->problem != NULL || session->has_ended) {
        (void)shutdown(session->file, SHUT_RD); /* so that the socket is readable, and the next call tells */
    }
    return (ssize_t)given;
}

/* The other side has closed the connection. If it did so because of our certificate, it has said that before:
 * in TLS 1.3 our handshake is over by then. */
static void look_for_last_words(struct tls_session *session)
{
    const int system_error = session->system_error;
    const char *problem = session->problem;
    uint8_t rest[TRANSPORT_READ_BYTES_MIN];
    session->system_error = 0;
    session->problem = NULL;
    (void)read_encrypted(session, rest, sizeof rest);
    if (session->problem == NULL) {
        session->system_error = system_error;
        session->problem = problem;
    }
}

static ssize_t write_encrypted(struct tls_session *session, const uint8_t *bytes, size_t size)
{
    size_t sent = 0;
    if (session->problem != NULL) {
        return fail(session);
    }
    forget_errors();
    while (sent < size) {
        const size_t left = size - sent;
        const int result =
            SSL_write(session->ssl, bytes + sent, (int)(left < RECORD_BYTES_MAX ? left : RECORD_BYTES_MAX));
        if (session->output_error != 0) {
            errno = session->output_error;
            return -1;
        }
        if (result > 0) {
            sent += (size_t)result;
        } else if (look(session, result) == TRANSPORT_AWAITS_ROOM) {
            return sent > 0 ? (ssize_t)sent : try_again();
        } else {
            look_for_last_words(session);
            return sent > 0 ? (ssize_t)sent : fail(session);
        }
    }
    return (ssize_t)sent;
}

/* So that the other side can tell this end from one that somebody on the way has made. It may not arrive. */
static void say_goodbye(struct tls_session *session)
{
    if (session->is_open && session->problem == NULL &&
        (SSL_get_shutdown(session->ssl) & SSL_SENT_SHUTDOWN) == 0) {
        (void)SSL_shutdown(session->ssl);
        forget_errors();
    }
}

/* ---- the interface ----------------------------------------------------------------------------- */

struct transport transport_plain(int file)
{
    return (struct transport){.file = file};
}

struct transport transport_encrypted(int file, struct tls_context *context, enum tls_role role)
{
    struct tls_session *session = allocate_zeroed(1, sizeof *session);
    session->context = tls_context_ref(context);
    session->user_field = tls_context_user_field(context);
    session->file = file;
    session->role = role;
    session->needs_own_key = role == TLS_DIAL || role == TLS_ACCEPT_MEMBER;
    session->first_byte = -1;
    return (struct transport){.file = file, .tls = session};
}

struct transport transport_encrypted_with(int file, struct ssl_st *ssl)
{
    struct tls_session *session = allocate_zeroed(1, sizeof *session);
    *session = (struct tls_session){.file = file, .role = TLS_DIAL, .first_byte = -1};
    attach(session, ssl);
    return (struct transport){.file = file, .tls = session};
}

struct transport transport_encrypted_to(int file, struct tls_context *context, const char *host)
{
    const struct transport transport = transport_encrypted(file, context, TLS_DIAL);
    ASN1_OCTET_STRING *address = a2i_IPADDRESS(host);
    char *name = allocate_copy(host, strlen(host));
    begin(transport.tls);
    if (address == NULL) {
        (void)SSL_set_tlsext_host_name(transport.tls->ssl, name);
    }
    free(name);
    ASN1_OCTET_STRING_free(address);
    return transport;
}

enum transport_state transport_handshake(struct transport *transport)
{
    return transport->tls == NULL ? TRANSPORT_READY : shake_hands(transport->tls);
}

bool transport_has_begun(const struct transport *transport)
{
    return transport->tls != NULL && transport->tls->ssl != NULL;
}

ssize_t transport_read(struct transport *transport, void *bytes, size_t size)
{
    assert(size >= TRANSPORT_READ_BYTES_MIN);
    return transport->tls == NULL ? read(transport->file, bytes, size)
                                  : read_encrypted(transport->tls, bytes, size);
}

ssize_t transport_write(struct transport *transport, const void *bytes, size_t size)
{
    return transport->tls == NULL ? send(transport->file, bytes, size, MSG_NOSIGNAL)
                                  : write_encrypted(transport->tls, bytes, size);
}

enum transport_state transport_end_output(struct transport *transport)
{
    struct tls_session *session = transport->tls;
    if (session != NULL && session->is_open && session->problem == NULL) {
        forget_errors();
        const int result = SSL_shutdown(session->ssl);
        const enum transport_state state = result < 0 ? look(session, result) : TRANSPORT_READY;
        if (state != TRANSPORT_READY) {
            return state;
        }
    }
    return shutdown(transport->file, SHUT_WR) == 0 ? TRANSPORT_READY : TRANSPORT_BROKEN;
}

const char *transport_problem(const struct transport *transport)
{
    const struct tls_session *session = transport->tls;
    return session != NULL && session->problem != NULL ? session->problem : strerror(errno);
}

bool transport_met_plain_text(const struct transport *transport)
{
    return transport->tls != NULL && transport->tls->met_plain_text;
}

struct transport_fault transport_get_fault(const struct transport *transport)
{
    const struct tls_session *session = transport->tls;
    return (struct transport_fault){session->system_error, session->reason, session->first_byte,
                                    session->has_ended};
}

bool transport_peer_has_name(const struct transport *transport, const char *name)
{
    X509 *certificate = SSL_get0_peer_certificate(transport->tls->ssl);
    return certificate != NULL && tls_certificate_has_name(certificate, name);
}

bool transport_peer_is_host(const struct transport *transport, const char *host)
{
    X509 *certificate = SSL_get0_peer_certificate(transport->tls->ssl);
    return certificate != NULL && tls_certificate_is_for_host(certificate, host);
}

void transport_peer_users(const struct transport *transport, char to[TLS_USERS_BYTES_MAX])
{
    const SSL *ssl = transport->tls->ssl;
    const X509 *certificate = SSL_get0_peer_certificate(ssl);
    const bool is_trusted = certificate != NULL && SSL_get_verify_result(ssl) == X509_V_OK;
    tls_users_write(certificate, is_trusted ? transport->tls->user_field : TLS_USER_OFF, to);
}

bool transport_peer_is_known(const struct transport *transport, struct tls_context *context)
{
    return tls_context_knows_peer(context, transport->tls->role, transport->tls->ssl);
}

void transport_get_binding(const struct transport *transport, uint8_t binding[TRANSPORT_BINDING_BYTES])
{
    static const char label[] = "EXPORTER-kvd-member";
    if (SSL_export_keying_material(transport->tls->ssl, binding, TRANSPORT_BINDING_BYTES, label,
                                   sizeof label - 1, NULL, 0, 0) != 1) {
        abort(); /* out of memory */
    }
}

void transport_rest(struct transport *transport)
{
    if (transport_has_begun(transport)) {
        (void)SSL_free_buffers(transport->tls->ssl); /* unless there is something in them */
    }
}

void transport_strip(struct transport *transport)
{
    struct tls_session *session = transport->tls;
    if (session != NULL) {
        say_goodbye(session);
        SSL_free(session->ssl);
        tls_context_unref(session->context);
        free(session);
        transport->tls = NULL;
    }
}

void transport_close(struct transport *transport)
{
    transport_strip(transport);
    if (transport->file >= 0) {
        (void)close(transport->file);
        transport->file = -1;
    }
}
