/* tried_pops.h: a blocking pop in a pipeline does not hold it up if there is an item.
 *
 * It goes into the log at once, but only tries: it never waits there. The requests behind it follow as its
 * chain (apply_chains.h). If it finds nothing, all of them come back, and it begins again as a pop that
 * waits (blocking.c). An item that it finds is held like any other, until its reply has left.
 */
#ifndef TRIED_POPS_H
#define TRIED_POPS_H

#include "apply_waiters.h"
#include "client.h"

/* A request has arrived, and it or an unanswered one before it is a blocking pop. True: it begins at the end
 * of the turn, because more may follow. */
bool tried_pops_note(struct replica_client *client, uint64_t number);
/* For a client with a chain in flight. True: the request cannot join it, and waits for its end. */
bool tried_pops_hold(const struct replica_client *client, uint64_t number);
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
