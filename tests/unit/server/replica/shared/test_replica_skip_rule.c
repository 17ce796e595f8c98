/* test_replica_skip_rule.c: which commands a rule covers. The way out as a whole:
 * test_crashing_command.py. */
#include "skip_rule.h"
#include "unit_test.h"

static bool covers(const char *list, struct skip_place place, const char *name, const char *key,
                   uint8_t database)
{
    const struct argument arguments[] = {argument_of_text(name), argument_of_text(key),
                                         argument_of_text("1")};
    const struct command_call call = {command_find(arguments[0].bytes, arguments[0].size), arguments, 3,
                                      database};
    return skip_rule_list_covers(argument_of_text(list), place, &call);
}

/* Logs hold fingerprints, so this one must never change. */
TEST(a_fingerprint_covers_the_same_command_and_no_other)
{
    static const char RULE[] = "7.2:8d26de3671b97baa";
    const struct skip_place place = {7, 2};
    assert_true(covers(RULE, place, "set", "crash:1", 0));
    assert_false(covers(RULE, place, "set", "crash:2", 0));
    assert_false(covers(RULE, place, "set", "crash:1", 1));
    assert_false(covers(RULE, place, "append", "crash:1", 0));
}

TEST(a_rule_covers_nothing_before_its_place)
{
    assert_false(covers("7.2:set", (struct skip_place){6, 9}, "set", "k", 0));
    assert_false(covers("7.2:set", (struct skip_place){7, 1}, "set", "k", 0));
    assert_true(covers("7.2:set", (struct skip_place){7, 2}, "set", "k", 0));
    assert_true(covers("7.2:set", (struct skip_place){8, 0}, "set", "k", 0));
}

TEST(a_list_may_have_blanks_and_capitals)
{
    char problem[200];
    assert_true(skip_rule_check_list(" 1.0:INCRBY , 2.0:Append, 3.0:kvd.purge,", problem, sizeof problem));
    assert_true(covers(" 1.0:INCRBY , 2.0:Append,", (struct skip_place){2, 0}, "append", "k", 0));
    assert_false(skip_rule_check_list("1.4294967296:set", problem, sizeof problem));
}
