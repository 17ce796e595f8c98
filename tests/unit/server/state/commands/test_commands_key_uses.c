/* test_commands_key_uses.c: what a node remembers of the uses of keys. */
#include "commands_testing.h"
#include "key_uses.h"
#include "unit_test.h"

enum { MINUTE_MS = 60000, KEYS = 20000 };

static uint32_t tag_of(const struct commands_testing *testing, unsigned number)
{
    return key_uses_tag(testing->map, number % 2,
                        &(struct argument){(const uint8_t *)&(unsigned){number / 2}, 4});
}

COMMANDS_TEST(a_frequency_rises_ever_more_slowly_and_falls_each_minute)
{
    struct key_uses uses = {.now_ms = MINUTE_MS};
    const uint32_t tag = tag_of(*state, 0);
    key_uses_reserve(&uses, 1, 0);
    assert_false(key_uses_get(&uses, tag).is_known);
    key_uses_note(&uses, tag, false);
    assert_int_equal(key_uses_get(&uses, tag).frequency, 5);
    for (int i = 0; i < 1000; i++) {
        key_uses_note(&uses, tag, false);
    }
    const uint8_t frequency = key_uses_get(&uses, tag).frequency;
    assert_in_range(frequency, 14, 26);
    uses.now_ms += 3 * MINUTE_MS;
    assert_int_equal(key_uses_get(&uses, tag).frequency, frequency - 3);
    assert_int_equal(key_uses_get(&uses, tag).idle_ms, 3 * MINUTE_MS);
    uses.now_ms += 300 * MINUTE_MS;
    assert_int_equal(key_uses_get(&uses, tag).frequency, 0);
    key_uses_forget(&uses, tag);
    assert_false(key_uses_get(&uses, tag).is_known);
    key_uses_deinit(&uses);
}

static unsigned count_known(void **state, const struct key_uses *uses, unsigned first, unsigned end)
{
    unsigned count = 0;
    for (unsigned i = first; i < end; i++) {
        count += key_uses_get(uses, tag_of(*state, i)).is_known;
    }
    return count;
}

COMMANDS_TEST(the_table_grows_to_its_limit_and_then_forgets_the_oldest)
{
    struct key_uses roomy = {0}, tight = {0};
    for (unsigned i = 0; i < KEYS; i++) {
        roomy.now_ms = tight.now_ms = 10 * (uint64_t)i;
        key_uses_reserve(&roomy, i, 1 << 20);
        key_uses_reserve(&tight, i, 64 << 10);
        key_uses_note(&roomy, tag_of(*state, i), false);
        key_uses_note(&tight, tag_of(*state, i), false);
    }
    assert_in_range(count_known(state, &roomy, 0, KEYS), KEYS * 97 / 100, KEYS);
    assert_in_range(count_known(state, &tight, 0, 1000), 0, 20);
    assert_in_range(count_known(state, &tight, KEYS - 1000, KEYS), 995, 1000);
    key_uses_deinit(&roomy);
    key_uses_deinit(&tight);
}

COMMANDS_TEST(news_are_few_and_reach_another_node)
{
    struct key_uses reader = {.now_ms = 1000}, other = {.now_ms = 77000};
    const uint32_t tag = tag_of(*state, 0);
    key_uses_reserve(&reader, KEYS, UINT64_MAX);
    key_uses_reserve(&other, KEYS, UINT64_MAX);
    key_uses_set(&reader, tag, (struct key_use){.idle_ms = 500, .frequency = UINT8_MAX});
    for (; reader.now_ms < 4000; reader.now_ms++) {
        key_uses_note(&reader, tag, true);
    }
    assert_int_equal(byte_buffer_size(&reader.news), 3 * KEY_USES_NEWS_BYTES);
    key_uses_take_news(&other, byte_buffer_front(&reader.news), KEY_USES_NEWS_BYTES - 1);
    assert_false(key_uses_get(&other, tag).is_known);
    key_uses_take_news(&other, byte_buffer_front(&reader.news), byte_buffer_size(&reader.news));
    assert_int_equal(key_uses_get(&other, tag).frequency, UINT8_MAX);
    assert_int_equal(key_uses_get(&other, tag).idle_ms, 0);
    for (unsigned i = 0; i < KEYS; i++) {
        key_uses_note(&reader, tag_of(*state, i), true);
    }
    assert_int_equal(byte_buffer_size(&reader.news), KEY_USES_NEWS_MAX * KEY_USES_NEWS_BYTES);
    key_uses_deinit(&reader);
    key_uses_deinit(&other);
}
