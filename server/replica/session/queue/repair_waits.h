/* repair_waits.h: while a node repairs its data (repair.h), requests that need it wait. Their time does not
 * run while the repair gets on, until it takes so long that the node sends its clients away. */
#ifndef REPAIR_WAITS_H
#define REPAIR_WAITS_H

#include "client.h"

bool repair_waits_hold(const struct replica_client *client, const struct command_call *call);

#endif
