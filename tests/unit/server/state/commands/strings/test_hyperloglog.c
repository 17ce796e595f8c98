/* test_hyperloglog.c: hyperloglog.c against registers in an array, and against values and estimates that
 * redis-server 7.0.15 made. */
#include "hyperloglog.h"
#include "unit_test.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static uint64_t next_random(uint64_t *state)
{
    *state = *state * UINT64_C(6364136223846793005) + UINT64_C(1442695040888963407);
    return *state >> 33;
}

static uint64_t fnv_hash(const uint8_t *bytes, size_t size)
{
    uint64_t hash = UINT64_C(0xcbf29ce484222325);
    for (size_t i = 0; i < size; i++) {
        hash = (hash ^ bytes[i]) * UINT64_C(0x100000001b3);
    }
    return hash;
}

/* In both ways: of the value, and of its registers. */
static uint64_t count(const struct hyperloglog *sketch)
{
    uint8_t registers[HYPERLOGLOG_REGISTERS] = {0};
    struct hyperloglog copy = *sketch;
    uint64_t estimate;
    hyperloglog_forget_estimate(&copy);
    assert_true(hyperloglog_count(copy.bytes, copy.size, &estimate));
    assert_true(hyperloglog_collect(registers, copy.bytes, copy.size));
    assert_int_equal(estimate, hyperloglog_count_registers(registers));
    return estimate;
}

TEST(values_and_estimates_are_those_of_redis)
{
    /* After PFADD key 0 1 2 ... in this order. */
    static const struct {
        uint32_t elements;
        size_t size;
        uint64_t hash, estimate;
    } cases[] = {
        {0, 18, UINT64_C(0x524bc36d036c0579), 0},
        {1, 21, UINT64_C(0x09b3a6ffa7c56d77), 1},
        {10, 48, UINT64_C(0x9d80bd346ef07c36), 10},
        {100, 287, UINT64_C(0xf1f9664fb7b774bc), 100},
        {1000, 1923, UINT64_C(0x6331df2d5fdcbe26), 1001},
        {1500, 2766, UINT64_C(0x59847b7ce6074cc2), 1512},
        {2000, 12304, UINT64_C(0xfd9e0fbad28050f4), 2007},
        {10000, 12304, UINT64_C(0xbbbc3c7c9222bf34), 9987},
        {100000, 12304, UINT64_C(0x6ec04028d59d8fa6), 99565},
        {1000000, 12304, UINT64_C(0x026db1e5621b451b), 1009972},
    };
    struct hyperloglog sketch;
    uint32_t added = 0;
    hyperloglog_create(&sketch);
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        for (; added < cases[i].elements; added++) {
            char element[16];
            const int size = snprintf(element, sizeof element, "%u", added);
            (void)hyperloglog_add(&sketch, (const uint8_t *)element, (size_t)size);
        }
        hyperloglog_forget_estimate(&sketch);
        assert_int_equal(sketch.size, cases[i].size);
        assert_true(fnv_hash(sketch.bytes, sketch.size) == cases[i].hash);
        assert_int_equal(count(&sketch), cases[i].estimate);
    }
}

TEST(elements_of_every_length_are_hashed_as_in_redis)
{
    static const char WANTED[] = "HYLL\x01\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x80"
                                 "B\xce\x80"
                                 "BN\x80@F\x80"
                                 "E_\x8c@\x84\x80"
                                 "C>\x8c"
                                 "B\x1f\x80"
                                 "EQ\x84\x0f\x88,\x84@\xef\x84"
                                 "C\xc3\x80&\x80H\xa4\x80@\xa9\x80@\x90\x80@\xdb\x90"
                                 "E]\x9c"
                                 "B\xbe\x80"
                                 "A\xc4\x80@\x93\x8c"
                                 "AL\x84"
                                 "A&\x80"
                                 "B~\x84"
                                 "A\xd8\x80@\x98\x84"
                                 "Ce\x80"
                                 "D\xd4";
    struct hyperloglog sketch;
    hyperloglog_create(&sketch);
    for (size_t size = 0; size <= 26; size++) {
        assert_true(hyperloglog_add(&sketch, (const uint8_t *)"abcdefghijklmnopqrstuvwxyz", size));
    }
    hyperloglog_forget_estimate(&sketch);
    assert_int_equal(sketch.size, sizeof WANTED - 1);
    assert_memory_equal(sketch.bytes, WANTED, sketch.size);
}

