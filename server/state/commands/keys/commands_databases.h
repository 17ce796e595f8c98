/* commands_databases.h: what commands say about databases. See commands_databases.c. */
#ifndef COMMANDS_DATABASES_H
#define COMMANDS_DATABASES_H

#include "command_call.h"

#include <stdbool.h>
#include <stdint.h>

#define ERROR_NO_DATABASE "ERR DB index is out of range"
#define ERROR_SAME_OBJECT "ERR source and destination objects are the same"

/* NULL: it names *database. Otherwise an error as Redis words it. */
const char *command_read_database(const struct argument *word, uint8_t *database);
/* SELECT of a database that there is, which *selection is then. */
bool command_selects(const struct command_call *call, struct selection *selection);
/* COPY: NULL, or the error. *database is changed by DB. */
const char *command_read_copy(const struct argument *arguments, uint32_t count, bool *replaces,
                              uint8_t *database);
/* The database that a write puts values into: another one with MOVE and COPY ... DB. */
uint8_t command_target(const struct command_call *call);
/* SWAPDB of these two. */
bool command_swaps(const struct command_call *call, uint8_t pair[2]);

#endif
