/* geo_commands.h: the functions that geo_rows.h names. */
#ifndef GEO_COMMANDS_H
#define GEO_COMMANDS_H

#include "command.h"

#endif
