/* command_hints.h: what to use in place of the commands of Redis that kvd will not have.
 *
 * Libraries find out what a server can do by the words "unknown command" and "unknown subcommand". So these
 * commands are in no table, and the hint stands behind the whole error of Redis. */
#ifndef COMMAND_HINTS_H
#define COMMAND_HINTS_H

#include "resp_parser.h"

/* Both: whole sentences; NULL: there is nothing to say. */
const char *command_hint(const struct argument *name);
const char *command_hint_for_subcommand(const char *command, const struct argument *name);

#endif
