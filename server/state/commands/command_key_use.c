/* command_key_use.c: see command_key_use.h. */
#include "command_key_use.h"

const struct command *command_with_named_keys(const struct command *command, struct command *room)
{
    if (!command_runs_script(command) || command->subcommands != NULL) {
        return command;
    }
    *room = *command;
    room->keys_count_at = 2;
    room->first_key = 3;
    room->key_step = 1;
    room->key_use =
        (command->flags & COMMAND_ONLY_READS) != 0 ? KEY_RO | KEY_ACCESS : KEY_RW | KEY_ACCESS | KEY_UPDATE;
    return room;
}

uint32_t command_key_specifications_count(const struct command *command)
{
    uint32_t count = 0;
    while (command->key_words != NULL && command->key_words[count].word != NULL) {
        count++;
    }
    count += count == 0 && (command->other_key_use != 0 || command->next_odd_key != NULL);
    return count + (command->first_key != 0) + ((command->flags & COMMAND_READS_BY_PATTERN) != 0);
}

uint32_t command_key_use(const struct command *command, const struct argument *arguments, uint32_t count,
                         uint32_t key)
{
    if (command->other_key_use != 0 && key != (uint32_t)command->first_key) {
        return command->other_key_use;
    }
    return command->key_use_of == NULL ? command->key_use : command->key_use_of(arguments, count);
}

uint32_t command_key_access(const struct command *command, const struct argument *arguments, uint32_t count,
                            uint32_t key)
{
    const uint32_t use = command_key_use(command, arguments, count, key);
    return ((use & KEY_ACCESS) != 0 ? COMMAND_KEY_READ : 0) |
           ((use & (KEY_UPDATE | KEY_INSERT | KEY_DELETE)) != 0 ? COMMAND_KEY_WRITE : 0);
}
