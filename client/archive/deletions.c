/* deletions.c: see deletions.h. */
#include "deletions.h"

#include "entry_codec.h"
#include "number_parse.h"

#include <string.h>

enum { FIRST_INNER_COMMAND = 2, DEPTH_MAX = 3 };

const struct deleting_command DELETING_COMMANDS[] = {
    {"FLUSHALL", 302, DELETES_ALL},     {"FLUSHDB", 303, DELETES_DATABASE},
    {"SWAPDB", 315, DELETES_DATABASES}, {"DEL", 201, DELETES_KEYS},
    {"UNLINK", 214, DELETES_KEYS},      {"GETDEL", 115, DELETES_FIRST_KEY},
    {"DELEX", 124, DELETES_FIRST_KEY},  {"DELIFEQ", 126, DELETES_FIRST_KEY},
    {"RENAME", 217, DELETES_KEYS},      {"RENAMENX", 218, DELETES_FIRST_KEY},
    {"MOVE", 226, DELETES_FIRST_KEY},   {"kvd.evict", 920, DELETES_KEYS},
};
const size_t DELETING_COMMANDS_COUNT = sizeof DELETING_COMMANDS / sizeof DELETING_COMMANDS[0];

/* Its arguments begin at 1. */
struct logged_command {
    uint16_t opcode;
    uint8_t database;
    struct argument_list arguments;
};

static size_t read_command(struct logged_command *command, const uint8_t *bytes, size_t size)
{
    command->arguments.count = 0;
    const size_t taken = command_codec_read(bytes, size, &command->opcode, &command->arguments);
    command->database = taken == 0 ? 0 : command_codec_database(bytes);
    return taken;
}

/* The place of the key among the arguments; 0: it is not there. */
static uint32_t find_key(const struct deletion_query *query, const struct logged_command *command)
{
    for (uint32_t i = 1; query->key != NULL && i < command->arguments.count; i++) {
        const struct argument *argument = &command->arguments.items[i];
        if (argument->size == query->key->size &&
            memcmp(argument->bytes, query->key->bytes, argument->size) == 0) {
            return i;
        }
    }
    return 0;
}

static bool names_database(const struct logged_command *command, int database)
{
    for (uint32_t i = 1; i < command->arguments.count; i++) {
        int64_t number;
        const struct argument *argument = &command->arguments.items[i];
        if (number_parse_int64(argument->bytes, argument->size, &number) && number == database) {
            return true;
        }
    }
    return false;
}

static bool judge(const struct deletion_query *query, const struct logged_command *command,
                  struct deletion *found)
{
    const bool is_here = query->database < 0 || query->database == command->database;
    const uint32_t key_at = is_here ? find_key(query, command) : 0;
    found->names_key = found->names_key || key_at == 1;
    for (size_t i = 0; i < DELETING_COMMANDS_COUNT; i++) {
        const enum deletion_reach reach = DELETING_COMMANDS[i].reach;
        if (DELETING_COMMANDS[i].opcode == command->opcode &&
            (reach == DELETES_ALL || (reach == DELETES_DATABASE && is_here) ||
             (reach == DELETES_DATABASES &&
              (query->database < 0 || names_database(command, query->database))) ||
             (reach == DELETES_FIRST_KEY && key_at == 1) || (reach == DELETES_KEYS && key_at > 0))) {
            *found =
                (struct deletion){&DELETING_COMMANDS[i], command->database, .names_key = found->names_key};
            return true;
        }
    }
    return false;
}

static bool holds_others(uint16_t opcode)
{
    return opcode == DELETIONS_OPCODE_MULTI || opcode == DELETIONS_OPCODE_SCRIPT ||
           opcode == DELETIONS_OPCODE_POP;
}

/* A transaction may hold scripts. True: something in it matches. */
static bool search(const struct deletion_query *query, const struct logged_command *command, unsigned depth,
                   struct deletion *found)
{
    if (!holds_others(command->opcode)) {
        return judge(query, command, found);
    }
    struct logged_command inner = {0};
    bool matches = false;
    for (uint32_t i = FIRST_INNER_COMMAND; depth < DEPTH_MAX && i < command->arguments.count; i++) {
        const struct argument *encoded = &command->arguments.items[i];
        if (read_command(&inner, encoded->bytes, encoded->size) > 0 &&
            search(query, &inner, depth + 1, found)) {
            found->is_in_script = found->is_in_script || command->opcode == DELETIONS_OPCODE_SCRIPT;
            matches = true;
        }
    }
    argument_list_deinit(&inner.arguments);
    return matches;
}

struct deletion deletions_find(const struct deletion_query *query, const uint8_t *entry, size_t size)
{
    struct deletion found = {.command = NULL};
    struct logged_command command = {0};
    struct entry_header header;
    size_t at = entry_codec_read_header(entry, size, &header) ? ENTRY_HEADER_BYTES : size;
    for (size_t taken; at < size && (taken = read_command(&command, entry + at, size - at)) > 0;
         at += taken) {
        (void)search(query, &command, 0, &found);
    }
    argument_list_deinit(&command.arguments);
    return found;
}
