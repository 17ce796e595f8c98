/* plain_clients.h: whether a node serves clients that know no other one. See plain_clients.c. */
#ifndef PLAIN_CLIENTS_H
#define PLAIN_CLIENTS_H

#include <stdbool.h>

struct replica;

/* False: they are better off with another node. The runtime refuses new ones. */
bool plain_clients_are_taken(const struct replica *replica);
/* Those who only ask for the master are also taken while this node can name another one. */
bool sentinel_clients_are_taken(const struct replica *replica);

#endif
