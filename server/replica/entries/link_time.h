/* link_time.h: how far away a majority is, and the pace of entries and read rounds that follows from it.
 *
 * On loopback few entries and rounds are in flight, because each costs processor time. On a long link the
 * commands behind them would wait for a round trip. So there one may also leave whenever an eighth of a round
 * trip has passed since the last.
 *
 * The round trip is the shortest round of the last minute or two. Queues and load only make rounds longer.
 * Earlier rounds are forgotten when the leader or the members change: a node that was alone has confirmed its
 * rounds at once. They are also forgotten when an idle link stays slow.
 */
#ifndef LINK_TIME_H
#define LINK_TIME_H

#include "raft.h"

struct replica;

enum { LINK_TIME_FACTOR = 8 }; /* so many times as much may be in flight on a long link */

struct link_time {
    uint64_t least_us[2]; /* in this minute and in the one before; 0: no round was timed */
    uint64_t minute_end_ms;
    uint32_t slow_count;          /* idle rounds in a row that took much longer */
    uint64_t term, members_index; /* with this leader and these members, the rounds were counted */
    raft_node_id leader;
    uint64_t seen_round;
    uint64_t timed_round, timed_since_us; /* 0: none is being timed */
    bool was_idle;                        /* when that one began */
    uint64_t due_ms;                      /* when the pace lets something leave that waits */
};

/* After Raft has begun its rounds. */
void link_time_follow(struct replica *replica);
/* 0: not known. */
uint64_t link_time_round_trip_us(const struct replica *replica);
bool link_time_is_long(const struct replica *replica);
/* One more may leave behind the one that left at `last_us`. If it is too early, there is a turn in time. */
bool link_time_allows_next(struct replica *replica, uint64_t last_us);
uint64_t link_time_deadline_ms(const struct replica *replica);

#endif
