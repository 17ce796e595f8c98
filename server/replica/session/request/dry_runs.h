/* dry_runs.h: writes that change nothing are answered as reads, without an entry in the log. See
 * dry_runs.c. */
#ifndef DRY_RUNS_H
#define DRY_RUNS_H

#include "client.h"
#include "command_call.h"

/* For the write with COMMAND_MAY_CHANGE_NOTHING that begins next. True: it is to wait for a read index, and
 * is then run as a read. */
bool dry_runs_are_worth_it(struct replica_client *client, uint64_t number, const struct command_call *call);

#endif
