/* hash_commands.h: the functions that hash_rows.h names. */
#ifndef HASH_COMMANDS_H
#define HASH_COMMANDS_H

#include "command.h"

/* hash_commands.c */
void command_hdel(struct command_context *context);
void command_hexists(struct command_context *context);
void command_hget(struct command_context *context);
void command_hgetall(struct command_context *context);
void command_hincrby(struct command_context *context);
void command_hincrbyfloat(struct command_context *context);
void command_hkeys(struct command_context *context);
void command_hlen(struct command_context *context);
void command_hmget(struct command_context *context);
void command_hmset(struct command_context *context);
void command_hrandfield(struct command_context *context);
void command_hscan(struct command_context *context);
void command_hset(struct command_context *context);
void command_hsetnx(struct command_context *context);
void command_hstrlen(struct command_context *context);
void command_hvals(struct command_context *context);

/* hash_times.c */
void command_hexpire(struct command_context *context);
void command_hexpireat(struct command_context *context);
void command_hexpiretime(struct command_context *context);
void command_hgetdel(struct command_context *context);
void command_hgetex(struct command_context *context);
void command_hpersist(struct command_context *context);
void command_hpexpire(struct command_context *context);
void command_hpexpireat(struct command_context *context);
void command_hpexpiretime(struct command_context *context);
void command_hpttl(struct command_context *context);
void command_hsetex(struct command_context *context);
void command_httl(struct command_context *context);

#endif
