/* unit_test.c: see unit_test.h. */
#include "unit_test.h"

#include <assert.h>
#include <fnmatch.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>

enum { TESTS_MAX = 256, GROUPS_MAX = 4, EXIT_USAGE = 2 };

static struct CMUnitTest tests[TESTS_MAX];
static size_t tests_count;

static struct group {
    const char *title;
    CMFixtureFunction setup, teardown;
} groups[GROUPS_MAX] = {{.title = "tests"}};
static size_t groups_count;

void unit_test_add(struct CMUnitTest test)
{
    assert(tests_count < TESTS_MAX);
    tests[tests_count++] = test;
}

void unit_test_add_group(const char *title, CMFixtureFunction setup, CMFixtureFunction teardown)
{
    assert(groups_count < GROUPS_MAX);
    groups[groups_count++] = (struct group){title, setup, teardown};
}

/* The name of a test also chooses its further runs. */
static bool matches(const char *pattern, const char *name)
{
    const size_t length = strcspn(name, " ");
    return fnmatch(pattern, name, 0) == 0 ||
           (strlen(pattern) == length && memcmp(pattern, name, length) == 0);
}

int unit_test_main(int count, char **arguments)
{
    const bool lists = count == 2 && strcmp(arguments[1], "--list") == 0;
    const char *pattern = count == 2 && !lists ? arguments[1] : "*";
    size_t chosen_count = 0;
    for (size_t i = 0; i < tests_count; i++) {
        if (lists) {
            (void)puts(tests[i].name);
        }
        if (matches(pattern, tests[i].name)) {
            tests[chosen_count++] = tests[i];
        }
    }
    if (count > 2 || chosen_count == 0) {
        (void)fprintf(stderr, "%s: %s. Give one name or pattern; --list prints the names\n", arguments[0],
                      count > 2 ? "too many arguments" : "no test has that name");
        return EXIT_USAGE;
    }
    bool has_failed = false;
    for (size_t i = 0; !lists && (i == 0 || i < groups_count); i++) {
        const struct group *group = &groups[i];
        has_failed |=
            _cmocka_run_group_tests(group->title, tests, chosen_count, group->setup, group->teardown) != 0;
    }
    return has_failed;
}

/* A program with options of its own defines its own main(). */
__attribute__((weak)) int main(int count, char **arguments)
{
    return unit_test_main(count, arguments);
}
