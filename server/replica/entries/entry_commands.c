/* entry_commands.c: decodes all commands of a log entry before the first one is applied. So an entry with an
 * error anywhere changes nothing.
 */
#include "entry_commands.h"

#include "allocate.h"

#include <stdlib.h>

enum { ARGUMENTS_KEPT_MAX = 64 * 1024 };

const char ENTRY_COMMANDS_NEWER[] = "newer rules";

static void reserve(struct entry_commands *commands, uint32_t count)
{
    if (count > commands->capacity) {
        free(commands->list);
        commands->list = allocate_zeroed(count, sizeof *commands->list);
        commands->capacity = count;
    }
}

static const char *read_one(struct entry_commands *commands, const uint8_t *bytes, size_t size,
                            size_t *position, const struct map *map)
{
    const uint32_t first = commands->arguments.count;
    uint16_t opcode;
    const size_t command_bytes =
        command_codec_read(bytes + *position, size - *position, &opcode, &commands->arguments);
    if (command_bytes == 0) {
        return "a command that is cut short";
    }
    const struct command *command = command_by_opcode(opcode);
    if (command == NULL ||
        !entry_commands_allow(command, command_codec_mark(bytes + *position).gateway != 0)) {
        return "unknown command";
    }
    struct argument *arguments = &commands->arguments.items[first];
    const uint32_t count = commands->arguments.count - first;
    const uint32_t key = command_first_key(command, arguments, count);
    arguments[0] = command_name_argument(command);
    commands->list[commands->count++] = (struct entry_command){
        .command = command,
        .first_argument = first,
        .arguments_count = count,
        .database = command_codec_database(bytes + *position),
        .encoded = bytes + *position,
        /* To hash a long key would take longer than what it saves. */
        .key_hash = key == 0 || arguments[key].size > MAP_SHORT_KEY_BYTES_MAX
                        ? 0
                        : map_hash_key(map, arguments[key].bytes, arguments[key].size),
    };
    *position += command_bytes;
    return NULL;
}

const char *entry_commands_read(struct entry_commands *commands, const struct raft_payload *payload,
                                uint32_t rules_known, const struct map *map)
{
    size_t position = ENTRY_HEADER_BYTES;
    const char *problem = NULL;
    if (payload == NULL || !entry_codec_read_header(payload->bytes, payload->size, &commands->header)) {
        return "unknown format";
    }
    if (commands->header.rules_version > rules_known) {
        return ENTRY_COMMANDS_NEWER;
    }
    const uint32_t count = commands->header.commands_count;
    if (count > payload->size / COMMAND_CODEC_HEADER_BYTES) {
        return "a command that is cut short";
    }
    reserve(commands, count);
    while (problem == NULL && commands->count < count) {
        problem = read_one(commands, payload->bytes, payload->size, &position, map);
    }
    return problem == NULL && position != payload->size ? "bytes left over" : problem;
}

struct command_call entry_commands_call(const struct entry_commands *commands, uint32_t number)
{
    const struct entry_command *command = &commands->list[number];
    return (struct command_call){command->command, &commands->arguments.items[command->first_argument],
                                 command->arguments_count, command->database};
}

void entry_commands_clear(struct entry_commands *commands)
{
    commands->count = commands->arguments.count = 0;
    if (commands->arguments.capacity > ARGUMENTS_KEPT_MAX) {
        entry_commands_deinit(commands);
    }
}

void entry_commands_deinit(struct entry_commands *commands)
{
    free(commands->list);
    argument_list_deinit(&commands->arguments);
    *commands = (struct entry_commands){0};
}
