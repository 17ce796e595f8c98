/* link_facts.h: passes on what the gateways of this node tell of themselves (gateway_facts.h).
 *
 * Each report of this node's load has the facts of its first gateways by name. So each node has those of all
 * gateways that it shows.
 */
#ifndef LINK_FACTS_H
#define LINK_FACTS_H

#include "node_lane.h"
#include "node_view.h"

/* What follows the figures in a ping. */
void link_facts_take(struct gateway_link *link, struct argument bytes);
void link_facts_tick(struct replica *replica);
/* For the gateways that the view has. */
void link_facts_fill_view(const struct replica *replica, struct node_view *view);

#endif
