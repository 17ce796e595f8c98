/* missed_moves.h: a worker hears of a move that has happened after its timeout.
 *
 * A nil can leave while its ticket is still in line (polling.h, tickets.c). A move that follows is undone,
 * unless another client has taken the item from the destination. Then its reply answers the worker's next
 * request, if that is the same command. So that request waits until the old ticket has left the table.
 */
#ifndef MISSED_MOVES_H
#define MISSED_MOVES_H

#include "blocked.h"

/* It times out now, and its ticket is still in line. */
void missed_moves_expect(struct blocked *blocked);
/* Both are for a move that repeats the one that has timed out. The first returns true if it has answered. */
bool missed_moves_answer(struct replica_client *client);
bool missed_moves_are_possible(const struct replica_client *client);
/* Its next blocking command has begun. */
void missed_moves_forget(struct replica *replica, struct replica_client *client);

#endif
