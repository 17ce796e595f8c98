/* test_commands_scan.c */
#include "commands_testing.h"
#include "unit_test.h"

#include <stdio.h>

static void set_keys(struct commands_testing *testing, int count)
{
    for (int i = 0; i < count; i++) {
        char line[32];
        snprintf(line, sizeof line, "SET key:%d v", i);
        expect(testing, line, "+OK\r\n");
    }
}

/* Walks to the end and marks which of key:0 ... key:99 it saw. */
static void scan_all(struct commands_testing *testing, const char *options, int seen[100])
{
    char cursor[32] = "0";
    memset(seen, 0, 100 * sizeof seen[0]);
    int rounds = 0;
    do {
        char line[128];
        snprintf(line, sizeof line, "SCAN %s %s", cursor, options);
        const char *reply = commands_run(testing, line);
        assert_memory_equal(reply, "*2\r\n$", 5);
        const char *at = strchr(reply + 4, '\n') + 1;
        assert_int_equal(sscanf(at, "%31[0-9]", cursor), 1);
        for (at = strstr(at, "key:"); at != NULL; at = strstr(at + 4, "key:"))
            seen[atoi(at + 4)]++;
        assert_true(++rounds < 1000);
    } while (strcmp(cursor, "0") != 0);
}

COMMANDS_TEST(scan_sees_every_key)
{
    struct commands_testing *testing = *state;
    int seen[100];
    for (int i = 0; i < 100; i++) {
        char line[32];
        snprintf(line, sizeof line, "SET key:%d v", i);
        expect(testing, line, "+OK\r\n");
    }
    static const char *const OPTIONS[] = {
        "",        "COUNT 1",     "COUNT 1000",  "count 9223372036854775807",
        "MATCH *", "MATCH k*y:*", "TYPE string", "TYPE STRING COUNT 7"};
    for (size_t o = 0; o < sizeof OPTIONS / sizeof OPTIONS[0]; o++) {
        scan_all(testing, OPTIONS[o], seen);
        for (int i = 0; i < 100; i++)
            assert_true(seen[i] == 1);
    }
    scan_all(testing, "MATCH key:?5", seen);
    for (int i = 0; i < 100; i++)
        assert_int_equal(seen[i], i > 9 && i % 10 == 5 ? 1 : 0);
    scan_all(testing, "TYPE hash", seen);
    for (int i = 0; i < 100; i++)
        assert_int_equal(seen[i], 0);
}

/* A thousand keys would take 25 ms to compare. */
COMMANDS_TEST(a_call_ends_when_matching_takes_long)
{
    enum { KEYS = 1000, KEY_BYTES = 500, PATTERN_BYTES = 250 };
    struct commands_testing *testing = *state;
    char line[600], key[KEY_BYTES + 1];
    bool seen[KEYS] = {false};
    unsigned long long cursor = 0;
    int calls = 0, found = 0;
    memset(key, 'a', KEY_BYTES);
    key[KEY_BYTES] = '\0';
    for (int i = 0; i < KEYS; i++) {
        snprintf(line, sizeof line, "SET %s:%d v", key, i);
        expect(testing, line, "+OK\r\n");
    }
    do {
        snprintf(line, sizeof line, "SCAN %llu COUNT 1000 MATCH *%.*s:*", cursor, PATTERN_BYTES, key);
        const uint64_t work = map_work_bytes(testing->map);
        const char *reply = commands_run(testing, line);
        assert_in_range(map_work_bytes(testing->map) - work, 1, 5 * 1024 * 1024 / 2);
        cursor = strtoull(strchr(reply + 4, '\n') + 1, NULL, 10);
        for (const char *at = reply; (at = strstr(at, "a:")) != NULL; at++)
            seen[atoi(at + 2)] = true;
        calls++;
    } while (cursor != 0);
    for (int i = 0; i < KEYS; i++)
        found += seen[i];
    assert_int_equal(found, KEYS);
    assert_in_range(calls, 5, 100);
}

