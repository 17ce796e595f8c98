/* tls_sessions.h: TLS sessions that clients take up again. They leave out most of the handshake, and with it
 * the check of a certificate.
 *
 * So a session counts only
 * - in the role in which it began: each asks for another certificate, or for none;
 * - in the context in which it began: there is another when the settings and files of TLS are read again;
 * - until a certificate expires that was checked when it began, of the client or of who vouches for it;
 * - for `time_s` after that handshake. In TLS 1.3 each resumption gives a new ticket, which has the same end.
 */
#ifndef TLS_SESSIONS_H
#define TLS_SESSIONS_H

#include <openssl/types.h>
#include <stdint.h>

/* `count_max`: how many the server remembers, of clients that cannot keep them. 0: without limit. */
void tls_sessions_allow(SSL_CTX *context, uint64_t count_max, uint64_t time_s);
void tls_sessions_forbid(SSL_CTX *context);
/* Before the handshake. */
void tls_sessions_set_role(SSL *connection, uint8_t role);

#endif
