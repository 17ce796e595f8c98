/* sha1.h: SHA-1 (FIPS 180-4), by which Redis' clients name scripts. Not for secrets: it is broken for
 * those. */
#ifndef SHA1_H
#define SHA1_H

#include <stddef.h>
#include <stdint.h>

enum { SHA1_HEX_BYTES = 40 };

/* In lower case, without an end. */
void sha1_hex(const void *bytes, size_t size, char hex[SHA1_HEX_BYTES]);
/* For hash_chains.h. */
uint64_t sha1_hash(const char hex[SHA1_HEX_BYTES]);

#endif
