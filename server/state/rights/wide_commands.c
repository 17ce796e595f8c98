/* wide_commands.c: see wide_commands.h. */
#include "wide_commands.h"

#include "command_key_use.h"
#include "command_text.h"
#include "feed_rows.h"
#include "glob.h"
#include "node_rows.h"

#include <string.h>

/* `subcommand` may be NULL. */
static bool may_run(const struct user_selector *selector, const char *name, const char *subcommand)
{
    const struct argument words[] = {argument_of_text(name),
                                     argument_of_text(subcommand == NULL ? "" : subcommand)};
    const struct command *command = command_find(words[0].bytes, words[0].size);
    return command_rights_allow(&selector->commands, command,
                                subcommand == NULL ? NULL : command_find_subcommand(command, &words[1]),
                                words, subcommand == NULL ? 1 : 2);
}

static bool names_feed(const struct command_rights *rights)
{
    bool names = false;
    for (uint32_t i = 0; i < rights->rules_count; i++) {
        const struct command_rule *rule = &rights->rules[i];
        names = names ||
                (rule->allows && (strcmp(rule->name, "feed") == 0 || strcmp(rule->name, "feed|create") == 0));
    }
    return names;
}

/* Then it also matches whatever may follow a text that it matches. */
static bool ends_with_star(const struct pattern *pattern)
{
    bool is_in_class = false, is_star = false;
    for (size_t i = 0; i < pattern->size; i++) {
        const uint8_t byte = pattern->bytes[i];
        is_in_class = byte == '[' || (is_in_class && byte != ']');
        is_star = byte == '*' && !is_in_class;
        i += byte == '\\';
    }
    return is_star;
}

static bool reads_prefix(const struct user_selector *selector, const struct argument *prefix)
{
    bool reads = selector->all_keys;
    for (uint32_t i = 0; i < selector->keys.count && !reads; i++) {
        const struct pattern *pattern = &selector->keys.items[i];
        reads = (pattern->access & COMMAND_KEY_READ) != 0 && ends_with_star(pattern) &&
                (pattern->size == 1 ||
                 glob_match(pattern->bytes, pattern->size, prefix->bytes, prefix->size, false));
    }
    return reads;
}

static bool may_create_feed(const struct user_selector *selector, const struct command_call *call,
                            uint32_t *prefix)
{
    enum { FIRST_OPTION = 3 };
    bool has_values = false;
    for (uint32_t i = FIRST_OPTION; i < call->count; i++) {
        has_values = has_values || command_word_is(&call->arguments[i], "values");
        if (command_word_is(&call->arguments[i], "prefix") && ++i < call->count &&
            !reads_prefix(selector, &call->arguments[i])) {
            *prefix = i;
            return false;
        }
    }
    return names_feed(&selector->commands) ||
           ((may_run(selector, "scan", NULL) || may_run(selector, "keys", NULL)) &&
            (!has_values || may_run(selector, "get", NULL)));
}

bool wide_commands_allow(const struct user_selector *selector, const struct command_call *call,
                         uint32_t *prefix)
{
    const uint16_t opcode = call->command->opcode;
    if (opcode == OPCODE_raft && call->count > 1 && command_word_is(&call->arguments[1], "log")) {
        return may_run(selector, "raft", "backup");
    }
    return opcode != OPCODE_feed || call->count < 2 || !command_word_is(&call->arguments[1], "create") ||
           may_create_feed(selector, call, prefix);
}