/* Registers of any height, in any order, with many neighbours that are equal. */
static void raise_some(uint64_t *random, uint8_t registers[HYPERLOGLOG_REGISTERS], uint32_t registers_count,
                       uint8_t highest)
{
    memset(registers, 0, HYPERLOGLOG_REGISTERS);
    while (registers_count > 0) {
        const uint32_t first = (uint32_t)(next_random(random) % HYPERLOGLOG_REGISTERS);
        const uint8_t number = (uint8_t)(1 + next_random(random) % highest);
        for (uint32_t i = first; i < HYPERLOGLOG_REGISTERS && registers_count > 0; i++) {
            registers[i] = number;
            registers_count--;
            if (next_random(random) % 4 == 0) {
                break;
            }
        }
    }
}

TEST(registers_are_raised_like_an_array)
{
    uint64_t random = 1;
    for (int round = 0; round < 300; round++) {
        struct hyperloglog sketch;
        uint8_t model[HYPERLOGLOG_REGISTERS] = {0};
        hyperloglog_create(&sketch);
        if (round % 10 == 0) {
            hyperloglog_make_dense(&sketch);
        }
        for (int step = 0; step < 12; step++) {
            uint8_t more[HYPERLOGLOG_REGISTERS], found[HYPERLOGLOG_REGISTERS] = {0};
            raise_some(&random, more, (uint32_t)(next_random(&random) % 400), round % 7 == 0 ? 51 : 5);
            hyperloglog_raise(&sketch, more);
            for (uint32_t i = 0; i < HYPERLOGLOG_REGISTERS; i++) {
                model[i] = model[i] > more[i] ? model[i] : more[i];
            }
            assert_true(hyperloglog_has_head(sketch.bytes, sketch.size));
            assert_true(hyperloglog_collect(found, sketch.bytes, sketch.size));
            assert_memory_equal(found, model, sizeof model);
            struct hyperloglog copy;
            assert_true(hyperloglog_open(&copy, sketch.bytes, sketch.size));
            assert_int_equal(copy.size, sketch.size);
            assert_memory_equal(copy.bytes, sketch.bytes, sketch.size);
            hyperloglog_make_dense(&copy);
            assert_int_equal(copy.size, HYPERLOGLOG_DENSE_BYTES);
            assert_int_equal(count(&copy), count(&sketch));
        }
    }
}

/* What an ascending order saves is only time. */
TEST(the_order_of_raising_changes_no_register)
{
    uint64_t random = 5;
    for (int round = 0; round < 20; round++) {
        struct hyperloglog ascending, single;
        uint8_t registers[HYPERLOGLOG_REGISTERS];
        hyperloglog_create(&ascending);
        hyperloglog_create(&single);
        for (int step = 0; step < 3; step++) {
            raise_some(&random, registers, 500, 3);
            hyperloglog_raise(&ascending, registers);
            for (uint32_t i = 0; i < HYPERLOGLOG_REGISTERS; i++) {
                uint8_t one[HYPERLOGLOG_REGISTERS] = {0};
                if (registers[i] > 0) {
                    one[i] = registers[i];
                    single.from_register = HYPERLOGLOG_REGISTERS; /* each search begins anew */
                    hyperloglog_raise(&single, one);
                }
            }
            assert_int_equal(ascending.size, single.size);
            assert_memory_equal(ascending.bytes, single.bytes, single.size);
        }
    }
}

