/* test_commands_dump_collections.c: DUMP and RESTORE of collections. Values are written in hex, without
 * version and checksum. redis-server 7.0.15 wrote or read those of FORMS, but for the set as a listpack. */
#include "command_text.h"
#include "dump_payload.h"
#include "rdb_stream.h"
#include "rdb_string.h"
#include "reply_words.h"
#include "types_testing.h"
#include "unit_test.h"

#include <stdio.h>

#define OK         "+OK\r\n"
#define BAD_FORMAT "-ERR Bad data format\r\n"
#define NUMBERS    "a 0 12 13 -1 127 128 -4096 4096 -32769 8388608 -2147483649"

static const struct {
    const char *hex, *plain;
} FORMS[] = {
    {"12010234340000000c0081610200010c010d01dfff027f01c08002d00002f1001003f2ff7fff04f30000800005f4ffffff7ffff"
     "fffff09ff",
     NULL},
    {"0a3c3c000000310000000c0000016103f102fd02fe0d03feff03fe7f03c0800004c000f004c0001004f0ff7fff05d0000080000"
     "6e0ffffff7fffffffffff",
     NULL},
    {"0e020e0e0000000a0000000100000161ff0d0d0000000a000000010000f6ff", "010201610135"},
    {"120201016102090900000001000501ff", "010201610135"},
    {"10121200000004008162020101816102817802ff", "04020162013101610178"},
    {"0d161600000012000000040000016203f2020161030178ff", "04020162013101610178"},
    {"0b14040000000300000090eefeff0100000003000000", "0203062d373030303001310133"},
    {"140c0c000000ffff8161020501ff", "020201610135"},
    {"111d1d0000000600816202842d696e660581610283312e35048163020701ff",
     "05030162000000000000f0ff0161000000000000f83f01630000000000001c40"},
    {"0c21210000001e000000060000016203042d696e660601610303312e3505016303f8ff",
     "05030162000000000000f0ff0161000000000000f83f01630000000000001c40"},
    {"0303016103312e350162ff01630137", "05030162000000000000f0ff0161000000000000f83f01630000000000001c40"},
};
enum { FORMS_COUNT = sizeof FORMS / sizeof FORMS[0] };

static struct byte_buffer from_hex(const char *hex)
{
    struct byte_buffer bytes = {0};
    for (; *hex != '\0'; hex += 2) {
        const char digits[] = {hex[0], hex[1], '\0'};
        byte_buffer_append(&bytes, &(uint8_t){(uint8_t)strtoul(digits, NULL, 16)}, 1);
    }
    return bytes;
}

static void set_rules(struct commands_testing *testing, uint32_t rules)
{
    map_begin_entry(testing->map, ++testing->index, 1, testing->log_time_ms);
    map_set_rules_version(testing->map, rules);
    map_end_entry(testing->map, 100);
}

static int setup(void **state)
{
    commands_testing_setup(state);
    set_rules(*state, COMMAND_RULES_VERSION_OF_COLLECTIONS);
    return 0;
}

static struct argument word(const char *text)
{
    return (struct argument){(const uint8_t *)text, strlen(text)};
}

/* Seals the value, makes it the key k, and releases it. */
static const char *restore(struct commands_testing *testing, struct byte_buffer value, const char *ttl)
{
    dump_payload_seal(&value, 0, DUMP_PAYLOAD_VERSION_OF_REDIS_7);
    const struct argument words[] = {word("RESTORE"),          word("k"),       word(ttl),
                                     {value.bytes, value.end}, word("REPLACE"), word("ABSTTL")};
    const char *reply = commands_run_arguments(testing, words, 6);
    byte_buffer_deinit(&value);
    return reply;
}

/* The value in the payload. */
static struct byte_buffer dump(struct commands_testing *testing, const char *line)
{
    struct byte_buffer value = {0};
    char *end;
    const char *reply = commands_run(testing, line);
    assert_int_equal(reply[0], '$');
    const size_t size = strtoul(reply + 1, &end, 10);
    const uint8_t *payload = (const uint8_t *)end + 2;
    assert_true(rdb_checksum(payload, size - 8) == storage_get_u64(payload + size - 8));
    byte_buffer_append(&value, payload, size - DUMP_PAYLOAD_TAIL_BYTES);
    return value;
}

static void expect_same(struct byte_buffer value, struct byte_buffer expected)
{
    assert_int_equal(value.end, expected.end);
    assert_memory_equal(value.bytes, expected.bytes, value.end);
    byte_buffer_deinit(&value);
    byte_buffer_deinit(&expected);
}

#define CASE(name) TEST_WITH(name, setup, commands_testing_teardown)

CASE(every_form_is_read_and_the_plain_one_is_written)
{
    for (size_t i = 0; i < FORMS_COUNT; i++) {
        assert_string_equal(restore(*state, from_hex(FORMS[i].hex), "0"), OK);
        if (FORMS[i].plain == NULL) {
            expect_words(*state, "LRANGE k 0 -1", NUMBERS);
            continue;
        }
        expect_same(dump(*state, "DUMP k"), from_hex(FORMS[i].plain));
        assert_string_equal(restore(*state, from_hex(FORMS[i].plain), "0"), OK);
        expect_same(dump(*state, "DUMP k"), from_hex(FORMS[i].plain));
    }
    assert_string_equal(restore(*state, from_hex("10c31340480b480000000200816602bc6162e03101013dff"), "0"),
                        OK);
    expect(*state, "HSTRLEN k f", ":60\r\n");
}

