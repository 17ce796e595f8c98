/* test_processors.c: how many processors this process has. */
#include "processors.h"
#include "unit_test.h"

#include <sched.h>

TEST(a_quota_is_whole_processors_and_at_least_one)
{
    assert_int_equal(processors_of_quota("150000 100000\n"), 1);
    assert_int_equal(processors_of_quota("400000 100000\n"), 4);
    assert_int_equal(processors_of_quota("399999 100000\n"), 3);
    assert_int_equal(processors_of_quota("5000 100000\n"), 1);
    assert_int_equal(processors_of_quota("100000 50000"), 2);
}

TEST(what_sets_no_limit_or_makes_no_sense_is_none)
{
    static const char *const texts[] = {
        "max 100000\n", "", "\n", "nonsense", "150000", "150000 nonsense", "0 100000", "150000 0", "1.5 1",
    };

    for (size_t i = 0; i < sizeof texts / sizeof *texts; i++) {
        if (processors_of_quota(texts[i]) != UINT64_MAX) {
            fail_msg("\"%s\" is taken for a limit", texts[i]);
        }
    }
}

TEST(a_process_that_is_held_to_one_processor_has_one)
{
    cpu_set_t before, one;
    size_t first = 0;

    assert_int_equal(sched_getaffinity(0, sizeof before, &before), 0);
    assert_in_range(processors_usable(), 1, CPU_COUNT(&before));
    while (!CPU_ISSET(first, &before)) {
        first++;
    }
    CPU_ZERO(&one);
    CPU_SET(first, &one);
    assert_int_equal(sched_setaffinity(0, sizeof one, &one), 0);
    assert_int_equal(processors_usable(), 1);
    assert_int_equal(sched_setaffinity(0, sizeof before, &before), 0);
}
