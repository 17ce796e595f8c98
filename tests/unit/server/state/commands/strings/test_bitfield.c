/* test_bitfield.c: bitfield.c against single bits and numbers of 128 bits. */
#include "bitfield.h"
#include "bits.h"
#include "unit_test.h"

#include <stdlib.h>
#include <string.h>

enum { BYTES = 40 };

static uint64_t next_random(uint64_t *state)
{
    *state = *state * UINT64_C(6364136223846793005) + UINT64_C(1442695040888963407);
    return *state >> 33;
}

/* Of any size, and often at one of the ends. */
static int64_t random_number(uint64_t *random)
{
    const uint64_t bits = next_random(random) << 40 ^ next_random(random) << 20 ^ next_random(random);
    const int64_t number = (int64_t)(bits >> next_random(random) % 64);
    static const int64_t ENDS[] = {0, 1, -1, INT64_MAX, INT64_MIN};
    const uint64_t choice = next_random(random) % 40;
    return choice < 5 ? ENDS[choice] : next_random(random) % 2 == 0 ? number : -number;
}

static struct bitfield_type random_type(uint64_t *random)
{
    const bool is_signed = next_random(random) % 2 == 0;
    return (struct bitfield_type){
        .is_signed = is_signed,
        .width = (uint8_t)(1 + next_random(random) % (is_signed ? 64 : 63)),
    };
}

/* The lower bits of a number, as the type sees them. */
static __int128 wrap(struct bitfield_type type, __int128 number)
{
    const __int128 all = (__int128)1 << type.width;
    const __int128 rest = ((number % all) + all) % all;
    return type.is_signed && rest >= all / 2 ? rest - all : rest;
}

TEST(what_was_set_is_read_and_nothing_else_changes)
{
    uint64_t random = 1;
    uint8_t bytes[BYTES] = {0}, before[BYTES];
    for (int round = 0; round < 200000; round++) {
        const struct bitfield_type type = random_type(&random);
        const uint64_t offset = next_random(&random) % (BYTES * 8u - type.width + 1);
        const int64_t number = random_number(&random);
        memcpy(before, bytes, sizeof bytes);
        bitfield_set(type, bytes, offset, number);
        assert_true(bitfield_get(type, bytes, sizeof bytes, offset) == wrap(type, number));
        for (uint64_t i = 0; i < BYTES * 8; i++) {
            const bool is_inside = i >= offset && i < offset + type.width;
            const bool wanted = is_inside ? (uint64_t)number >> (offset + type.width - 1 - i) & 1
                                          : bits_get(before, sizeof before, i);
            assert_int_equal(bits_get(bytes, sizeof bytes, i), wanted);
        }
    }
}

TEST(zeros_are_read_behind_the_end)
{
    const uint8_t byte = 0xff;
    assert_int_equal(bitfield_get((struct bitfield_type){false, 8}, &byte, 1, 4), 0xf0);
    assert_int_equal(bitfield_get((struct bitfield_type){true, 8}, &byte, 1, 4), -16);
    assert_int_equal(bitfield_get((struct bitfield_type){true, 64}, &byte, 1, 8), 0);
    assert_int_equal(bitfield_get((struct bitfield_type){true, 64}, NULL, 0, UINT32_MAX), 0);
}

TEST(sums_that_do_not_fit_become_what_was_asked_for)
{
    uint64_t random = 1;
    for (int round = 0; round < 1000000; round++) {
        const struct bitfield_type type = random_type(&random);
        const __int128 all = (__int128)1 << type.width;
        const __int128 min = type.is_signed ? -all / 2 : 0, max = min + all - 1;
        const int64_t base = (int64_t)wrap(type, random_number(&random));
        const int64_t increment = random_number(&random);
        const __int128 exact = (__int128)base + increment;
        const bool fits = exact >= min && exact <= max;
        int64_t sum;
        assert_true(bitfield_add(type, BITFIELD_WRAP, base, increment, &sum));
        assert_true(sum == wrap(type, exact));
        assert_true(bitfield_add(type, BITFIELD_SAT, base, increment, &sum));
        assert_true(sum == (exact > max ? max : exact < min ? min : exact));
        assert_int_equal(bitfield_add(type, BITFIELD_FAIL, base, increment, &sum), fits);
        assert_true(!fits || sum == exact);
    }
}

TEST(a_number_far_below_counts_as_too_large_as_in_redis)
{
    const struct bitfield_type u8 = {false, 8}, i8 = {true, 8}, i64 = {true, 64};
    int64_t sum;
    assert_true(bitfield_add(u8, BITFIELD_SAT, -1, 0, &sum));
    assert_int_equal(sum, 255);
    assert_true(bitfield_add(i8, BITFIELD_SAT, -1000, 0, &sum));
    assert_int_equal(sum, -128);
    assert_true(bitfield_add(i8, BITFIELD_SAT, INT64_MIN + 128, 0, &sum));
    assert_int_equal(sum, -128);
    assert_true(bitfield_add(i8, BITFIELD_SAT, INT64_MIN + 127, 0, &sum));
    assert_int_equal(sum, 127);
    assert_true(bitfield_add(i64, BITFIELD_FAIL, INT64_MIN, 0, &sum));
    assert_true(sum == INT64_MIN);
}
