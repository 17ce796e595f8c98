/* list_commands.h: the functions that list_rows.h names. */
#ifndef LIST_COMMANDS_H
#define LIST_COMMANDS_H

#include "command.h"

#endif
