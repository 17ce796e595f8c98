/* tls_check.h: whether others will accept the certificates that a context shows. One that they refuse can be
 * loaded all the same, so this is looked at before it counts, and again while it does.
 *
 * `now_s` is the time of the wall clock. False: `problem` is a sentence that names the setting.
 */
#ifndef TLS_CHECK_H
#define TLS_CHECK_H

#include "tls_context.h"
#include "tls_span.h"

/* The dates of the certificates that are shown, and of their CAs. */
void tls_check_get_spans(const struct tls_context *context, int64_t now_s, struct tls_spans *spans);

/* Other members would refuse it, with the same authorities and the same `member_name`; "": any. Dates do not
 * count here. */
bool tls_check_for_members(const struct tls_context *context, const char *member_name,
                           char problem[TLS_PROBLEM_BYTES_MAX]);
/* Clients may refuse it, whatever their authorities are: the certificate between it and its authority is
 * missing, or it is not made for servers. */
bool tls_check_for_clients(const struct tls_context *context, char problem[TLS_PROBLEM_BYTES_MAX]);

/* New files are worse than those in force (NULL: there are none): by their dates, or because their chain is
 * missing. */
bool tls_check_renewal(const struct tls_context *in_force, const struct tls_context *renewed, int64_t now_s,
                       char problem[TLS_PROBLEM_BYTES_MAX]);
/* The same for kvcli, which has SSL_CTXs of its own. */
bool tls_check_renewal_of_client(struct ssl_ctx_st *in_force, struct ssl_ctx_st *renewed, int64_t now_s,
                                 char problem[TLS_PROBLEM_BYTES_MAX]);
/* Clients of this host accept the certificate in force, and would refuse the new one. */
bool tls_check_keeps_host(const struct tls_context *in_force, const struct tls_context *renewed,
                          const char *host, char problem[TLS_PROBLEM_BYTES_MAX]);

/* Both show the same. */
bool tls_check_same(const struct tls_context *one, const struct tls_context *other);

#endif
