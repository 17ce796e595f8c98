/* test_commands_set.c */
#include "commands_testing.h"
#include "unit_test.h"

#include <stdio.h>

COMMANDS_TEST(set_replaces_value_and_expiry)
{
    expect(*state, "SET k 1", "+OK\r\n");
    expect(*state, "SET k 2 EX 10", "+OK\r\n");
    expect(*state, "TTL k", ":10\r\n");
    expect(*state, "SET k 3", "+OK\r\n");
    expect(*state, "TTL k", ":-1\r\n");
    expect(*state, "GET k", "$1\r\n3\r\n");
}

COMMANDS_TEST(every_kind_of_expiry_is_understood)
{
    struct commands_testing *testing = *state;
    testing->log_time_ms = 1700000000000;
    expect(testing, "SET k v EX 100", "+OK\r\n");
    expect(testing, "PEXPIRETIME k", ":1700000100000\r\n");
    expect(testing, "SET k v px 1", "+OK\r\n");
    expect(testing, "PEXPIRETIME k", ":1700000000001\r\n");
    expect(testing, "SET k v EXAT 1700000001", "+OK\r\n");
    expect(testing, "PEXPIRETIME k", ":1700000001000\r\n");
    expect(testing, "SET k v PxAt 1700000001234", "+OK\r\n");
    expect(testing, "PEXPIRETIME k", ":1700000001234\r\n");
    expect(testing, "SET k w KEEPTTL", "+OK\r\n");
    expect(testing, "PEXPIRETIME k", ":1700000001234\r\n");
    expect(testing, "GET k", "$1\r\nw\r\n");
    expect(testing, "SET k w EX 5 EX 6",
           "+OK\r\n"); /* the same word twice: the last one counts, as in Redis */
    expect(testing, "TTL k", ":6\r\n");
}

COMMANDS_TEST(conditions_decide)
{
    expect(*state, "SET k v XX", "$-1\r\n");
    expect(*state, "EXISTS k", ":0\r\n");
    expect(*state, "SET k 1 nx", "+OK\r\n");
    expect(*state, "SET k 2 NX", "$-1\r\n");
    expect(*state, "GET k", "$1\r\n1\r\n");
    expect(*state, "SET k 2 XX EX 10", "+OK\r\n");
    expect(*state, "SET k 3 NX EX 99", "$-1\r\n");
    expect(*state, "TTL k", ":10\r\n");
}

COMMANDS_TEST(get_returns_the_old_value_set_or_not)
{
    expect(*state, "SET k 1 GET", "$-1\r\n");
    expect(*state, "SET k 2 GET", "$1\r\n1\r\n");
    expect(*state, "SET k 3 GET NX", "$1\r\n2\r\n");
    expect(*state, "GET k", "$1\r\n2\r\n");
    expect(*state, "SET k 3 XX GET KEEPTTL", "$1\r\n2\r\n");
    expect(*state, "SET new 3 XX GET", "$-1\r\n");
    expect(*state, "EXISTS new", ":0\r\n");
    expect(*state, "SET new 3 GET NX", "$-1\r\n");
    expect(*state, "GET new", "$1\r\n3\r\n");
}

COMMANDS_TEST(words_that_exclude_each_other_are_refused)
{
    static const char *const LINES[] = {
        "SET k v NX XX",
        "SET k v foo",
        "SET k v EX",
        "SET k v EX 10 PX 10",
        "SET k v EX 10 KEEPTTL",
        "SET k v KEEPTTL EX 10",
        "SET k v PXAT 10 EXAT 10",
        "SET k v PERSIST",
        "SET k v KEEPTTL KEEPTTL2",
        "SET k v GET EX",
        "SET k v \"ex\\x00\" 10",
    };
    for (size_t i = 0; i < sizeof LINES / sizeof LINES[0]; i++)
        expect(*state, LINES[i], "-ERR syntax error\r\n");
    expect(*state, "SET k", "-ERR wrong number of arguments for 'set' command\r\n");
    expect(*state, "DBSIZE", ":0\r\n");
}

