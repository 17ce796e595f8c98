/* script_commands_internal.h: what the files of script_commands.h share. */
#ifndef SCRIPT_COMMANDS_INTERNAL_H
#define SCRIPT_COMMANDS_INTERNAL_H

#include "script_commands.h"

/* One subcommand of SCRIPT or FUNCTION; `arity` as in the command table: both names count. */
struct script_subcommand {
    const char *name;
    void (*run)(const struct script_commands *commands, const struct script_request *request,
                struct byte_buffer *change);
};

extern const struct script_subcommand SCRIPT_SUBCOMMANDS[];   /* ends with a NULL name */
extern const struct script_subcommand FUNCTION_SUBCOMMANDS[]; /* the same */

/* SCRIPT HELP, FUNCTION HELP: from the command table. */
void script_help(const struct script_commands *commands, const struct script_request *request,
                 struct byte_buffer *change);
void script_kill(const struct script_commands *commands, const struct script_request *request,
                 struct byte_buffer *change);
/* So many arguments at most; else the error is answered. */
bool script_check_count(const struct script_request *request, uint32_t count_max);
/* The last argument, if there is one behind the subcommand, is SYNC or ASYNC: both are fine. Else the error
 * is answered. */
bool script_check_flush(const struct script_request *request, const char *error);
/* Whether there is room for so many libraries more, and bytes; else the error is answered. Scripts that were
 * not used for the longest time go if need be: the change says so. */
bool script_make_room(const struct script_commands *commands, uint32_t libraries, size_t bytes,
                      struct byte_buffer *change, struct reply *reply);
/* What the store keeps under this SHA-1, in any case; NULL: nothing. */
const struct script_text *script_find_text(const struct script_commands *commands,
                                           const struct argument *sha1);

#endif
