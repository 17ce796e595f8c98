/* test_scripts_heap.c: an interpreter's memory: its blocks, its limit, and the way back. */
#include "script_heap.h"
#include "unit_test.h"

#include <stdbool.h>
#include <stdlib.h>
#include <string.h>

enum { HEAP_BYTES = 4 * 1024 * 1024, BLOCKS_COUNT = 500 };

struct block {
    uint8_t *bytes;
    size_t size;
    uint8_t mark; /* in each byte */
};

static uint32_t draw(uint32_t *state, uint32_t below)
{
    *state = *state * 1664525 + 1013904223;
    return (uint32_t)((uint64_t)*state * below >> 32);
}

static void expect_mark(const struct block *block, size_t size)
{
    for (size_t i = 0; i < size; i++) {
        assert_int_equal(block->bytes[i], block->mark);
    }
}

static void change_block(struct script_heap *heap, struct block *block, uint32_t *state)
{
    static const uint32_t SIZES[] = {16, 100, 1100, 5000, 200000};
    size_t size = draw(state, 4) == 0 ? 0 : 1 + draw(state, SIZES[draw(state, 5)]);
    size_t kept = size < block->size ? size : block->size;
    expect_mark(block, block->size);
    uint8_t *bytes = script_heap_resize(heap, block->bytes, block->size, size);
    if (bytes == NULL && size > 0) {
        assert_true(size > block->size); /* what shrinks always succeeds */
        expect_mark(block, block->size);
        return;
    }
    *block = (struct block){.bytes = bytes, .size = size, .mark = block->mark};
    expect_mark(block, kept);
    block->mark = (uint8_t)draw(state, 256);
    if (size > 0) {
        memset(bytes, block->mark, size);
    }
}

static void expect_sum(const struct script_heap *heap, const struct block *blocks)
{
    size_t sum = 0;
    for (int i = 0; i < BLOCKS_COUNT; i++) {
        sum += blocks[i].size;
    }
    assert_int_equal(heap->state.bytes, sum);
    assert_true(sum <= HEAP_BYTES);
}

TEST(blocks_keep_their_bytes)
{
    struct script_heap heap;
    static struct block blocks[BLOCKS_COUNT], saved[BLOCKS_COUNT];
    uint32_t random = 3;
    script_heap_init(&heap, HEAP_BYTES);
    struct byte_buffer image = {0};
    heap.is_for_image = true;
    for (int i = 0; i < BLOCKS_COUNT; i++) {
        blocks[i].size = 1 + draw(&random, 1500);
        blocks[i].bytes = script_heap_resize(&heap, NULL, 0, blocks[i].size);
        blocks[i].mark = (uint8_t)i;
        assert_non_null(blocks[i].bytes);
        memset(blocks[i].bytes, blocks[i].mark, blocks[i].size);
    }
    memcpy(saved, blocks, sizeof saved);
    assert_true(script_heap_save(&heap, &image));
    heap.is_for_image = false;
    for (int run = 0; run < 20; run++) {
        for (int i = 0; i < 5000; i++) {
            change_block(&heap, &blocks[draw(&random, BLOCKS_COUNT)], &random);
        }
        expect_sum(&heap, blocks);
        script_heap_release(&heap);
        script_heap_restore(&heap, byte_buffer_front(&image));
        memcpy(blocks, saved, sizeof saved);
        for (int i = 0; i < BLOCKS_COUNT; i++) {
            expect_mark(&blocks[i], blocks[i].size);
        }
        expect_sum(&heap, blocks);
    }
    byte_buffer_deinit(&image);
    script_heap_deinit(&heap);
}

TEST(the_limit_is_exact)
{
    struct script_heap heap;
    script_heap_init(&heap, HEAP_BYTES);
    struct byte_buffer image = {0};
    assert_true(script_heap_save(&heap, &image));
    void *most = script_heap_resize(&heap, NULL, 0, HEAP_BYTES - 100);
    assert_non_null(most);
    assert_null(script_heap_resize(&heap, NULL, 0, 101));
    void *rest = script_heap_resize(&heap, NULL, 0, 100);
    assert_non_null(rest);
    assert_null(script_heap_resize(&heap, rest, 100, 101));
    assert_null(script_heap_resize(&heap, most, HEAP_BYTES - 100, 0));
    assert_non_null(script_heap_resize(&heap, rest, 100, HEAP_BYTES));
    assert_false(script_heap_save(&heap, &image));
    script_heap_release(&heap);
    script_heap_restore(&heap, byte_buffer_front(&image));
    assert_int_equal(heap.state.bytes, 0);
    byte_buffer_deinit(&image);
    script_heap_deinit(&heap);
}
