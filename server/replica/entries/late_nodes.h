/* late_nodes.h: the leader decides about the waiters of nodes that do not report (settlement.h).
 *
 * Offers can always be taken back safely, so a timeout is enough for them. What a process has claimed is
 * touched only when it answers no heartbeats, or another process has taken its place. A slow log, as during a
 * long script, is no reason.
 */
#ifndef LATE_NODES_H
#define LATE_NODES_H

#include <stdint.h>

struct replica;

void late_nodes_tick(struct replica *replica);
uint64_t late_nodes_deadline_ms(const struct replica *replica);

#endif
