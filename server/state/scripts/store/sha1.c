/* sha1.c: see sha1.h. */
#include "sha1.h"

#include <openssl/evp.h>
#include <pthread.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

static EVP_MD *algorithm; /* SHA1() would look it up for each script */

static void fetch_algorithm(void)
{
    algorithm = EVP_MD_fetch(NULL, "SHA1", NULL);
}

void sha1_hex(const void *bytes, size_t size, char hex[SHA1_HEX_BYTES])
{
    static const char DIGITS[] = "0123456789abcdef";
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    uint8_t hash[SHA1_HEX_BYTES / 2];

    (void)pthread_once(&once, fetch_algorithm);
    if (EVP_Digest(bytes, size, hash, NULL, algorithm, NULL) != 1) {
        abort();
    }
    for (size_t i = 0; i < sizeof hash; i++) {
        hex[2 * i] = DIGITS[hash[i] >> 4];
        hex[2 * i + 1] = DIGITS[hash[i] & 0xf];
    }
}

uint64_t sha1_hash(const char hex[SHA1_HEX_BYTES])
{
    uint64_t number;
    memcpy(&number, hex, sizeof number);
    return number * UINT64_C(0x9e3779b97f4a7c15) >>
           32; /* the digits are letters: most of their bits are the same */
}
