/* command_row.h: how a row of the command table is written.
 *
 *     COMMAND_ROW(name, opcode, function, flags, .field = value, ...)
 *
 * The fields are those of struct command. Opcodes are on disk and travel between nodes: a number is never
 * changed and never used again. The table's unit test holds them.
 *
 * Each family has a file of rows, sorted by name. Included as it is, that file declares each function, and
 * OPCODE_name. table/command_table.c includes it again to make the table. So only .c files include rows.
 */
#ifndef COMMAND_ROW_H
#define COMMAND_ROW_H

#include "command_categories.h"

#define COMMAND_ROW(name, ...) NAMED_ROW(name, #name, __VA_ARGS__)

/* For a command whose name is no identifier of C. */
#define NAMED_ROW(name, text, opcode, run, ...)                                                              \
    enum { OPCODE_##name = opcode };                                                                         \
    void run(struct command_context *context);

/* A command that is nothing without one of its subcommands. */
#define CONTAINER_ROW(name, opcode, subcommands, ...)                                                        \
    enum { OPCODE_##name = opcode };                                                                         \
    extern const struct command_subcommand subcommands[];

/* A command of collections. It has no check before the log: which error Redis answers often depends on what
 * the key holds. */
#define TYPE_ROW(name, opcode, run, flags, ...)                                                              \
    COMMAND_ROW(name, opcode, run, (flags) | COMMAND_COLLECTION, __VA_ARGS__)

/* The command PREFIX.NAME, which Redis has from a module. */
#define MODULE_ROW(prefix, name, ...)                                                                        \
    NAMED_ROW(prefix##_##name, #prefix "." #name, __VA_ARGS__, .rules = COMMAND_RULES_VERSION_OF_MODULES)

#define KEYS(first, last, step, use) .first_key = first, .last_key = last, .key_step = step, .key_use = use
#define ONE_KEY(use)                 KEYS(1, 1, 1, use)

/* Declare the other functions that a row names. A check looks at the same words as the command's function
 * does, before the log. The function looks again, because what comes from the log is not taken on trust. */
#define COMMAND_CHECK(name)                                                                                  \
    const char *name(const struct command *command, const struct argument *arguments, uint32_t count,        \
                     char buffer[COMMAND_ERROR_BYTES_MAX])
#define COMMAND_ODD_KEYS(name)                                                                               \
    uint32_t name(const struct argument *arguments, uint32_t count, uint32_t before)
#define COMMAND_KEY_USE(name) uint32_t name(const struct argument *arguments, uint32_t count)

#endif
