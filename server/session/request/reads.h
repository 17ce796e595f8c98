/* reads.h: reads that wait for a read index. See reads.c. */
#ifndef REPLICA_READS_H
#define REPLICA_READS_H

#include "raft.h"
#include "read_run.h"

#include <stdbool.h>
#include <stdint.h>

struct argument;
struct replica;
struct replica_client;

enum {
    READ_ROUNDS_MAX = 4,                /* rounds without an answer */
    READS_WORK_PER_TURN = 4 << 20,      /* in map_work_bytes(): the budget of a turn */
    READS_SLOW_WORK_PER_TURN = 1 << 20, /* ... for reads that are not O(1) or O(log n) */
};

struct reader_list {
    struct reader *readers;
    uint32_t first, count, capacity; /* those before `first` were served */
    uint64_t work;                   /* of `waiting_turn`: the work beyond the budgets of the turns so far */
};

/* Reads that share a read index. */
struct read_round {
    uint64_t read_id;
    uint64_t asked_ms;
    bool confirmed;
    uint64_t index;
    struct reader_list list;
};

struct reads {
    uint64_t slow_work;              /* that counts against READS_SLOW_WORK_PER_TURN */
    struct reader_list gathering;    /* for the next round */
    struct reader_list waiting_turn; /* for earlier requests, the budget, the disk or the log; no round */
    struct read_round rounds[READ_ROUNDS_MAX * 2]; /* waiting for an answer or for entries; read_id 0: free */
    uint64_t known_ms;    /* this node has all that was acknowledged before; 0: not known */
    uint64_t known_index; /* of the round that was served last */
    bool wants_to_know;   /* ... how things are now, though nobody reads */
    bool is_awaited;      /* requests wait for that */
};

/* `key`: what most likely is its first key. Only time depends on it. */
void reads_add(struct replica *replica, struct replica_client *client, uint64_t slot,
               const struct argument *key);
/* A read that accepts the local map as it is. It is its client's first request. */
void reads_add_stale(struct replica *replica, struct replica_client *client, uint64_t slot);
/* A script that will most likely write. If it does not, it has to come again. */
void reads_add_unconfirmed(struct replica *replica, struct replica_client *client, uint64_t slot);
/* Asks for a read index with the end of the turn, also if nobody reads. When its entries are applied,
 * `known_ms` has moved on. `is_awaited`: then waiting requests are looked at. */
void reads_ask_anyway(struct replica *replica, bool is_awaited);
void reads_ask(struct replica *replica);
void reads_on_result(struct replica *replica, const struct raft_read_result *result);
void reads_serve(struct replica *replica);  /* serves what can be served in this turn */
void reads_expire(struct replica *replica); /* once in a turn: ends what has waited too long */
/* More reads could be served, but the budget of this turn is used up. */
bool reads_are_left(const struct replica *replica);
uint64_t reads_deadline_ms(const struct replica *replica);
void reads_destroy(struct replica *replica);

#endif
