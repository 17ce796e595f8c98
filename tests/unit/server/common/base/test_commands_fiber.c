/* test_commands_fiber.c: functions that pause, and go on where they were. */
#include "fiber.h"
#include "unit_test.h"

#include <string.h>

struct counter {
    struct fiber *fiber;
    int value, end;
};

/* Pauses at the bottom of a deep stack. */
static int count_below(struct counter *counter, int depth) /* NOLINT(misc-no-recursion) */
{
    char room[1024];
    memset(room, depth, sizeof room);
    if (depth > 0) {
        return count_below(counter, depth - 1) + (room[depth] == (char)depth);
    }
    while (counter->value < counter->end) {
        counter->value++;
        fiber_pause(counter->fiber);
    }
    return 0;
}

static void count(void *context)
{
    struct counter *counter = context;
    counter->value = count_below(counter, 1000) == 1000 ? counter->value : -1;
}

TEST(test_a_function_pauses_and_goes_on_where_it_was)
{
    struct counter counter = {.fiber = fiber_create(), .end = 3};
    assert_false(fiber_begin(counter.fiber, count, &counter));
    for (int i = 1; i < 3; i++) {
        assert_int_equal(counter.value, i);
        assert_false(fiber_go_on(counter.fiber));
    }
    assert_true(fiber_go_on(counter.fiber));
    assert_int_equal(counter.value, 3);
    fiber_destroy(counter.fiber);
}

TEST(test_one_fiber_runs_many_functions_and_others_meanwhile)
{
    struct counter one = {.fiber = fiber_create(), .end = 1}, other = {.fiber = fiber_create(), .end = 1};
    for (int i = 0; i < 100; i++) {
        one.value = other.value = 0;
        assert_false(fiber_begin(one.fiber, count, &one));
        assert_false(fiber_begin(other.fiber, count, &other));
        assert_true(fiber_go_on(one.fiber));
        assert_true(fiber_go_on(other.fiber));
        assert_int_equal(one.value + other.value, 2);
    }
    fiber_destroy(one.fiber);
    fiber_destroy(other.fiber);
}

static jmp_buf failure;

/* As Lua does it when a script fails. */
static void raise_late(void *context)
{
    struct counter *counter = context;
    if (setjmp(failure) == 0) {
        fiber_pause(counter->fiber);
        longjmp(failure, 1);
    }
    counter->value = 1;
}

TEST(test_an_error_may_be_raised_after_a_pause)
{
    struct counter counter = {.fiber = fiber_create()};
    assert_false(fiber_begin(counter.fiber, raise_late, &counter));
    assert_true(fiber_go_on(counter.fiber));
    assert_int_equal(counter.value, 1);
    fiber_destroy(counter.fiber);
}
