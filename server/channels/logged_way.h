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
/* A gateway has lost this node, and its subscriptions are about to end here. */
void logged_way_note_lost_gateway(struct replica *replica);
void logged_way_end_turn(struct replica *replica);

#endif
