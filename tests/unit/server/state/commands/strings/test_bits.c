/* test_bits.c: bits.c against an array with a place for each bit. */
#include "bits.h"
#include "unit_test.h"

#include <stdlib.h>
#include <string.h>

enum { BYTES_MAX = 300, BITS_MAX = BYTES_MAX * 8 };

static uint64_t next_random(uint64_t *state)
{
    *state = *state * UINT64_C(6364136223846793005) + UINT64_C(1442695040888963407);
    return *state >> 33;
}

/* Bytes with long runs, as bitmaps often have them. The copy has its exact size, so that a sanitizer sees
 * every look beyond the end. */
static uint8_t *random_bytes(uint64_t *random, size_t size, bool model[BITS_MAX])
{
    uint8_t *bytes = malloc(size + 1);
    uint8_t run = 0;
    assert_non_null(bytes);
    for (size_t i = 0; i < size; i++) {
        const uint64_t choice = next_random(random) % 40;
        run = choice == 0 ? 0 : choice == 1 ? 0xff : run;
        bytes[i] = choice == 2 ? (uint8_t)next_random(random) : run;
    }
    for (size_t i = 0; i < size * 8; i++) {
        model[i] = (bytes[i / 8] & 0x80 >> i % 8) != 0;
    }
    return realloc(bytes, size);
}

TEST(bits_are_numbered_from_the_highest)
{
    uint8_t bytes[2] = {0x80, 0x01};
    assert_true(bits_get(bytes, 2, 0));
    assert_false(bits_get(bytes, 2, 1));
    assert_true(bits_get(bytes, 2, 15));
    assert_false(bits_get(bytes, 2, 16));
    assert_false(bits_get(bytes, 2, UINT64_MAX));
    assert_false(bits_get(NULL, 0, 0));
    bits_set(bytes, 9, true);
    bits_set(bytes, 15, false);
    assert_int_equal(bytes[1], 0x40);
}

TEST(ranges_are_counted_and_searched_like_an_array)
{
    uint64_t random = 1;
    for (int round = 0; round < 20000; round++) {
        bool model[BITS_MAX];
        const size_t size = 1 + next_random(&random) % (round % 10 == 0 ? BYTES_MAX : 30);
        uint8_t *bytes = random_bytes(&random, size, model);
        const uint64_t first = next_random(&random) % (size * 8);
        const uint64_t last = first + next_random(&random) % (size * 8 - first);
        uint64_t count = 0, found[2] = {BITS_NOT_FOUND, BITS_NOT_FOUND};
        for (uint64_t i = last + 1; i-- > first;) {
            count += model[i] ? 1 : 0;
            found[model[i]] = i;
        }
        assert_int_equal(bits_count(bytes, first, last), count);
        assert_true(bits_find(bytes, first, last, false) == found[0]);
        assert_true(bits_find(bytes, first, last, true) == found[1]);
        free(bytes);
    }
}

TEST(all_ones_are_counted)
{
    enum { SIZE = 8 << 20 };
    uint8_t *bytes = malloc(SIZE);
    assert_non_null(bytes);
    memset(bytes, 0xff, SIZE);
    assert_int_equal(bits_count(bytes, 0, SIZE * UINT64_C(8) - 1), SIZE * UINT64_C(8));
    assert_int_equal(bits_count(bytes, 3, SIZE * UINT64_C(8) - 6), SIZE * UINT64_C(8) - 8);
    assert_true(bits_find(bytes, 1, SIZE * UINT64_C(8) - 1, false) == BITS_NOT_FOUND);
    free(bytes);
}

TEST(operations_go_bit_by_bit)
{
    uint64_t random = 2;
    for (int round = 0; round < 3000; round++) {
        bool models[2][BITS_MAX];
        const size_t size = next_random(&random) % 100;
        uint8_t *to = random_bytes(&random, size, models[0]);
        uint8_t *from = random_bytes(&random, size, models[1]);
        const enum bits_operation operation = (enum bits_operation)(round % 3);
        bits_combine(operation, to, from, size);
        bits_invert(from, size);
        for (size_t i = 0; i < size * 8; i++) {
            const bool a = models[0][i], b = models[1][i];
            const bool results[] = {[BITS_AND] = a && b, [BITS_OR] = a || b, [BITS_XOR] = a != b};
            assert_int_equal(bits_get(to, size, i), results[operation]);
            assert_int_equal(bits_get(from, size, i), !b);
        }
        free(to);
        free(from);
    }
}
