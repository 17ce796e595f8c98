/* shutdown.h: an orderly end. See shutdown.c; replica_begin_shutdown() begins it. */
#ifndef SHUTDOWN_H
#define SHUTDOWN_H

#include "replica_world.h"

#include <stdbool.h>
#include <stdint.h>

struct replica;

struct shutdown {
    bool handing_over; /* a transfer was begun */
    uint64_t again_ms; /* 0: none has succeeded yet; else the next one may begin then */
    uint64_t deadline_ms;
    enum replica_exit code;
    char reason[300];
};

void shutdown_tick(struct replica *replica);
/* Begins the shutdown if this node is not a member any more. */
void shutdown_if_removed(struct replica *replica);
uint64_t shutdown_deadline_ms(const struct replica *replica);

#endif