CASE(what_is_malformed_changes_nothing)
{
    static const char *const WRONG[] = {
        "0100",                           /* empty */
        "12010207070000000000ff",         /* ... in its only node */
        "02020135c005",                   /* a member twice, once as a number */
        "04020161013101610132",           /* a field twice */
        "05010161000000000000f87f",       /* NaN */
        "03010161fd",                     /* ... in the older form */
        "03010161036e616e",               /* ... as a word */
        "03010161023178",                 /* "1x" */
        "10090900000001000501ff",         /* a field without a value */
        "14090900000002000501ff",         /* fewer entries than it says */
        "14090900000001000502ff",         /* a wrong size behind an entry */
        "14090a00000001000501ff",         /* ... and of the whole */
        "1409090000000100f501ff",         /* no such entry */
        "0a0d0d0000000a000000010001f6ff", /* an entry before the first */
        "0a0d0d0000000b000000010000f6ff", /* the last one is elsewhere */
        "0b0c020000000200000002000100",   /* numbers that fall */
        "0b09010000000100000005",         /* no such width */
        "1201030161",                     /* no such node */
        "0181ffffffffffffffff0161",       /* more elements than bytes */
    };
    expect(*state, "SET k old", OK);
    for (size_t i = 0; i < sizeof WRONG / sizeof WRONG[0]; i++) {
        assert_string_equal(restore(*state, from_hex(WRONG[i]), "0"), BAD_FORMAT);
    }
    for (size_t i = 0; i < FORMS_COUNT; i++) {
        for (size_t size = 1; size <= strlen(FORMS[i].hex) / 2; size++) { /* cut off, or a byte too long */
            struct byte_buffer value = from_hex(FORMS[i].hex);
            byte_buffer_append(&value, "", 1);
            value.end = size + 1 == value.end ? value.end : size;
            assert_string_equal(restore(*state, value, "0"), BAD_FORMAT);
        }
    }
    /* A stream, by the rules before streams. */
    assert_string_equal(restore(*state, from_hex("1300"), "0"),
                        "-ERR Bad data format: kvd does not have this type of value\r\n");
    expect(*state, "GET k", "$3\r\nold\r\n");
}

CASE(older_rules_refuse_collections)
{
    set_rules(*state, COMMAND_RULES_VERSION_OF_COLLECTIONS - 1);
    assert_string_equal(restore(*state, from_hex("01010161"), "0"),
                        "-ERR Bad data format: kvd holds only strings\r\n");
    expect(*state, "EXISTS k", ":0\r\n");
}

CASE(trees_travel_with_their_expiry)
{
    types_run_many(*state, "HSET", "h", "f# v#", 0, 10000);
    assert_string_equal(restore(*state, dump(*state, "DUMP h"), "1000000100"), OK);
    expect(*state, "HLEN k", ":10000\r\n");
    expect_words(*state, "HMGET k f0 f9999", "v0 v9999");
    expect(*state, "PTTL k", ":100\r\n");
    assert_string_equal(restore(*state, dump(*state, "DUMP h"), "1"), OK);
    expect(*state, "DBSIZE", ":1\r\n");
}

CASE(dump_answers_only_what_restore_takes)
{
    ((struct commands_testing *)*state)->keeps_reply = true;
    static const char TOO_LARGE[] = "-ERR the collection is too large for DUMP";
    types_run_many(*state, "RPUSH", "l", "x", 0, 500000);
    assert_string_equal(restore(*state, dump(*state, "DUMP l"), "0"), OK);
    expect(*state, "RPUSH l x", ":500001\r\n");
    assert_memory_equal(commands_run(*state, "DUMP l"), TOO_LARGE, strlen(TOO_LARGE));
    struct byte_buffer value = {0};
    rdb_collection_write_head(&value, COLLECTION_LIST, 500001);
    memset(byte_buffer_reserve(&value, 500001), 0, 500001);
    byte_buffer_commit(&value, 500001);
    assert_string_equal(restore(*state, value, "0"),
                        "-ERR the result would have more than 500000 elements: write it in parts\r\n");

    uint8_t *bytes = calloc(1, MAP_VALUE_BYTES_MAX);
    const struct argument push[] = {word("RPUSH"), word("long"), {bytes, MAP_VALUE_BYTES_MAX - 1}};
    assert_string_equal(commands_run_arguments(*state, push, 3), ":1\r\n");
    assert_string_equal(restore(*state, dump(*state, "DUMP long"), "0"), OK);
    expect(*state, "RPUSH long \"\"", ":2\r\n");
    assert_memory_equal(commands_run(*state, "DUMP long"), TOO_LARGE, strlen(TOO_LARGE));
    free(bytes);
}

/* One byte, and copies of it. */
CASE(few_bytes_do_not_become_too_many)
{
    enum { COPIES = MAP_VALUE_BYTES_MAX / 264 + 1 };
    static const char TOO_LONG[] =
        "-ERR Bad data format: the value is too long: at most 512 MiB are possible for a string, "
        "64 MiB for a member, and a quarter of request-memory for a collection\r\n";
    struct byte_buffer value = from_hex("0101c3");
    rdb_length_write(&value, 2 + 3 * COPIES);
    rdb_length_write(&value, 1 + 264 * COPIES);
    byte_buffer_append(&value, "\0x", 2);
    for (int i = 0; i < COPIES; i++) {
        byte_buffer_append(&value, "\xe0\xff\0", 3);
    }
    assert_string_equal(restore(*state, value, "0"), TOO_LONG);
    assert_string_equal(restore(*state, from_hex("10c30280040000010078"), "0"), TOO_LONG);
}
