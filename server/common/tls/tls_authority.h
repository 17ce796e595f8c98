/* tls_authority.h: a cluster's own certificate authority (CA).
 *
 * Each member has the CA's key, and signs its own certificate. That stays in memory, and is made again at
 * each start. So it cannot expire while the machine is off, and no renewal depends on another machine.
 */
#ifndef TLS_AUTHORITY_H
#define TLS_AUTHORITY_H

#include "byte_buffer.h"
#include "tls_files.h"

enum { TLS_FINGERPRINT_BYTES = 65 }; /* a SHA-256 in hexadecimal digits, and a zero */

struct tls_wanted_certificate {
    const char *const *hosts; /* names and addresses */
    size_t hosts_count;
    size_t needed_count;   /* the first so many; each of the others is left out unless all CAs allow it */
    const char *directory; /* of further CAs; "": none */
    int64_t lifetime_s;    /* a quarter of it is in the past, for clocks that are behind */
};

void tls_authority_create(struct tls_identity *authority);
/* `issued` has a new key, and no chain. False: the CA cannot sign, and there is nothing to deinit. */
bool tls_authority_issue(const struct tls_identity *authority, const struct tls_wanted_certificate *wanted,
                         struct tls_identity *issued, char problem[TLS_PROBLEM_BYTES_MAX])
    __attribute__((warn_unused_result));

/* Both append PEM. */
void tls_authority_write_certificates(const struct tls_identity *authority, struct byte_buffer *to);
void tls_authority_write_key(const struct tls_identity *authority, struct byte_buffer *to);

void tls_authority_fingerprint(const X509 *certificate, char to[TLS_FINGERPRINT_BYTES]);
/* For a client that does not have the CA's certificate yet. It trusts the one of the server's chain that has
 * this fingerprint, and no other. The text must outlive the context. */
void tls_authority_pin(SSL_CTX *context, char *fingerprint);

#endif
