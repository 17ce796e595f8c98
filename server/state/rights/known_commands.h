/* known_commands.h: the commands of Redis 7.0 that kvd does not have. Rules may name them, so that those
 * written for Redis can be given to kvd as they are. They are kept, and are in force when a later kvd has
 * the command. */
#ifndef KNOWN_COMMANDS_H
#define KNOWN_COMMANDS_H

#include "resp_parser.h"

#include <stdbool.h>

/* "lpush", "xinfo|stream", in any case. */
bool known_command_is(const struct argument *name);
/* "xinfo" */
bool known_command_has_subcommands(const struct argument *name);

#endif
