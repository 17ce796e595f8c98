/* node_tls.c: see node_tls.h. */
#include "node_tls.h"

#include "allocate.h"
#include "byte_buffer.h"
#include "minimum.h"
#include "tls_authority.h"
#include "tls_check.h"
#include "tls_files.h"
#include "tls_renewal.h"

#include <errno.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509_vfy.h>
#include <poll.h>
#include <pthread.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { RECORD_ALERT = 21, RECORD_HANDSHAKE = 22 }; /* the first byte of what a TLS server sends first */

struct node_tls_context {
    pthread_mutex_t mutex; /* of the next two */
    SSL_CTX *openssl;
    struct tls_renewal renewal;
    struct node_tls_settings settings;
    char *key_password;                    /* the copy that `settings` has */
    char *server_name;                     /* NULL: the host's */
    bool has_certificate, has_authorities; /* that were given */
    bool is_for_redis;
};

struct node_tls {
    struct node_tls_context *context;
    struct transport transport;
    SSL *openssl;             /* the transport's */
    char *name;               /* in the certificate */
    struct byte_buffer early; /* what node_tls_is_idle() has read */
    bool was_heard;           /* something came behind the handshake */
    bool half_written;        /* a part of a record has left */
    bool was_asked_for_certificate;
    enum node_tls_result failure; /* DONE: none yet; the first one counts */
    char problem[NODE_TLS_PROBLEM_BYTES_MAX];
};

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
    if (pthread_mutex_init(&context->mutex, NULL) != 0) {
        abort(); /* out of memory */
    }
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
    *tls = (struct node_tls){.context = context};
    tls->name = allocate_copy(name, strlen(name));
    tls->openssl = open_with_newest_files(context);
    if (tls->openssl == NULL) {
        abort(); /* out of memory */
    }
    tls->transport = transport_encrypted_with(fd, tls->openssl);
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
    if (tls->failure != NODE_TLS_DONE || tls->half_written) {
        SSL_set_shutdown(tls->openssl, SSL_SENT_SHUTDOWN); /* a goodbye would send the rest of the record */
    }
    transport_strip(&tls->transport);
    byte_buffer_deinit(&tls->early);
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
    return tls_fail(tls, NODE_TLS_DENIED, "%s", transport_problem(&tls->transport));
}

/* A server that misses a certificate may close before its word arrives: in TLS 1.3 the handshake is over for
 * us by then. Or it has just died. */
static const char *tls_hint(const struct node_tls *tls)
{
    if (transport_get_fault(&tls->transport).first_byte < 0) {
        return " and did not answer in TLS";
    }
    bool may_miss_certificate =
        tls->was_asked_for_certificate && !tls->context->has_certificate && !tls->was_heard;
    return may_miss_certificate ? " (if it wants a certificate: --cert and --key)" : "";
}

/* `code` is the errno of the call that has failed, or 0. The first failure counts. */
static enum node_tls_result tls_explain(struct node_tls *tls, int code)
{
    const struct transport_fault fault = transport_get_fault(&tls->transport);
    if (tls->failure != NODE_TLS_DONE) {
        return tls->failure;
    }
    if (fault.first_byte >= 0 && fault.first_byte != RECORD_HANDSHAKE && fault.first_byte != RECORD_ALERT) {
        return tls_fail(tls, NODE_TLS_DENIED, "it speaks no TLS at this port");
    }
    if (fault.reason == SSL_R_CERTIFICATE_VERIFY_FAILED) {
        return tls_distrust(tls);
    }
    if (fault.reason >= SSL_AD_REASON_OFFSET) {
        return tls_take_alert(tls, fault.reason - SSL_AD_REASON_OFFSET);
    }
    code = fault.system_error != 0 ? fault.system_error : code;
    if (code != 0 && code != EPROTO) {
        return tls_fail(tls, NODE_TLS_LOST, "connection lost: %s%s", strerror(code), tls_hint(tls));
    }
    if (fault.has_ended || code == 0) {
        return tls_fail(tls, NODE_TLS_LOST, "the server closed the connection%s", tls_hint(tls));
    }
    return tls_fail(tls, NODE_TLS_DENIED, "TLS failed: %s", transport_problem(&tls->transport));
}

/* `done` is what the transport has returned for a read or a write. */
static enum node_tls_result tls_judge(struct node_tls *tls, ssize_t done, enum node_tls_result waiting)
{
    if (done > 0) {
        return NODE_TLS_DONE;
    }
    return done < 0 && (errno == EAGAIN || errno == EINTR) ? waiting : tls_explain(tls, done < 0 ? errno : 0);
}

enum node_tls_result node_tls_handshake(struct node_tls *tls)
{
    switch (transport_handshake(&tls->transport)) {
    case TRANSPORT_READY:
        return SSL_is_init_finished(tls->openssl) ? NODE_TLS_DONE : tls_explain(tls, 0);
    case TRANSPORT_AWAITS_INPUT:
        return NODE_TLS_AWAITS_INPUT;
    case TRANSPORT_AWAITS_ROOM:
        return NODE_TLS_AWAITS_ROOM;
    case TRANSPORT_BROKEN:
        break;
    }
    return tls_explain(tls, EPROTO);
}

static bool is_readable(int file)
{
    return poll(&(struct pollfd){.fd = file, .events = POLLIN}, 1, 0) == 1;
}

/* Tickets and parts of a record give no bytes, so it reads on while the socket has more. */
static enum node_tls_result tls_fetch(struct node_tls *tls, void *bytes, size_t size, size_t *got)
{
    enum node_tls_result result = tls->failure;
    ssize_t done = 0;
    if (result == NODE_TLS_DONE) {
        do {
            done = transport_read(&tls->transport, bytes, size);
            result = tls_judge(tls, done, NODE_TLS_AWAITS_INPUT);
        } while (result == NODE_TLS_AWAITS_INPUT && is_readable(tls->transport.file));
    }
    *got = done > 0 ? (size_t)done : 0;
    tls->was_heard |= done > 0;
    return result;
}

enum node_tls_result node_tls_read(struct node_tls *tls, void *bytes, size_t size, size_t *got)
{
    *got = min_u64(size, byte_buffer_size(&tls->early));
    if (*got == 0) {
        return tls_fetch(tls, bytes, size, got);
    }
    memcpy(bytes, byte_buffer_front(&tls->early), *got);
    byte_buffer_consume(&tls->early, *got);
    return NODE_TLS_DONE;
}

/* If it fails after some bytes have left, the next call says so. */
enum node_tls_result node_tls_write(struct node_tls *tls, const void *bytes, size_t size, size_t *written)
{
    *written = 0;
    if (tls->failure != NODE_TLS_DONE || size == 0) {
        return tls->failure;
    }
    const ssize_t done = transport_write(&tls->transport, bytes, size);
    *written = done > 0 ? (size_t)done : 0;
    tls->half_written = *written < size;
    return done > 0 && tls->half_written ? NODE_TLS_AWAITS_ROOM : tls_judge(tls, done, NODE_TLS_AWAITS_ROOM);
}

bool node_tls_is_idle(struct node_tls *tls)
{
    uint8_t bytes[NODE_TLS_READ_BYTES_MIN];
    size_t got = 0;
    const enum node_tls_result result = tls_fetch(tls, bytes, sizeof bytes, &got);
    byte_buffer_append(&tls->early, bytes, got);
    return result == NODE_TLS_AWAITS_INPUT && byte_buffer_size(&tls->early) == 0;
}
