/* sha1.c: see sha1.h. */
#include "sha1.h"

#include <openssl/sha.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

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

uint64_t sha1_hash(const char hex[SHA1_HEX_BYTES])
{
    uint64_t number;
    memcpy(&number, hex, sizeof number);
    return number * UINT64_C(0x9e3779b97f4a7c15) >>
           32; /* the digits are letters: most of their bits are the same */
}
