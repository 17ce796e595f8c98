/* seen_flights.h: the flights whose messages have come by the shortcut, and may come again by the log. Plain
 * data.
 *
 * A lane begins a flight when the one before is answered. If that one has not gone through the log by then,
 * it never will. So among the flights of one *series*, which a failover or a late receipt ends, only the last
 * one of each lane counts.
 */
#ifndef SEEN_FLIGHTS_H
#define SEEN_FLIGHTS_H

#include "gateway_frames.h"
#include "hash_chains.h"

#include <sys/queue.h>

enum { SEEN_FLIGHTS_MAX = 65536 }; /* then the oldest one is forgotten */

struct seen_flights {
    struct hash_chains by_lane, by_number;
    TAILQ_HEAD(, seen_flight) by_age;
};

/* It must not move afterwards. */
void seen_flights_init(struct seen_flights *seen);
void seen_flights_clear(struct seen_flights *seen);
void seen_flights_add(struct seen_flights *seen, const struct frame_messages *head, uint16_t lane);
/* Also true if it repeats one of them. */
bool seen_flights_has(const struct seen_flights *seen, struct flight_id id);

#endif
