/* tls_context.h: certificate, key and authorities of this node: what it shows, and whom it believes.
 *
 * A context never changes. To exchange one while connections live, make another, and use it for the next
 * connections: the old ones go on. It is counted: any thread may hold, use and release it.
 */
#ifndef TLS_CONTEXT_H
#define TLS_CONTEXT_H

#include "tls_problem.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum tls_clients { TLS_CLIENTS_NEED_NONE, TLS_CLIENTS_MAY_SHOW, TLS_CLIENTS_MUST_SHOW }; /* a certificate */
enum tls_user_field { TLS_USER_OFF, TLS_USER_CN, TLS_USER_URI }; /* where a certificate names a user */

struct tls_identity;

/* Texts are borrowed; "" is not set. */
struct tls_options {
    const char *cert_file, *key_file, *key_file_pass;
    const char *client_cert_file, *client_key_file, *client_key_file_pass; /* for TLS_DIAL; "": as above */
    const char *ca_cert_file, *ca_cert_dir;
    const struct tls_identity *issued; /* in place of cert_file and key_file; may be NULL */
    const char *protocols;             /* "TLSv1.2 TLSv1.3" */
    const char *ciphers;               /* of TLS 1.2 */
    const char *ciphersuites;          /* of TLS 1.3 */
    enum tls_clients clients;
    enum tls_user_field user_field;
    bool prefers_server_ciphers;
    bool resumes_sessions;
    bool only_dials;                  /* it needs no certificate of its own */
    uint64_t sessions_max, session_s; /* how many are remembered, and how long */
};

enum tls_role {
    TLS_ACCEPT_CLIENT, /* which shows a certificate as `clients` says */
    TLS_ACCEPT_MEMBER, /* which must show one */
    TLS_ACCEPT_HTTP,   /* which is asked for none */
    TLS_DIAL,          /* the other side must show one, and gets the one for clients */
};

struct tls_context;
struct x509_st;

/* NULL: `problem` is a sentence that names the file or the setting. */
struct tls_context *tls_context_create(const struct tls_options *options,
                                       char problem[TLS_PROBLEM_BYTES_MAX]);
struct tls_context *tls_context_ref(struct tls_context *context);
void tls_context_unref(struct tls_context *context); /* NULL is fine */

/* For transport.c: an SSL of OpenSSL. Aborts when out of memory. */
struct ssl_st *tls_context_open_session(struct tls_context *context, enum tls_role role);
/* Whether the authorities of this context have signed what the other side showed, be it out of date. */
bool tls_context_knows_peer(struct tls_context *context, enum tls_role role, const struct ssl_st *session);
/* For tls_check.c: an SSL_CTX of OpenSSL, with the name of the setting that its certificate is from. */
struct ssl_ctx_st *tls_context_side(const struct tls_context *context, enum tls_role role,
                                    const char **certificate_setting);
enum tls_user_field tls_context_user_field(const struct tls_context *context);
/* Somebody's signature counts. */
bool tls_context_has_authorities(const struct tls_context *context);
/* As the common name of its subject, or as a DNS name. No wildcards. */
bool tls_certificate_has_name(struct x509_st *certificate, const char *name);
/* As a client checks it: a host name, which may match a wildcard, or an address. */
bool tls_certificate_is_for_host(struct x509_st *certificate, const char *host);

#endif
