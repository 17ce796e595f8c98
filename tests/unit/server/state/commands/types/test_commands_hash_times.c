/* test_commands_hash_times.c: fields of hashes that expire. */
#include "types_testing.h"
#include "unit_test.h"

#include <endian.h>
#include <stdio.h>

/* Returns how many keys went. */
static long purge(struct commands_testing *testing)
{
    const uint64_t bytes = htole64(testing->log_time_ms);
    const struct command *command = command_by_opcode(COMMAND_OPCODE_PURGE);
    const struct argument arguments[] = {command_name_argument(command),
                                         {(const uint8_t *)&bytes, sizeof bytes}};
    return strtol(commands_run_command(testing, command, arguments, 2) + 1, NULL, 10);
}

COMMANDS_TEST(times_are_set_on_conditions_told_and_removed)
{
    expect(*state, "HEXPIRE h 10 FIELDS 1 a", "*1\r\n:-2\r\n");
    expect(*state, "HSET h a 1 b 2 c 3", ":3\r\n");
    expect(*state, "HPEXPIRE h 1500 FIELDS 2 a x", "*2\r\n:1\r\n:-2\r\n");
    expect(*state, "HTTL h FIELDS 3 a b x", "*3\r\n:2\r\n:-1\r\n:-2\r\n");
    expect(*state, "HEXPIRE h 9 GT FIELDS 2 a b", "*2\r\n:1\r\n:0\r\n");
    expect(*state, "HEXPIRE h 10 LT FIELDS 2 a b", "*2\r\n:0\r\n:1\r\n");
    expect(*state, "HPEXPIREAT h 99999999999999 NX FIELDS 2 a c", "*2\r\n:0\r\n:1\r\n");
    expect(*state, "HEXPIRETIME h FIELDS 1 c", "*1\r\n:100000000000\r\n");
    expect(*state, "HPERSIST h FIELDS 3 c c x", "*3\r\n:1\r\n:-1\r\n:-2\r\n");
    expect(*state, "HINCRBY h a 1", ":2\r\n");
    expect(*state, "HSET h b 5", ":0\r\n");
    expect(*state, "HPTTL h FIELDS 2 a b", "*2\r\n:9000\r\n:-1\r\n");
    expect(*state, "TTL h", ":-1\r\n");
    expect(*state, "HEXPIRE h 0 FIELDS 3 a b c", "*3\r\n:2\r\n:2\r\n:2\r\n");
    expect(*state, "EXISTS h", ":0\r\n");
}

COMMANDS_TEST(wrong_words_are_named)
{
    expect(*state, "HEXPIRE h -1 FIELDS 1 a", "-ERR invalid expire time, must be >= 0\r\n");
    expect(*state, "HPEXPIREAT h 281474976710656 FIELDS 1 a",
           "-ERR invalid expire time in 'hpexpireat' command\r\n");
    expect(*state, "HEXPIRE h 1 NX XX FIELDS 1 a",
           "-ERR Mandatory argument FIELDS is missing or not at the right position\r\n");
    expect(*state, "HTTL h FIELDS 2 a",
           "-ERR The `numfields` parameter must match the number of arguments\r\n");
    expect(*state, "HGETEX h EX 1 FIELDS", "-ERR wrong number of arguments for 'hgetex' command\r\n");
    expect(*state, "HSETEX h FNX FXX FIELDS 1 a b",
           "-ERR Only one of FXX or FNX arguments can be specified\r\n");
    expect(*state, "HSETEX h FNX EX 1 FIELDS", "-ERR wrong number of arguments for 'hsetex' command\r\n");
    expect(*state, "HSETEX h FIELDS 2 a b", "-ERR wrong number of arguments for 'hsetex' command\r\n");
    expect(*state, "HSETEX h FIELDS 9223372036854775807 a b", "-ERR invalid number of fields\r\n");
    expect(*state, "SET text 1", "+OK\r\n");
    expect(*state, "HSETEX text EX -1 FIELDS 1 a b", "-ERR invalid expire time, must be >= 0\r\n");
}

