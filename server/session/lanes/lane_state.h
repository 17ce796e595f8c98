/* lane_state.h: tells a gateway how to make a connection like this one at another node.
 *
 * The state travels as commands, so the next node checks the user's permissions again. The gateway itself
 * remembers the login and the subscriptions.
 */
#ifndef LANE_STATE_H
#define LANE_STATE_H

#include "client.h"

/* Appends a NOTE_STATE to its output. */
void lane_state_send(struct replica_client *client);

#endif
