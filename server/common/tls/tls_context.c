/* tls_context.c: see tls_context.h. An SSL_CTX of OpenSSL for each side. */
#include "tls_context.h"

#include "allocate.h"
#include "tls_files.h"
#include "tls_sessions.h"

#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

struct tls_context {
    atomic_uint references;
    SSL_CTX *acceptor, *dialler;
    bool dials_with_another; /* certificate */
    bool has_authorities, is_issued;
    enum tls_clients clients;
    enum tls_user_field user_field;
};

/* ---- what is allowed --------------------------------------------------------------------------- */

static bool set_protocols(SSL_CTX *ssl, const char *names, char problem[TLS_PROBLEM_BYTES_MAX])
{
    static const char blanks[] = " \t,";
    bool allows_12 = false, allows_13 = false;
    for (const char *at = names + strspn(names, blanks); *at != '\0'; at += strspn(at, blanks)) {
        const size_t size = strcspn(at, blanks);
        const bool is_12 = size == 7 && strncasecmp(at, "TLSv1.2", size) == 0;
        const bool is_13 = size == 7 && strncasecmp(at, "TLSv1.3", size) == 0;
        if (!is_12 && !is_13) {
            return tls_problem_say(problem, "tls-protocols: \"%.*s\" is none of TLSv1.2 and TLSv1.3",
                                   (int)(size < 100 ? size : 100), at);
        }
        allows_12 |= is_12;
        allows_13 |= is_13;
        at += size;
    }
    const bool allows_all = allows_12 == allows_13; /* or none is named */
    return (SSL_CTX_set_min_proto_version(ssl, allows_all || allows_12 ? TLS1_2_VERSION : TLS1_3_VERSION) ==
                1 &&
            SSL_CTX_set_max_proto_version(ssl, allows_all || allows_13 ? TLS1_3_VERSION : TLS1_2_VERSION) ==
                1) ||
           tls_problem_say(problem, "tls-protocols: %s", tls_problem_of_call());
}

static bool set_ciphers(SSL_CTX *ssl, const struct tls_options *options, char problem[TLS_PROBLEM_BYTES_MAX])
{
    if (options->ciphers[0] != '\0' && SSL_CTX_set_cipher_list(ssl, options->ciphers) != 1) {
        return tls_problem_say(problem, "tls-ciphers: OpenSSL knows none of \"%.300s\"", options->ciphers);
    }
    if (options->ciphersuites[0] != '\0' && SSL_CTX_set_ciphersuites(ssl, options->ciphersuites) != 1) {
        return tls_problem_say(problem, "tls-ciphersuites: OpenSSL does not know all of \"%.300s\"",
                               options->ciphersuites);
    }
    return true;
}

/* ---- files -------------------------------------------------------------------------------------- */

static bool load_authorities(SSL_CTX *ssl, const struct tls_options *options,
                             char problem[TLS_PROBLEM_BYTES_MAX])
{
    const struct tls_file file = {"tls-ca-cert-file", options->ca_cert_file};
    const struct tls_file directory = {"tls-ca-cert-dir", options->ca_cert_dir};
    X509_STORE *store = SSL_CTX_get_cert_store(ssl);
    return (file.path[0] == '\0' || tls_files_load_authorities(store, &file, problem)) &&
           (directory.path[0] == '\0' || tls_files_load_directory(store, &directory, problem));
}

static bool load_identity(SSL_CTX *ssl, const struct tls_options *options, bool is_client,
                          char problem[TLS_PROBLEM_BYTES_MAX])
{
    const struct tls_identity_files server = {{"tls-cert-file", options->cert_file},
                                              {"tls-key-file", options->key_file},
                                              "tls-key-file-pass",
                                              options->key_file_pass};
    const struct tls_identity_files client = {{"tls-client-cert-file", options->client_cert_file},
                                              {"tls-client-key-file", options->client_key_file},
                                              "tls-client-key-file-pass",
                                              options->client_key_file_pass};
    if (!is_client && options->issued != NULL) { /* OpenSSL adds the chain from the authorities */
        return SSL_CTX_use_cert_and_key(ssl, options->issued->certificate, options->issued->key, NULL, 1) ==
                   1 ||
               tls_problem_say(problem, "tls-ca-key-file: %s", tls_problem_of_call());
    }
    return (!is_client && options->only_dials && options->cert_file[0] == '\0') ||
           tls_files_load_identity(ssl, is_client ? &client : &server, problem);
}

