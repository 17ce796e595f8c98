/* user_selector.c: see user_selector.h. */
#include "user_selector.h"

#include "command_key_use.h"
#include "command_text.h"
#include "number_parse.h"
#include "quoted_words.h"

#include <string.h>

enum { ALL_ACCESS = COMMAND_KEY_READ | COMMAND_KEY_WRITE };

void user_selector_deinit(struct user_selector *selector)
{
    command_rights_deinit(&selector->commands);
    pattern_list_clear(&selector->keys);
    pattern_list_clear(&selector->channels);
}

static bool has_blank(const struct argument *text)
{
    for (size_t i = 0; i < text->size; i++) {
        if (text->bytes[i] == '\0' || quoted_words_is_blank(text->bytes[i])) {
            return true;
        }
    }
    return false;
}

/* ---- rules ---- */

/* Steps over "%RW~". 0: it is something else. */
static uint8_t read_access(struct argument *rule)
{
    uint8_t access = 0;
    for (size_t i = 1; i < rule->size; i++) {
        const uint8_t letter = rule->bytes[i] | 0x20;
        const uint8_t bit = letter == 'r' ? COMMAND_KEY_READ : letter == 'w' ? COMMAND_KEY_WRITE : 0;
        if (rule->bytes[i] == '~') {
            rule->bytes += i;
            rule->size -= i;
            return access;
        }
        if (bit == 0 || (access & bit) != 0) {
            return 0;
        }
        access |= bit;
    }
    return 0;
}

static enum user_rule_result add_key(struct user_selector *selector, const struct argument *rule)
{
    struct argument rest = *rule;
    const uint8_t access = rule->bytes[0] == '~' ? ALL_ACCESS : read_access(&rest);
    if (selector->all_keys) {
        return USER_RULE_AFTER_ALL_KEYS;
    }
    if (access == 0 || has_blank(&rest)) {
        return USER_RULE_SYNTAX;
    }
    pattern_list_add(&selector->keys, rest.bytes + 1, rest.size - 1, access);
    return USER_RULE_OK;
}

static enum user_rule_result add_channel(struct user_selector *selector, const struct argument *rule)
{
    if (selector->all_channels) {
        return USER_RULE_AFTER_ALL_CHANNELS;
    }
    if (has_blank(rule)) {
        return USER_RULE_SYNTAX;
    }
    pattern_list_add(&selector->channels, rule->bytes + 1, rule->size - 1, 0);
    return USER_RULE_OK;
}

static enum user_rule_result add_command(struct user_selector *selector, const struct argument *rule)
{
    if (has_blank(rule)) {
        return USER_RULE_SYNTAX;
    }
    switch (command_rights_apply(&selector->commands, rule)) {
    case COMMAND_RIGHTS_OK:
        break;
    case COMMAND_RIGHTS_SYNTAX:
        return USER_RULE_SYNTAX;
    case COMMAND_RIGHTS_UNKNOWN:
        return USER_RULE_UNKNOWN_COMMAND;
    case COMMAND_RIGHTS_SUBCOMMAND:
        return USER_RULE_SUBCOMMAND_ARGUMENT;
    }
    return USER_RULE_OK;
}

static void set_all_keys(struct user_selector *selector, bool are_allowed)
{
    selector->all_keys = are_allowed;
    pattern_list_clear(&selector->keys);
}

static void set_all_channels(struct user_selector *selector, bool are_allowed)
{
    selector->all_channels = are_allowed;
    pattern_list_clear(&selector->channels);
}

static void set_all_databases(struct user_selector *selector, bool are_allowed)
{
    selector->is_confined = !are_allowed;
    selector->databases = (struct database_set){0};
}

/* "1,3" */
static enum user_rule_result set_databases(struct user_selector *selector, const uint8_t *at,
                                           const uint8_t *end)
{
    set_all_databases(selector, false);
    for (;;) {
        const uint8_t *comma = memchr(at, ',', (size_t)(end - at));
        int64_t number;
        if (!number_parse_int64(at, (size_t)((comma == NULL ? end : comma) - at), &number)) {
            return USER_RULE_SYNTAX;
        }
        if (number < 0 || number >= MAP_DATABASES) {
            return USER_RULE_NO_DATABASE;
        }
        database_set_add(&selector->databases, (uint8_t)number);
        if (comma == NULL) {
            return USER_RULE_OK;
        }
        at = comma + 1;
    }
}

