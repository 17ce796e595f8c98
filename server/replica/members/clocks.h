/* clocks.h: log time, the wall clock, and the clocks of the members. See clocks.c. */
#ifndef CLOCKS_H
#define CLOCKS_H

#include "bus_message.h"

#include <stdbool.h>
#include <stdint.h>

struct peer;
struct replica;

enum {
    CLOCK_SKEW_MS_MAX = 1000, /* a leader whose clock is further from the members' median uses the median */
    CLOCK_WARNING_INTERVAL_MS = 60000,
    CLOCK_OFFSET_MS_MIN = 20,      /* a change of the wall clock's offset by this much is proposed */
    CLOCK_LOOK_INTERVAL_MS = 1000, /* ... at most this often */
    CLOCK_DELAY_MS_MAX = 5000,     /* how late the leader's log time may arrive */
};

struct clocks {
    uint64_t warned_ms; /* 0: never */
    bool knows_log_time;
    int64_t log_time_ahead_ms; /* log time less our monotonic clock */
    uint64_t doubted_ms;       /* when the leader said a much earlier log time; 0: it has not */
    int64_t doubted_ahead_ms;  /* ... and that time less our monotonic clock */
    uint64_t set_next_ms;      /* no new offset of the wall clock is proposed before this */
};

/* Log time now, as this node reckons it. Never less than that of the map. */
uint64_t clocks_stamp_ms(const struct replica *replica);
/* The same, as the header of an entry has it (entry_codec.h). */
uint64_t clocks_entry_ms(const struct replica *replica);
/* The same, for other members. 0: this node does not know it. */
uint64_t clocks_told_ms(const struct replica *replica);
/* How far our clock is from the members' median. */
int64_t clocks_skew_ms(const struct replica *replica);
/* The same of a member's clock; 0: not known. */
int64_t clocks_member_skew_ms(const struct replica *replica, const struct peer *peer);

void clocks_on_state(struct replica *replica, uint64_t node_id, const struct bus_state *state);
/* For the leader. True: the wall clock was set, and *taken_ms is its new offset from log time, which must go
 * into the map. */
bool clocks_take_offset(struct replica *replica, int64_t *taken_ms);
/* True: from this turn on, the node knows log time. The others must hear it before anything depends on it,
 * because any of them may have to continue it. */
bool clocks_tick(struct replica *replica);

#endif
