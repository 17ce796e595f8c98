/* trials.h: writes that change nothing are answered as reads, without an entry in the log. See trials.c. */
#ifndef TRIALS_H
#define TRIALS_H

#include "client.h"
#include "command_call.h"

/* For the write with COMMAND_MAY_CHANGE_NOTHING that begins next. True: it is to wait for a read index, and
 * is then run with context->trial.is_on. */
bool trials_are_worth_it(struct replica_client *client, uint64_t number, const struct command_call *call);

#endif
