/* node_tls.c: see node_tls.h. */
#include "node_tls.h"

#include "allocate.h"
#include "tls_authority.h"
#include "tls_check.h"
#include "tls_files.h"
#include "tls_renewal.h"

#include <assert.h>
#include <errno.h>
#include <openssl/bio.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509_vfy.h>
#include <pthread.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>

enum { RECORD_ALERT = 21, RECORD_HANDSHAKE = 22 }; /* the first byte of what a TLS server sends first */

struct node_tls_context {
    pthread_mutex_t mutex; /* of the next two */
    SSL_CTX *openssl;
    struct tls_renewal renewal;
    struct node_tls_settings settings;
    char *key_password; /* the copy that `settings` has */
    BIO_METHOD *socket;
    char *server_name;                     /* NULL: the host's */
    bool has_certificate, has_authorities; /* that were given */
    bool is_for_redis;
};

struct node_tls {
    struct node_tls_context *context;
    SSL *openssl;
    int fd;
    char *name;        /* in the certificate */
    int first_byte;    /* that came; -1: none yet */
    int code;          /* errno of a failed read or write; 0: none failed */
    bool ended;        /* by the other side */
    bool was_heard;    /* something came behind the handshake */
    bool half_written; /* a part of a record has left */
    bool was_asked_for_certificate;
    enum node_tls_result failure; /* DONE: none yet; the first one counts */
    char problem[NODE_TLS_PROBLEM_BYTES_MAX];
};

/* ---- the socket ------------------------------------------------------------------------------ */

/* OpenSSL's own socket would raise SIGPIPE. */
static int socket_result(BIO *bio, ssize_t done, int retry_flag)
{
    struct node_tls *tls = BIO_get_data(bio);
    BIO_clear_retry_flags(bio);
    if (done < 0 && (errno == EAGAIN || errno == EWOULDBLOCK || errno == EINTR)) {
        BIO_set_flags(bio, retry_flag | BIO_FLAGS_SHOULD_RETRY);
    } else if (done < 0) {
        tls->code = errno;
    }
    return (int)done;
}

static int socket_read(BIO *bio, char *bytes, int size)
{
    struct node_tls *tls = BIO_get_data(bio);
    ssize_t got = recv(tls->fd, bytes, (size_t)size, MSG_DONTWAIT);
    tls->ended = tls->ended || (got == 0 && size > 0);
    if (got > 0 && tls->first_byte < 0) {
        tls->first_byte = (unsigned char)bytes[0];
    }
    return socket_result(bio, got, BIO_FLAGS_READ);
}

static int socket_write(BIO *bio, const char *bytes, int size)
{
    const struct node_tls *tls = BIO_get_data(bio);
    return socket_result(bio, send(tls->fd, bytes, (size_t)size, MSG_NOSIGNAL | MSG_DONTWAIT),
                         BIO_FLAGS_WRITE);
}

static long socket_control(BIO *bio, int command, long number, void *pointer)
{
    const struct node_tls *tls = BIO_get_data(bio);
    (void)number;
    (void)pointer;
    if (command == BIO_CTRL_EOF) {
        return tls->ended;
    }
    return command == BIO_CTRL_FLUSH;
}

/* ---- certificates ---------------------------------------------------------------------------- */

static bool context_load_authorities(SSL_CTX *openssl, const struct node_tls_settings *settings,
                                     char error[TLS_PROBLEM_BYTES_MAX])
{
    const struct tls_file file = {"--cacert", settings->ca_file};
    const struct tls_file directory = {"--cacertdir", settings->ca_directory};
    X509_STORE *store = SSL_CTX_get_cert_store(openssl);
    if (settings->ca_fingerprint != NULL) {
        tls_authority_pin(openssl, settings->ca_fingerprint);
        return true;
    }
    if (file.path == NULL && directory.path == NULL) {
        (void)SSL_CTX_set_default_verify_paths(openssl);
        return true;
    }
    return (file.path == NULL || tls_files_load_authorities(store, &file, error)) &&
           (directory.path == NULL || tls_files_load_directory(store, &directory, error));
}

static bool context_load_certificate(SSL_CTX *openssl, const struct node_tls_settings *settings,
                                     char error[TLS_PROBLEM_BYTES_MAX])
{
    const struct tls_identity_files files = {{"--cert", settings->certificate_file},
                                             {"--key", settings->key_file},
                                             "--key",
                                             settings->key_password == NULL ? "" : settings->key_password};
    return settings->certificate_file == NULL || tls_files_load_identity(openssl, &files, error);
}

