/* sorted_set_pop.h: taking members from one end of a sorted set: ZPOPMIN, ZPOPMAX and ZMPOP. */
#ifndef SORTED_SET_POP_H
#define SORTED_SET_POP_H

#include "command.h"

enum sorted_set_pop_form {
    SORTED_SET_POP_ONE,       /* member and score */
    SORTED_SET_POP_KEY_ONE,   /* key, member and score */
    SORTED_SET_POP_PAIRS,     /* see reply_pairs() */
    SORTED_SET_POP_KEY_PAIRS, /* the key, and an array with an array for each member */
};

struct sorted_set_pop {
    const struct argument *keys;
    uint32_t keys_count;
    bool takes_highest;
    uint64_t count; /* at most */
    enum sorted_set_pop_form form;
};

/* The arguments of ZMPOP, from the number of keys on. NULL, or the error. */
const char *sorted_set_pop_read(struct sorted_set_pop *pop, const struct argument *arguments, uint32_t count);
/* Pops from the first key that has members, and replies. False: none has any, or the command is refused. */
bool sorted_set_pop(struct command_context *context, const struct sorted_set_pop *pop);

#endif
