/* unit_test.h: declares the tests of a unit program. Each test registers itself, and main() runs them.
 *
 *     TEST(a_new_list_is_empty)
 *     {
 *         assert_int_equal(...);
 *     }
 *
 * The body is a cmocka test, so it can use `state`. These are the ways to run a program:
 *
 *     build/tests/test_turn            all tests
 *     build/tests/test_turn NAME       one test. NAME may have wildcards, as in the shell
 *     build/tests/test_turn --list     prints the names
 */
#ifndef UNIT_TEST_H
#define UNIT_TEST_H

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#define TEST(name) TEST_WITH(name, NULL, NULL)

/* `setup` runs before the test, and `teardown` after it. Each may be NULL. */
#define TEST_WITH(name, setup, teardown)                                                                     \
    TEST_RUN(name, "", setup, teardown) static void name(__attribute__((unused)) void **state)

/* Adds one more run of a test. The run is named after the test and `suffix`, which begins with a blank. */
#define TEST_RUN(name, suffix, setup, teardown)                                                              \
    static void name(void **state);                                                                          \
    BEFORE_TESTS()                                                                                           \
    {                                                                                                        \
        unit_test_add((struct CMUnitTest){#name suffix, name, setup, teardown, NULL});                       \
    }

/* All tests of the file run once for each group, between the group's `setup` and `teardown`. */
#define TEST_GROUP(title, setup, teardown)                                                                   \
    BEFORE_TESTS()                                                                                           \
    {                                                                                                        \
        unit_test_add_group(title, setup, teardown);                                                         \
    }

/* The body that follows runs before main(). */
#define BEFORE_TESTS()                UNIT_TEST_CONSTRUCTOR(__COUNTER__)
#define UNIT_TEST_CONSTRUCTOR(number) UNIT_TEST_NUMBERED(number)
#define UNIT_TEST_NUMBERED(number)    __attribute__((constructor)) static void before_tests_##number(void)

/* For tests that come from a table. */
void unit_test_add(struct CMUnitTest test);
void unit_test_add_group(const char *title, CMFixtureFunction setup, CMFixtureFunction teardown);

/* Does what the program's arguments ask for, and returns its exit code. */
int unit_test_main(int count, char **arguments);

#endif
