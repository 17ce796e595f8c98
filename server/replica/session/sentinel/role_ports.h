/* role_ports.h: a role port closes its connections when its node becomes the leader, or ceases to be it.
 *
 * Sentinel makes Redis do that, and libraries rely on it: they ask for a server's role when they connect.
 * Requests that have begun are answered first. No others run.
 */
#ifndef ROLE_PORTS_H
#define ROLE_PORTS_H

#include "client.h"

/* It has connected to a role port while this node had the other role. */
bool role_ports_is_outdated(const struct replica_client *client);
/* For such a client, in place of its first request. */
void role_ports_drop_request(struct replica_client *client);

#endif
