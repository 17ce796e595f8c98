/* users_lease.h: a change of users is answered only when no member serves stale reads by the old ones.
 *
 * Stale reads ask nobody. So a member serves them only for USERS_LEASE_MS after it has asked for a read
 * index, and not while it has heard of a change that it has not applied. The reply to a change waits until
 * each such member has heard of it, or until its lease must have ended.
 */
#ifndef USERS_LEASE_H
#define USERS_LEASE_H

#include <stdint.h>

struct relay;
struct replica;

enum { USERS_LEASE_MS = 1000 };

/* The gate for a reply to the last change of users. 0: it need not wait. */
uint64_t users_lease_await(const struct replica *replica, struct relay *relay);
/* Once in a turn: the last change of the relay that need not wait. */
uint64_t users_lease_confirmed(const struct replica *replica, struct relay *relay);

#endif
