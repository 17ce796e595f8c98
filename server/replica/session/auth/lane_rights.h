/* lane_rights.h: what a gateway may do for one of its clients beyond that user's permissions.
 *
 * At a failover it makes the connection again as it was, also if the user could not do so today. And it
 * returns a job that was popped for a worker who has left. Messages that have taken the shortcut were judged
 * when they left.
 */
#ifndef LANE_RIGHTS_H
#define LANE_RIGHTS_H

#include "client.h"

struct user;

/* For a command that the user may not run. */
bool lane_rights_allow(const struct client_lane *lane, const struct user *user,
                       const struct command_call *call);

#endif
