/* test_bus_way.c: which ways there are, in which order they are tried, and what becomes of them when the
 * settings change. */
#include "bus_way.h"
#include "unit_test.h"

#include <stdlib.h>
#include <string.h>

static const struct bus_secret new_secret = {.size = 16, .bytes = "0123456789abcdef"};
static const struct bus_secret old_secret = {.size = 17, .bytes = "0123456789abcdefg"};
static const struct bus_secret no_secret = {0};

static char place;
#define SOME_TLS ((struct tls_context *)(void *)&place) /* nothing here looks into it */

static struct bus_ways make(const struct bus_secret *first, const struct bus_secret *second,
                            struct tls_context *tls, bool only_tls)
{
    struct bus_ways ways = {.secrets = {.count = 1, .list = {*first}}, .tls = tls, .only_tls = only_tls};

    if (second != NULL) {
        ways.secrets.list[ways.secrets.count++] = *second;
    }
    return ways;
}

/* All that are tried, when the other side dislikes each for the same fault. */
static void expect_tries(const struct bus_ways *ways, enum bus_way_fault fault, const char *expected)
{
    char tried[BUS_WAYS_MAX + 1] = "";
    size_t count = 0;

    for (uint32_t way = bus_ways_best(ways); way != BUS_WAY_NONE; way = bus_ways_after(ways, way, fault)) {
        bool is_first = bus_secret_is_same(bus_way_secret(ways, way), &ways->secrets.list[0]);

        assert_true(count < BUS_WAYS_MAX);
        tried[count++] = bus_way_is_encrypted(way) ? (is_first ? 'N' : 'O') : (is_first ? 'n' : 'o');
    }
    assert_string_equal(tried, expected);
}

TEST(only_what_may_help_is_tried)
{
    const struct bus_ways simple = make(&new_secret, NULL, NULL, false);
    const struct bus_ways two = make(&new_secret, &old_secret, NULL, false);
    const struct bus_ways both = make(&new_secret, &old_secret, SOME_TLS, false);
    const struct bus_ways only_tls = make(&new_secret, &old_secret, SOME_TLS, true);

    expect_tries(&simple, BUS_WAY_FAULT_SECRET, "n");
    expect_tries(&simple, BUS_WAY_FAULT_TLS, "n");
    expect_tries(&two, BUS_WAY_FAULT_NONE, "n");
    expect_tries(&two, BUS_WAY_FAULT_SECRET, "no");
    expect_tries(&both, BUS_WAY_FAULT_SECRET, "NO");
    expect_tries(&both, BUS_WAY_FAULT_TLS, "Nn");
    expect_tries(&only_tls, BUS_WAY_FAULT_TLS, "N");
    expect_tries(&only_tls, BUS_WAY_FAULT_SECRET, "NO");
}

TEST(a_node_with_a_secret_does_not_trust_a_way_without_one)
{
    const struct bus_ways none = make(&no_secret, NULL, NULL, false);
    const struct bus_ways adding = make(&new_secret, &no_secret, NULL, false);
    const struct bus_ways changing = make(&new_secret, &old_secret, NULL, false);

    assert_true(bus_ways_trust(&none, bus_ways_best(&none)));
    assert_true(bus_ways_trust(&adding, bus_ways_best(&adding)));
    assert_true(bus_ways_trust(&changing, bus_ways_find(&changing, false, &old_secret)));
    assert_false(bus_ways_trust(&adding, bus_ways_find(&adding, false, &no_secret)));
    assert_false(bus_ways_trust(&none, BUS_WAY_NONE));
}

TEST(a_way_keeps_its_meaning_when_the_settings_change)
{
    const struct bus_ways before = make(&old_secret, NULL, NULL, false);
    const struct bus_ways during = make(&new_secret, &old_secret, SOME_TLS, false);
    const struct bus_ways after = make(&new_secret, NULL, SOME_TLS, true);

    uint32_t way = bus_ways_translate(&before, &during, bus_ways_best(&before));

    assert_int_not_equal(way, BUS_WAY_NONE);
    assert_false(bus_way_is_encrypted(way));
    assert_true(bus_secret_is_same(bus_way_secret(&during, way), &old_secret));
    assert_true(way > bus_ways_best(&during));
    assert_int_equal(bus_ways_translate(&during, &after, way), BUS_WAY_NONE);
    assert_int_equal(bus_ways_translate(&during, &after, bus_ways_best(&during)), bus_ways_best(&after));
    assert_int_equal(bus_ways_translate(&during, &before, BUS_WAY_NONE), BUS_WAY_NONE);
}

TEST(no_secret_is_allowed_only_where_the_settings_say_so)
{
    const struct bus_ways open = make(&new_secret, &no_secret, NULL, false);
    const struct bus_ways closed = make(&new_secret, NULL, NULL, false);

    assert_int_not_equal(bus_ways_find(&open, false, &no_secret), BUS_WAY_NONE);
    assert_int_equal(bus_ways_find(&open, true, &no_secret), BUS_WAY_NONE);
    assert_int_equal(bus_ways_find(&closed, false, &no_secret), BUS_WAY_NONE);
}