static int on_certificate_wanted(SSL *openssl, void *context)
{
    struct node_tls *tls = SSL_get_app_data(openssl);
    (void)context;
    tls->was_asked_for_certificate = true;
    return 1; /* go on, with the one that there is, or without */
}

static SSL_CTX *make_openssl(const struct node_tls_settings *settings, char error[TLS_PROBLEM_BYTES_MAX])
{
    ERR_clear_error();
    SSL_CTX *openssl = SSL_CTX_new(TLS_client_method());
    if (openssl == NULL) {
        (void)tls_problem_say(error, "TLS cannot be used: %s", tls_problem_of_call());
        return NULL;
    }
    (void)SSL_CTX_set_min_proto_version(openssl, TLS1_2_VERSION);
    /* Replies say themselves where they end. Without renegotiation writing never waits for input. */
    SSL_CTX_set_options(openssl, SSL_OP_IGNORE_UNEXPECTED_EOF | SSL_OP_NO_RENEGOTIATION);
    SSL_CTX_set_mode(openssl, SSL_MODE_ENABLE_PARTIAL_WRITE | SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER);
    SSL_CTX_set_verify(openssl, settings->trusts_everybody ? SSL_VERIFY_NONE : SSL_VERIFY_PEER, NULL);
    SSL_CTX_set_cert_cb(openssl, on_certificate_wanted, NULL);
    if (!context_load_authorities(openssl, settings, error) ||
        !context_load_certificate(openssl, settings, error)) {
        SSL_CTX_free(openssl);
        return NULL;
    }
    return openssl;
}

static uint64_t stamp_files(const struct node_tls_settings *settings)
{
    const char *const paths[] = {settings->ca_file, settings->ca_directory, settings->certificate_file,
                                 settings->key_file};
    return tls_files_stamp(paths, sizeof paths / sizeof *paths);
}

static bool load_files(void *own, char error[TLS_PROBLEM_BYTES_MAX])
{
    struct node_tls_context *context = own;
    SSL_CTX *renewed = make_openssl(&context->settings, error);
    if (renewed == NULL || !tls_check_renewal_of_client(context->openssl, renewed, time(NULL), error)) {
        SSL_CTX_free(renewed);
        return false;
    }
    SSL_CTX_free(context->openssl);
    context->openssl = renewed;
    return true;
}

/* An archive outlives its certificates. While the new files are of no use, the old ones stay. */
static SSL *open_with_newest_files(struct node_tls_context *context)
{
    char error[TLS_PROBLEM_BYTES_MAX];
    (void)pthread_mutex_lock(&context->mutex);
    if (tls_renewal_look(&context->renewal, stamp_files(&context->settings), true, error) == TLS_REFUSED) {
        (void)fprintf(stderr, "kvcli: the old certificates stay in use: %s\n", error);
    }
    SSL *session = SSL_new(context->openssl);
    (void)pthread_mutex_unlock(&context->mutex);
    return session;
}

struct node_tls_context *node_tls_context_create(const struct node_tls_settings *settings,
                                                 char error[TLS_PROBLEM_BYTES_MAX])
{
    struct node_tls_context *context = allocate_zeroed(1, sizeof *context);
    context->socket = BIO_meth_new(BIO_get_new_index() | BIO_TYPE_SOURCE_SINK, "socket");
    if (context->socket == NULL || pthread_mutex_init(&context->mutex, NULL) != 0) {
        abort(); /* out of memory */
    }
    (void)BIO_meth_set_read(context->socket, socket_read);
    (void)BIO_meth_set_write(context->socket, socket_write);
    (void)BIO_meth_set_ctrl(context->socket, socket_control);
    context->settings = *settings;
    if (settings->key_password != NULL) {
        context->settings.key_password = context->key_password =
            allocate_copy(settings->key_password, strlen(settings->key_password));
    }
    context->renewal = (struct tls_renewal){load_files, context, .loaded_stamp = stamp_files(settings)};
    context->openssl = make_openssl(settings, error);
    if (context->openssl == NULL) {
        node_tls_context_destroy(context);
        return NULL;
    }
    context->has_certificate = settings->certificate_file != NULL;
    context->is_for_redis = settings->is_for_redis;
    context->has_authorities =
        settings->ca_file != NULL || settings->ca_directory != NULL || settings->ca_fingerprint != NULL;
    if (settings->server_name != NULL) {
        context->server_name = allocate_copy(settings->server_name, strlen(settings->server_name));
    }
    return context;
}

