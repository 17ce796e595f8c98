/* sim_caches.h: clients that cache with CLIENT TRACKING, at any node, and the guarantees of docs/caching.md.
 *
 * They read and write a few keys of their own: alone, in pipelines, in MULTI and in scripts. No value is
 * written twice.
 *
 * Guarantee 1: whenever nothing is on its way to a client, its cache equals the map of its node.
 *
 * Guarantee 2: after an invalidation, a read at some node does not find the value that was cached.
 *
 * Guarantee 4: no value is cached three election timeouts after any node has replaced it, unless the client's
 * node is paused. A gateway has its node-timeout more, and hides the pause.
 */
#ifndef SIM_CACHES_H
#define SIM_CACHES_H

#include "sim.h"

void sim_caches_start(struct sim *sim);
bool sim_caches_are_idle(const struct sim *sim); /* all their requests are answered */

#endif
