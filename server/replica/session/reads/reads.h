/* reads.h: serves reads, and lets scripts run. See reads.c. */
#ifndef REPLICA_READS_H
#define REPLICA_READS_H

#include "read_run.h"

#include <stdbool.h>
#include <stdint.h>

struct argument;
struct replica;
struct replica_client;

enum {
    READS_WORK_PER_TURN = 4 << 20,      /* in map_work_bytes(): the budget of a turn */
    READS_SLOW_WORK_PER_TURN = 1 << 20, /* ... for reads that are not O(1) or O(log n) */
};

/* A read that accepts the local map as it is. It is its client's first request. */
void reads_add_stale(struct replica *replica, struct replica_client *client, uint64_t slot);
/* A script that will most likely write. If it does not, it has to come again. */
void reads_add_unconfirmed(struct replica *replica, struct replica_client *client, uint64_t slot);
void reads_serve(struct replica *replica);      /* serves what can be served in this turn */
void reads_begin_turn(struct replica *replica); /* renews the budgets, and ends what has waited too long */
/* All reads and scripts that have not run yet go back to their clients' queues. */
void reads_judge_anew(struct replica *replica);

/* More reads could be served, but the budget of this turn is used up. */
bool reads_are_left(const struct replica *replica);

/* Some could join the present round, but this turn had no time for them. */
bool reads_scripts_are_left(const struct replica *replica);

/* At a node that does not lead: by `follower-reads` or `standby-reads`. */
bool reads_may_be_stale(const struct replica_client *client, const struct command *command);

#endif