COMMANDS_TEST(scan_has_the_form_of_redis)
{
    expect(*state, "SCAN 0", "*2\r\n$1\r\n0\r\n*0\r\n");
    expect(*state, "SET k v", "+OK\r\n");
    expect(*state, "SCAN 0 MATCH k", "*2\r\n$1\r\n0\r\n*1\r\n$1\r\nk\r\n");
    expect(*state, "SCAN 0 MATCH x", "*2\r\n$1\r\n0\r\n*0\r\n");
    expect(*state, "SCAN x", "-ERR invalid cursor\r\n");
    expect(*state, "SCAN 18446744073709551616", "-ERR invalid cursor\r\n");
    expect(*state, "SCAN 0 COUNT x", "-ERR value is not an integer or out of range\r\n");
    expect(*state, "SCAN 0 COUNT 0", "-ERR syntax error\r\n");
    expect(*state, "SCAN 0 COUNT", "-ERR syntax error\r\n");
    expect(*state, "SCAN 0 FOO bar", "-ERR syntax error\r\n");
    expect(*state, "SCAN", "-ERR wrong number of arguments for 'scan' command\r\n");
}

COMMANDS_TEST(scan_hides_what_has_expired)
{
    struct commands_testing *testing = *state;
    expect(testing, "SET k v PX 10", "+OK\r\n");
    testing->log_time_ms += 10;
    expect(testing, "SCAN 0", "*2\r\n$1\r\n0\r\n*0\r\n");
    assert_false(testing->met_due_key);
}

/* What a client does that keeps cursors as doubles. */
COMMANDS_TEST(short_cursors_survive_a_client_that_rounds_them)
{
    struct commands_testing *testing = *state;
    set_keys(testing, 2000);
    double cursor = 0;
    int found = 0, calls = 0;
    do {
        char line[64];
        snprintf(line, sizeof line, "SCAN %.0f", cursor);
        const char *reply = commands_run(testing, line);
        cursor = strtod(strchr(reply + 4, '\n') + 1, NULL);
        assert_true(cursor < 9007199254740992.0);
        for (const char *at = reply; (at = strstr(at, "key:")) != NULL; at++)
            found++;
        assert_true(++calls < 2000);
    } while (cursor > 0);
    assert_int_equal(found, 2000);
}

/* The first version sent whole hashes. */
COMMANDS_TEST(a_cursor_that_is_a_whole_hash_is_taken)
{
    struct commands_testing *testing = *state;
    set_keys(testing, 100);
    for (int i = 0; i < 100; i++) {
        char key[16], line[64];
        int size = snprintf(key, sizeof key, "key:%d", i);
        uint64_t hash = map_hash_key(testing->map, (const uint8_t *)key, (size_t)size);
        snprintf(line, sizeof line, "SCAN %llu COUNT 1", (unsigned long long)hash);
        assert_non_null(strstr(commands_run(testing, line), key));
        snprintf(line, sizeof line, "SCAN %llu COUNT 1000", (unsigned long long)hash + 1);
        char whole[32];
        snprintf(whole, sizeof whole, "\n%s\r", key);
        assert_null(strstr(commands_run(testing, line), whole));
    }
}

COMMANDS_TEST(cursors_are_read_as_redis_reads_them)
{
    static const char *const GOOD[] = {"+0",
                                       "-0",
                                       "\"\"",
                                       "000",
                                       "00000000000000000000000000",
                                       "\"\\x00x\"",
                                       "\"0\\x005\"",
                                       "-18446744073709551615"};
    static const char *const BAD[] = {"+",
                                      "-",
                                      "+-1",
                                      "\" 0\"",
                                      "\"0 \"",
                                      "0x0",
                                      "1.0",
                                      "1e3",
                                      "18446744073709551616",
                                      "-18446744073709551616",
                                      "99999999999999999999999",
                                      "\"+\\x00\""};
    char line[64];
    expect(*state, "SET k v", "+OK\r\n");
    for (size_t i = 0; i < sizeof GOOD / sizeof GOOD[0]; i++) {
        snprintf(line, sizeof line, "SCAN %s", GOOD[i]);
        expect(*state, line, "*2\r\n$1\r\n0\r\n*1\r\n$1\r\nk\r\n");
    }
    for (size_t i = 0; i < sizeof BAD / sizeof BAD[0]; i++) {
        snprintf(line, sizeof line, "SCAN %s", BAD[i]);
        expect(*state, line, "-ERR invalid cursor\r\n");
    }
    expect(*state, "SCAN -1", "*2\r\n$1\r\n0\r\n*0\r\n"); /* the last hash */
}
