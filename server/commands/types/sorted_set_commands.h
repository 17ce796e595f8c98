/* sorted_set_commands.h: the functions that sorted_set_rows.h names. */
#ifndef SORTED_SET_COMMANDS_H
#define SORTED_SET_COMMANDS_H

#include "command.h"

#endif
