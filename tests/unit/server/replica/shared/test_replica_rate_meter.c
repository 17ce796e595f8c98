/* test_replica_rate_meter.c */
#include "rate_meter.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

static void what_was_added_lately_counts(void **state)
{
    (void)state;
    struct rate_meter meter = {0};
    assert_int_equal(rate_meter_per_second(&meter, 50000), 0);
    for (uint64_t ms = 50000; ms < 53000; ms += 10) {
        rate_meter_add(&meter, ms, 7);
    }
    assert_int_equal(rate_meter_per_second(&meter, 53000), 700);
    assert_int_equal(rate_meter_per_second(&meter, 53700), 373); /* 8 of 15 parts */
    assert_int_equal(rate_meter_per_second(&meter, 60000), 0);
}

static void a_part_that_has_only_begun_does_not_count(void **state)
{
    (void)state;
    struct rate_meter meter = {0};
    rate_meter_add(&meter, 50000, 1500);
    assert_int_equal(rate_meter_per_second(&meter, 50099), 0);
    assert_int_equal(rate_meter_per_second(&meter, 50100), 1000);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(what_was_added_lately_counts),
        cmocka_unit_test(a_part_that_has_only_begun_does_not_count),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
