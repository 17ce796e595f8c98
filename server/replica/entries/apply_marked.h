/* apply_marked.h: every node makes and keeps the reply of a gateway's command, wherever its client is. */
#ifndef APPLY_MARKED_H
#define APPLY_MARKED_H

#include "apply_waiters.h"
#include "requester.h"

/* For a node that does not have the client. */
struct answer apply_marked_answer(struct replica *replica);
/* After the command has run. `pop` is NULL if it is none. */
void apply_marked_keep(struct replica *replica, const struct command_context *context,
                       const struct applied_pop *pop);

#endif
