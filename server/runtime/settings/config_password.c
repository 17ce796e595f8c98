/* config_password.c: `requirepass` without a password in clear text, as ACL SETUSER tells one: # and its
 * SHA-256.
 */
#include "config_internal.h"

#include "typed_text.h"

#include <openssl/sha.h>
#include <string.h>

static bool is_hidden(const char *text)
{
    return text[0] == '#' && strlen(text) == CONFIG_HIDDEN_PASSWORD_BYTES &&
           strspn(text + 1, "0123456789abcdef") == CONFIG_HIDDEN_PASSWORD_BYTES - 1;
}

void config_hide_password(const char *text, char hidden[CONFIG_HIDDEN_PASSWORD_BYTES + 1])
{
    static const char DIGITS[] = "0123456789abcdef";
    uint8_t hash[SHA256_DIGEST_LENGTH];
    hidden[0] = '\0';
    if (is_hidden(text)) {
        memcpy(hidden, text, CONFIG_HIDDEN_PASSWORD_BYTES + 1);
    } else if (text[0] != '\0') {
        (void)SHA256((const uint8_t *)text, strlen(text), hash);
        hidden[0] = '#';
        for (size_t i = 0; i < sizeof hash; i++) {
            hidden[1 + 2 * i] = DIGITS[hash[i] >> 4];
            hidden[2 + 2 * i] = DIGITS[hash[i] & 15];
        }
        hidden[CONFIG_HIDDEN_PASSWORD_BYTES] = '\0';
    }
}

bool config_password_is_odd(const char *text)
{
    static const char QUOTES[] = "'\"";
    const size_t size = strlen(text);
    return typed_text_has_outer_blank(text) || strstr(text, "${") != NULL || strstr(text, "{{") != NULL ||
           (size > 0 && (strchr(QUOTES, text[0]) != NULL || strchr(QUOTES, text[size - 1]) != NULL));
}
