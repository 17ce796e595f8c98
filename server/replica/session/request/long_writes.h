/* long_writes.h: writes that take long to apply go into the log one after the other. See long_writes.c. */
#ifndef LONG_WRITES_H
#define LONG_WRITES_H

#include "client.h"
#include "command_call.h"

static inline bool long_writes_may_be_one(const struct command *command)
{
    return (command->flags &
            (COMMAND_COLLECTION | COMMAND_TAKES_TURNS | COMMAND_TRANSACTION | COMMAND_TELLS_VALUE)) != 0;
}

/* For such a write, which begins next. True: it waits for room in the log. Sets its slot's `reach`. */
bool long_writes_hold(struct replica_client *client, uint64_t number, const struct command_call *call);

#endif
