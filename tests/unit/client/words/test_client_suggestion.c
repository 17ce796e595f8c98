/* test_client_suggestion.c: what is offered for a word that is no command. */
#include "suggestion.h"
#include "unit_test.h"

#include <string.h>

TEST(a_near_command_is_found_and_a_far_one_is_not)
{
    static char names[][8] = {"del", "expire", "get", "incr", "set"};
    struct command_entry entries[5];
    const struct command_list list = {.entries = entries, .count = 5};
    static const struct {
        const char *typed, *meant;
    } rows[] = {
        {"gte", "get"},       {"GRT", "get"},    {"expier", "expire"}, {"icnr", "incr"},
        {"stauts", "status"}, {"helo", "help"},  {"xyzzy", NULL},      {"a", NULL},
        {"remvoe", "remove"}, {"incrr", "incr"}, {"GET", NULL},
    };
    for (size_t i = 0; i < 5; i++) {
        entries[i] = (struct command_entry){.name = names[i]};
    }
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        const char *found = suggestion_find(&list, rows[i].typed, strlen(rows[i].typed));
        if (rows[i].meant == NULL) {
            assert_null(found);
        } else {
            assert_non_null(found);
            assert_string_equal(found, rows[i].meant);
        }
    }
}

TEST(subcommands_are_found_too)
{
    static char names[][8] = {"get", "set", "help"};
    struct command_entry subcommands[] = {{.name = names[0]}, {.name = names[1]}, {.name = names[2]}};
    const struct command_entry entry = {.name = names[0], .subcommands = subcommands, .subcommands_count = 3};
    assert_string_equal(suggestion_find_subcommand(&entry, "GTE", 3), "get");
    assert_string_equal(suggestion_find_subcommand(&entry, "hepl", 4), "help");
    assert_null(suggestion_find_subcommand(&entry, "stauts", 6)); /* status is no subcommand of it */
}

TEST(what_the_server_does_not_know_is_not_offered)
{
    struct command_list list = {0};
    command_list_add_unknown(&list, "gett", 4);
    assert_null(suggestion_find(&list, "gettt", 5));
    command_list_deinit(&list);
}
