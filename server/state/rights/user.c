/* user.c: see user.h. */
#include "user.h"

#include "allocate.h"
#include "command_text.h"
#include "password.h"
#include "quoted_words.h"
#include "rights_limits.h"
#include "user_words.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

static struct user_selector *add_selector(struct user *user)
{
    user->selectors = allocate_resized(user->selectors, user->selectors_count + 1u, sizeof *user->selectors);
    struct user_selector *selector = &user->selectors[user->selectors_count++];
    *selector = (struct user_selector){0};
    return selector;
}

struct user *user_create(void)
{
    struct user *user = allocate_zeroed(1, sizeof *user);
    add_selector(user);
    return user;
}

static void clear_selectors(struct user *user)
{
    while (user->selectors_count > 1) {
        user_selector_deinit(&user->selectors[--user->selectors_count]);
    }
}

void user_destroy(struct user *user)
{
    if (user == NULL) {
        return;
    }
    clear_selectors(user);
    user_selector_deinit(&user->selectors[0]);
    free(user->selectors);
    free(user->passwords);
    free(user);
}

/* ---- passwords ---- */

static void clear_passwords(struct user *user)
{
    free(user->passwords);
    user->passwords = NULL;
    user->passwords_count = 0;
    user->needs_no_password = false;
}

static bool is_about_password(uint8_t sign)
{
    return sign == '>' || sign == '#' || sign == '<' || sign == '!';
}

/* >word #hash <word !hash */
static enum user_rule_result apply_password(struct user *user, const struct argument *rule)
{
    const bool is_clear = rule->bytes[0] == '>' || rule->bytes[0] == '<';
    const bool is_added = rule->bytes[0] == '>' || rule->bytes[0] == '#';
    const struct argument word = {.bytes = rule->bytes + 1, .size = rule->size - 1};
    char hash[PASSWORD_HASH_BYTES];
    if (is_clear) {
        password_hash(&word, hash);
    } else if (password_hash_is_valid(word.bytes, word.size)) {
        memcpy(hash, word.bytes, sizeof hash);
    } else {
        return USER_RULE_NO_HASH;
    }
    uint32_t i = 0;
    while (i < user->passwords_count && memcmp(user->passwords[i], hash, sizeof hash) != 0) {
        i++;
    }
    const bool is_there = i < user->passwords_count;
    if (is_added) {
        user->needs_no_password = false;
        if (!is_there) {
            user->passwords = allocate_resized(user->passwords, user->passwords_count + 1u, sizeof hash);
            memcpy(user->passwords[user->passwords_count++], hash, sizeof hash);
        }
    } else if (is_there) {
        user->passwords_count--;
        memmove(user->passwords[i], user->passwords[i + 1], (user->passwords_count - i) * sizeof hash);
    }
    return is_added || is_there ? USER_RULE_OK : USER_RULE_NO_SUCH_PASSWORD;
}

/* ---- rules ---- */

/* "(~app:* +get)", with quotes as in redis-cli. */
static enum user_rule_result apply_typed_selector(struct user *user, const struct argument *rule,
                                                  uint32_t *rules_left)
{
    uint8_t *bytes = allocate(rule->size);
    struct user_selector *selector = add_selector(user);
    struct quoted_words words = {.at = rule->bytes + 1, .end = rule->bytes + rule->size - 1, .to = bytes};
    enum user_rule_result result = USER_RULE_OK;
    while (result == USER_RULE_OK) {
        struct argument word = {.bytes = words.to};
        const enum quoted_words_result next = quoted_words_next(&words);
        if (next == QUOTED_WORDS_END) {
            break;
        }
        word.size = (size_t)(words.to - word.bytes);
        result = next != QUOTED_WORDS_WORD ? USER_RULE_SYNTAX
                 : *rules_left == 0        ? USER_RULE_TOO_MANY
                                           : user_selector_apply(selector, &word);
        *rules_left -= *rules_left > 0;
    }
    free(bytes);
    return result;
}

static void set_sanitizing(struct user *user, bool is_on)
{
    user->sanitizes = is_on;
    user->skips_sanitizing = !is_on;
}

