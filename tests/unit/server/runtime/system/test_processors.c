/* test_processors.c: how many processors this process has. */
#include "processors.h"

#include <sched.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

static void a_quota_is_whole_processors_and_at_least_one(void **state)
{
    (void)state;
    assert_int_equal(processors_of_quota("150000 100000\n"), 1);
    assert_int_equal(processors_of_quota("400000 100000\n"), 4);
    assert_int_equal(processors_of_quota("399999 100000\n"), 3);
    assert_int_equal(processors_of_quota("5000 100000\n"), 1);
    assert_int_equal(processors_of_quota("100000 50000"), 2);
}

static void what_sets_no_limit_or_makes_no_sense_is_none(void **state)
{
    static const char *const texts[] = {
        "max 100000\n", "", "\n", "nonsense", "150000", "150000 nonsense", "0 100000", "150000 0", "1.5 1",
    };

    (void)state;
    for (size_t i = 0; i < sizeof texts / sizeof *texts; i++) {
        if (processors_of_quota(texts[i]) != UINT64_MAX) {
            fail_msg("\"%s\" is taken for a limit", texts[i]);
        }
    }
}

static void a_process_that_is_held_to_one_processor_has_one(void **state)
{
    cpu_set_t before, one;
    size_t first = 0;

    (void)state;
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

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_quota_is_whole_processors_and_at_least_one),
        cmocka_unit_test(what_sets_no_limit_or_makes_no_sense_is_none),
        cmocka_unit_test(a_process_that_is_held_to_one_processor_has_one),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
