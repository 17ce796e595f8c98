/* test_commands_keys.c: KEYS and RANDOMKEY. */
#include "commands_testing.h"
#include "unit_test.h"

#include <stdio.h>

static void write_all_to_disk(struct commands_testing *testing)
{
    struct storage_error error = {{0}};
    struct map_checkpoint *checkpoint = map_freeze(testing->map);
    assert_int_equal(map_checkpoint_write(checkpoint, &error), STORAGE_OK);
    map_checkpoint_finish(testing->map, checkpoint);
}

COMMANDS_TEST(keys_match_a_pattern)
{
    for (int written = 0; written < 2; written++) {
        expect(*state, "MSET user:1 a user:2 b other c", "+OK\r\n");
        if (written) {
            write_all_to_disk(*state);
        }
        expect(*state, "KEYS user:2", "*1\r\n$6\r\nuser:2\r\n");
        expect(*state, "KEYS u*1", "*1\r\n$6\r\nuser:1\r\n");
        expect(*state, "KEYS \\other", "*1\r\n$5\r\nother\r\n");
        expect(*state, "KEYS *[^12]", "*1\r\n$5\r\nother\r\n");
        expect(*state, "KEYS x*", "*0\r\n");
        assert_memory_equal(commands_run(*state, "KEYS *"), "*3\r\n", 4);
        assert_memory_equal(commands_run(*state, "KEYS user:*"), "*2\r\n", 4);
        expect(*state, "DEL other", ":1\r\n");
        assert_memory_equal(commands_run(*state, "KEYS *"), "*2\r\n", 4);
    }
}

COMMANDS_TEST(keys_that_are_due_are_not_there)
{
    struct commands_testing *testing = *state;
    expect(testing, "SET a 1 PX 10", "+OK\r\n");
    testing->clock_ms = testing->log_time_ms + 10;
    commands_run(testing, "KEYS *");
    assert_true(testing->met_due_key);
    commands_run(testing, "RANDOMKEY");
    assert_true(testing->met_due_key);
    testing->log_time_ms += 10;
    expect(testing, "KEYS *", "*0\r\n");
    expect(testing, "RANDOMKEY", "$-1\r\n");
}

/* A million and one keys would take long to make: fewer keys with a pattern that is much work do as well. */
COMMANDS_TEST(only_the_length_of_a_pattern_is_limited)
{
    char line[1100], key[600];
    memset(key, 'b', sizeof key);
    snprintf(line, sizeof line, "KEYS b*%.*sx", 250, key);
    for (int i = 0; i < 2500; i++) {
        char set[600];
        snprintf(set, sizeof set, "SET %.*s%03x 1", 507, key, i);
        commands_run(*state, set);
    }
    expect(*state, line, "*0\r\n");
    line[5] = 'a';
    expect(*state, line, "*0\r\n"); /* no key begins so */
    memset(line + 5, '*', 1025);
    line[1030] = '\0';
    expect(*state, line, "-ERR pattern is too long: at most 1024 bytes are possible\r\n");
}

COMMANDS_TEST(any_key_may_be_the_random_one)
{
    enum { KEYS_COUNT = 40, CALLS = 8000 };
    int seen[KEYS_COUNT] = {0};
    expect(*state, "RANDOMKEY", "$-1\r\n");
    for (int i = 0; i < KEYS_COUNT; i++) {
        char line[32];
        snprintf(line, sizeof line, "SET %02d v", i);
        commands_run(*state, line);
        if (i == KEYS_COUNT / 2) {
            write_all_to_disk(*state);
        }
    }
    for (int i = 0; i < CALLS; i++) {
        const char *reply = commands_run(*state, "RANDOMKEY");
        assert_memory_equal(reply, "$2\r\n", 4);
        seen[atoi(reply + 4)]++;
    }
    for (int i = 0; i < KEYS_COUNT; i++) {
        assert_in_range(seen[i], CALLS / KEYS_COUNT / 3, CALLS / KEYS_COUNT * 3);
    }
}

COMMANDS_TEST(a_random_key_may_have_any_size)
{
    char line[COMMAND_KEY_BYTES_MAX + 32];
    expect(*state, "SET \"\" v", "+OK\r\n");
    expect(*state, "RANDOMKEY", "$0\r\n\r\n");
    expect(*state, "DEL \"\"", ":1\r\n");
    (void)snprintf(line, sizeof line, "SET %0*d v", COMMAND_KEY_BYTES_MAX, 7);
    expect(*state, line, "+OK\r\n");
    (void)snprintf(line, sizeof line, "$%d\r\n%0*d\r\n", COMMAND_KEY_BYTES_MAX, COMMAND_KEY_BYTES_MAX, 7);
    expect(*state, "RANDOMKEY", line);
}

COMMANDS_TEST(few_keys_are_all_as_likely)
{
    int first = 0;
    expect(*state, "MSET a 1 b 2", "+OK\r\n");
    for (int i = 0; i < 4000; i++) {
        first += commands_run(*state, "RANDOMKEY")[4] == 'a' ? 1 : 0;
    }
    assert_in_range(first, 1850, 2150); /* five standard deviations */
}