void node_tls_context_destroy(struct node_tls_context *context)
{
    if (context != NULL) {
        SSL_CTX_free(context->openssl);
        (void)pthread_mutex_destroy(&context->mutex);
        BIO_meth_free(context->socket);
        free(context->server_name);
        if (context->key_password != NULL) {
            OPENSSL_cleanse(context->key_password, strlen(context->key_password));
        }
        free(context->key_password);
        free(context);
    }
}

/* ---- one connection -------------------------------------------------------------------------- */

struct node_tls *node_tls_begin(struct node_tls_context *context, int fd, const char *host)
{
    struct node_tls *tls = allocate_zeroed(1, sizeof *tls);
    const char *name = context->server_name != NULL ? context->server_name : host;
    *tls = (struct node_tls){.context = context, .fd = fd, .first_byte = -1};
    tls->name = allocate_copy(name, strlen(name));
    tls->openssl = open_with_newest_files(context);
    BIO *bio = BIO_new(context->socket);
    if (tls->openssl == NULL || bio == NULL) {
        abort(); /* out of memory */
    }
    BIO_set_data(bio, tls);
    BIO_set_init(bio, 1);
    SSL_set_bio(tls->openssl, bio, bio);
    SSL_set_app_data(tls->openssl, tls);
    SSL_set_connect_state(tls->openssl);
    (void)SSL_set1_host(tls->openssl, name); /* which may be an address */
    char *address = X509_VERIFY_PARAM_get1_ip_asc(SSL_get0_param(tls->openssl));
    if (address == NULL) {
        (void)SSL_set_tlsext_host_name(tls->openssl, tls->name);
    }
    OPENSSL_free(address);
    return tls;
}

void node_tls_end(struct node_tls *tls)
{
    if (tls == NULL) {
        return;
    }
    if (tls->failure == NODE_TLS_DONE && !tls->half_written && SSL_is_init_finished(tls->openssl)) {
        ERR_clear_error();
        (void)SSL_shutdown(tls->openssl);
    }
    SSL_free(tls->openssl);
    free(tls->name);
    free(tls);
}

const char *node_tls_problem(const struct node_tls *tls)
{
    return tls->problem;
}