COMMANDS_TEST(fields_are_set_and_read_with_their_times)
{
    expect(*state, "HSETEX h FXX EX 10 FIELDS 1 a 1", ":0\r\n");
    expect(*state, "HSETEX h FNX EX 10 FIELDS 2 a 1 b 2", ":1\r\n");
    expect(*state, "HSETEX h FNX FIELDS 2 c 1 b 2", ":0\r\n");
    expect(*state, "HSETEX h KEEPTTL FIELDS 2 a 3 c 4", ":1\r\n");
    expect(*state, "HSETEX h FIELDS 1 b 5", ":1\r\n");
    expect(*state, "HTTL h FIELDS 3 a b c", "*3\r\n:10\r\n:-1\r\n:-1\r\n");
    expect(*state, "HGETEX h PX 7 FIELDS 2 b x", "*2\r\n$1\r\n5\r\n$-1\r\n");
    expect(*state, "HGETEX h PERSIST FIELDS 1 a", "*1\r\n$1\r\n3\r\n");
    expect(*state, "HGETEX h FIELDS 1 b", "*1\r\n$1\r\n5\r\n");
    expect(*state, "HPTTL h FIELDS 2 a b", "*2\r\n:-1\r\n:7\r\n");
    expect(*state, "HGETDEL h FIELDS 3 a b a", "*3\r\n$1\r\n3\r\n$1\r\n5\r\n$-1\r\n");
    expect(*state, "HGETEX h EXAT 1 FIELDS 1 c", "*1\r\n$1\r\n4\r\n");
    expect(*state, "HSETEX h PXAT 1 FIELDS 1 a 1", ":1\r\n");
    expect(*state, "EXISTS h", ":0\r\n");
}

COMMANDS_TEST(the_key_has_an_expiry_of_its_own_and_ends_with_its_last_field)
{
    struct commands_testing *testing = *state;
    testing->cannot_wait = true;
    expect(testing, "HSETEX h PX 10 FIELDS 1 a 1", ":1\r\n");
    expect(testing, "HSETEX h PX 30 FIELDS 1 b 2", ":1\r\n");
    expect(testing, "COPY h copy", ":1\r\n");
    expect(testing, "PEXPIRE h 20 NX", ":1\r\n");
    expect(testing, "RENAME h r", "+OK\r\n");
    testing->log_time_ms += 10;
    expect(testing, "PTTL r", ":10\r\n");
    expect(testing, "HRANDFIELD r -2", "*2\r\n$1\r\nb\r\n$1\r\nb\r\n");
    expect(testing, "HSCAN r 0", "*2\r\n$1\r\n0\r\n*2\r\n$1\r\nb\r\n$1\r\n2\r\n");
    assert_int_equal(purge(testing), 0);
    testing->log_time_ms += 10;
    expect(testing, "KEYS *", "*1\r\n$4\r\ncopy\r\n");
    testing->log_time_ms += 10;
    expect(testing, "EXISTS copy", ":0\r\n");
    assert_int_equal(purge(testing), 2);
}

COMMANDS_TEST(a_purge_of_large_fields_ends_early_and_the_next_ones_go_on)
{
    enum { FIELDS = 60, VALUE_BYTES = 2 << 20 };
    struct commands_testing *testing = *state;
    uint8_t *value = calloc(VALUE_BYTES, 1);
    char line[64];
    uint64_t due_ms;
    expect(testing, "HSET h stays 1", ":1\r\n");
    for (int i = 0; i < FIELDS; i++) {
        const char name[] = {(char)('a' + i / 10), (char)('a' + i % 10), '\0'};
        const struct argument arguments[] = {{(const uint8_t *)"HSET", 4},
                                             {(const uint8_t *)"h", 1},
                                             {(const uint8_t *)name, 2},
                                             {value, VALUE_BYTES}};
        assert_string_equal(commands_run_arguments(testing, arguments, 4), ":1\r\n");
        (void)snprintf(line, sizeof line, "HPEXPIRE h 10 FIELDS 1 %s", name);
        expect(testing, line, "*1\r\n:1\r\n");
    }
    free(value);
    testing->log_time_ms += 10;
    for (int purges = 0; map_next_expiry(testing->map, &due_ms); purges++) {
        const uint64_t before = map_work_bytes(testing->map);
        assert_true(purges < FIELDS && purge(testing) == 0);
        assert_in_range(map_work_bytes(testing->map) - before, 1, 48 << 20);
    }
    expect(testing, "HKEYS h", "*1\r\n$5\r\nstays\r\n");
}

COMMANDS_TEST(a_read_waits_for_the_log_when_a_field_is_due_by_the_clock)
{
    struct commands_testing *testing = *state;
    expect(testing, "HSET h a 1 b 2", ":2\r\n");
    expect(testing, "HPEXPIRE h 10 FIELDS 1 a", "*1\r\n:1\r\n");
    testing->clock_ms = testing->log_time_ms + 10;
    (void)commands_run(testing, "HGET h a");
    assert_true(testing->met_due_key);
}

