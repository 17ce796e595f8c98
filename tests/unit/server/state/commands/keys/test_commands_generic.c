/* test_commands_generic.c */
#include "commands_testing.h"
#include "unit_test.h"

#include <stdio.h>

COMMANDS_TEST(del_and_exists_count_keys)
{
    expect(*state, "MSET a 1 b 2 c 3", "+OK\r\n");
    expect(*state, "EXISTS a a x", ":2\r\n");
    expect(*state, "TOUCH a b x", ":2\r\n");
    expect(*state, "DEL a a x", ":1\r\n");
    expect(*state, "UNLINK b c", ":2\r\n");
    expect(*state, "DBSIZE", ":0\r\n");
    expect(*state, "DEL", "-ERR wrong number of arguments for 'del' command\r\n");
}

COMMANDS_TEST(deleting_what_has_expired_counts_nothing)
{
    struct commands_testing *testing = *state;
    expect(testing, "SET k v PX 1", "+OK\r\n");
    testing->log_time_ms += 1;
    expect(testing, "EXISTS k", ":0\r\n");
    expect(testing, "DBSIZE", ":1\r\n"); /* present until it is purged, as in Redis */
    expect(testing, "DEL k", ":0\r\n");
    expect(testing, "DBSIZE", ":0\r\n");
}

COMMANDS_TEST(type_names_the_kind)
{
    expect(*state, "TYPE k", "+none\r\n");
    expect(*state, "SET k v", "+OK\r\n");
    expect(*state, "TYPE k", "+string\r\n");
}

COMMANDS_TEST(flushing_removes_everything)
{
    static const char *const LINES[] = {"FLUSHALL", "flushall async", "FLUSHALL SYNC", "FLUSHDB",
                                        "FLUSHDB ASYNC"};
    for (size_t i = 0; i < sizeof LINES / sizeof LINES[0]; i++) {
        expect(*state, "MSET a 1 b 2", "+OK\r\n");
        expect(*state, LINES[i], "+OK\r\n");
        expect(*state, "DBSIZE", ":0\r\n");
        expect(*state, "GET a", "$-1\r\n");
    }
    expect(*state, "SET a 1", "+OK\r\n");
    expect(*state, "FLUSHALL foo", "-ERR syntax error\r\n");
    expect(*state, "FLUSHALL ASYNC SYNC", "-ERR syntax error\r\n");
    expect(*state, "DBSIZE", ":1\r\n");
}

COMMANDS_TEST(pitfall_23_keys_over_the_limit_are_refused_before_the_log)
{
    struct commands_testing *testing = *state;
    static uint8_t key[65537];
    memset(key, 'k', sizeof key);
    struct argument set[] = {{(const uint8_t *)"SET", 3}, {key, 65535}, {(const uint8_t *)"v", 1}};
    struct argument get[] = {{(const uint8_t *)"GET", 3}, {key, 65535}};
    assert_string_equal(commands_run_arguments(testing, set, 3), "+OK\r\n");
    assert_string_equal(commands_run_arguments(testing, get, 2), "$1\r\nv\r\n");
    uint64_t index = testing->index;
    set[1].size = get[1].size = 65536;
    assert_string_equal(commands_run_arguments(testing, set, 3),
                        "-ERR key is too long: 65536 bytes, at most 65535 are possible\r\n");
    assert_string_equal(commands_run_arguments(testing, get, 2),
                        "-ERR key is too long: 65536 bytes, at most 65535 are possible\r\n");
    struct argument mset[] = {{(const uint8_t *)"MSET", 4},
                              {(const uint8_t *)"a", 1},
                              {key, 65537}, /* a value may be longer */
                              {key, 65537},
                              {(const uint8_t *)"v", 1}};
    assert_string_equal(commands_run_arguments(testing, mset, 5),
                        "-ERR key is too long: 65537 bytes, at most 65535 are possible\r\n");
    mset[3].size = 1;
    assert_string_equal(commands_run_arguments(testing, mset, 5), "+OK\r\n");
    assert_int_equal(testing->index, index + 1);
}

/* ---- purging ---- */

static int64_t purge(struct commands_testing *testing, uint64_t until_ms)
{
    uint8_t until[8];
    for (int i = 0; i < 8; i++)
        until[i] = (uint8_t)(until_ms >> (8 * i));
    const struct argument arguments[] = {{(const uint8_t *)"kvd.purge", 9}, {until, 8}};
    const struct command *command = command_by_opcode(COMMAND_OPCODE_PURGE);
    char buffer[COMMAND_ERROR_BYTES_MAX];
    assert_null(command_validate(command, arguments, 2, buffer));
    struct byte_buffer out = {0};
    struct reply reply = {.out = &out, .protocol = 2};
    struct command_context context = {
        .command = command,
        .arguments = arguments,
        .arguments_count = 2,
        .reply = &reply,
        .map = testing->map,
        .log_time_ms = testing->log_time_ms,
        .clock_ms = testing->log_time_ms,
        .write.version = {.index = ++testing->index},
    };
    map_begin_entry(testing->map, testing->index, 1, testing->log_time_ms);
    command_run(&context);
    map_end_entry(testing->map, 30);
    byte_buffer_append(&out, "", 1);
    int64_t purged = atoll((const char *)byte_buffer_front(&out) + 1);
    byte_buffer_deinit(&out);
    return purged;
}

COMMANDS_TEST(a_purge_removes_what_is_due_and_only_so_much)
{
    struct commands_testing *testing = *state;
    for (int i = 0; i < 300; i++) {
        char line[64];
        snprintf(line, sizeof line, "SET k%d v PX %d", i, 100 + i);
        expect(testing, line, "+OK\r\n");
    }
    expect(testing, "SET stays v", "+OK\r\n");
    uint64_t start_ms = testing->log_time_ms;
    assert_int_equal(purge(testing, start_ms + 1000), 0); /* nothing is due by log time yet */
    testing->log_time_ms = start_ms + 100;
    assert_int_equal(purge(testing, start_ms + 1000), 1);
    testing->log_time_ms = start_ms + 10000;
    assert_int_equal(purge(testing, start_ms + 109), 9);
    assert_int_equal(purge(testing, testing->log_time_ms), COMMAND_PURGE_KEYS_MAX);
    expect(testing, "DBSIZE", ":35\r\n");
    assert_int_equal(purge(testing, testing->log_time_ms), 34);
    assert_int_equal(purge(testing, testing->log_time_ms), 0);
    expect(testing, "DBSIZE", ":1\r\n");
}

COMMANDS_TEST(clients_cannot_purge)
{
    expect(*state, "kvd.purge 12345678",
           "-ERR unknown command 'kvd.purge', with args beginning with: '12345678' \r\n");
    uint32_t count;
    const struct command *table = command_table(&count);
    for (uint32_t i = 0; i < count; i++)
        assert_int_equal(table[i].flags & COMMAND_INTERNAL, 0);
}
