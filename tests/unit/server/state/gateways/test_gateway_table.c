/* test_gateway_table.c: the fence, and the limits of what is kept. */
#include "gateway_table.h"
#include "unit_test.h"

#include <stdlib.h>
#include <string.h>

static uint32_t attach(struct gateway_table *table, uint32_t secret, uint32_t generation)
{
    struct gateway_record record = {.generation = generation};
    uint8_t change[1 + sizeof record] = {GATEWAY_ATTACHES};
    memcpy(record.secret_hash, &secret, sizeof secret);
    memcpy(change + 1, &record, sizeof record);
    return gateway_table_change(table, (struct argument){change, sizeof change});
}

static bool admits(const struct gateway_table *table, uint32_t id, uint32_t generation)
{
    return gateway_table_admits(table, &(struct lane_mark){.gateway = id, .generation = generation});
}

TEST(test_an_attach_that_comes_late_does_nothing)
{
    struct gateway_table table = {0};
    gateway_table_init(&table);
    assert_int_equal(attach(&table, 7, 1), 1);
    assert_int_equal(attach(&table, 7, 3), 1);
    assert_int_equal(attach(&table, 7, 2), 0);
    assert_true(admits(&table, 1, 3) && !admits(&table, 1, 2) && !admits(&table, 1, 1));
    gateway_table_check(&table);
    gateway_table_clear(&table);
}

TEST(test_the_longest_idle_gateway_is_forgotten_and_stays_fenced)
{
    struct gateway_table table = {0};
    gateway_table_init(&table);
    for (uint32_t i = 1; i <= 4097; i++) {
        assert_int_equal(attach(&table, i, 1), i);
        gateway_table_keep(&table, &(struct lane_mark){.gateway = 1, .flight = i}, argument_of_text("+OK"));
    }
    assert_true(admits(&table, 1, 1) && admits(&table, 3, 1));
    assert_int_equal(table.replies_count, 1);
    assert_int_equal(attach(&table, 2, 1), 4098);
    assert_false(admits(&table, 2, 1));
    gateway_table_check(&table);
    gateway_table_clear(&table);
}

TEST(test_a_dropped_reply_still_says_that_its_command_ran)
{
    enum { SIZE = GATEWAY_KEPT_BYTES_MAX / 2 };
    struct gateway_table table = {0};
    uint8_t *bytes = calloc(1, SIZE);
    gateway_table_init(&table);
    const uint32_t id = attach(&table, 1, 1);
    for (uint16_t lane = 0; lane < 3; lane++) {
        gateway_table_keep(&table, &(struct lane_mark){.gateway = id, .lane = lane},
                           (struct argument){bytes, SIZE});
    }
    assert_int_equal(table.replies_count, 3);
    FOR_EACH_FLIGHT (flight, gateway_table_find(&table, id)) {
        assert_int_equal(byte_buffer_size(&flight->replies),
                         sizeof(struct kept_reply) + (flight->lane == 0 ? 0 : SIZE));
    }
    gateway_table_check(&table);
    gateway_table_clear(&table);
    free(bytes);
}
