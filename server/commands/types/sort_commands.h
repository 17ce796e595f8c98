/* sort_commands.h: the functions that sort_rows.h names. */
#ifndef SORT_COMMANDS_H
#define SORT_COMMANDS_H

#include "command.h"

#endif
