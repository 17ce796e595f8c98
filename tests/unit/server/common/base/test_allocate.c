/* test_allocate.c: zeroed memory, copies and growing arrays. */
#include "allocate.h"
#include "unit_test.h"

#include <stdlib.h>

TEST(zeroed_memory_is_zero)
{
    uint64_t *items = allocate_zeroed(100, sizeof *items);
    for (size_t i = 0; i < 100; i++) {
        assert_int_equal(items[i], 0);
    }
    free(items);
    free(allocate_zeroed(0, sizeof *items));
}

TEST(a_copy_ends_with_a_zero_byte)
{
    char *copy = allocate_copy("a\0bc", 3), *empty = allocate_copy(NULL, 0);
    assert_memory_equal(copy, "a\0b", 4);
    assert_string_equal(empty, "");
    free(copy);
    free(empty);
}

TEST(reserving_keeps_items_and_doubles)
{
    uint32_t *items = NULL;
    uint32_t capacity = 0, moves = 0;
    for (uint32_t i = 0; i < 1000; i++) {
        const uint32_t before = capacity;
        items = allocate_reserve(items, &capacity, i + 1, sizeof *items);
        moves += capacity != before;
        assert_true(capacity > i);
        items[i] = i;
    }
    for (uint32_t i = 0; i < 1000; i++) {
        assert_int_equal(items[i], i);
    }
    assert_true(moves <= 10);
    free(items);
}
