/* loop.h: what every part of the runtime shares: the event loop, the clocks, the log, and the turn.
 *
 * A turn is: events (inputs of the replica), replica_end_turn(), output. Every callback of an event begins
 * with loop_begin_turn(): the first one of a turn reads the clocks and tells the replica; so time stands
 * still within a turn.
 */
#ifndef LOOP_H
#define LOOP_H

#include "log_line.h"
#include "replica.h"

#include <event2/event.h>

#include <stdbool.h>
#include <stdint.h>

struct loop {
    struct event_base *base;
    struct replica *replica; /* NULL while it is being made, and after it is gone */
    const struct log *log;
    bool in_turn;
    uint64_t now_ms;        /* monotonic */
    uint64_t wall_clock_ms; /* Unix time */
    uint64_t share_ends_ms; /* see loop_begin_share() */
    uint64_t random_state;  /* for jitter: nothing that must not be guessed */
};

/* libevent wipes the memory that it gives back: passwords come by HTTP. Before anything else of libevent. */
void loop_set_memory(void);
/* For one thread; NULL: the system has none. */
struct event_base *loop_make_base(void);
void loop_read_clocks(struct loop *loop);
void loop_begin_turn(struct loop *loop);

/* Clients are not to keep the loop from members and disks, nor from one another: what they want is done as
 * long as their share of the turn lasts, and the rest in the next turns. A turn begins with one, for
 * requests. */
void loop_begin_share(struct loop *loop);
bool loop_share_is_over(const struct loop *loop);

/* 0 .. bound - 1. */
uint32_t loop_random(struct loop *loop, uint32_t bound);

#endif
