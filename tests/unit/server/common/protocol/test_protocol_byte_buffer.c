/* test_protocol_byte_buffer.c */
#include "byte_buffer.h"
#include "unit_test.h"

#include <malloc.h>
#include <string.h>

TEST(an_empty_buffer_may_be_released_and_used_again)
{
    struct byte_buffer buffer = {0};
    byte_buffer_deinit(&buffer);
    byte_buffer_append(&buffer, "abc", 3);
    byte_buffer_deinit(&buffer);
    assert_int_equal(byte_buffer_size(&buffer), 0);
    byte_buffer_append(&buffer, "d", 1);
    assert_memory_equal(byte_buffer_front(&buffer), "d", 1);
    byte_buffer_deinit(&buffer);
}

TEST(bytes_come_out_as_they_went_in)
{
    struct byte_buffer buffer = {0};
    uint8_t next_in = 0;
    uint8_t next_out = 0;
    size_t inside = 0;
    for (unsigned step = 0; step < 5000; step++) {
        size_t more = step * 7 % 61;
        uint8_t *to = byte_buffer_reserve(&buffer, more + 3);
        for (size_t i = 0; i < more; i++)
            to[i] = next_in++;
        byte_buffer_commit(&buffer, more);
        inside += more;
        assert_int_equal(byte_buffer_size(&buffer), inside);
        size_t less = step * 11 % 67;
        if (less > inside)
            less = inside;
        for (size_t i = 0; i < less; i++)
            assert_int_equal(byte_buffer_front(&buffer)[i], next_out++);
        byte_buffer_consume(&buffer, less);
        inside -= less;
        assert_true(buffer.start <= buffer.end && buffer.end <= buffer.capacity);
    }
    byte_buffer_deinit(&buffer);
}

TEST(memory_stays_in_proportion_to_the_content)
{
    struct byte_buffer buffer = {0};
    char block[100] = {0};
    for (int i = 0; i < 10; i++)
        byte_buffer_append(&buffer, block, sizeof block);
    for (int i = 0; i < 100000; i++) { /* a thousand bytes that move through */
        byte_buffer_append(&buffer, block, sizeof block);
        byte_buffer_consume(&buffer, sizeof block);
    }
    assert_int_equal(byte_buffer_size(&buffer), 1000);
    assert_true(buffer.capacity <= 8192);
    byte_buffer_deinit(&buffer);
}

TEST(trimming_gives_back_only_what_is_empty_and_large)
{
    struct byte_buffer buffer = {0};
    byte_buffer_reserve(&buffer, 10000);
    byte_buffer_append(&buffer, "x", 1);
    byte_buffer_trim(&buffer, 100);
    assert_true(buffer.capacity >= 10000);
    byte_buffer_consume(&buffer, 1);
    byte_buffer_trim(&buffer, buffer.capacity);
    assert_non_null(buffer.bytes);
    byte_buffer_trim(&buffer, 100);
    assert_null(buffer.bytes);
    assert_int_equal(buffer.capacity, 0);
}

TEST(shrinking_moves_the_little_that_is_left)
{
    struct byte_buffer buffer = {0};
    char block[10000] = {0};
    byte_buffer_append(&buffer, block, sizeof block);
    byte_buffer_append(&buffer, "abc", 3);
    byte_buffer_consume(&buffer, 5000);
    byte_buffer_shrink(&buffer, 100);
    assert_true(buffer.capacity > sizeof block); /* much is in use */
    byte_buffer_consume(&buffer, 5000);
    byte_buffer_shrink(&buffer, buffer.capacity);
    assert_true(buffer.capacity > sizeof block);
    byte_buffer_shrink(&buffer, 100);
    assert_true(buffer.capacity < 1000);
    assert_int_equal(byte_buffer_size(&buffer), 3);
    assert_memory_equal(byte_buffer_front(&buffer), "abc", 3);
    byte_buffer_consume(&buffer, 3);
    byte_buffer_shrink(&buffer, 100);
    assert_null(buffer.bytes);
}

/* A node takes large blocks from its heap. Sanitizers have their own, of which nothing is counted here. */
TEST(a_large_buffer_takes_the_place_of_one_that_was_freed)
{
    enum { MIB = 1024 * 1024, COUNT = 8 };
    struct byte_buffer buffers[COUNT] = {0};
    (void)mallopt(M_MMAP_THRESHOLD, 32 * MIB);
    const size_t before = mallinfo2().arena;
    for (int i = 0; i < 3 * COUNT; i++) {
        byte_buffer_deinit(&buffers[i % COUNT]);
        (void)byte_buffer_reserve(&buffers[i % COUNT], 2 * MIB);
    }
    const size_t after = mallinfo2().arena;
    for (int i = 0; i < COUNT; i++) {
        byte_buffer_deinit(&buffers[i]);
    }
    assert_in_range(after, 0, before + (COUNT + 1) * 2 * MIB);
}

TEST(appending_nothing_changes_nothing)
{
    struct byte_buffer buffer = {0};
    byte_buffer_append(&buffer, NULL, 0);
    assert_null(buffer.bytes);
    assert_int_equal(byte_buffer_size(&buffer), 0);
}