TEST(a_longer_sparse_value_becomes_dense)
{
    /* Of a Redis with a higher hll-sparse-max-bytes: runs of 1 and 2 in turn. */
    uint8_t bytes[HYPERLOGLOG_HEAD_BYTES + HYPERLOGLOG_REGISTERS] = "HYLL\x01";
    uint8_t wanted[HYPERLOGLOG_REGISTERS], found[HYPERLOGLOG_REGISTERS] = {0};
    struct hyperloglog sketch;
    for (size_t i = 0; i < HYPERLOGLOG_REGISTERS; i++) {
        wanted[i] = (uint8_t)(1 + i % 2);
        bytes[HYPERLOGLOG_HEAD_BYTES + i] = (uint8_t)(0x80 | (wanted[i] - 1) << 2);
    }
    assert_true(hyperloglog_open(&sketch, bytes, sizeof bytes));
    assert_true(hyperloglog_is_dense(sketch.bytes));
    assert_true(hyperloglog_collect(found, sketch.bytes, sketch.size));
    assert_memory_equal(found, wanted, sizeof wanted);
}

TEST(damage_is_found_or_does_no_harm)
{
    uint64_t random = 3;
    int damaged = 0;
    for (int round = 0; round < 5000; round++) {
        struct hyperloglog sketch, copy;
        uint8_t registers[HYPERLOGLOG_REGISTERS];
        hyperloglog_create(&sketch);
        raise_some(&random, registers, (uint32_t)(next_random(&random) % 50), 30);
        hyperloglog_raise(&sketch, registers);
        size_t size = sketch.size - (next_random(&random) % 4 == 0 ? next_random(&random) % 4 : 0);
        uint8_t *bytes = malloc(size);
        assert_non_null(bytes);
        memcpy(bytes, sketch.bytes, size);
        for (uint64_t flips = next_random(&random) % 3; flips > 0; flips--) {
            bytes[next_random(&random) % size] ^= (uint8_t)(1 << next_random(&random) % 8);
        }
        memset(registers, 0, sizeof registers);
        uint64_t estimate;
        if (!hyperloglog_has_head(bytes, size) || !hyperloglog_open(&copy, bytes, size)) {
            damaged++;
        } else {
            assert_true(hyperloglog_collect(registers, bytes, size));
            assert_true(hyperloglog_count(bytes, size, &estimate));
            (void)hyperloglog_add(&copy, (const uint8_t *)&random, sizeof random);
        }
        free(bytes);
    }
    assert_true(damaged > 200);
}

TEST(only_values_of_its_kind_have_its_head)
{
    uint8_t dense[HYPERLOGLOG_DENSE_BYTES + 1] = "HYLL";
    assert_true(hyperloglog_has_head(dense, HYPERLOGLOG_DENSE_BYTES));
    assert_false(hyperloglog_has_head(dense, HYPERLOGLOG_DENSE_BYTES - 1));
    assert_false(hyperloglog_has_head(dense, HYPERLOGLOG_DENSE_BYTES + 1));
    assert_false(hyperloglog_has_head(NULL, 0));
    assert_false(hyperloglog_has_head((const uint8_t *)"HYLL\x01", 5));
    dense[4] = 2;
    assert_false(hyperloglog_has_head(dense, HYPERLOGLOG_DENSE_BYTES));
    dense[4] = 0;
    dense[0] = 'h';
    assert_false(hyperloglog_has_head(dense, HYPERLOGLOG_DENSE_BYTES));
}

TEST(an_estimate_holds_until_a_change)
{
    struct hyperloglog sketch;
    uint64_t estimate;
    hyperloglog_create(&sketch);
    memcpy(sketch.bytes + 8, "\x01\x02\x00\x00\x00\x00\x00\x00", 8);
    assert_true(hyperloglog_count(sketch.bytes, sketch.size, &estimate));
    assert_int_equal(estimate, 513);
    hyperloglog_forget_estimate(&sketch);
    assert_true(hyperloglog_count(sketch.bytes, sketch.size, &estimate));
    assert_int_equal(estimate, 0);
}

TEST(estimates_of_full_registers_are_finite)
{
    uint8_t registers[HYPERLOGLOG_REGISTERS];
    uint64_t before = 0;
    for (int number = 0; number <= 51; number++) {
        memset(registers, number, sizeof registers);
        const uint64_t estimate = hyperloglog_count_registers(registers);
        assert_true(estimate >= before && estimate <= INT64_MAX);
        before = estimate;
    }
}
