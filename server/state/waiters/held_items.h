/* held_items.h: what was taken for a waiter is either claimed, or goes back. */
#ifndef HELD_ITEMS_H
#define HELD_ITEMS_H

#include "waiters.h"

/* Before a pop runs: the expiry of the key from which it will take. 0: none. */
uint64_t held_items_find_expiry(const struct command_context *context, const struct pop_content *content);

/* A key to which items return. If that creates it, it gets the expiry that it had when they were taken. */
struct returned_key {
    uint8_t database;
    struct argument key;
    uint64_t expiry_ms; /* 0: it gets none */
};
/* Before and after their push. */
void held_items_begin_return(const struct command_context *context, struct returned_key *returned);
void held_items_end_return(const struct waiters *waiters, const struct command_context *context,
                           const struct returned_key *returned);

/* True: their key has expired since, and nobody else waits for it. So they cannot go back. */
bool held_items_have_expired(const struct waiters *waiters, const struct command_context *context,
                             const struct pop_waiter *waiter, const struct pop_content *content);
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