COMMANDS_TEST(wrong_times_are_refused)
{
    struct commands_testing *testing = *state;
    for (int pass = 0; pass < 2; pass++) { /* before the log, and again when applied */
        testing->skip_validation = pass == 1;
        expect(testing, "SET k v EX x", "-ERR value is not an integer or out of range\r\n");
        expect(testing, "SET k v EX 1.5", "-ERR value is not an integer or out of range\r\n");
        expect(testing, "SET k v EX \"\"", "-ERR value is not an integer or out of range\r\n");
        expect(testing, "SET k v EX 0", "-ERR invalid expire time in 'set' command\r\n");
        expect(testing, "SET k v PX -1", "-ERR invalid expire time in 'set' command\r\n");
        expect(testing, "SET k v EXAT 0", "-ERR invalid expire time in 'set' command\r\n");
        expect(testing, "SET k v EX 9223372036854776", "-ERR invalid expire time in 'set' command\r\n");
        expect(testing, "SETEX k 0 v", "-ERR invalid expire time in 'setex' command\r\n");
        expect(testing, "SETEX k x v", "-ERR value is not an integer or out of range\r\n");
        expect(testing, "PSETEX k -5 v", "-ERR invalid expire time in 'psetex' command\r\n");
    }
    /* These overflow only with the time added, so only applying can tell. */
    expect(testing, "SET k v EX 9223372036854775", "-ERR invalid expire time in 'set' command\r\n");
    expect(testing, "SET k v PX 9223372036854775807", "-ERR invalid expire time in 'set' command\r\n");
    expect(testing, "DBSIZE", ":0\r\n");
    expect(testing, "SET k v PXAT 9223372036854775807", "+OK\r\n");
    expect(testing, "PEXPIRETIME k", ":9223372036854775807\r\n");
}

COMMANDS_TEST(an_expiry_that_has_passed_leaves_no_key)
{
    expect(*state, "SET k v", "+OK\r\n");
    expect(*state, "SET k w PXAT 1", "+OK\r\n");
    expect(*state, "GET k", "$-1\r\n");
    expect(*state, "DBSIZE", ":0\r\n");
    expect(*state, "SET k v", "+OK\r\n");
    expect(*state, "SET k w GET EXAT 1", "$1\r\nv\r\n");
    expect(*state, "DBSIZE", ":0\r\n");
}

COMMANDS_TEST(an_expired_key_counts_as_absent_and_is_replaced_wholly)
{
    struct commands_testing *testing = *state;
    expect(testing, "SET k v PX 10", "+OK\r\n");
    testing->log_time_ms += 10;
    expect(testing, "SET k w XX", "$-1\r\n");
    expect(testing, "SET k w GET KEEPTTL", "$-1\r\n");
    expect(testing, "TTL k", ":-1\r\n");
    expect(testing, "SET l v PX 10", "+OK\r\n");
    testing->log_time_ms += 10;
    expect(testing, "SETNX l w", ":1\r\n");
    expect(testing, "TTL l", ":-1\r\n");
}

COMMANDS_TEST(older_forms_do_the_same)
{
    expect(*state, "SETNX k 1", ":1\r\n");
    expect(*state, "SETNX k 2", ":0\r\n");
    expect(*state, "SETEX k 10 3", "+OK\r\n");
    expect(*state, "TTL k", ":10\r\n");
    expect(*state, "PSETEX k 1500 4", "+OK\r\n");
    expect(*state, "PTTL k", ":1500\r\n");
    expect(*state, "GET k", "$1\r\n4\r\n");
}

