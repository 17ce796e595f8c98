/* sort_commands.h: the functions that sort_rows.h names, and what rights have to know of them. */
#ifndef SORT_COMMANDS_H
#define SORT_COMMANDS_H

#include "command.h"

void command_sort(struct command_context *context);
void command_sort_ro(struct command_context *context);
uint32_t command_sort_stored_at(const struct argument *arguments, uint32_t count);

/* The position of the word BY or GET by which this command, which may be any, reads keys that no argument
 * names; 0: there is none. */
uint32_t command_reads_unnamed_keys(const struct command *command, const struct argument *arguments,
                                    uint32_t count);

#endif
