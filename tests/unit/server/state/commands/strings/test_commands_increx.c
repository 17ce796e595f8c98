/* test_commands_increx.c: INCREX. */
#include "commands_testing.h"
#include "unit_test.h"

#define PAIR(value, step) "*2\r\n:" #value "\r\n:" #step "\r\n"

COMMANDS_TEST(it_stays_within_its_bounds)
{
    expect(*state, "INCREX k UBOUND 0 EX 9", PAIR(0, 0));
    expect(*state, "INCREX k XX", PAIR(0, 0));
    expect(*state, "EXISTS k", ":0\r\n");
    expect(*state, "INCREX k NX", PAIR(1, 1));
    expect(*state, "INCREX k NX", PAIR(1, 0));
    expect(*state, "INCREX k BYINT 6 UBOUND 7 LBOUND 7", PAIR(7, 6));
    expect(*state, "INCREX k BYINT -8 LBOUND 0", PAIR(7, 0));
    expect(*state, "INCREX k UBOUND 3 SATURATE", PAIR(3, -4));
    expect(*state, "INCREX k BYINT -8 LBOUND -2 SATURATE", PAIR(-2, -5));
    expect(*state, "INCREX k BYINT 2", PAIR(0, 2));
    expect(*state, "GET k", "$1\r\n0\r\n");
}

COMMANDS_TEST(integers_are_exact_at_their_limits)
{
    expect(*state, "INCREX k BYINT 9223372036854775806", PAIR(9223372036854775806, 9223372036854775806));
    expect(*state, "INCREX k BYINT 2", PAIR(9223372036854775806, 0));
    expect(*state, "INCREX k BYINT 9223372036854775807 SATURATE", PAIR(9223372036854775807, 1));
    expect(*state, "INCREX k UBOUND -2 SATURATE", "-ERR applied increment would overflow\r\n");
    expect(*state, "INCREX k UBOUND -1 SATURATE", PAIR(-1, -9223372036854775808));
    expect(*state, "INCREX k BYINT -9223372036854775808", PAIR(-1, 0));
}

COMMANDS_TEST(it_adds_floats)
{
    expect(*state, "INCREX k BYFLOAT 0.1", "*2\r\n$3\r\n0.1\r\n$3\r\n0.1\r\n");
    expect(*state, "INCREX k BYFLOAT 1 UBOUND 0.5", "*2\r\n$3\r\n0.1\r\n$1\r\n0\r\n");
    expect(*state, "INCREX k BYFLOAT 1 UBOUND 0.5 LBOUND -inf SATURATE", "*2\r\n$3\r\n0.5\r\n$3\r\n0.4\r\n");
    expect(*state, "INCREX k", "-ERR value is not an integer or out of range\r\n");
    expect(*state, "MSET k 1e308 i inf", "+OK\r\n");
    expect(*state, "INCREX k BYFLOAT 1e308 UBOUND -inf SATURATE",
           "-ERR applied increment would be Infinity\r\n");
    expect(*state, "INCREX i BYFLOAT 1", "-ERR value cannot be Infinity\r\n");
}

COMMANDS_TEST(only_an_increment_changes_the_expiry)
{
    expect(*state, "INCREX k EX 100 ENX", PAIR(1, 1));
    expect(*state, "INCREX k EX 7 ENX", PAIR(2, 1));
    expect(*state, "INCREX k EX 7 UBOUND 2", PAIR(2, 0));
    expect(*state, "INCREX k", PAIR(3, 1));
    expect(*state, "TTL k", ":100\r\n");
    expect(*state, "INCREX k PX 7000", PAIR(4, 1));
    expect(*state, "TTL k", ":7\r\n");
    expect(*state, "INCREX k PERSIST", PAIR(5, 1));
    expect(*state, "TTL k", ":-1\r\n");
    expect(*state, "INCREX k PXAT 1", PAIR(6, 1));
    expect(*state, "EXISTS k", ":0\r\n");
}

COMMANDS_TEST(wrong_options_are_refused)
{
    expect(*state, "INCREX k BYINT", "-ERR syntax error\r\n");
    expect(*state, "INCREX k BYINT 1 BYFLOAT 1", "-ERR syntax error\r\n");
    expect(*state, "INCREX k EX 1 PERSIST", "-ERR syntax error\r\n");
    expect(*state, "INCREX k ENX", "-ERR ENX flag requires an expiration\r\n");
    expect(*state, "INCREX k EX 0", "-ERR invalid expire time in 'increx' command\r\n");
    expect(*state, "INCREX k LBOUND 1.5", "-ERR LBOUND is not an integer or out of range\r\n");
    expect(*state, "INCREX k BYFLOAT inf", "-ERR BYFLOAT increment cannot be Infinity\r\n");
    expect(*state, "INCREX k LBOUND 2 UBOUND 1", "-ERR LBOUND can't be greater than UBOUND\r\n");
    expect(*state, "RPUSH k a", ":1\r\n");
    expect(*state, "INCREX k", "-WRONGTYPE Operation against a key holding the wrong kind of value\r\n");
    expect(*state, "LLEN k", ":1\r\n");
}
