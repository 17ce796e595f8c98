/* role_ports.h: a role port closes its connections when its node becomes the leader, or ceases to be it.
 *
 * Sentinel makes Redis do that, and libraries rely on it: they ask for a server's role when they connect.
 * Requests that have begun are answered first. No others run.
 *
 * So a connection has one role for all its life. If that is the role of a replica, it takes no writes: the
 * part of a batch that a library sends there would run out of order.
 *
 * Between two leaders, a node names itself to Sentinel's clients (sentinel.c). And a leader that was frozen
 * may accept its clients only after it has stepped down. Some clients never check the role, and would get
 * READONLY for ever. So the first write of such a connection waits for a leader, and then ends it.
 */
#ifndef ROLE_PORTS_H
#define ROLE_PORTS_H

#include "client.h"

#define ROLE_PORTS_READONLY_ERROR "READONLY You can't write against a read only replica."

/* It has connected to a replica port, or to a role port as that of a replica. */
bool role_ports_is_at_replica(const struct replica_client *client);
/* A replica of Redis would not run this. Of a script, only its run can tell. */
bool role_ports_forbid(const struct replica_client *client, const struct command_call *call);
/* It has connected to a role port while this node had the other role. Or it may take this node for the
 * master, and wants to write. */
bool role_ports_must_drop(const struct replica_client *client, const struct slot *slot);
/* For such a client, in place of its first request. */
void role_ports_drop_request(struct replica_client *client);

#endif