static enum node_tls_result tls_fail(struct node_tls *tls, enum node_tls_result how, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

static enum node_tls_result tls_fail(struct node_tls *tls, enum node_tls_result how, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(tls->problem, sizeof tls->problem, format, arguments);
    va_end(arguments);
    tls->failure = how;
    return how;
}

static enum node_tls_result tls_distrust(struct node_tls *tls)
{
    long why = SSL_get_verify_result(tls->openssl);
    if (why == X509_V_ERR_HOSTNAME_MISMATCH || why == X509_V_ERR_IP_ADDRESS_MISMATCH) {
        return tls_fail(tls, NODE_TLS_DENIED,
                        "its certificate is not for %.80s (--%ssni names what it is for, if that is right)",
                        tls->name, tls->context->is_for_redis ? "redis-" : "");
    }
    return tls_fail(tls, NODE_TLS_DENIED, "%s%s", tls_problem_of_certificate(why),
                    tls->context->has_authorities ? ""
                    : tls->context->is_for_redis  ? " (--redis-cacert names whom to trust)"
                                                  : " (--cacert names whom to trust)");
}

static enum node_tls_result tls_take_alert(struct node_tls *tls, int alert)
{
    bool misses_certificate = tls->was_asked_for_certificate && !tls->context->has_certificate &&
                              (alert == SSL_AD_CERTIFICATE_REQUIRED || alert == SSL_AD_HANDSHAKE_FAILURE);
    if (misses_certificate) {
        return tls_fail(tls, NODE_TLS_DENIED, "it wants a certificate: --cert and --key");
    }
    bool is_plain_text;
    return tls_fail(tls, NODE_TLS_DENIED, "%s", tls_problem_of_session(tls->openssl, &is_plain_text));
}

/* A server that misses a certificate may close before its word arrives: in TLS 1.3 the handshake is over for
 * us by then. Or it has just died. */
static const char *tls_hint(const struct node_tls *tls)
{
    if (tls->first_byte < 0) {
        return " and did not answer in TLS";
    }
    bool may_miss_certificate =
        tls->was_asked_for_certificate && !tls->context->has_certificate && !tls->was_heard;
    return may_miss_certificate ? " (if it wants a certificate: --cert and --key)" : "";
}

static enum node_tls_result tls_explain(struct node_tls *tls, int error)
{
    int reason = ERR_GET_REASON(ERR_peek_error());
    bool is_tls = tls->first_byte == RECORD_HANDSHAKE || tls->first_byte == RECORD_ALERT;
    if (tls->first_byte >= 0 && !is_tls) {
        return tls_fail(tls, NODE_TLS_DENIED, "it speaks no TLS at this port");
    }
    if (error == SSL_ERROR_SSL && reason == SSL_R_CERTIFICATE_VERIFY_FAILED) {
        return tls_distrust(tls);
    }
    if (error == SSL_ERROR_SSL && reason >= SSL_AD_REASON_OFFSET) {
        return tls_take_alert(tls, reason - SSL_AD_REASON_OFFSET);
    }
    if (tls->code != 0) {
        return tls_fail(tls, NODE_TLS_LOST, "connection lost: %s%s", strerror(tls->code), tls_hint(tls));
    }
    if (tls->ended || error == SSL_ERROR_ZERO_RETURN) {
        return tls_fail(tls, NODE_TLS_LOST, "the server closed the connection%s", tls_hint(tls));
    }
    bool is_plain_text;
    return tls_fail(tls, NODE_TLS_DENIED, "TLS failed: %s",
                    tls_problem_of_session(tls->openssl, &is_plain_text));
}

/* `done` is what the call of OpenSSL returned. */
static enum node_tls_result tls_judge(struct node_tls *tls, int done)
{
    if (done > 0 || tls->failure != NODE_TLS_DONE) {
        return tls->failure;
    }
    int error = SSL_get_error(tls->openssl, done);
    switch (error) {
    case SSL_ERROR_WANT_READ:
        return NODE_TLS_AWAITS_INPUT;
    case SSL_ERROR_WANT_WRITE:
        return NODE_TLS_AWAITS_ROOM;
    default:
        return tls_explain(tls, error);
    }
}

enum node_tls_result node_tls_handshake(struct node_tls *tls)
{
    ERR_clear_error();
    return tls_judge(tls, SSL_do_handshake(tls->openssl));
}

/* Whole records only, so that OpenSSL keeps nothing back. */
enum node_tls_result node_tls_read(struct node_tls *tls, void *bytes, size_t size, size_t *got)
{
    enum node_tls_result result = NODE_TLS_DONE;
    assert(size >= NODE_TLS_READ_BYTES_MIN);
    *got = 0;
    while (result == NODE_TLS_DONE && size - *got >= NODE_TLS_READ_BYTES_MIN) {
        size_t more = 0;
        ERR_clear_error();
        result = tls_judge(tls, SSL_read_ex(tls->openssl, (char *)bytes + *got, size - *got, &more));
        *got += more;
    }
    tls->was_heard = tls->was_heard || *got > 0;
    return *got > 0 ? NODE_TLS_DONE : result; /* if it failed behind that, the next call fails again */
}

enum node_tls_result node_tls_write(struct node_tls *tls, const void *bytes, size_t size, size_t *written)
{
    enum node_tls_result result = NODE_TLS_DONE;
    *written = 0;
    while (result == NODE_TLS_DONE && *written < size) {
        size_t more = 0;
        ERR_clear_error();
        result = tls_judge(
            tls, SSL_write_ex(tls->openssl, (const char *)bytes + *written, size - *written, &more));
        *written += more;
    }
    tls->half_written = result == NODE_TLS_AWAITS_ROOM;
    bool failed = result == NODE_TLS_LOST || result == NODE_TLS_DENIED;
    return failed && *written > 0 ? NODE_TLS_AWAITS_ROOM : result; /* the next call fails again */
}

bool node_tls_is_idle(struct node_tls *tls)
{
    char byte;
    size_t got = 0;
    ERR_clear_error();
    return tls_judge(tls, SSL_peek_ex(tls->openssl, &byte, 1, &got)) == NODE_TLS_AWAITS_INPUT;
}
