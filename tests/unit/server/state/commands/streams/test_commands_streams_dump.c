/* test_commands_streams_dump.c: DUMP and RESTORE of streams. Payloads of real servers are tried in
 * tests/cluster/commands/test_streams_against_redis.py. */
#include "dump_payload.h"
#include "rdb_packed.h"
#include "rdb_string.h"
#include "streams_testing.h"
#include "unit_test.h"
#include "write_cost.h"

#define OK         "+OK\r\n"
#define BAD_FORMAT "-ERR Bad data format\r\n"

/* Pieces of values. Numbers are single bytes. */
#define ZEROS             "\0\0\0\0\0\0\0"
#define RAW(ms)           ZEROS ms ZEROS "\0"
#define ENTRY(flags, ms)  flags "\1" ms "\1\0\1\x81v\2\4\1"
#define NODES(one, other) "\1\x10" RAW("\1") "\x28\x28\0\0\0\x0f\0\2\1\0\1\1\1\201f\2\0\1" one other "\xff"
#define TWO_ENTRIES       NODES(ENTRY("\2", "\0"), ENTRY("\2", "\1")) "\2\2\0"
#define COUNTS            "\1\0\0\0\2"
#define PENDING(ms)       RAW(ms) "\7" ZEROS "\3"
#define GROUP             "\1g\2\0\2\2" PENDING("\1") PENDING("\2")
#define SEEN              "\x09" ZEROS
#define NEVER             "\xff\xff\xff\xff\xff\xff\xff\xff"
#define NO_TOKENS         "\x40\x64\x40\x64\0\0\0"
#define RELEASED          "\2" RAW("\2") RAW("\1")
#define NEWEST            "\x1b" TWO_ENTRIES COUNTS "\1" GROUP "\1\1c" SEEN NEVER "\0" RELEASED NO_TOKENS

#define restore_text(testing, text) restore(testing, text, sizeof(text) - 1)

/* Seals the value, and makes it the key k. */
static const char *restore(struct commands_testing *testing, const void *value, size_t size)
{
    struct byte_buffer payload = {0};
    byte_buffer_append(&payload, value, size);
    dump_payload_seal(&payload, 0, DUMP_PAYLOAD_VERSION_OF_REDIS_7);
    const struct argument words[] = {argument_of_text("RESTORE"),
                                     argument_of_text("k"),
                                     argument_of_text("0"),
                                     {payload.bytes, payload.end},
                                     argument_of_text("REPLACE")};
    const char *reply = commands_run_arguments(testing, words, 5);
    byte_buffer_deinit(&payload);
    return reply;
}

/* From s to k, while the wall clock gets this offset. Returns the type. */
static int travel(struct commands_testing *testing, int64_t offset_ms)
{
    char *end;
    const size_t size = strtoul(commands_run(testing, "DUMP s") + 1, &end, 10);
    const int type = (uint8_t)end[2];
    streams_set_clock_offset(testing, offset_ms);
    assert_string_equal(restore(testing, end + 2, size - DUMP_PAYLOAD_TAIL_BYTES), OK);
    return type;
}

STREAMS_TEST_TWICE(the_oldest_type_gets_its_counts)
{
    assert_string_equal(restore_text(*state, "\x0f" TWO_ENTRIES "\3\1a\0\0\0\0\1b\1\5\0\0\1c\2\0\0\0"), OK);
    expect_among_words(*state, "XINFO STREAM k", "entries-added 2");
    expect_among_words(*state, "XINFO GROUPS k", "0-0 entries-read 0 lag 2");
    expect_among_words(*state, "XINFO GROUPS k", "1-5 entries-read nil lag 1");
    expect_among_words(*state, "XINFO GROUPS k", "2-0 entries-read 2 lag 0");
}

STREAMS_TEST_TWICE(the_newest_type_has_released_entries_in_their_order)
{
    assert_string_equal(restore_text(*state, NEWEST), OK);
    expect_among_words(*state, "XINFO STREAM k FULL", "recorded-first-entry-id 1-0 entries 1-0 f v 2-0 f v");
    expect_among_words(*state, "XINFO STREAM k FULL", "name c seen-time 9 active-time -1");
    expect_words(*state, "XREADGROUP GROUP g c CLAIM 1 STREAMS k >",
                 "k 2-0 f v 1000000000 3 1-0 f v 1000000000 3");
}

STREAMS_TEST_TWICE(returned_entries_are_delivered_as_new_ones_after_a_journey)
{
    assert_string_equal(restore_text(*state, "\x13" TWO_ENTRIES COUNTS "\1" GROUP "\2\1c" SEEN
                                             "\1" RAW("\1") "\x0ckvd:returned\0" ZEROS "\1" RAW("\2")),
                        OK);
    expect_words(*state, "RENAME k s", "+OK");
    assert_int_equal(travel(*state, 0), 19);
    expect_among_words(*state, "XINFO GROUPS k", "consumers 1 pending 2");
    expect_words(*state, "XREADGROUP GROUP g c STREAMS k >", "k 2-0 f v");
}

