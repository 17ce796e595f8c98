/* blocking_pop.h: BLPOP and its like, as functions of the map. They pop, or find nothing. For the waiting,
 * see server/state/waiters.
 *
 * One that may wait goes into the log inside COMMAND_OPCODE_POP, which has the form of a transaction
 * (transaction_walk.h). Its first argument is a ticket. Then comes the command, or ONCE and the command.
 */
#ifndef BLOCKING_POP_H
#define BLOCKING_POP_H

#include "command.h"

enum blocking_reply {
    BLOCKING_REPLY_ONE,     /* the key, and an item */
    BLOCKING_REPLY_MANY,    /* the key, and an array */
    BLOCKING_REPLY_ELEMENT, /* which was moved to `destination` */
};

struct blocking_pop {
    const struct argument *keys; /* from which it takes */
    uint32_t keys_count;
    enum map_value_type type;
    bool takes_last; /* the right end, or the highest score */
    uint64_t count;  /* at most */
    enum blocking_reply reply;
    const struct argument *destination; /* NULL: it is no move */
    bool adds_last;                     /* ... at the right end */
    uint64_t timeout_ms;                /* 0: none */
};

/* NULL, or the error. The arguments fit the command's arity, and `pop` borrows them. */
const char *blocking_pop_read(struct blocking_pop *pop, const struct command *command,
                              const struct argument *arguments, uint32_t count);

#endif
