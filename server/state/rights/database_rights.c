/* database_rights.c: see database_rights.h. */
#include "database_rights.h"

#include "command_text.h"
#include "commands_databases.h"
#include "commands_pubsub.h"
#include "key_rows.h"
#include "minimum.h"
#include "node_rows.h"

#include <string.h>

enum scope { SCOPE_NONE, SCOPE_SELECTED, SCOPE_ALL };

/* Where the flags would say something else. The first row that fits counts. */
static const struct {
    const char *command, *subcommand; /* NULL: any */
    enum scope scope;
} EXCEPTIONS[] = {
    {"bgrewriteaof", NULL, SCOPE_NONE}, {"bgsave", NULL, SCOPE_NONE},
    {"client", "no-evict", SCOPE_NONE}, {"config", "get", SCOPE_NONE},
    {"feed", "create", SCOPE_SELECTED}, {"feed", "drop", SCOPE_SELECTED},
    {"function", "dump", SCOPE_NONE},   {"function", "list", SCOPE_NONE},
    {"function", NULL, SCOPE_ALL}, /* all users call the same functions */
    {"gateway", NULL, SCOPE_NONE}, /* its clients log in for themselves */
    {"lastsave", NULL, SCOPE_NONE},     {"module", NULL, SCOPE_NONE},
    {"role", NULL, SCOPE_NONE},         {"save", NULL, SCOPE_NONE},
    {"script", "kill", SCOPE_ALL},      {"script", "flush", SCOPE_ALL},
    {"script", NULL, SCOPE_NONE},
};

static enum scope find_scope(const struct command_call *call, const struct command_subcommand *subcommand)
{
    const struct command *command = call->command;
    const uint64_t flags = command->flags | (subcommand == NULL ? 0 : subcommand->flags);
    const bool is_special = subcommand != NULL || (flags & COMMAND_ADMIN) != 0;
    /* The HTTP port, whose pages show all databases, asks for this permission. */
    const bool is_http =
        command->opcode == OPCODE_info && command_has_word(call->arguments, 1, call->count, "http");
    if (command->opcode == OPCODE_swapdb || (subcommand != NULL && subcommand->run == command_help)) {
        return SCOPE_NONE;
    }
    for (size_t i = 0; is_special && i < sizeof EXCEPTIONS / sizeof *EXCEPTIONS; i++) {
        if (strcmp(EXCEPTIONS[i].command, command->name) == 0 &&
            (EXCEPTIONS[i].subcommand == NULL ||
             (subcommand != NULL && strcmp(EXCEPTIONS[i].subcommand, subcommand->name) == 0))) {
            return EXCEPTIONS[i].scope;
        }
    }
    if ((flags & COMMAND_ADMIN) != 0 || command->opcode == OPCODE_flushall || is_http) {
        return SCOPE_ALL;
    }
    return (flags & (COMMAND_LOCAL | COMMAND_PUBSUB)) != 0 ? SCOPE_NONE : SCOPE_SELECTED;
}

/* A number that is no database is left to the command, which refuses it. */
static bool names_database(const struct command_call *call, uint32_t position, uint8_t *database)
{
    const uint16_t opcode = call->command->opcode;
    const struct argument *word = &call->arguments[position];
    if ((call->command->flags & COMMAND_PUBSUB) != 0) {
        return position <= command_count_channels(call->command, call->count) &&
               command_channel_database(*word, database);
    }
    return (opcode == OPCODE_select || opcode == OPCODE_swapdb || (opcode == OPCODE_move && position == 2) ||
            (opcode == OPCODE_copy && position > 3)) &&
           command_read_database(word, database) == NULL;
}

bool database_rights_allow(const struct user_selector *selector, const struct command_call *call,
                           const struct command_subcommand *subcommand, uint32_t *position)
{
    if (!selector->is_confined) {
        return true;
    }
    for (*position = 1; *position < call->count; ++*position) {
        uint8_t database;
        if (names_database(call, *position, &database) && !database_set_has(&selector->databases, database)) {
            return false;
        }
    }
    const enum scope scope = find_scope(call, subcommand);
    *position = 0;
    return scope == SCOPE_NONE ||
           (scope == SCOPE_SELECTED && database_set_has(&selector->databases, call->database));
}

bool database_rights_confine(const struct user *user)
{
    for (uint32_t i = 0; i < user->selectors_count; i++) {
        if (user->selectors[i].is_confined) {
            return true;
        }
    }
    return false;
}

/* A selector such as (+client|list) has all databases by default, and shows nothing of them. */
static struct database_set find_hidden(const struct user *user, bool (*shows)(const struct user_selector *))
{
    struct database_set hidden;
    memset(&hidden, database_rights_confine(user) ? UINT8_MAX : 0, sizeof hidden);
    for (uint32_t i = 0; i < user->selectors_count; i++) {
        const struct user_selector *selector = &user->selectors[i];
        if (!shows(selector)) {
            continue;
        }
        if (!selector->is_confined) {
            return (struct database_set){0};
        }
        for (size_t k = 0; k < sizeof hidden.bits; k++) {
            hidden.bits[k] &= (uint8_t)~selector->databases.bits[k];
        }
    }
    return hidden;
}

static bool shows_keys(const struct user_selector *selector)
{
    return selector->is_confined || selector->all_keys || selector->keys.count > 0;
}

static bool has_command(const struct user_selector *selector, const char *name)
{
    const struct argument word = argument_of_text(name);
    return command_rights_allow(&selector->commands, command_find(word.bytes, word.size), NULL, &word, 1);
}

static bool shows_events(const struct user_selector *selector)
{
    static const char PREFIX[] = "__key";
    bool has_channel = selector->all_channels;
    for (uint32_t i = 0; i < selector->channels.count; i++) {
        const struct pattern *pattern = &selector->channels.items[i];
        has_channel |= memcmp(pattern->bytes, PREFIX, min_u64(pattern->literal_size, strlen(PREFIX))) == 0;
    }
    return has_channel && (selector->is_confined || has_command(selector, "subscribe") ||
                           has_command(selector, "psubscribe"));
}

struct database_set database_rights_hidden(const struct user *user)
{
    return find_hidden(user, shows_keys);
}

struct database_set database_rights_hidden_events(const struct user *user)
{
    return find_hidden(user, shows_events);
}
