/* set_commands.h: the functions that set_rows.h names. */
#ifndef SET_COMMANDS_H
#define SET_COMMANDS_H

#include "command.h"

/* set_commands.c */
void command_sadd(struct command_context *context);
void command_scard(struct command_context *context);
void command_sismember(struct command_context *context);
void command_smembers(struct command_context *context);
void command_smismember(struct command_context *context);
void command_smove(struct command_context *context);
void command_spop(struct command_context *context);
void command_srandmember(struct command_context *context);
void command_srem(struct command_context *context);
void command_sscan(struct command_context *context);

/* set_algebra.c */
void command_sdiff(struct command_context *context);
void command_sdiffstore(struct command_context *context);
void command_sinter(struct command_context *context);
void command_sintercard(struct command_context *context);
void command_sinterstore(struct command_context *context);
void command_sunion(struct command_context *context);
void command_sunionstore(struct command_context *context);

#endif
