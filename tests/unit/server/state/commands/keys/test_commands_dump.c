/* test_commands_dump.c: the payloads are those of redis-server 7.0.15. */
#include "commands_testing.h"
#include "dump_payload.h"
#include "rdb_string.h"
#include "unit_test.h"

#include <stdio.h>

static enum dump_payload_result read_payload(const uint8_t *bytes, size_t size, size_t bytes_max,
                                             struct byte_buffer *to)
{
    struct byte_buffer room = {0};
    struct argument value;
    const enum dump_payload_result result =
        dump_payload_read((struct argument){bytes, size}, bytes_max, NULL, &room, &value);
    if (result == DUMP_PAYLOAD_OK) {
        byte_buffer_append(to, value.bytes, value.size);
    }
    byte_buffer_deinit(&room);
    return result;
}

#define BAR "\\x00\\x03bar\\x0a\\x00\\xe6\\xbe\\x49\\x60\\xee\\x66\\xfd\\x17"

COMMANDS_TEST(a_value_travels)
{
    struct commands_testing *testing = *state;
    expect(testing, "SET k bar", "+OK\r\n");
    commands_run(testing, "DUMP k");
    /* Version 6 is the oldest that has DUMP: each Redis takes it. */
    assert_memory_equal(byte_buffer_front(&testing->out),
                        "$15\r\n\x00\x03"
                        "bar\x06\x00\x70\x53\x21\xe0\x1b\x33\xc1\x84\r\n",
                        22);
    expect(testing, "DUMP none", "$-1\r\n");
    expect(testing, "RESTORE copy 0 \"" BAR "\"", "+OK\r\n");
    expect(testing, "GET copy", "$3\r\nbar\r\n");
    expect(testing, "TTL copy", ":-1\r\n");
}

COMMANDS_TEST(every_form_of_redis_is_read)
{
    expect(*state, "RESTORE a 0 \"\\x00\\xc0\\x0a\\x0a\\x00\\x6e\\x9f\\x57\\x45\\x0e\\xae\\x63\\xbb\"",
           "+OK\r\n");
    expect(*state, "RESTORE b 0 \"\\x00\\xc1\\xd4\\xfe\\x0a\\x00\\xc6\\xc4\\x86\\x23\\xfe\\xbe\\xde\\x2e\"",
           "+OK\r\n");
    expect(*state,
           "RESTORE c 0 \"\\x00\\xc2\\xa0\\x86\\x01\\x00\\x0a\\x00\\xf1\\x24\\x03\\x50\\x6f\\x2f\\xa6\\x74\"",
           "+OK\r\n");
    expect(*state, "RESTORE d 0 \"\\x00\\x00\\x0a\\x00\\x5d\\x9b\\x5c\\x40\\x0f\\x7f\\xa2\\xda\"", "+OK\r\n");
    expect(*state, "MGET a b c d", "*4\r\n$2\r\n10\r\n$4\r\n-300\r\n$6\r\n100000\r\n$0\r\n\r\n");
    expect(*state,
           "RESTORE e 0 \"\\x00\\xc3\\x12\\x32\\x0a"
           "abcdefghija\\xe0\\x1c\\x09\\x01ij\\x0a\\x00\\xbf\\x2c\\x58\\xb7\\x29\\x1a\\xaf\\x30\"",
           "+OK\r\n");
    expect(*state, "GET e", "$50\r\nabcdefghijabcdefghijabcdefghijabcdefghijabcdefghij\r\n");
}

COMMANDS_TEST(restore_sets_the_expiry)
{
    struct commands_testing *testing = *state;
    char line[200];
    expect(testing, "RESTORE k 5000 \"" BAR "\"", "+OK\r\n");
    expect(testing, "PTTL k", ":5000\r\n");
    (void)snprintf(line, sizeof line, "RESTORE k %llu \"" BAR "\" ABSTTL replace IDLETIME 10",
                   (unsigned long long)testing->log_time_ms + 700);
    expect(testing, line, "+OK\r\n");
    expect(testing, "PTTL k", ":700\r\n");
    expect(testing, "RESTORE k 1 \"" BAR "\" REPLACE ABSTTL FREQ 255", "+OK\r\n");
    expect(testing, "EXISTS k", ":0\r\n"); /* it is past */
}

