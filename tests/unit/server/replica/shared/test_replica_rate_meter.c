/* test_replica_rate_meter.c */
#include "rate_meter.h"
#include "unit_test.h"

TEST(what_was_added_lately_counts)
{
    struct rate_meter meter = {0};
    assert_int_equal(rate_meter_per_second(&meter, 50000), 0);
    for (uint64_t ms = 50000; ms < 53000; ms += 10) {
        rate_meter_add(&meter, ms, 7);
    }
    assert_int_equal(rate_meter_per_second(&meter, 53000), 700);
    assert_int_equal(rate_meter_per_second(&meter, 53700), 373); /* 8 of 15 parts */
    assert_int_equal(rate_meter_per_second(&meter, 60000), 0);
}

TEST(a_part_that_has_only_begun_does_not_count)
{
    struct rate_meter meter = {0};
    rate_meter_add(&meter, 50000, 1500);
    assert_int_equal(rate_meter_per_second(&meter, 50099), 0);
    assert_int_equal(rate_meter_per_second(&meter, 50100), 1000);
}