/* ---- contexts ---------------------------------------------------------------------------------- */

static SSL_CTX *make_side(const struct tls_options *options, bool has_client_files,
                          char problem[TLS_PROBLEM_BYTES_MAX])
{
    SSL_CTX *ssl = SSL_CTX_new(TLS_method());
    if (ssl == NULL) {
        abort(); /* out of memory */
    }
    (void)SSL_CTX_set_mode(ssl, SSL_MODE_ENABLE_PARTIAL_WRITE | SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER);
    (void)SSL_CTX_set_options(ssl, SSL_OP_NO_COMPRESSION | SSL_OP_NO_RENEGOTIATION);
    /* Members need it in TLS 1.2 (transport.c), whatever the settings of this machine say. */
    (void)SSL_CTX_clear_options(ssl, SSL_OP_NO_EXTENDED_MASTER_SECRET);
    if (options->prefers_server_ciphers) {
        (void)SSL_CTX_set_options(ssl, SSL_OP_CIPHER_SERVER_PREFERENCE);
    }
    (void)SSL_CTX_set_dh_auto(ssl, 1);
    ERR_clear_error();
    if (set_protocols(ssl, options->protocols, problem) && set_ciphers(ssl, options, problem) &&
        load_authorities(ssl, options, problem) && load_identity(ssl, options, has_client_files, problem)) {
        return ssl;
    }
    ERR_clear_error();
    SSL_CTX_free(ssl);
    return NULL;
}

static void prepare_acceptor(SSL_CTX *ssl, const struct tls_options *options)
{
    X509_STORE *store = SSL_CTX_get_cert_store(ssl);
    SSL_CTX_set_client_CA_list(ssl, tls_files_name_authorities(store, options->ca_cert_dir));
    if (options->resumes_sessions) {
        tls_sessions_allow(ssl, options->sessions_max, options->session_s);
    } else {
        tls_sessions_forbid(ssl);
    }
}

static bool is_complete(const struct tls_options *options, char problem[TLS_PROBLEM_BYTES_MAX])
{
    if (!options->only_dials && options->issued == NULL &&
        (options->cert_file[0] == '\0' || options->key_file[0] == '\0')) {
        return tls_problem_say(problem,
                               "TLS needs a certificate and its key: set tls-cert-file and tls-key-file");
    }
    if ((options->client_cert_file[0] == '\0') != (options->client_key_file[0] == '\0')) {
        return tls_problem_say(problem,
                               "tls-client-cert-file and tls-client-key-file go together: set both, or none");
    }
    if (options->clients != TLS_CLIENTS_NEED_NONE && options->ca_cert_file[0] == '\0' &&
        options->ca_cert_dir[0] == '\0') {
        return tls_problem_say(problem,
                               "to check the certificates of clients, TLS needs their authority: set "
                               "tls-ca-cert-file or tls-ca-cert-dir, or tls-auth-clients no");
    }
    return true;
}

struct tls_context *tls_context_create(const struct tls_options *options, char problem[TLS_PROBLEM_BYTES_MAX])
{
    struct tls_context *context = allocate_zeroed(1, sizeof *context);
    atomic_init(&context->references, 1);
    context->clients = options->clients;
    context->is_issued = options->issued != NULL;
    context->user_field = options->user_field;
    context->has_authorities = options->ca_cert_file[0] != '\0' || options->ca_cert_dir[0] != '\0';
    context->dials_with_another = options->client_cert_file[0] != '\0';
    if (is_complete(options, problem)) {
        context->acceptor = make_side(options, false, problem);
    }
    if (context->acceptor != NULL) {
        prepare_acceptor(context->acceptor, options);
        context->dialler = make_side(options, context->dials_with_another, problem);
    }
    if (context->dialler == NULL) {
        tls_context_unref(context);
        return NULL;
    }
    return context;
}

