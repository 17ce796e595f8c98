/* tls_sessions.c: see tls_sessions.h. OpenSSL does not resume a session whose timeout is over, but begins
 * another. As each ticket has a new timeout, it carries the end of its session too.
 */
#include "tls_sessions.h"

#include <openssl/ssl.h>
#include <openssl/x509.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

/* OpenSSL 3.3 has a function that counts beyond 2038, and 3.4 wants no other one. */
static int64_t get_begin(const SSL_SESSION *session)
{
#if OPENSSL_VERSION_NUMBER >= 0x30300000L
    return (int64_t)SSL_SESSION_get_time_ex(session);
#else
    return (int64_t)SSL_SESSION_get_time(session);
#endif
}

static void set_end(SSL_SESSION *session, int64_t end_s)
{
    const int64_t left_s = end_s - get_begin(session);
    if (SSL_SESSION_set1_ticket_appdata(session, &end_s, sizeof end_s) != 1) {
        abort(); /* out of memory */
    }
    (void)SSL_SESSION_set_timeout(session, left_s > 0 ? (long)left_s : 0);
}

static int64_t get_end(SSL_SESSION *session)
{
    void *kept = NULL;
    size_t size = 0;
    int64_t end_s = get_begin(session) + SSL_SESSION_get_timeout(session);
    (void)SSL_SESSION_get0_ticket_appdata(session, &kept, &size);
    if (size == sizeof end_s) {
        memcpy(&end_s, kept, sizeof end_s);
    }
    return end_s;
}

/* Of a ticket that is about to leave. OpenSSL has set its time to now. */
static int on_ticket(SSL *connection, void *context)
{
    SSL_SESSION *session = SSL_get_session(connection);
    (void)context;
    set_end(session, get_end(session));
    return 1;
}

/* The last second in which it is good. */
static int64_t last_second(const X509 *certificate)
{
    struct tm last = {0};
    (void)ASN1_TIME_to_tm(X509_get0_notAfter(certificate), &last);
    return (int64_t)timegm(&last) - 1;
}

static int on_certificate(X509_STORE_CTX *check, void *context)
{
    const int result = X509_verify_cert(check);
    SSL *connection = X509_STORE_CTX_get_ex_data(check, SSL_get_ex_data_X509_STORE_CTX_idx());
    SSL_SESSION *session = SSL_get_session(connection);
    (void)context;
    if (result == 1) {
        int64_t end_s = get_end(session);
        STACK_OF(X509) *chain = X509_STORE_CTX_get0_chain(check);
        for (int i = 0; i < sk_X509_num(chain); i++) {
            const int64_t last_s = last_second(sk_X509_value(chain, i));
            end_s = last_s < end_s ? last_s : end_s;
        }
        set_end(session, end_s);
    }
    return result;
}

void tls_sessions_allow(SSL_CTX *context, uint64_t count_max, uint64_t time_s)
{
    (void)SSL_CTX_set_session_cache_mode(context, SSL_SESS_CACHE_SERVER);
    (void)SSL_CTX_sess_set_cache_size(context, (long)count_max);
    (void)SSL_CTX_set_timeout(context, (long)time_s);
    (void)SSL_CTX_set_session_ticket_cb(context, on_ticket, NULL, NULL);
    SSL_CTX_set_cert_verify_callback(context, on_certificate, NULL);
}

void tls_sessions_forbid(SSL_CTX *context)
{
    (void)SSL_CTX_set_session_cache_mode(context, SSL_SESS_CACHE_OFF);
    (void)SSL_CTX_set_options(context, SSL_OP_NO_TICKET);
    (void)SSL_CTX_set_num_tickets(context, 0);
}

void tls_sessions_set_role(SSL *connection, uint8_t role)
{
    (void)SSL_set_session_id_context(connection, &role, sizeof role);
}