COMMANDS_TEST(times_travel_with_a_dump)
{
    struct commands_testing *testing = *state;
    uint8_t payload[128];
    map_begin_entry(testing->map, ++testing->index, 1, testing->log_time_ms);
    map_set_rules_version(testing->map, COMMAND_RULES_VERSION_OF_COLLECTIONS);
    map_end_entry(testing->map, 0);
    expect(testing, "HSET h a 1 b 2 c 3", ":3\r\n");
    expect(testing, "HPEXPIRE h 10 FIELDS 1 a", "*1\r\n:1\r\n");
    expect(testing, "HPEXPIRE h 1000 FIELDS 1 b", "*1\r\n:1\r\n");
    const char *reply = commands_run(testing, "DUMP h");
    const size_t size = strtoul(reply + 1, NULL, 10);
    assert_in_range(size, 1, sizeof payload);
    memcpy(payload, strchr(reply, '\n') + 1, size);
    const struct argument arguments[] = {{(const uint8_t *)"RESTORE", 7},
                                         {(const uint8_t *)"r", 1},
                                         {(const uint8_t *)"0", 1},
                                         {payload, size}};
    testing->log_time_ms += 10;
    assert_string_equal(commands_run_arguments(testing, arguments, 4), "+OK\r\n");
    expect(testing, "HPTTL r FIELDS 3 a b c", "*3\r\n:-2\r\n:990\r\n:-1\r\n");
}

enum { FIELDS = 400, ABSENT = 0, FOREVER = -1 };

static uint32_t draw(uint64_t *random, uint32_t end)
{
    *random = *random * UINT64_C(6364136223846793005) + UINT64_C(1442695040888963407);
    return (uint32_t)(*random >> 33) % end;
}

/* `left`: for each field its milliseconds, ABSENT or FOREVER. */
static void change_one(struct commands_testing *testing, int left[FIELDS], uint64_t *random)
{
    const uint32_t field = draw(random, FIELDS), kind = draw(random, 6);
    const int ms = 1 + (int)draw(random, 500), before = left[field];
    char line[128], reply[32];
    static const char *const FORMS[][2] = {{"HSET h", "0"}, {"HDEL h", ""}, {"HINCRBY h", "0"}};
    if (kind < 3) {
        (void)snprintf(line, sizeof line, "%s f%u %s", FORMS[kind][0], field, FORMS[kind][1]);
        (void)snprintf(reply, sizeof reply, ":%d\r\n",
                       kind == 0 ? before == ABSENT : kind == 1 && before != ABSENT);
        left[field] = kind == 1 ? ABSENT : kind == 0 || before == ABSENT ? FOREVER : before;
    } else if (kind == 3) {
        (void)snprintf(line, sizeof line, "HPEXPIRE h %d FIELDS 1 f%u", ms, field);
        (void)snprintf(reply, sizeof reply, "*1\r\n:%d\r\n", before == ABSENT ? -2 : 1);
        left[field] = before == ABSENT ? ABSENT : ms;
    } else {
        (void)snprintf(line, sizeof line, "HSETEX h PX %d FIELDS 1 f%u 0", ms, field);
        (void)snprintf(reply, sizeof reply, ":1\r\n");
        left[field] = ms;
    }
    expect(testing, line, reply);
}

static void compare(struct commands_testing *testing, const int left[FIELDS])
{
    char line[64], reply[32];
    long count = 0, walked = 0;
    for (int i = 0; i < FIELDS; i++) {
        (void)snprintf(line, sizeof line, "HPTTL h FIELDS 1 f%d", i);
        (void)snprintf(reply, sizeof reply, "*1\r\n:%d\r\n", left[i] == ABSENT ? -2 : left[i]);
        expect(testing, line, reply);
        count += left[i] != ABSENT;
    }
    assert_int_equal(strtol(commands_run(testing, "HLEN h") + 1, NULL, 10), count);
    for (const char *at = commands_run(testing, "HKEYS h"); (at = strchr(at + 1, 'f')) != NULL; walked++) {
        assert_int_not_equal(left[strtol(at + 1, NULL, 10)], ABSENT);
    }
    assert_int_equal(walked, count);
}

COMMANDS_TEST(random_changes_agree_with_a_model_whenever_the_purge_comes)
{
    struct commands_testing *testing = *state;
    int left[FIELDS] = {ABSENT};
    uint64_t random = 1, next_ms;
    testing->cannot_wait = true;
    for (int round = 0; round < 200; round++) {
        for (uint32_t i = draw(&random, 200); i > 0; i--) {
            change_one(testing, left, &random);
        }
        const int ms = (int)draw(&random, round % 20 == 0 ? 600 : 60);
        testing->log_time_ms += (uint64_t)ms;
        for (int i = 0; i < FIELDS; i++) {
            left[i] = left[i] == FOREVER ? FOREVER : left[i] > ms ? left[i] - ms : ABSENT;
        }
        if (draw(&random, 3) == 0) {
            (void)purge(testing);
            assert_true(!map_next_expiry(testing->map, &next_ms) || next_ms > testing->log_time_ms);
        }
        compare(testing, left);
    }
    assert_null(map_error(testing->map));
}
