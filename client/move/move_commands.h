/* move_commands.h: kvcli import, export, diff and switch. */
#ifndef MOVE_COMMANDS_H
#define MOVE_COMMANDS_H

#include "options.h"

_Noreturn void move_commands_run(const struct options *options);

#endif
