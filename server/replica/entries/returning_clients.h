/* returning_clients.h: whether the next entry waits for clients that were just answered. */
#ifndef RETURNING_CLIENTS_H
#define RETURNING_CLIENTS_H

#include <stdbool.h>
#include <stdint.h>

struct replica;

struct returning_clients {
    bool are_awaited;           /* the next entry does not leave yet */
    uint32_t turns, idle_turns; /* since they were answered, and since a command came */
    uint64_t arrived;           /* requests that have come; a transaction is one */
    uint64_t arrived_before;    /* ... until the last turn */
    uint64_t arrived_when_back; /* ... when enough are back */
    uint64_t spare;             /* so many more requests may come in front of an EXEC, and prolong the wait */
};

/* Once in a turn, before anything is sealed. */
void returning_clients_tick(struct replica *replica);
/* A request has come that is not its client's last one: it watches keys. */
void returning_clients_await_exec(struct replica *replica);

#endif
