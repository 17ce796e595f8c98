/* command_key_use.c: see command_key_use.h. */
#include "command_key_use.h"

#include "allocate.h"
#include "number_parse.h"

#include <stdlib.h>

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

static uint32_t next_destination(const struct argument *arguments, uint32_t count, uint32_t before)
{
    (void)arguments;
    (void)count;
    return before == 0 ? 1 : 0;
}

/* What atoi() makes of a count that is no integer of 32 bits. 0 for such an integer. */
static uint32_t read_malformed_count(struct argument number)
{
    int64_t integer;
    if (number_parse_int64(number.bytes, number.size, &integer) && integer >= INT32_MIN &&
        integer <= INT32_MAX) {
        return 0;
    }
    char *text = allocate_copy(number.bytes, number.size);
    const uint32_t count = (uint32_t)strtoll(text, NULL, 10);
    free(text);
    return count;
}

const struct command *command_with_meant_keys(const struct command *command, const struct argument *arguments,
                                              uint32_t count, struct command *room)
{
    const uint32_t at = (uint32_t)command->keys_count_at;
    if (at == 0 || at >= count || command->key_step != 1) {
        return command;
    }
    const uint32_t keys_count = read_malformed_count(arguments[at]);
    if (keys_count == 0 || keys_count >= count - at || keys_count > INT16_MAX - at) {
        return command;
    }
    *room = *command;
    room->next_odd_key = (uint32_t)command->first_key < at ? next_destination : NULL;
    room->first_key = (int16_t)(at + 1);
    room->last_key = (int16_t)(at + keys_count);
    room->keys_count_at = 0;
    room->key_use = room->other_key_use = 0;
    room->key_use_of = NULL;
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
