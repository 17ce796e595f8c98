/* tried_pops.h: a blocking pop shares the log entry of the requests before it in its pipeline.
 *
 * Only a client's first request can wait, so such a pop only tries. If it finds nothing, it begins again as a
 * pop that waits (blocking.c). An item that it finds is held like any other, until its reply has left.
 */
#ifndef TRIED_POPS_H
#define TRIED_POPS_H

#include "apply_waiters.h"
#include "client.h"

/* For a blocking command that is kept in its slot. True: `pop` is to be sent, and tried_pops_end_begin()
 * follows whatever comes of that. */
bool tried_pops_begin(struct requester requester, struct ticket_login login, const struct command_call *call,
                      struct ticketed_pop *pop);
void tried_pops_end_begin(struct requester requester);
/* A plain client waits for the cluster as long as it would for an item. */
bool tried_pops_are_patient(struct requester requester);

/* The try is applied. */
void tried_pops_on_pop(struct requester requester, const struct applied_pop *pop);
/* Any request leaves the log without a result. */
void tried_pops_forget(struct requester requester, bool may_have_run);

#endif