STREAMS_TEST_TWICE(a_payload_has_times_of_the_wall_clock)
{
    streams_set_clock_offset(*state, 4000);
    streams_fill_pending(*state, 1);
    (void)travel(*state, 4300);
    expect_words(*state, "XPENDING k g - + 1", "1-0 c 300 1");
    expect_words(*state, "XINFO CONSUMERS k g", "name c pending 1 idle 300 inactive 300");
}

STREAMS_TEST_TWICE(tokens_travel_and_keep_their_age)
{
    struct commands_testing *testing = *state;
    streams_set_clock_offset(testing, 4000);
    streams_fill_pending(testing, 250);
    expect_words(testing, "XNACK s g FAIL IDS 2 9 3", "2");
    expect_words(testing, "XGROUP CREATECONSUMER s g d", "1");
    expect_words(testing, "XADD s IDMP p t * f v", "1000004000-0");
    testing->log_time_ms += 99999;
    assert_int_equal(travel(testing, 4000), 26);
    char *before = strdup(commands_run(testing, "XINFO STREAM s FULL COUNT 0"));
    expect(testing, "XINFO STREAM k FULL COUNT 0", before);
    free(before);
    assert_string_equal(streams_quietly(testing, "XADD k IDMP p t * f v"), "1000004000-0");
    testing->log_time_ms++;
    expect_words(testing, "XADD k IDMP p t * f v", "1000104000-0");
}

STREAMS_TEST_TWICE(a_wrong_value_leaves_the_key_as_it_is)
{
#define expect_bad(text) assert_string_equal(restore_text(*state, text), BAD_FORMAT)
    expect(*state, "SET k old", OK);
    for (size_t size = 1; size < sizeof NEWEST - 1; size++) {
        assert_string_equal(restore(*state, NEWEST, size), BAD_FORMAT);
    }
    expect_bad(NEWEST "\0");
    /* IDs that do not ascend, or end above the last ID. */
    expect_bad("\x0f" NODES(ENTRY("\2", "\1"), ENTRY("\2", "\1")) "\2\2\0\0");
    expect_bad("\x0f" NODES(ENTRY("\2", "\0"), ENTRY("\2", "\2")) "\2\2\0\0");
    /* A group twice; a consumer twice. */
    expect_bad("\x0f" TWO_ENTRIES "\2\1g\0\0\0\0\1g\0\0\0\0");
    expect_bad("\x0f" TWO_ENTRIES "\1\1g\0\0\0\2\1c" SEEN "\0\1c" SEEN "\0");
    /* A pending entry without a consumer, with two, and one that the group lacks. */
    expect_bad("\x13" TWO_ENTRIES COUNTS "\1" GROUP "\1\1c" SEEN "\1" RAW("\1"));
    expect_bad("\x13" TWO_ENTRIES COUNTS "\1" GROUP "\2\1c" SEEN "\2" RAW("\1") RAW("\2") "\1d" SEEN
                                                                                          "\1" RAW("\2"));
    expect_bad("\x13" TWO_ENTRIES COUNTS "\1" GROUP "\1\1c" SEEN "\3" RAW("\1") RAW("\2") RAW("\3"));
    /* No token could be kept. */
    expect_bad("\x1a" TWO_ENTRIES COUNTS "\0\1\0\0\0\0");
    expect_words(*state, "GET k", "old");
    assert_string_equal(restore_text(*state, "\x0f" NODES(ENTRY("\3", "\1"), ENTRY("\2", "\1")) "\1\2\0\0"),
                        OK);
    expect_words(*state, "XRANGE k - +", "2-0 f v");
}

/* So many entries that share a field of this size. The guess for request-memory must cover them. */
static const char *restore_shared(struct commands_testing *testing, uint64_t count, size_t size)
{
    static const char BEGIN[] = "\x0f\1\x10" RAW("\1");
    static uint8_t field[1 << 20];
    struct byte_buffer value = {0};
    struct rdb_listpack pack = {0};
    rdb_listpack_add_number(&pack, count);
    rdb_listpack_add_number(&pack, 0);
    rdb_listpack_add_number(&pack, 1);
    rdb_listpack_add_string(&pack, (struct argument){field, size});
    rdb_listpack_add_number(&pack, 0);
    for (uint64_t i = 0; i < 5 * count; i++) {
        rdb_listpack_add_number(&pack, (uint64_t[]){2, 0, i / 5, 0, 4}[i % 5]);
    }
    byte_buffer_append(&value, BEGIN, sizeof BEGIN - 1);
    rdb_listpack_end(&pack, &value);
    rdb_length_write(&value, count);
    byte_buffer_append(&value, "\2\0\0", 3);
    const struct argument words[] = {
        argument_of_text("RESTORE"), argument_of_text("k"), argument_of_text("0"), {value.bytes, value.end}};
    const struct command_call call = {
        .command = command_find(words[0].bytes, words[0].size), .arguments = words, .count = 4};
    assert_true(
        write_cost_guess(testing->map, &call, &(struct write_budget){.bytes_max = count * size}).memory >
        count * size);
    const char *reply = restore(testing, value.bytes, value.end);
    byte_buffer_deinit(&value);
    return reply;
}

STREAMS_TEST(a_large_stream_is_restored)
{
    assert_string_equal(restore_shared(*state, 3, 1 << 20), OK);
    assert_string_equal(restore_shared(*state, 500000, 1), OK);
    expect_words(*state, "XLEN k", "500000");
}
