/* sorted_set_commands.h: the functions that sorted_set_rows.h names. */
#ifndef SORTED_SET_COMMANDS_H
#define SORTED_SET_COMMANDS_H

#include "command.h"

/* sorted_set_add.c */
void command_zadd(struct command_context *context);
void command_zincrby(struct command_context *context);

/* sorted_set_commands.c */
void command_zscore(struct command_context *context);
void command_zmscore(struct command_context *context);
void command_zrank(struct command_context *context);
void command_zrevrank(struct command_context *context);
void command_zrem(struct command_context *context);
void command_zcard(struct command_context *context);
void command_zrandmember(struct command_context *context);
void command_zscan(struct command_context *context);

/* sorted_set_ranges.c */
void command_zrange(struct command_context *context);
void command_zrevrange(struct command_context *context);
void command_zrangebyscore(struct command_context *context);
void command_zrevrangebyscore(struct command_context *context);
void command_zrangebylex(struct command_context *context);
void command_zrevrangebylex(struct command_context *context);
void command_zrangestore(struct command_context *context);
void command_zcount(struct command_context *context);
void command_zlexcount(struct command_context *context);
void command_zremrangebyrank(struct command_context *context);
void command_zremrangebyscore(struct command_context *context);
void command_zremrangebylex(struct command_context *context);

/* sorted_set_pop.c */
void command_zpopmin(struct command_context *context);
void command_zpopmax(struct command_context *context);
void command_zmpop(struct command_context *context);

/* sorted_set_algebra.c */
void command_zinter(struct command_context *context);
void command_zunion(struct command_context *context);
void command_zdiff(struct command_context *context);
void command_zinterstore(struct command_context *context);
void command_zunionstore(struct command_context *context);
void command_zdiffstore(struct command_context *context);
void command_zintercard(struct command_context *context);

#endif
