/* test_commands_types.c: a key whose value is not a string, for all commands alike. */
#include "commands_testing.h"
#include "unit_test.h"

#define WRONG_TYPE "-WRONGTYPE Operation against a key holding the wrong kind of value\r\n"

/* `t` has the answer of a command that ran ONCE. */
static void put_other_type(struct commands_testing *testing)
{
    const struct map_value value = {.type = MAP_VALUE_ANSWER,
                                    .version = {.index = testing->index + 1},
                                    .bytes = (const uint8_t *)"5",
                                    .size = 1};
    map_begin_entry(testing->map, ++testing->index, 1, testing->log_time_ms);
    map_put(testing->map, 0, (const uint8_t *)"t", 1, &value);
    map_end_entry(testing->map, 1);
}

COMMANDS_TEST(commands_for_strings_refuse_it_and_change_nothing)
{
    static const char *const LINES[] = {
        "GET t",
        "STRLEN t",
        "APPEND t x",
        "GETDEL t",
        "GETSET t x",
        "GETEX t",
        "GETEX t PERSIST",
        "GETRANGE t 0 1",
        "SUBSTR t 0 1",
        "SETRANGE t 0 x",
        "SETRANGE t 0 \"\"",
        "DIGEST t",
        "DUMP t",
        "INCR t",
        "DECR t",
        "INCRBY t 2",
        "DECRBY t 2",
        "INCRBYFLOAT t 2",
        "SET t x GET",
        "SET t x IFEQ 5",
        "SET t x IFNE 6",
        "DELEX t IFEQ 5",
        "DELEX t IFNE 6",
        "DELIFEQ t 5",
        "SETBIT t 1 1",
        "GETBIT t 1",
        "BITCOUNT t",
        "BITCOUNT t 0 1 wrong",
        "BITPOS t 1",
        "BITOP OR s t",
        "BITOP OR s s t",
        "BITFIELD t SET u8 0 1",
        "BITFIELD t GET u8 0",
        "BITFIELD_RO t GET u8 0",
        "PFADD t x",
        "PFCOUNT t",
        "PFCOUNT h t",
        "PFMERGE t h",
        "PFMERGE h t",
        "PFDEBUG ENCODING t",
    };
    struct commands_testing *testing = *state;
    put_other_type(testing);
    expect(testing, "SET s text", "+OK\r\n");
    expect(testing, "PFADD h x", ":1\r\n");
    const uint64_t digest = map_get_meta(testing->map)->digest;
    for (size_t i = 0; i < sizeof LINES / sizeof LINES[0]; i++) {
        expect(testing, LINES[i], WRONG_TYPE);
        assert_true(map_get_meta(testing->map)->digest == digest);
    }
    expect(testing, "LCS t s", "-ERR The specified keys must contain string values\r\n");
    expect(testing, "LCS s t", "-ERR The specified keys must contain string values\r\n");
    testing->nobody_listens = true; /* as on a follower */
    for (size_t i = 0; i < sizeof LINES / sizeof LINES[0]; i++) {
        commands_run(testing, LINES[i]);
        assert_true(map_get_meta(testing->map)->digest == digest);
    }
}

COMMANDS_TEST(commands_for_all_keys_take_it_for_any_other)
{
    struct commands_testing *testing = *state;
    put_other_type(testing);
    expect(testing, "TYPE t", "+answer\r\n");
    expect(testing, "EXISTS t", ":1\r\n");
    expect(testing, "KEYS *", "*1\r\n$1\r\nt\r\n");
    expect(testing, "SCAN 0 TYPE answer", "*2\r\n$1\r\n0\r\n*1\r\n$1\r\nt\r\n");
    expect(testing, "SCAN 0 TYPE string", "*2\r\n$1\r\n0\r\n*0\r\n");
    expect(testing, "OBJECT ENCODING t", "$3\r\nraw\r\n");
    expect(testing, "OBJECT REFCOUNT t", ":1\r\n");
    expect(testing, "MGET t", "*1\r\n$-1\r\n");
    expect(testing, "SETNX t x", ":0\r\n");
    expect(testing, "SET t x NX", "$-1\r\n");
    expect(testing, "MSETNX t x u y", ":0\r\n");
    expect(testing, "EXPIRE t 100", ":1\r\n");
    expect(testing, "RENAME t u", "+OK\r\n");
    expect(testing, "COPY u t", ":1\r\n");
    expect(testing, "TYPE t", "+answer\r\n");
    expect(testing, "TTL t", ":100\r\n");
    expect(testing, "PERSIST t", ":1\r\n");
    expect(testing, "TYPE t", "+answer\r\n");
    expect(testing, "DELEX t", ":1\r\n");
    expect(testing, "SET u x KEEPTTL", "+OK\r\n");
    expect(testing, "TTL u", ":100\r\n");
    expect(testing, "GET u", "$1\r\nx\r\n");
}
