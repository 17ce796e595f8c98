/* test_rdb_string.c: lengths, strings and the checksum of an RDB file. */
#include "rdb_string.h"
#include "unit_test.h"

#include <string.h>

#define READER_OF(text) (&(struct storage_reader){.bytes = (const uint8_t *)(text), .size = sizeof(text) - 1})

static void expect_read(struct storage_reader *reader, const char *expected)
{
    struct byte_buffer value = {0};
    for (size_t size = 0; size < reader->size; size++) {
        struct storage_reader cut = {.bytes = reader->bytes, .size = size};
        assert_int_equal(rdb_string_read(&cut, SIZE_MAX, &value), RDB_STRING_MALFORMED);
    }
    assert_int_equal(rdb_string_read(reader, strlen(expected), &value), RDB_STRING_OK);
    assert_int_equal(byte_buffer_size(&value), strlen(expected));
    assert_memory_equal(byte_buffer_front(&value), expected, strlen(expected));
    assert_int_equal(reader->offset, reader->size);
    byte_buffer_deinit(&value);
}

TEST(a_length_takes_the_shortest_form)
{
    static const struct {
        uint64_t length;
        size_t bytes;
    } FORMS[] = {{0, 1}, {63, 1}, {64, 2}, {16383, 2}, {16384, 5}, {UINT32_MAX, 5}, {1ULL << 32, 9}};
    for (size_t i = 0; i < sizeof FORMS / sizeof *FORMS; i++) {
        struct byte_buffer written = {0};
        uint64_t length;
        rdb_length_write(&written, FORMS[i].length);
        struct storage_reader reader = {.bytes = byte_buffer_front(&written),
                                        .size = byte_buffer_size(&written)};
        assert_int_equal(reader.size, FORMS[i].bytes);
        assert_true(rdb_length_read(&reader, &length));
        assert_int_equal(length, FORMS[i].length);
        byte_buffer_deinit(&written);
    }
}

TEST(each_form_of_a_string_is_read_if_it_is_whole)
{
    expect_read(READER_OF("\003abc"), "abc");
    expect_read(READER_OF("\xc0\xff"), "-1");
    expect_read(READER_OF("\xc1\x00\x80"), "-32768");
    expect_read(READER_OF("\xc2\xff\xff\xff\x7f"), "2147483647");
    expect_read(READER_OF("\xc3\x05\x08\x01xy\x80\x01"), "xyxyxyxy"); /* two bytes, then six from two back */
}

TEST(a_string_that_is_too_long_or_points_outside_is_refused)
{
    struct byte_buffer value = {0};
    assert_int_equal(rdb_string_read(READER_OF("\003abc"), 2, &value), RDB_STRING_TOO_LONG);
    assert_int_equal(rdb_string_read(READER_OF("\xc3\x05\x08\x01xy\x80\x02"), 8, &value),
                     RDB_STRING_MALFORMED);
    assert_int_equal(byte_buffer_size(&value), 0);
    byte_buffer_deinit(&value);
}

TEST(the_checksum_is_the_same_in_pieces)
{
    const uint8_t *digits = (const uint8_t *)"123456789";
    for (size_t first = 0; first <= 9; first++) {
        assert_int_equal(rdb_checksum_add(rdb_checksum(digits, first), digits + first, 9 - first),
                         0xe9c6d914c4b8d9caULL);
    }
}
