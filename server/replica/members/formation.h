/* formation.h: how a new cluster forms. See formation.c. */
#ifndef FORMATION_H
#define FORMATION_H

#include "bus_message.h"
#include "log_store.h"

#include <stdbool.h>
#include <stdint.h>

struct replica;

enum {
    FORMATION_RETRY_MS = 500,
    FORMATION_QUIET_MS = 1500,
};

struct formation {
    bool is_storing; /* an identity is being written to disk */
    uint64_t next_ms;
    bool has_met_other; /* a node of another cluster, which this one may belong to */
};

bool formation_is_proposer(const struct replica *replica);
void formation_start(struct replica *replica);
/* A hello has arrived, and was not judged yet. */
void formation_note_hello(struct replica *replica, const struct bus_hello *hello);
void formation_tick(struct replica *replica);
void formation_on_message(struct replica *replica, uint64_t peer, const struct bus_formation *message);
void formation_store(struct replica *replica, const struct log_identity *identity);
void formation_on_stored(struct replica *replica, const struct log_identity *identity);

#endif