enum tls_user_field tls_context_user_field(const struct tls_context *context)
{
    return context->user_field;
}

struct tls_context *tls_context_ref(struct tls_context *context)
{
    (void)atomic_fetch_add_explicit(&context->references, 1, memory_order_relaxed);
    return context;
}

void tls_context_unref(struct tls_context *context)
{
    if (context != NULL && atomic_fetch_sub_explicit(&context->references, 1, memory_order_acq_rel) == 1) {
        SSL_CTX_free(context->acceptor);
        SSL_CTX_free(context->dialler);
        free(context);
    }
}

struct ssl_ctx_st *tls_context_side(const struct tls_context *context, enum tls_role role,
                                    const char **certificate_setting)
{
    const bool is_another = role == TLS_DIAL && context->dials_with_another;
    *certificate_setting = is_another           ? "tls-client-cert-file"
                           : context->is_issued ? "tls-ca-cert-file"
                                                : "tls-cert-file";
    return role == TLS_DIAL ? context->dialler : context->acceptor;
}

bool tls_context_has_authorities(const struct tls_context *context)
{
    return context->has_authorities;
}

bool tls_certificate_has_name(struct x509_st *certificate, const char *name)
{
    return X509_check_host(certificate, name, 0,
                           X509_CHECK_FLAG_ALWAYS_CHECK_SUBJECT | X509_CHECK_FLAG_NO_WILDCARDS, NULL) == 1;
}

bool tls_certificate_is_for_host(struct x509_st *certificate, const char *host)
{
    return X509_check_ip_asc(certificate, host, 0) == 1 ||
           X509_check_host(certificate, host, 0, 0, NULL) == 1;
}

struct ssl_st *tls_context_open_session(struct tls_context *context, enum tls_role role)
{
    const bool is_client = role == TLS_ACCEPT_CLIENT, is_http = role == TLS_ACCEPT_HTTP;
    const bool must_show = !is_http && (!is_client || context->clients == TLS_CLIENTS_MUST_SHOW);
    const bool may_show = must_show || (is_client && context->clients == TLS_CLIENTS_MAY_SHOW);
    SSL *ssl = SSL_new(role == TLS_DIAL ? context->dialler : context->acceptor);
    if (ssl == NULL) {
        abort();
    }
    SSL_set_verify(ssl,
                   (may_show ? SSL_VERIFY_PEER : SSL_VERIFY_NONE) |
                       (must_show ? SSL_VERIFY_FAIL_IF_NO_PEER_CERT : 0),
                   NULL);
    if (is_client || is_http) { /* which may send a password: core dumps are not to have it */
        (void)SSL_set_options(ssl, SSL_OP_CLEANSE_PLAINTEXT);
    }
    tls_sessions_set_role(ssl, (uint8_t)role);
    if (role == TLS_DIAL) {
        SSL_set_connect_state(ssl);
    } else {
        SSL_set_accept_state(ssl);
    }
    return ssl;
}

bool tls_context_knows_peer(struct tls_context *context, enum tls_role role, const struct ssl_st *session)
{
    SSL_CTX *ssl = role == TLS_DIAL ? context->dialler : context->acceptor;
    X509_STORE_CTX *check = X509_STORE_CTX_new();
    if (check == NULL ||
        X509_STORE_CTX_init(check, SSL_CTX_get_cert_store(ssl), SSL_get0_peer_certificate(session),
                            SSL_get_peer_cert_chain(session)) != 1) {
        abort(); /* out of memory */
    }
    X509_STORE_CTX_set_flags(check, X509_V_FLAG_NO_CHECK_TIME);
    (void)X509_STORE_CTX_set_default(check, role == TLS_DIAL ? "ssl_server" : "ssl_client");
    const bool is_known = X509_verify_cert(check) == 1;
    X509_STORE_CTX_free(check);
    ERR_clear_error();
    return is_known;
}
