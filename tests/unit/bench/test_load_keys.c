/* test_load_keys.c: the benchmark asks for keys as it says it does. */
#include "load_keys.h"
#include "unit_test.h"

#include <math.h>
#include <string.h>

enum { KEYS = 1000, DRAWS = 400000 };
static uint64_t counts[KEYS + 1];

static void draw(enum load_distribution distribution, double exponent)
{
    struct load_keys keys;
    struct load_random random;
    memset(counts, 0, sizeof counts);
    load_random_init(&random, 1);
    load_keys_init(&keys, distribution, KEYS, exponent);
    for (int i = 0; i < DRAWS; i++) {
        uint64_t key = load_keys_next(&keys, &random);
        assert_true(key < KEYS);
        counts[key]++;
    }
}

TEST(uniform_keys_are_asked_for_equally_often)
{
    draw(LOAD_UNIFORM, 0.99);
    for (int key = 0; key < KEYS; key++) {
        assert_true(fabs((double)counts[key] - DRAWS / KEYS) < 6 * sqrt(DRAWS / KEYS));
    }
}

TEST(sequential_keys_come_one_after_the_other)
{
    draw(LOAD_SEQUENTIAL, 0.99);
    for (int key = 0; key < KEYS; key++) {
        assert_int_equal(counts[key], DRAWS / KEYS);
    }
}

/* Each rank's share is 1 / rank^exponent over the sum of all. */
TEST(zipfian_ranks_come_as_often_as_the_law_says)
{
    const double exponents[] = {0.5, 0.99, 1.5};
    for (size_t e = 0; e < sizeof exponents / sizeof exponents[0]; e++) {
        struct load_keys keys;
        struct load_random random;
        double sum = 0;
        memset(counts, 0, sizeof counts);
        load_random_init(&random, 7);
        load_keys_init(&keys, LOAD_ZIPFIAN, KEYS, exponents[e]);
        for (int i = 0; i < DRAWS; i++) {
            uint64_t rank = load_keys_zipfian_rank(&keys, &random);
            assert_true(rank >= 1 && rank <= KEYS);
            counts[rank]++;
        }
        for (int rank = 1; rank <= KEYS; rank++) {
            sum += pow(rank, -exponents[e]);
        }
        for (int rank = 1; rank <= KEYS; rank++) {
            double expected = (double)DRAWS * pow(rank, -exponents[e]) / sum;
            assert_true(fabs((double)counts[rank] - expected) < 6 * sqrt(expected) + 1);
        }
    }
}

TEST(popular_keys_lie_scattered_and_each_rank_has_a_key_of_its_own)
{
    int asked_for = 0;
    int popular_at_the_front = 0;
    draw(LOAD_ZIPFIAN, 0.5);
    for (int key = 0; key < KEYS; key++) {
        asked_for += counts[key] > 0;
        popular_at_the_front += key < KEYS / 10 && counts[key] > 3 * DRAWS / KEYS;
    }
    assert_int_equal(asked_for, KEYS);
    assert_true(popular_at_the_front < 10);
}

TEST(the_first_tenth_of_the_keys_is_hot)
{
    draw(LOAD_HOT, 0.99);
    const double others = (double)DRAWS / 10.0 / (double)KEYS,
                 hot = others + (double)DRAWS * 0.9 / ((double)KEYS / 10.0);
    for (int key = 0; key < KEYS; key++) {
        const double expected = key < KEYS / 10 ? hot : others;
        assert_true(fabs((double)counts[key] - expected) < 6 * sqrt(expected));
    }
}

TEST(one_key_is_a_space_too)
{
    struct load_keys keys;
    struct load_random random;
    load_random_init(&random, 0);
    load_keys_init(&keys, LOAD_ZIPFIAN, 1, 0.99);
    assert_int_equal(load_keys_next(&keys, &random), 0);
    load_keys_init(&keys, LOAD_HOT, 1, 0.99);
    assert_int_equal(load_keys_next(&keys, &random), 0);
}
