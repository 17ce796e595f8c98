/* sessions.h: all clients of this node together, as the turn sees them. See sessions.c. */
#ifndef SESSIONS_H
#define SESSIONS_H

#include <stdbool.h>
#include <stdint.h>

struct replica;

void sessions_start(struct replica *replica);
/* Closes all connections. */
void sessions_close(struct replica *replica);
/* Called when no entry refers to a client any more. */
void sessions_destroy(struct replica *replica);

/* Begins as many waiting requests as possible, some of each client in turn, and answers -CLUSTERDOWN to those
 * that have waited too long. */
void sessions_dispatch(struct replica *replica);
/* Tells the runtime which clients have output, and which may be read again. */
void sessions_end_turn(struct replica *replica);

uint64_t sessions_deadline_ms(const struct replica *replica);
/* There is more to do at once. */
bool sessions_are_busy(const struct replica *replica);
/* A client waits for an answer, or has not taken one. */
bool sessions_have_requests(const struct replica *replica);
/* client_check() of all, and their sums. */
void sessions_check(const struct replica *replica);

#endif
