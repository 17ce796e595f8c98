/* plain_clients.h: whether a node serves clients that know no other one. See server/session/sentinel/plain_clients.c.
 */
#ifndef PLAIN_CLIENTS_H
#define PLAIN_CLIENTS_H

#include <stdbool.h>
#include <stdint.h>

struct replica;

/* False: they are better off with another node. The runtime refuses new ones. */
bool plain_clients_are_taken(const struct replica *replica);
/* Those who only ask for the master are also taken while this node can name another one. */
bool sentinel_clients_are_taken(const struct replica *replica);

/* Once in a turn: sends away those that are there, if that has to be. */
void plain_clients_tick(struct replica *replica);
uint64_t plain_clients_deadline_ms(const struct replica *replica);

#endif
