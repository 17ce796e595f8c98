/* seen_flights.c: see seen_flights.h. */
#include "seen_flights.h"

#include "allocate.h"
#include "storage_hash.h"

#include <stdlib.h>

struct seen_flight {
    struct hash_link by_lane, by_number;
    TAILQ_ENTRY(seen_flight) by_age;
    uint64_t series;
    struct flight_id id;
    uint16_t lane;
};

static uint64_t hash(uint32_t gateway, uint16_t lane, uint64_t number)
{
    return storage_hash_key((uint64_t)gateway << 16 | lane, (const uint8_t *)&number, sizeof number);
}

void seen_flights_init(struct seen_flights *seen)
{
    *seen = (struct seen_flights){0};
    TAILQ_INIT(&seen->by_age);
}

static void forget(struct seen_flights *seen, struct seen_flight *flight)
{
    hash_chains_remove(&seen->by_lane, &flight->by_lane);
    hash_chains_remove(&seen->by_number, &flight->by_number);
    TAILQ_REMOVE(&seen->by_age, flight, by_age);
    free(flight);
}

void seen_flights_clear(struct seen_flights *seen)
{
    for (struct seen_flight *flight = TAILQ_FIRST(&seen->by_age), *next; flight != NULL; flight = next) {
        next = TAILQ_NEXT(flight, by_age);
        forget(seen, flight);
    }
}

/* The one that a new flight of this lane and series replaces; NULL: none. */
static struct seen_flight *find_replaced(const struct seen_flights *seen, const struct seen_flight *new,
                                         uint64_t of_lane)
{
    for (struct hash_link *link = hash_chains_first(&seen->by_lane, of_lane); link != NULL;
         link = link->next) {
        struct seen_flight *old = HASH_CHAINS_ITEM(link, struct seen_flight, by_lane);
        if (old->id.gateway == new->id.gateway && old->lane == new->lane && old->series == new->series) {
            return old;
        }
    }
    return seen->by_lane.count < SEEN_FLIGHTS_MAX ? NULL : TAILQ_FIRST(&seen->by_age);
}

void seen_flights_add(struct seen_flights *seen, const struct frame_messages *head, uint16_t lane)
{
    struct seen_flight *flight = allocate(sizeof *flight);
    *flight = (struct seen_flight){.series = head->series, .id = head->flight, .lane = lane};
    const uint64_t of_lane = hash(flight->id.gateway, lane, flight->series);
    struct seen_flight *replaced = find_replaced(seen, flight, of_lane);
    hash_chains_add(&seen->by_lane, &flight->by_lane, of_lane);
    hash_chains_add(&seen->by_number, &flight->by_number, hash(flight->id.gateway, 0, flight->id.number));
    TAILQ_INSERT_TAIL(&seen->by_age, flight, by_age);
    if (replaced != NULL) {
        forget(seen, replaced);
    }
}

bool seen_flights_has(const struct seen_flights *seen, struct flight_id id)
{
    const uint64_t number = id.number - id.number % GATEWAY_FLIGHT_TRIES;
    if (id.gateway == 0 || seen->by_number.count == 0) {
        return false;
    }
    for (const struct hash_link *link = hash_chains_first(&seen->by_number, hash(id.gateway, 0, number));
         link != NULL; link = link->next) {
        const struct seen_flight *flight =
            (const void *)((const char *)link - offsetof(struct seen_flight, by_number));
        if (flight->id.gateway == id.gateway && flight->id.number == number) {
            return true;
        }
    }
    return false;
}
