/* poll_changes.h: a waiter that polls is paused at its timeout, and resumed by its client's next request.
 *
 * The leader holds these changes back until an entry may serve a waiter
 * (server/replica/entries/deferred_polls.h). Only the last change of each waiter matters. They need rules
 * version 11, and never touch the map.
 */
#ifndef POLL_CHANGES_H
#define POLL_CHANGES_H

#include "waiters.h"

/* In the log and on the bus as it is in memory. The command follows. */
struct poll_change {
    struct ticket ticket;
    /* Of the request that resumes it: */
    struct wait_rank rank;  /* zeros: the leader has yet to give it one */
    uint64_t flight;        /* of its gateway; 0: it has none */
    uint32_t command_bytes; /* encoded, with its keys in their new order; 0: it is as before */
    uint16_t is_paused;     /* else it is resumed */
    uint16_t is_refused;    /* in a receipt: the request has to go through the log */
};

void poll_changes_write(struct byte_buffer *to, const struct poll_change *change, const uint8_t *command);
/* Takes one from the front of `bytes`. False: no whole one is left. */
bool poll_changes_take(struct argument *bytes, struct poll_change *change, const uint8_t **command);
void poll_changes_apply(struct waiters *waiters, struct argument bytes);

#endif
