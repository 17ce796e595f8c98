/* repair_waits.h: while a node repairs its data (repair.h), requests that need it wait. Their time does not
 * run as long as a healthy member is there. */
#ifndef REPAIR_WAITS_H
#define REPAIR_WAITS_H

#include "client.h"

bool repair_waits_hold(const struct replica_client *client, const struct command_call *call);

#endif