static void reset(struct user *user)
{
    clear_passwords(user);
    clear_selectors(user);
    user_selector_deinit(&user->selectors[0]);
    user->selectors[0] = (struct user_selector){0};
    user->is_enabled = false;
    set_sanitizing(user, true);
}

/* All but selectors in parentheses. */
static enum user_rule_result apply_word(struct user *user, const struct argument *rule)
{
    if (rule->size == 0) {
        return USER_RULE_OK;
    }
    if (command_word_is(rule, "on")) {
        user->is_enabled = true;
    } else if (command_word_is(rule, "off")) {
        user->is_enabled = false;
    } else if (command_word_is(rule, "skip-sanitize-payload")) {
        set_sanitizing(user, false);
    } else if (command_word_is(rule, "sanitize-payload")) {
        set_sanitizing(user, true);
    } else if (command_word_is(rule, "nopass")) {
        clear_passwords(user);
        user->needs_no_password = true;
    } else if (command_word_is(rule, "resetpass")) {
        clear_passwords(user);
    } else if (command_word_is(rule, "clearselectors")) {
        clear_selectors(user);
    } else if (command_word_is(rule, "reset")) {
        reset(user);
    } else if (is_about_password(rule->bytes[0])) {
        return apply_password(user, rule);
    } else {
        return user_selector_apply(&user->selectors[0], rule);
    }
    return USER_RULE_OK;
}

static const char *result_text(enum user_rule_result result)
{
    switch (result) {
    case USER_RULE_OK:
        break;
    case USER_RULE_SYNTAX:
        return "Syntax error";
    case USER_RULE_UNKNOWN_COMMAND:
        return "Unknown command or category name in ACL";
    case USER_RULE_SUBCOMMAND_ARGUMENT:
        return "Allowing first-arg of a subcommand is not supported";
    case USER_RULE_AFTER_ALL_KEYS:
        return "Adding a pattern after the * pattern (or the 'allkeys' flag) is not valid and does not have "
               "any "
               "effect. Try 'resetkeys' to start with an empty list of patterns";
    case USER_RULE_AFTER_ALL_CHANNELS:
        return "Adding a pattern after the * pattern (or the 'allchannels' flag) is not valid and does not "
               "have "
               "any effect. Try 'resetchannels' to start with an empty list of channels";
    case USER_RULE_NO_SUCH_PASSWORD:
        return "The password you are trying to remove from the user does not exist";
    case USER_RULE_NO_HASH:
        return "The password hash must be exactly 64 characters and contain only lowercase hexadecimal "
               "characters";
    case USER_RULE_TOO_MANY:
        return "Too many rules";
    case USER_RULE_NO_DATABASE:
        return "The provided database ID is out of range";
    }
    return "";
}

/* Without a password: that is hashed before, but who knows who calls this. */
static void write_rule(const struct argument *rule, struct byte_buffer *to)
{
    enum { SHOWN_BYTES_MAX = 1024 };
    const bool is_secret = rule->size > 0 && (rule->bytes[0] == '>' || rule->bytes[0] == '<');
    const size_t size = is_secret ? 1 : rule->size;
    byte_buffer_append(to, rule->bytes, size < SHOWN_BYTES_MAX ? size : SHOWN_BYTES_MAX);
}

bool user_apply_rules(struct user *user, const struct argument *rules, uint32_t count,
                      struct byte_buffer *error)
{
    struct user_words words;
    uint32_t rules_left = USER_RULES_MAX;
    user_words_init(&words, rules, count);
    bool is_well = words.opening == NULL;
    if (!is_well) {
        command_text_append(error, "ERR Unmatched parenthesis in acl selector starting at '");
        write_rule(words.opening, error);
        command_text_append(error, "'.");
    }
    for (uint32_t i = 0; i < words.count && is_well; i++) {
        const struct argument *word = &words.items[i];
        const enum user_rule_result result = rules_left == 0 ? USER_RULE_TOO_MANY
                                             : user_word_is_selector(word)
                                                 ? apply_typed_selector(user, word, &rules_left)
                                                 : apply_word(user, word);
        rules_left -= rules_left > 0;
        is_well = result == USER_RULE_OK;
        if (!is_well) {
            command_text_append(error, "ERR Error in ACL SETUSER modifier '");
            write_rule(word, error);
            command_text_append(error, "': %s", result_text(result));
        }
    }
    user_words_deinit(&words);
    return is_well;
}