COMMANDS_TEST(getex_changes_the_expiry)
{
    expect(*state, "GETEX k EX 10", "$-1\r\n");
    expect(*state, "SET k v", "+OK\r\n");
    expect(*state, "GETEX k", "$1\r\nv\r\n");
    expect(*state, "TTL k", ":-1\r\n");
    expect(*state, "GETEX k EX 10", "$1\r\nv\r\n");
    expect(*state, "TTL k", ":10\r\n");
    expect(*state, "GETEX k", "$1\r\nv\r\n");
    expect(*state, "TTL k", ":10\r\n");
    expect(*state, "GETEX k PERSIST", "$1\r\nv\r\n");
    expect(*state, "TTL k", ":-1\r\n");
    expect(*state, "GETEX k PXAT 1", "$1\r\nv\r\n");
    expect(*state, "DBSIZE", ":0\r\n");
    expect(*state, "GETEX k EX x", "$-1\r\n");
    expect(*state, "SET k v", "+OK\r\n");
    expect(*state, "GETEX k EX x", "-ERR value is not an integer or out of range\r\n");
    expect(*state, "GETEX k EX 0", "-ERR invalid expire time in 'getex' command\r\n");
    expect(*state, "GETEX k EX 1 PERSIST", "-ERR syntax error\r\n");
    expect(*state, "GETEX k NX", "-ERR syntax error\r\n");
}

COMMANDS_TEST(msetex_sets_all_or_none)
{
    expect(*state, "MSETEX 2 a 1 b 2 EX 100", ":1\r\n");
    expect(*state, "TTL b", ":100\r\n");
    expect(*state, "MSETEX 2 c 3 b 4 NX", ":0\r\n");
    expect(*state, "MSETEX 2 c 3 b 4 xx", ":0\r\n");
    expect(*state, "MGET a b c", "*3\r\n$1\r\n1\r\n$1\r\n2\r\n$-1\r\n");
    expect(*state, "MSETEX 2 a 3 b 4 XX KEEPTTL", ":1\r\n");
    expect(*state, "TTL a", ":100\r\n");
    expect(*state, "MSETEX 2 c 5 d 6 PX 5000 NX", ":1\r\n");
    expect(*state, "PTTL d", ":5000\r\n");
    expect(*state, "MSETEX 1 a 7", ":1\r\n");
    expect(*state, "TTL a", ":-1\r\n");
    expect(*state, "MSETEX 2 a 1 a 2", ":1\r\n");
    expect(*state, "GET a", "$1\r\n2\r\n");
    expect(*state, "MSETEX 1 a 7 EXAT 1", ":1\r\n");
    expect(*state, "EXISTS a", ":0\r\n");
}

COMMANDS_TEST(msetex_checks_its_arguments)
{
    static const char *const NUMBERS[] = {"0", "-1", "x", "2147483648"};
    for (size_t i = 0; i < sizeof NUMBERS / sizeof NUMBERS[0]; i++) {
        char line[64];
        snprintf(line, sizeof line, "MSETEX %s a 1", NUMBERS[i]);
        expect(*state, line, "-ERR invalid numkeys value\r\n");
    }
    expect(*state, "MSETEX 2 a 1 b", "-ERR wrong number of key-value pairs\r\n");
    expect(*state, "MSETEX 2 a 1", "-ERR wrong number of key-value pairs\r\n");
    expect(*state, "MSETEX 1 a 1 b", "-ERR syntax error\r\n");
    expect(*state, "MSETEX 1 a 1 NX XX", "-ERR syntax error\r\n");
    expect(*state, "MSETEX 1 a 1 EX 1 KEEPTTL", "-ERR syntax error\r\n");
    expect(*state, "MSETEX 1 a 1 GET", "-ERR syntax error\r\n");
    expect(*state, "MSETEX 1 a 1 EX 0", "-ERR invalid expire time in 'msetex' command\r\n");
    expect(*state, "MSETEX 1 a", "-ERR wrong number of arguments for 'msetex' command\r\n");
    expect(*state, "DBSIZE", ":0\r\n");
}
