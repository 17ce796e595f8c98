/* first_values.h: a new cluster takes its stored settings (cluster_settings.h) from its leader's own.
 *
 * A cluster is new until it has applied an entry with commands. The first values are the first command of its
 * log: a CONFIG SET, as a client would send it. No other command leaves before it, and the leader's clients
 * wait until it is applied. So no failover can leave a cluster that has data, but lacks these values.
 */
#ifndef FIRST_VALUES_H
#define FIRST_VALUES_H

#include <stdbool.h>

struct replica;

/* This node leads a cluster that may be new, and has values for it. */
bool first_values_are_due(const struct replica *replica);
/* If they are due, they become the first batch. Call it when the leader has applied an entry of its term. */
void first_values_maybe_add(struct replica *replica);

#endif
