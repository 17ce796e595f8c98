/* password.c: see password.h. */
#include "password.h"

#include "allocate.h"
#include "command_text.h"
#include "quoted_words.h"
#include "rights_limits.h"
#include "user_words.h"

#include <sodium.h>
#include <stdlib.h>
#include <string.h>

_Static_assert(PASSWORD_HASH_BYTES == 2 * crypto_hash_sha256_BYTES, "two digits for each byte");

void password_hash(const struct argument *password, char hash[PASSWORD_HASH_BYTES])
{
    uint8_t bytes[crypto_hash_sha256_BYTES];
    char text[PASSWORD_HASH_BYTES + 1];
    crypto_hash_sha256(bytes, password->bytes, password->size);
    sodium_bin2hex(text, sizeof text, bytes, sizeof bytes);
    memcpy(hash, text, PASSWORD_HASH_BYTES);
}

bool password_hash_is(const struct argument *hash, const char expected[PASSWORD_HASH_BYTES])
{
    return hash->size == PASSWORD_HASH_BYTES &&
           sodium_memcmp(hash->bytes, expected, PASSWORD_HASH_BYTES) == 0;
}

bool password_hash_is_valid(const uint8_t *bytes, size_t size)
{
    size_t i = 0;
    while (i < size && ((bytes[i] >= '0' && bytes[i] <= '9') || (bytes[i] >= 'a' && bytes[i] <= 'f'))) {
        i++;
    }
    return i == size && size == PASSWORD_HASH_BYTES;
}

/* ---- ACL SETUSER ---- */

enum { FIRST_RULE = 3 };

static bool is_secret(const struct argument *word)
{
    return word->size > 0 && (word->bytes[0] == '>' || word->bytes[0] == '<');
}

/* A password does not belong into a selector, so there is nothing right about this one. One with a quote
 * too few may hide one. */
static bool selector_has_secret(const struct argument *selector, bool is_open)
{
    uint8_t *bytes = allocate(selector->size + 1);
    struct quoted_words words = {
        .at = selector->bytes + 1, .end = selector->bytes + selector->size - (is_open ? 0 : 1), .to = bytes};
    struct argument word = {.bytes = bytes};
    enum quoted_words_result result;
    bool has_secret = false;
    while (!has_secret && (result = quoted_words_next(&words)) != QUOTED_WORDS_END) {
        word.size = (size_t)(words.to - word.bytes);
        has_secret = result == QUOTED_WORDS_UNBALANCED || is_secret(&word);
        word.bytes = words.to;
    }
    free(bytes);
    return has_secret;
}

static void hide(struct argument *word, uint8_t *to)
{
    struct argument password = {.bytes = word->bytes + 1, .size = word->size - 1};
    char hash[PASSWORD_HASH_BYTES];
    password_hash(&password, hash);
    to[0] = word->bytes[0] == '>' ? '#' : '!';
    memcpy(to + 1, hash, sizeof hash);
    *word = (struct argument){.bytes = to, .size = 1 + sizeof hash};
}

static bool may_have_secret(const struct argument *arguments, uint32_t count)
{
    if (count <= FIRST_RULE || !command_word_is(&arguments[0], "acl") ||
        !command_word_is(&arguments[1], "setuser")) {
        return false;
    }
    uint32_t i = FIRST_RULE;
    while (i < count && memchr(arguments[i].bytes, '>', arguments[i].size) == NULL &&
           memchr(arguments[i].bytes, '<', arguments[i].size) == NULL) {
        i++;
    }
    return i < count;
}

bool passwords_hide(const struct argument *arguments, uint32_t count, struct hidden_passwords *hidden)
{
    if (!may_have_secret(arguments, count)) {
        return false;
    }
    *hidden = (struct hidden_passwords){.count = FIRST_RULE};
    user_words_init(&hidden->words, arguments + FIRST_RULE, count - FIRST_RULE);
    const uint32_t rules_count = hidden->words.count;
    const bool are_too_many = rules_count > USER_RULES_MAX; /* refused anyway: spare the work */
    hidden->arguments = allocate_zeroed(FIRST_RULE + rules_count, sizeof *hidden->arguments);
    hidden->hashes = allocate_zeroed(rules_count, 1 + PASSWORD_HASH_BYTES);
    memcpy(hidden->arguments, arguments, FIRST_RULE * sizeof *arguments);
    for (uint32_t i = 0; i < rules_count; i++) {
        struct argument *word = &hidden->arguments[hidden->count++];
        const bool is_open = hidden->words.opening != NULL && i + 1 == rules_count;
        *word =
            is_open ? *hidden->words.opening : hidden->words.items[i]; /* its beginning says what is wrong */
        if (is_secret(word) && are_too_many) {
            word->size = 1;
        } else if (is_secret(word)) {
            hide(word, hidden->hashes + (size_t)i * (1 + PASSWORD_HASH_BYTES));
        } else if ((is_open || user_word_is_selector(word)) && selector_has_secret(word, is_open)) {
            *word = (struct argument){.bytes = (const uint8_t *)"(>)", .size = is_open ? 1 : 3};
        }
    }
    return true;
}

void hidden_passwords_deinit(struct hidden_passwords *hidden)
{
    user_words_deinit(&hidden->words);
    free(hidden->arguments);
    free(hidden->hashes);
    *hidden = (struct hidden_passwords){0};
}
