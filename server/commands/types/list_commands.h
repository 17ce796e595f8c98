/* list_commands.h: the functions that list_rows.h names. */
#ifndef LIST_COMMANDS_H
#define LIST_COMMANDS_H

#include "command.h"

/* list_commands.c */
void command_lindex(struct command_context *context);
void command_linsert(struct command_context *context);
void command_llen(struct command_context *context);
void command_lpos(struct command_context *context);
void command_lrange(struct command_context *context);
void command_lrem(struct command_context *context);
void command_lset(struct command_context *context);
void command_ltrim(struct command_context *context);

/* list_ends.c */
void command_lmove(struct command_context *context);
void command_lmpop(struct command_context *context);
void command_lpop(struct command_context *context);
void command_lpush(struct command_context *context);
void command_lpushx(struct command_context *context);
void command_rpop(struct command_context *context);
void command_rpoplpush(struct command_context *context);
void command_rpush(struct command_context *context);
void command_rpushx(struct command_context *context);

#endif
