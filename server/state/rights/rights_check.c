/* rights_check.c: see rights_check.h. */
#include "rights_check.h"

#include "command_key_use.h"
#include "command_text.h"
#include "commands_pubsub.h"
#include "database_rights.h"
#include "once.h"
#include "sort_rows.h"
#include "wide_commands.h"

#include <stdio.h>
#include <string.h>

/* One command, and what is refused of it. */
struct question {
    const struct command *command;
    const struct command_subcommand *subcommand;
    const struct argument *arguments;
    uint32_t count;
    uint8_t database;
    uint64_t *steps;
    uint32_t key;    /* out: the position of the first key or channel that is refused */
    bool is_pattern; /* out: ... it is a pattern of SORT */
};

static bool has_keys(const struct question *question)
{
    const struct command_subcommand *subcommand = question->subcommand;
    return subcommand == NULL || (subcommand->flags & (COMMAND_READ | COMMAND_WRITE)) != 0;
}

static bool reads_all_keys(const struct user_selector *selector)
{
    for (uint32_t i = 0; i < selector->keys.count; i++) {
        const struct pattern *pattern = &selector->keys.items[i];
        if (pattern->size == 1 && pattern->bytes[0] == '*') {
            return (pattern->access & COMMAND_KEY_READ) != 0;
        }
    }
    return false;
}

static bool allows_keys(const struct user_selector *selector, struct question *question)
{
    struct command room;
    const struct command *command = command_with_named_keys(question->command, &room);
    const struct argument *arguments = question->arguments;
    command = command_with_meant_keys(command, arguments, question->count, &room);
    for (uint32_t key = 0; (key = command_next_key(command, arguments, question->count, key)) != 0;) {
        const uint32_t access = command_key_access(command, arguments, question->count, key);
        if (!pattern_list_matches(&selector->keys, &arguments[key], (uint8_t)access, question->steps)) {
            question->key = key;
            question->is_pattern = false;
            return false;
        }
    }
    const uint32_t option = command_reads_unnamed_keys(command, arguments, question->count);
    question->key = option + 1;
    question->is_pattern = true;
    return option == 0 || reads_all_keys(selector);
}

static bool allows_channel(const struct user_selector *selector, const struct argument *channel,
                           bool is_pattern, uint64_t *steps)
{
    return selector->all_channels ||
           (is_pattern ? pattern_list_has(&selector->channels, channel)
                       : pattern_list_matches(&selector->channels, channel, 0, steps));
}

static bool allows_channels(const struct user_selector *selector, struct question *question)
{
    const uint32_t count = command_count_channels(question->command, question->count);
    const bool is_pattern = count > 0 && command_channel_kind(question->command) == CHANNEL_PATTERN;
    for (uint32_t i = 1; i <= count; i++) {
        if (!allows_channel(selector, &question->arguments[i], is_pattern, question->steps)) {
            question->key = i;
            return false;
        }
    }
    return true;
}

/* Of several selectors that refuse, the one counts that comes furthest: a key stands before the command,
 * and a later key before an earlier one. */
static bool is_allowed(const struct user *user, struct question *question, struct rights_denial *denial)
{
    const bool is_open = (question->command->flags & COMMAND_NO_AUTH) != 0;
    const bool has_channels = (question->command->flags & COMMAND_PUBSUB) != 0;
    uint32_t refused_key = 0;
    uint32_t database_at = 0;
    bool is_pattern = false, lacks_database = false;
    for (uint32_t i = 0; i < user->selectors_count; i++) {
        const struct user_selector *selector = &user->selectors[i];
        if (!is_open && !command_rights_allow(&selector->commands, question->command, question->subcommand,
                                              question->arguments, question->count)) {
            continue;
        }
        const struct command_call call = {question->command, question->arguments, question->count,
                                          question->database};
        if (!database_rights_allow(selector, &call, question->subcommand, &database_at)) {
            lacks_database = true;
            continue;
        }
        if ((question->subcommand == NULL || wide_commands_allow(selector, &call, &question->key)) &&
            (has_channels ? allows_channels(selector, question)
                          : selector->all_keys || !has_keys(question) || allows_keys(selector, question))) {
            return true;
        }
        if (question->key > refused_key) {
            refused_key = question->key;
            is_pattern = question->is_pattern;
        }
    }
    *denial = (struct rights_denial){
        .reason = refused_key == 0 ? RIGHTS_COMMAND
                  : has_channels   ? RIGHTS_CHANNEL
                                   : RIGHTS_KEY,
        .command = question->command,
        .subcommand = question->subcommand,
        .object = refused_key == 0 ? (struct argument){0} : question->arguments[refused_key],
    };
    if (lacks_database && refused_key == 0) {
        denial->reason = RIGHTS_DATABASE;
        denial->object =
            database_at == 0 ? command_name_argument(question->command) : question->arguments[database_at];
    }
    if (is_pattern) {
        denial->option = command_word_is(&question->arguments[refused_key - 1], "by") ? "BY" : "GET";
    }
    return false;
}

