/* test_commands_databases.c: SELECT, MOVE, SWAPDB and COPY ... DB. The bytes are those of redis-server
 * 7.0.15, which has fewer databases. */
#include "commands_testing.h"
#include "unit_test.h"

#define NOT_AN_INTEGER "-ERR value is not an integer or out of range\r\n"
#define TOO_LARGE      "-ERR value is out of range, value must between -2147483648 and 2147483647\r\n"
#define NOT_THERE      "-ERR DB index is out of range\r\n"
#define SAME           "-ERR source and destination objects are the same\r\n"

COMMANDS_TEST(select_chooses_what_later_commands_see)
{
    expect(*state, "SET k 0", "+OK\r\n");
    expect(*state, "SELECT 255", "+OK\r\n");
    expect(*state, "GET k", "$-1\r\n");
    expect(*state, "SET k 255", "+OK\r\n");
    expect(*state, "SET j 255", "+OK\r\n");
    expect(*state, "DBSIZE", ":2\r\n");
    expect(*state, "SELECT 256", NOT_THERE);
    expect(*state, "SELECT -1", NOT_THERE);
    expect(*state, "SELECT x", NOT_AN_INTEGER);
    expect(*state, "SELECT 2147483648", TOO_LARGE);
    expect(*state, "GET k", "$3\r\n255\r\n");
    expect(*state, "SELECT 0", "+OK\r\n");
    expect(*state, "GET k", "$1\r\n0\r\n");
    expect(*state, "KEYS *", "*1\r\n$1\r\nk\r\n");
    expect(*state, "SCAN 0", "*2\r\n$1\r\n0\r\n*1\r\n$1\r\nk\r\n");
    expect(*state, "RANDOMKEY", "$1\r\nk\r\n");
    expect(*state, "FLUSHDB", "+OK\r\n");
    expect(*state, "SELECT 255", "+OK\r\n");
    expect(*state, "DBSIZE", ":2\r\n");
    expect(*state, "RESET", "+RESET\r\n");
    expect(*state, "DBSIZE", ":0\r\n");
    expect(*state, "FLUSHALL", "+OK\r\n");
    expect(*state, "SELECT 255", "+OK\r\n");
    expect(*state, "DBSIZE", ":0\r\n");
}

COMMANDS_TEST(move_takes_a_key_to_where_it_is_not)
{
    expect(*state, "SET k v EX 100", "+OK\r\n");
    expect(*state, "MOVE k 0", SAME);
    expect(*state, "MOVE k 256", NOT_THERE);
    expect(*state, "MOVE k -1", NOT_THERE);
    expect(*state, "MOVE k x", NOT_AN_INTEGER);
    expect(*state, "MOVE k 2147483648", TOO_LARGE);
    expect(*state, "MOVE none 1", ":0\r\n");
    expect(*state, "MOVE k 1", ":1\r\n");
    expect(*state, "EXISTS k", ":0\r\n");
    expect(*state, "SET k w", "+OK\r\n");
    expect(*state, "MOVE k 1", ":0\r\n");
    expect(*state, "GET k", "$1\r\nw\r\n");
    expect(*state, "SELECT 1", "+OK\r\n");
    expect(*state, "GET k", "$1\r\nv\r\n");
    expect(*state, "TTL k", ":100\r\n");
}

COMMANDS_TEST(swapdb_exchanges_two_databases)
{
    expect(*state, "SET k 0", "+OK\r\n");
    expect(*state, "SWAPDB 0 1", "+OK\r\n");
    expect(*state, "EXISTS k", ":0\r\n");
    expect(*state, "SELECT 1", "+OK\r\n");
    expect(*state, "GET k", "$1\r\n0\r\n");
    expect(*state, "SWAPDB 1 1", "+OK\r\n");
    expect(*state, "GET k", "$1\r\n0\r\n");
    expect(*state, "SWAPDB 0 x", "-ERR invalid second DB index\r\n");
    expect(*state, "SWAPDB x 0", "-ERR invalid first DB index\r\n");
    expect(*state, "SWAPDB x x", "-ERR invalid first DB index\r\n");
    expect(*state, "SWAPDB 0 2147483648", "-ERR invalid second DB index\r\n");
    expect(*state, "SWAPDB 0 256", NOT_THERE);
    expect(*state, "SWAPDB -1 0", NOT_THERE);
}

COMMANDS_TEST(copy_may_name_a_database)
{
    expect(*state, "SET k v", "+OK\r\n");
    expect(*state, "COPY k k DB 0", SAME);
    expect(*state, "COPY k k DB 1", ":1\r\n");
    expect(*state, "COPY k k DB 1", ":0\r\n");
    expect(*state, "COPY k k DB 1 REPLACE", ":1\r\n");
    expect(*state, "COPY k j DB 1 DB 2", ":1\r\n"); /* the last one counts */
    expect(*state, "COPY k j DB 256", NOT_THERE);
    expect(*state, "SELECT 1", "+OK\r\n");
    expect(*state, "KEYS *", "*1\r\n$1\r\nk\r\n");
    expect(*state, "COPY k k DB 1", SAME);
    expect(*state, "SELECT 2", "+OK\r\n");
    expect(*state, "GET j", "$1\r\nv\r\n");
}
