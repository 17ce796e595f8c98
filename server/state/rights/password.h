/* password.h: passwords are known by their SHA-256 only, as in Redis. They are hashed where a request
 * arrives, before anything keeps it or sends it on. */
#ifndef PASSWORD_H
#define PASSWORD_H

#include "resp_parser.h"
#include "user_words.h"

#include <stdbool.h>
#include <stdint.h>

enum { PASSWORD_HASH_BYTES = 64 }; /* SHA-256 in lower-case hexadecimal digits */

void password_hash(const struct argument *password, char hash[PASSWORD_HASH_BYTES]);
/* Takes the same time for all that are as long as a hash. */
bool password_hash_is(const struct argument *hash, const char expected[PASSWORD_HASH_BYTES]);
/* Lower-case hexadecimal digits, as many as a hash has. */
bool password_hash_is_valid(const uint8_t *bytes, size_t size);

/* An ACL SETUSER without passwords in clear text, which means the same: >word is #hash, and <word is !hash.
 * Call this for every request ACL, as it arrives, before it is queued, logged or sent on. */
struct hidden_passwords {
    struct argument *arguments; /* views into the request, and into the others here */
    uint32_t count;
    struct user_words words;
    uint8_t *hashes;
};
/* False: the request has none to hide; there is nothing to free, and it goes on as it is. */
bool passwords_hide(const struct argument *arguments, uint32_t count, struct hidden_passwords *hidden);
void hidden_passwords_deinit(struct hidden_passwords *hidden);

#endif