COMMANDS_TEST(wrong_requests_change_nothing)
{
    expect(*state, "SET k old", "+OK\r\n");
    expect(*state, "RESTORE k 0 ...", "-BUSYKEY Target key name already exists.\r\n");
    expect(*state, "RESTORE k 0 ... REPLACE", "-ERR DUMP payload version or checksum are wrong\r\n");
    expect(*state, "RESTORE k 0 \"" BAR "x\" REPLACE", "-ERR DUMP payload version or checksum are wrong\r\n");
    expect(*state, "RESTORE k -1 \"" BAR "\" REPLACE", "-ERR Invalid TTL value, must be >= 0\r\n");
    expect(*state, "RESTORE k x \"" BAR "\" REPLACE", "-ERR value is not an integer or out of range\r\n");
    expect(*state, "RESTORE k 0 \"" BAR "\" foo", "-ERR syntax error\r\n");
    expect(*state, "RESTORE k 0 \"" BAR "\" IDLETIME", "-ERR syntax error\r\n");
    expect(*state, "RESTORE k 0 \"" BAR "\" IDLETIME 1 FREQ 1", "-ERR syntax error\r\n");
    expect(*state, "RESTORE k 0 \"" BAR "\" IDLETIME -1", "-ERR Invalid IDLETIME value, must be >= 0\r\n");
    expect(*state, "RESTORE k 0 \"" BAR "\" FREQ 256",
           "-ERR Invalid FREQ value, must be >= 0 and <= 255\r\n");
    expect(*state,
           "RESTORE list 0 \"\\x12\\x01\\x02\\x0a\\x0a\\x00\\x00\\x00\\x01\\x00\\x81x\\x02\\xff\\x0a\\x00"
           "\\xd1\\x7b\\x3f\\xb8\\x5c\\x03\\x06\\x0e\"",
           "-ERR Bad data format: kvd holds only strings\r\n");
    expect(*state, "GET k", "$3\r\nold\r\n");
    expect(*state, "DBSIZE", ":1\r\n");
}

/* ---- the payload by itself ---- */

enum { BYTES_MAX = 1000 };

/* Bit by bit. */
static uint64_t slow_checksum(const uint8_t *bytes, size_t size)
{
    uint64_t sum = 0;
    for (size_t i = 0; i < size; i++) {
        sum ^= bytes[i];
        for (int bit = 0; bit < 8; bit++) {
            sum = sum >> 1 ^ (sum & 1 ? UINT64_C(0x95ac9329ac4bc9b5) : 0);
        }
    }
    return sum;
}

/* The result for a payload with a right checksum; `value` is a text. */
static enum dump_payload_result read_sealed(const char *bytes, size_t size, const char *value)
{
    uint8_t payload[100] = {0};
    struct byte_buffer read = {0};
    memcpy(payload, bytes, size);
    payload[size] = 10;
    const uint64_t sum = slow_checksum(payload, size + 2);
    memcpy(payload + size + 2, &sum, sizeof sum); /* little-endian, as kvd's machines */
    const enum dump_payload_result result = read_payload(payload, size + 10, BYTES_MAX, &read);
    assert_int_equal(byte_buffer_size(&read), strlen(value));
    if (value[0] != '\0') {
        assert_memory_equal(byte_buffer_front(&read), value, strlen(value));
    }
    byte_buffer_deinit(&read);
    return result;
}

#define reads(bytes, value) assert_int_equal(read_sealed(bytes, sizeof(bytes) - 1, value), DUMP_PAYLOAD_OK)
#define refuses(bytes, why) assert_int_equal(read_sealed(bytes, sizeof(bytes) - 1, ""), why)

