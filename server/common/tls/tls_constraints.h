/* tls_constraints.h: whether the name constraints of all CAs above a certificate allow its names. */
#ifndef TLS_CONSTRAINTS_H
#define TLS_CONSTRAINTS_H

#include "tls_files.h"

/* `authority` has signed it. Further CAs are in its chain, and in `directory` ("": none). False also if the
 * root is in neither: clients have that root, and it may have constraints. Dates do not count. */
bool tls_constraints_allow(X509 *certificate, const struct tls_identity *authority, const char *directory);

#endif