bool rights_check(const struct user *user, const struct command_call *call, uint64_t *steps,
                  struct rights_denial *denial)
{
    const struct command *command = call->command;
    const struct argument *arguments = call->arguments;
    uint32_t count = call->count;
    enum { ONCE_COMMAND = 3 }; /* ONCE token seconds command ... */
    if (rights_are_full(user)) {
        return true;
    }
    while (command != NULL) {
        struct question question = {
            .command = command,
            .subcommand = command->subcommands == NULL || count < 2
                              ? NULL
                              : command_find_subcommand(command, &arguments[1]),
            .arguments = arguments,
            .count = count,
            .database = call->database,
            .steps = steps,
        };
        if (!is_allowed(user, &question, denial)) {
            return false;
        }
        if (!once_is(command) || count <= ONCE_COMMAND) {
            return true;
        }
        arguments += ONCE_COMMAND;
        count -= ONCE_COMMAND;
        command = command_find(arguments[0].bytes, arguments[0].size);
    }
    return true; /* there is no such command inside of ONCE, which says so */
}

bool rights_check_reading(const struct user *user, uint8_t database, const struct argument *key)
{
    uint64_t steps = 0;
    for (uint32_t i = 0; i < user->selectors_count; i++) {
        const struct user_selector *selector = &user->selectors[i];
        if ((!selector->is_confined || database_set_has(&selector->databases, database)) &&
            (selector->all_keys || pattern_list_matches(&selector->keys, key, COMMAND_KEY_READ, &steps))) {
            return true;
        }
    }
    return false;
}

bool rights_check_channel(const struct user *user, const struct argument *channel, bool is_pattern)
{
    uint64_t steps = 0;
    for (uint32_t i = 0; i < user->selectors_count; i++) {
        if (allows_channel(&user->selectors[i], channel, is_pattern, &steps)) {
            return true;
        }
    }
    return false;
}

/* ---- words ---- */

void rights_write_name(const struct command *command, const struct command_subcommand *subcommand,
                       char to[RIGHTS_NAME_BYTES_MAX])
{
    snprintf(to, RIGHTS_NAME_BYTES_MAX, "%s%s%s", command->name, subcommand == NULL ? "" : "|",
             subcommand == NULL ? "" : subcommand->name);
}

void rights_write_error(const struct rights_denial *denial, enum rights_place place, struct byte_buffer *to)
{
    static const char *const AT_EXEC[] = {
        [RIGHTS_COMMAND] = "no permission to execute the command or subcommand",
        [RIGHTS_KEY] = "no permission to touch the specified keys",
        [RIGHTS_CHANNEL] = "no permission to access one of the channels used as arguments",
        [RIGHTS_DATABASE] = "no permission to access the database",
    };
    static const char *const IN_SCRIPT[] = {
        [RIGHTS_COMMAND] = "can't run this command or subcommand",
        [RIGHTS_KEY] = "can't access at least one of the keys mentioned in the command arguments",
        [RIGHTS_CHANNEL] = "can't publish to the channel mentioned in the command",
        [RIGHTS_DATABASE] = "can't access the database",
    };
    char name[RIGHTS_NAME_BYTES_MAX];
    if (denial->option != NULL) {
        command_text_append(to, "ERR %s option of SORT denied due to insufficient ACL permissions.",
                            denial->option);
        return;
    }
    switch (place) {
    case RIGHTS_AT_COMMAND:
        if (denial->reason == RIGHTS_COMMAND) {
            rights_write_name(denial->command, denial->subcommand, name);
            command_text_append(to, "NOPERM this user has no permissions to run the '%s' command", name);
        } else if (denial->reason == RIGHTS_DATABASE) {
            command_text_append(to, "NOPERM No permissions to access database");
        } else {
            command_text_append(
                to, "NOPERM this user has no permissions to access one of the %s used as arguments",
                denial->reason == RIGHTS_KEY ? "keys" : "channels");
        }
        break;
    case RIGHTS_AT_EXEC:
        command_text_append(
            to,
            "NOPERM ACLs rules changed between the moment the transaction was accumulated and "
            "the EXEC call. This command is no longer allowed for the following reason: %s",
            AT_EXEC[denial->reason]);
        break;
    case RIGHTS_IN_SCRIPT:
        command_text_append(to, "ERR The user executing the script %s", IN_SCRIPT[denial->reason]);
        break;
    }
}
