/* sim_sites.h: a run with two sites, as in docs/standby.md. Each site has a gateway that knows all nodes.
 *
 * Three voters get a standby, and users come and go (sim_users.h), mostly with stale reads. Then the first
 * site dies or is cut off, and the standby takes over. The old site comes back to life behind a broken link.
 * The new cluster goes some or all of the way back. Nodes crash, freeze and are cut off meanwhile. What must
 * hold:
 * - a gateway that has served the new cluster never serves the old one again;
 * - the new cluster loses no write on the way back;
 * - all old nodes stop when one of them reaches any member of the new cluster, and not before.
 *
 * The checks of Raft know one log. They stay with the old cluster.
 */
#ifndef SIM_SITES_H
#define SIM_SITES_H

#include "sim_node.h"

enum { SIM_SITES_NODES = 8 };

/* Leaves only the knobs that such a run has. */
void sim_sites_fit_knobs(struct sim_knobs *knobs);
/* The first cluster has formed. */
void sim_sites_play(struct sim *sim);
/* It is a standby with stale reads, and at some time since then it had tried for long enough to reach a
 * majority. */
bool sim_sites_was_cut_off(const struct sim_node *node, uint64_t since_us);

#endif
