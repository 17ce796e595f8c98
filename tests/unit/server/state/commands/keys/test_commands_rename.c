/* test_commands_rename.c */
#include "commands_testing.h"
#include "unit_test.h"

COMMANDS_TEST(a_value_moves_with_its_expiry)
{
    expect(*state, "SET a 1 EX 100", "+OK\r\n");
    expect(*state, "SET b 2", "+OK\r\n");
    expect(*state, "RENAME a b", "+OK\r\n");
    expect(*state, "MGET a b", "*2\r\n$-1\r\n$1\r\n1\r\n");
    expect(*state, "TTL b", ":100\r\n");
    expect(*state, "RENAME b b", "+OK\r\n");
    expect(*state, "RENAME a b", "-ERR no such key\r\n");
    expect(*state, "RENAME a a", "-ERR no such key\r\n");
    expect(*state, "DBSIZE", ":1\r\n");
}

COMMANDS_TEST(renamenx_replaces_nothing)
{
    expect(*state, "MSET a 1 b 2", "+OK\r\n");
    expect(*state, "RENAMENX a b", ":0\r\n");
    expect(*state, "RENAMENX a a", ":0\r\n");
    expect(*state, "RENAMENX a c", ":1\r\n");
    expect(*state, "MGET a b c", "*3\r\n$-1\r\n$1\r\n2\r\n$1\r\n1\r\n");
    expect(*state, "RENAMENX a c", "-ERR no such key\r\n");
}

COMMANDS_TEST(copy_leaves_the_source)
{
    expect(*state, "SET a 1 EX 100", "+OK\r\n");
    expect(*state, "COPY a b", ":1\r\n");
    expect(*state, "APPEND a 1", ":2\r\n");
    expect(*state, "MGET a b", "*2\r\n$2\r\n11\r\n$1\r\n1\r\n");
    expect(*state, "TTL b", ":100\r\n");
    expect(*state, "COPY a b", ":0\r\n");
    expect(*state, "COPY a b replace DB 0", ":1\r\n");
    expect(*state, "GET b", "$2\r\n11\r\n");
    expect(*state, "COPY x b REPLACE", ":0\r\n");
    expect(*state, "GET b", "$2\r\n11\r\n");
}

COMMANDS_TEST(copies_within_one_database_only)
{
    expect(*state, "COPY a a", "-ERR source and destination objects are the same\r\n");
    expect(*state, "COPY a b DB x", "-ERR value is not an integer or out of range\r\n");
    expect(*state, "COPY a b DB 2147483648",
           "-ERR value is out of range, value must between -2147483648 and 2147483647\r\n");
    expect(*state, "COPY a b DB", "-ERR syntax error\r\n");
    expect(*state, "COPY a a foo", "-ERR syntax error\r\n");
}

COMMANDS_TEST(what_has_expired_is_neither_moved_nor_in_the_way)
{
    struct commands_testing *testing = *state;
    expect(testing, "SET a 1 PX 10", "+OK\r\n");
    expect(testing, "SET b 2", "+OK\r\n");
    testing->log_time_ms += 10;
    expect(testing, "RENAME a b", "-ERR no such key\r\n");
    expect(testing, "COPY a b REPLACE", ":0\r\n");
    expect(testing, "RENAMENX b a", ":1\r\n");
    expect(testing, "GET a", "$1\r\n2\r\n");
    expect(testing, "TTL a", ":-1\r\n");
}

/* The value that is copied lies in the very table, or on the page, that the copy changes. */
COMMANDS_TEST(large_values_survive_wherever_they_lie)
{
    struct commands_testing *testing = *state;
    struct storage_error error = {{0}};
    expect(testing, "SETRANGE a 99999 x", ":100000\r\n");
    expect(testing, "COPY a b", ":1\r\n");
    struct map_checkpoint *checkpoint = map_freeze(testing->map);
    expect(testing, "RENAME a c", "+OK\r\n");
    assert_int_equal(map_checkpoint_write(checkpoint, &error), STORAGE_OK);
    map_checkpoint_finish(testing->map, checkpoint);
    expect(testing, "RENAME b d", "+OK\r\n");
    expect(testing, "GETRANGE c 99999 -1", "$1\r\nx\r\n");
    expect(testing, "GETRANGE d 99999 -1", "$1\r\nx\r\n");
    expect(testing, "DBSIZE", ":2\r\n");
}
