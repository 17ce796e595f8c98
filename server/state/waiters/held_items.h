/* held_items.h: what was taken for a waiter is either claimed, or goes back. */
#ifndef HELD_ITEMS_H
#define HELD_ITEMS_H

#include "waiters.h"

/* Puts the items back, and returns their number. */
uint64_t held_items_return(struct waiters *waiters, const struct command_context *context,
                           const struct pop_waiter *waiter, const struct pop_content *content);
/* With ONCE, the items go back instead if the token has an answer already, or if the table is full. A full
 * table also drops the waiter. Returns how many have gone back. */
uint64_t held_items_claim(struct waiters *waiters, const struct command_context *context,
                          struct pop_waiter *waiter);

/* True: a move. Other clients can take its item from the destination, so it cannot always be undone. */
bool held_items_may_stay_moved(const struct command_context *context, const struct pop_content *content);
/* True: a move with ONCE. */
bool held_items_may_be_retried(const struct command_context *context, const struct pop_content *content);
/* Before a pop runs. If an earlier try of such a move was offered an item, that item is claimed. The retry
 * then finds it under its token. */
void held_items_claim_for_retry(struct waiters *waiters, const struct command_context *context,
                                const struct pop_content *retry);

#endif
