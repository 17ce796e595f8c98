/* script_call.h: which commands of the server a script may call: for the host's function `call`. */
#ifndef SCRIPT_CALL_H
#define SCRIPT_CALL_H

#include "command.h"
#include "script_host.h"

/* The command, which fits its arguments. NULL: the refusal was answered, as Redis words it. */
const struct command *script_call_find(const struct map *map, const struct script_call *call);
/* There is such a command, and such a subcommand. */
bool script_call_is_known(const struct argument *arguments, uint32_t count);

#endif
