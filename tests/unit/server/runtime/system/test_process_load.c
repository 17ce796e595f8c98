/* test_process_load.c: what the kernel says of this process. */
#include "clock.h"
#include "process_load.h"
#include "unit_test.h"

TEST(both_versions_of_control_groups_tell_their_throttled_time)
{
    assert_int_equal(
        process_load_parse_throttled_ns("usage_usec 9\nnr_throttled 3\nthrottled_usec 250\nnr_bursts 0\n"),
        250000);
    assert_int_equal(process_load_parse_throttled_ns("nr_periods 9\nnr_throttled 3\nthrottled_time 250\n"),
                     250);
    assert_true(process_load_parse_throttled_ns("usage_usec 9\nuser_usec 5\n") == UINT64_MAX);
}

TEST(a_look_tells_what_has_come_since_the_last_one)
{
    enum { WORK_NS = 20 * 1000 * 1000 };
    struct process_load load = {0};

    assert_int_equal(process_load_look(&load, 5).span_ms, 0);
    const uint64_t begun_ns = clock_read_ns(CLOCK_PROCESS_CPUTIME_ID);
    while (clock_read_ns(CLOCK_PROCESS_CPUTIME_ID) < begun_ns + WORK_NS) {
    }
    const struct load_process since = process_load_look(&load, 12);
    assert_in_range(since.used_ns, WORK_NS, (since.span_ms + 2) * 1000000);
    assert_int_equal(since.connections, 7);
    assert_true(since.memory_bytes > 0);
}