/* ---- as text ---- */

static void append(struct byte_buffer *to, const char *text)
{
    byte_buffer_append(to, text, strlen(text));
}

void user_write_rules(const struct user *user, struct byte_buffer *to)
{
    append(to, user->is_enabled ? "on " : "off ");
    append(to, user->needs_no_password ? "nopass " : "");
    append(to, user->skips_sanitizing ? "skip-sanitize-payload "
               : user->sanitizes      ? "sanitize-payload "
                                      : "");
    for (uint32_t i = 0; i < user->passwords_count; i++) {
        append(to, "#");
        byte_buffer_append(to, user->passwords[i], PASSWORD_HASH_BYTES);
        append(to, " ");
    }
    user_selector_write(&user->selectors[0], to);
    for (uint32_t i = 1; i < user->selectors_count; i++) {
        append(to, " (");
        user_selector_write(&user->selectors[i], to);
        append(to, ")");
    }
}

/* Where the word ends that begins at `at`; that of a selector at the parenthesis before the next one. */
static const uint8_t *word_end(const uint8_t *at, const uint8_t *end)
{
    if (*at != '(') {
        const uint8_t *blank = memchr(at, ' ', (size_t)(end - at));
        return blank == NULL ? end : blank;
    }
    const uint8_t *next = memmem(at, (size_t)(end - at), ") (", 3);
    return next == NULL ? end : next + 1;
}

/* A newer kvd may have taken rules for commands that this one does not have. */
static bool is_understood(enum user_rule_result result, struct user_selector *selector,
                          const struct argument *rule)
{
    return result == USER_RULE_OK ||
           (result == USER_RULE_UNKNOWN_COMMAND && command_rights_keep(&selector->commands, rule));
}

/* The words of one selector, which stand between single blanks: no word has one inside. */
static bool read_selector(struct user_selector *selector, const uint8_t *at, const uint8_t *end)
{
    while (at < end) {
        const uint8_t *blank = memchr(at, ' ', (size_t)(end - at));
        const uint8_t *stop = blank == NULL ? end : blank;
        const struct argument word = {.bytes = at, .size = (size_t)(stop - at)};
        if (!is_understood(user_selector_apply(selector, &word), selector, &word)) {
            return false;
        }
        at = blank == NULL ? end : blank + 1;
    }
    return true;
}

struct user *user_read(const void *rules, size_t size)
{
    struct user *user = user_create();
    const uint8_t *at = rules, *end = at + size;
    bool is_well = true;
    while (at < end && is_well) {
        const uint8_t *stop = word_end(at, end);
        const struct argument word = {.bytes = at, .size = (size_t)(stop - at)};
        is_well = user_word_is_selector(&word)
                      ? read_selector(add_selector(user), at + 1, stop - 1)
                      : is_understood(apply_word(user, &word), &user->selectors[0], &word);
        at = stop + (stop < end);
    }
    if (!is_well) {
        reset(user);
    }
    return user;
}

/* Flags and passwords come before what he may do. */
static bool begins_rights(uint8_t letter)
{
    return letter == '~' || letter == '%' || letter == '&' || letter == 'r'; /* resetchannels */
}

bool user_rules_accept(const void *rules, size_t size, const struct argument *hash)
{
    const uint8_t *at = rules, *end = at + size;
    bool is_enabled = false, is_right = false;
    while (at < end && !begins_rights(*at)) {
        const uint8_t *stop = word_end(at, end);
        const struct argument word = {.bytes = at, .size = (size_t)(stop - at)};
        const bool is_hash = word.size == 1 + PASSWORD_HASH_BYTES && word.bytes[0] == '#';
        is_enabled = is_enabled || command_word_is(&word, "on");
        is_right = (is_hash && password_hash_is(hash, (const char *)word.bytes + 1)) || is_right ||
                   command_word_is(&word, "nopass");
        at = stop + (stop < end);
    }
    return is_enabled && is_right;
}
