/* held_items.h: what was taken for a waiter is either claimed, or goes back. */
#ifndef HELD_ITEMS_H
#define HELD_ITEMS_H

#include "waiters.h"

/* Both return how many items have gone back. A claim with ONCE returns them if a retry was quicker. If the
 * table is full, it also removes the waiter. */
uint64_t held_items_return(struct waiters *waiters, const struct command_context *context,
                           const struct pop_waiter *waiter, const struct pop_content *content);
uint64_t held_items_claim(struct waiters *waiters, const struct command_context *context,
                          struct pop_waiter *waiter);

/* True: a move. Other clients can take its item from the destination, so it cannot always be undone. */
bool held_items_may_stay_moved(const struct command_context *context, const struct pop_content *content);
/* Before a pop runs. If it is a move with ONCE, an offer to an earlier try is claimed, and so answers it. */
void held_items_claim_for_retry(struct waiters *waiters, const struct command_context *context,
                                const struct pop_content *retry);

#endif
