/* sorted_set_add.h: ZADD and ZINCRBY, and what GEOADD shares with them. */
#ifndef SORTED_SET_ADD_H
#define SORTED_SET_ADD_H

#include "sorted_set_members.h"

enum sorted_set_add_option {
    SORTED_SET_ADD_NX = 1 << 0,
    SORTED_SET_ADD_XX = 1 << 1,
    SORTED_SET_ADD_CH = 1 << 2,
    SORTED_SET_ADD_GT = 1 << 3,
    SORTED_SET_ADD_LT = 1 << 4,
    SORTED_SET_ADD_INCR = 1 << 5,
};

/* The options behind the key, as far as they are among `known`. *position: of the argument behind them. */
unsigned sorted_set_add_read_options(const struct command_context *context, unsigned known,
                                     uint32_t *position);
/* Adds members to the command's key as ZADD does, and replies. */
void sorted_set_add(struct command_context *context, unsigned options, const struct scored *members,
                    size_t count);

#endif
