/* sha1.c: see sha1.h. */
#include "sha1.h"

#include <openssl/sha.h>
#include <stdint.h>
#include <stdlib.h>

void sha1_hex(const void *bytes, size_t size, char hex[SHA1_HEX_BYTES])
{
    uint8_t hash[SHA_DIGEST_LENGTH];
    if (SHA1(bytes, size, hash) == NULL) {
        abort();
    }
    for (int i = 0; i < SHA1_HEX_BYTES; i++) {
        hex[i] = "0123456789abcdef"[hash[i / 2] >> (i % 2 == 0 ? 4 : 0) & 0xf];
    }
}
