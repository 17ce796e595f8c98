/* stale_caches.h: no cache falls more than three election timeouts behind.
 *
 * A node that is cut off hears of no changes, and still answers PING. So a node with tracking clients keeps
 * asking for a read index. If it has applied none for too long, it tells them to drop all keys, and closes
 * them. A failover is shorter than that.
 */
#ifndef STALE_CACHES_H
#define STALE_CACHES_H

#include "tracking_state.h"

/* All three only while somebody tracks. */
void stale_caches_maybe_ask(struct replica *replica);
void stale_caches_maybe_close(struct replica *replica);
uint64_t stale_caches_deadline_ms(const struct replica *replica);

#endif
