/* lane_state.h: tells a gateway how to make a connection like this one at another node.
 *
 * The state travels as commands, so the next node checks the user's permissions again. The gateway itself
 * remembers the login and the subscriptions.
 */
#ifndef LANE_STATE_H
#define LANE_STATE_H

#include "client.h"

/* Appends a note to its output. The gateway has the first `known_bytes` of the watched keys. */
void lane_state_send(struct replica_client *client, size_t known_bytes);

#endif
