/* logged_way.h: which messages go through the log, because a subscriber behind a gateway may wait for them.
 *
 * Only such messages survive the death of any node, and have a place from which a gateway can go on. A node
 * that cannot tell who listens sends all messages that way. A cluster without gateways sends none.
 */
#ifndef LOGGED_WAY_H
#define LOGGED_WAY_H

#include "delivery.h"

struct replica;

/* `message` may be NULL: any. */
bool logged_way_is_needed(struct replica *replica, const struct published *message);
/* This node knows all who listen, and they have got all earlier messages: see session/lanes/shortcut.h. */
bool logged_way_has_shortcut(struct replica *replica);
/* A gateway may yet come back with subscriptions that this node does not know. */
bool logged_way_expects_gateways(const struct replica *replica);
/* So many gateways are at this node with all their subscriptions. If there are no others, none is
 * expected. */
void logged_way_note_gateways_here(struct replica *replica, size_t count);
/* A gateway has lost this node, and its subscriptions are about to end here. */
void logged_way_note_lost_gateway(struct replica *replica);
void logged_way_end_turn(struct replica *replica);

#endif
