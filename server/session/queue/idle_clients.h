/* idle_clients.h: the setting `timeout`: clients that do nothing for so long are closed. */
#ifndef IDLE_CLIENTS_H
#define IDLE_CLIENTS_H

#include <stdint.h>

struct replica;

void idle_clients_tick(struct replica *replica);
uint64_t idle_clients_deadline_ms(const struct replica *replica);

#endif