TEST(what_is_cut_off_or_goes_too_far_is_refused)
{
    reads("\x00\x02"
          "ab",
          "ab");
    reads("\x00\x40\x02"
          "ab",
          "ab");
    reads("\x00\x80\x00\x00\x00\x02"
          "ab",
          "ab");
    reads("\x00\x81\x00\x00\x00\x00\x00\x00\x00\x02"
          "ab",
          "ab");
    refuses("\x00\x03"
            "ab",
            DUMP_PAYLOAD_MALFORMED);
    refuses("\x00\x01"
            "ab",
            DUMP_PAYLOAD_MALFORMED);
    refuses("\x00", DUMP_PAYLOAD_MALFORMED);
    refuses("\x00\x40", DUMP_PAYLOAD_MALFORMED);
    refuses("\x00\x82\x00\x00\x00\x02"
            "ab",
            DUMP_PAYLOAD_MALFORMED);
    refuses("\x00\xc4"
            "ab",
            DUMP_PAYLOAD_MALFORMED);
    refuses("\x00\xc0", DUMP_PAYLOAD_MALFORMED);
    refuses("\x00\xc0\x01\x02", DUMP_PAYLOAD_MALFORMED);
    /* compressed: how many bytes, how many they become, and they */
    reads("\x00\xc3\x05\x06\x01"
          "ab\x40\x01",
          "ababab");
    refuses("\x00\xc3\x05\x07\x01"
            "ab\x40\x01",
            DUMP_PAYLOAD_MALFORMED); /* too few */
    refuses("\x00\xc3\x05\x05\x01"
            "ab\x40\x01",
            DUMP_PAYLOAD_MALFORMED); /* too many */
    refuses("\x00\xc3\x05\x06\x01"
            "ab\x40\x02",
            DUMP_PAYLOAD_MALFORMED); /* from before the beginning */
    refuses("\x00\xc3\x04\x06\x01"
            "ab\x40",
            DUMP_PAYLOAD_MALFORMED);
    refuses("\x00\xc3\x02\x06\x05"
            "a",
            DUMP_PAYLOAD_MALFORMED);
    refuses("\x00\xc3\x05\x81\x7f\x00\x00\x00\x00\x00\x00\x00\x01"
            "ab\x40\x01",
            DUMP_PAYLOAD_TOO_LONG);
}

TEST(values_of_all_sizes_come_back)
{
    static const size_t SIZES[] = {0, 1, 63, 64, 16383, 16384, 100003};
    for (size_t i = 0; i < sizeof SIZES / sizeof SIZES[0]; i++) {
        const size_t size = SIZES[i];
        struct byte_buffer payload = {0}, value = {0};
        uint8_t *bytes = malloc(size + 1);
        assert_non_null(bytes);
        for (size_t at = 0; at < size; at++) {
            bytes[at] = (uint8_t)(at * at >> 3);
        }
        byte_buffer_append(&payload, "", 1);
        rdb_string_write(&payload, bytes, size);
        dump_payload_seal(&payload, NULL, DUMP_PAYLOAD_VERSION_OLDEST);
        const size_t summed = byte_buffer_size(&payload) - 8;
        const uint64_t sum = slow_checksum(byte_buffer_front(&payload), summed);
        assert_memory_equal(byte_buffer_front(&payload) + summed, &sum, sizeof sum);
        assert_int_equal(dump_payload_value_bytes(byte_buffer_front(&payload), summed + 8), size);
        assert_int_equal(read_payload(byte_buffer_front(&payload), summed + 8, size, &value),
                         DUMP_PAYLOAD_OK);
        assert_int_equal(byte_buffer_size(&value), size);
        assert_true(size == 0 || memcmp(byte_buffer_front(&value), bytes, size) == 0);
        if (size > 0) {
            assert_int_equal(read_payload(byte_buffer_front(&payload), summed + 8, size - 1, &value),
                             DUMP_PAYLOAD_TOO_LONG);
        }
        byte_buffer_deinit(&payload);
        byte_buffer_deinit(&value);
        free(bytes);
    }
}

/* Also within ONCE, which has it among its own arguments. */
COMMANDS_TEST(the_largest_value_travels_too)
{
    struct commands_testing *testing = *state;
    const size_t size = MAP_VALUE_BYTES_MAX;
    struct byte_buffer payload = {0};
    uint8_t *bytes = calloc(1, size + 1);
    assert_non_null(bytes);
    byte_buffer_append(&payload, "", 1);
    rdb_string_write(&payload, bytes, size);
    dump_payload_seal(&payload, NULL, DUMP_PAYLOAD_VERSION_OLDEST);
    assert_int_equal(byte_buffer_size(&payload), size + DUMP_PAYLOAD_FRAME_BYTES);
    struct argument words[] = {
        {(const uint8_t *)"ONCE", 4},
        {(const uint8_t *)"token", 5},
        {(const uint8_t *)"60", 2},
        {(const uint8_t *)"RESTORE", 7},
        {(const uint8_t *)"k", 1},
        {(const uint8_t *)"0", 1},
        {byte_buffer_front(&payload), byte_buffer_size(&payload)},
    };
    assert_string_equal(commands_run_arguments(testing, words + 3, 4), "+OK\r\n");
    expect(testing, "STRLEN k", ":8388608\r\n");
    assert_string_equal(commands_run_arguments(testing, words, 7), "+OK\r\n");
    byte_buffer_deinit(&payload);
    free(bytes);
}
