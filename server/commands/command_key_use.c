/* command_key_use.c: see command_key_use.h. */
#include "command_key_use.h"

#include "command_functions.h"
#include "command_text.h"

#include <string.h>

const struct command *command_with_named_keys(const struct command *command, struct command *room)
{
    if (!command_runs_script(command) || command->subcommands != NULL) {
        return command;
    }
    *room = *command;
    room->keys_count_at = 2;
    room->first_key = 3;
    room->key_step = 1;
    room->key_flags = strstr(command->name, "_ro") != NULL ? "RO access" : "RW access update";
    return room;
}

bool command_reads_keys_by_pattern(const struct command *command)
{
    return strstr(command->syntax, "[BY ") != NULL;
}

bool command_stores_distances(const struct command *command)
{
    return command->stored_at != NULL && strstr(command->syntax, "STOREDIST ") != NULL;
}

uint32_t command_key_specifications_count(const struct command *command)
{
    return (command->first_key != 0 ? 1u : 0u) + (command_reads_keys_by_pattern(command) ? 1u : 0u) +
           (command->other_key_flags != NULL ? 1u : 0u) + (command_stores_distances(command) ? 1u : 0u);
}

static bool has_word(const struct argument *arguments, uint32_t first, uint32_t count, const char *word)
{
    for (uint32_t i = first; i < count; i++) {
        if (command_word_is(&arguments[i], word)) {
            return true;
        }
    }
    return false;
}

/* Of some commands only their words tell what happens to the key. */
const char *command_key_flags(const struct command *command, const struct argument *arguments, uint32_t count,
                              uint32_t key)
{
    if (command->other_key_flags != NULL && key != (uint32_t)command->first_key) {
        return command->other_key_flags;
    }
    if (command->run == command_set) {
        const bool looks = has_word(arguments, 3, count, "get") || command_set_rules(arguments, count) != 0;
        return looks ? "RW access update" : "OW update";
    }
    if (command->run == command_delex &&
        count > 2) { /* the answer tells whether the value is the one given */
        return "RW access delete";
    }
    if (command->run == command_bitfield) {
        const bool writes = has_word(arguments, 2, count, "set") || has_word(arguments, 2, count, "incrby");
        return writes ? "RW access update" : "RO access";
    }
    return command->key_flags;
}

uint32_t command_key_access(const struct command *command, const struct argument *arguments, uint32_t count,
                            uint32_t key)
{
    uint32_t access = 0;
    const char *flags = command_key_flags(command, arguments, count, key);
    for (const char *at = strchr(flags, ' '); at != NULL; at = strchr(at + 1, ' ')) {
        access |= at[1] == 'a' ? COMMAND_KEY_READ : at[1] == 'v' ? 0 : COMMAND_KEY_WRITE;
    }
    return access;
}