enum user_rule_result user_selector_apply(struct user_selector *selector, const struct argument *rule)
{
    if (command_word_is(rule, "allkeys") || command_word_is(rule, "~*")) {
        set_all_keys(selector, true);
    } else if (command_word_is(rule, "resetkeys")) {
        set_all_keys(selector, false);
    } else if (command_word_is(rule, "allchannels") || command_word_is(rule, "&*")) {
        set_all_channels(selector, true);
    } else if (command_word_is(rule, "resetchannels")) {
        set_all_channels(selector, false);
    } else if (command_word_is(rule, "alldbs") || command_word_is(rule, "resetdbs")) {
        set_all_databases(selector, command_word_is(rule, "alldbs"));
    } else if (rule->size > strlen("db=") &&
               command_word_is(&(struct argument){rule->bytes, strlen("db=")}, "db=")) {
        return set_databases(selector, rule->bytes + strlen("db="), rule->bytes + rule->size);
    } else if (command_word_is(rule, "allcommands")) {
        return add_command(selector, &(struct argument){.bytes = (const uint8_t *)"+@all", .size = 5});
    } else if (command_word_is(rule, "nocommands")) {
        return add_command(selector, &(struct argument){.bytes = (const uint8_t *)"-@all", .size = 5});
    } else {
        switch (rule->size == 0 ? '\0' : rule->bytes[0]) {
        case '~':
        case '%':
            return add_key(selector, rule);
        case '&':
            return add_channel(selector, rule);
        case '+':
        case '-':
            return add_command(selector, rule);
        default:
            return USER_RULE_SYNTAX;
        }
    }
    return USER_RULE_OK;
}

/* ---- telling them ---- */

static void append(struct byte_buffer *to, const char *text)
{
    byte_buffer_append(to, text, strlen(text));
}

static const char *key_sign(const struct pattern *pattern)
{
    /* "~*" would be "allkeys", to which no pattern can be added. */
    const bool is_star = pattern->size == 1 && pattern->bytes[0] == '*';
    return pattern->access == COMMAND_KEY_READ    ? "%R~"
           : pattern->access == COMMAND_KEY_WRITE ? "%W~"
           : is_star                              ? "%RW~"
                                                  : "~";
}

void user_selector_write_keys(const struct user_selector *selector, struct byte_buffer *to)
{
    append(to, selector->all_keys ? "~*" : "");
    for (uint32_t i = 0; i < selector->keys.count; i++) {
        const struct pattern *pattern = &selector->keys.items[i];
        append(to, i == 0 ? "" : " ");
        append(to, key_sign(pattern));
        byte_buffer_append(to, pattern->bytes, pattern->size);
    }
}

void user_selector_write_channels(const struct user_selector *selector, struct byte_buffer *to)
{
    append(to, selector->all_channels ? "&*" : "");
    for (uint32_t i = 0; i < selector->channels.count; i++) {
        const struct pattern *pattern = &selector->channels.items[i];
        append(to, i == 0 ? "&" : " &");
        byte_buffer_append(to, pattern->bytes, pattern->size);
    }
}

void user_selector_write_databases(const struct user_selector *selector, struct byte_buffer *to)
{
    const char *before = "db=";
    if (database_set_is_empty(&selector->databases)) {
        append(to, selector->is_confined ? "resetdbs" : "alldbs");
    }
    for (unsigned i = 0; i < MAP_DATABASES; i++) {
        if (database_set_has(&selector->databases, (uint8_t)i)) {
            command_text_append(to, "%s%u", before, i);
            before = ",";
        }
    }
}

void user_selector_write(const struct user_selector *selector, struct byte_buffer *to)
{
    user_selector_write_keys(selector, to);
    append(to, selector->all_keys || selector->keys.count > 0 ? " " : "");
    append(to, selector->all_channels ? "" : "resetchannels ");
    user_selector_write_channels(selector, to);
    append(to, selector->all_channels || selector->channels.count > 0 ? " " : "");
    if (selector->is_confined) {
        user_selector_write_databases(selector, to);
        append(to, " ");
    }
    command_rights_write(&selector->commands, to);
}
