/* test_seen_flights.c: which flights a gateway remembers. */
#include "seen_flights.h"
#include "unit_test.h"

static struct flight_id flight(uint32_t gateway, uint64_t count)
{
    return (struct flight_id){count * GATEWAY_FLIGHT_TRIES, gateway};
}

static void add(struct seen_flights *seen, struct flight_id id, uint16_t lane, uint64_t series)
{
    seen_flights_add(seen, &(struct frame_messages){.series = series, .flight = id}, lane);
}

TEST(a_repeat_counts_as_its_flight)
{
    struct seen_flights seen;
    seen_flights_init(&seen);
    add(&seen, flight(7, 3), 0, 1);
    assert_true(seen_flights_has(&seen, (struct flight_id){4 * GATEWAY_FLIGHT_TRIES - 1, 7}));
    assert_false(seen_flights_has(&seen, flight(7, 4)));
    assert_false(seen_flights_has(&seen, flight(8, 3)));
    seen_flights_clear(&seen);
    assert_false(seen_flights_has(&seen, flight(7, 3)));
}

TEST(the_last_flight_of_each_lane_and_series_stays)
{
    struct seen_flights seen;
    seen_flights_init(&seen);
    add(&seen, flight(7, 1), 0, 1);
    add(&seen, flight(7, 2), 1, 1);
    for (uint64_t count = 3; count < 3 + 2 * SEEN_FLIGHTS_MAX; count++) {
        add(&seen, flight(7, count), 0, 3);
    }
    assert_true(seen_flights_has(&seen, flight(7, 1)) && seen_flights_has(&seen, flight(7, 2)));
    assert_int_equal(seen.by_number.count, 3);
    seen_flights_clear(&seen);
}

TEST(the_oldest_one_makes_room)
{
    struct seen_flights seen;
    seen_flights_init(&seen);
    for (uint32_t gateway = 1; gateway <= SEEN_FLIGHTS_MAX + 1; gateway++) {
        add(&seen, flight(gateway, 1), 0, 1);
    }
    assert_false(seen_flights_has(&seen, flight(1, 1)));
    assert_true(seen_flights_has(&seen, flight(2, 1)));
    seen_flights_clear(&seen);
}
