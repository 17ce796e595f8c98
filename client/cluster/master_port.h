/* master_port.h: where the writes go that a replica port, or the role port of a follower, does not take. */
#ifndef MASTER_PORT_H
#define MASTER_PORT_H

#include "node_connection.h"

/* Asks on a connection that is outside a transaction. master->port is 0 if it is at no such port of kvd, or
 * if its user may not ask. A node that knows no leader names itself. */
enum node_connection_result master_port_find(struct node_connection *connection,
                                             const struct deadline *deadline, struct endpoint *master)
    __attribute__((warn_unused_result));

#endif
