/* test_session_draws.c: random draws differ from each other although the clock and the set are the same, and
 * a script is told what its entry will do. */
#include "command.h"
#include "replica_cluster.h"
#include "unit_test.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { NEWEST = COMMAND_RULES_VERSION };
enum { DRAWS = 100, BY_CHANCE_MIN = 22, MEMBERS = 30, IN_LEAF_MAX = 6 }; /* chance leaves one member out */

/* They are so long that the set is a tree. There a member that is put back stays in its leaf. */
#define TAIL                "................................................................................"
#define ALL_MEMBERS         "for i = 10, 39 do redis.call('SADD', 's', 'm' .. i .. '" TAIL "') end "
#define FILL                "EVAL \"" ALL_MEMBERS "return 1\" 0"
#define PUT_BACK            "local m = redis.call('SPOP', 's') redis.call('SADD', 's', m) "
#define DRAW_OFTEN          "local t = {} for i = 1, 100 do " PUT_BACK "t[i] = m end return t"
#define FIVE(a, b, c, d, e) " m" #a TAIL " m" #b TAIL " m" #c TAIL " m" #d TAIL " m" #e TAIL
#define SADD_ALL                                                                                             \
    "SADD s" FIVE(10, 11, 12, 13, 14) FIVE(15, 16, 17, 18, 19) FIVE(20, 21, 22, 23, 24)                      \
        FIVE(25, 26, 27, 28, 29) FIVE(30, 31, 32, 33, 34) FIVE(35, 36, 37, 38, 39)

static int count_different(const char *replies)
{
    int count = 0;
    uint64_t seen = 0;
    for (; (replies = strstr(replies, "\nm")) != NULL; replies++, count++) {
        seen |= UINT64_C(1) << strtol(replies + 2, NULL, 10);
    }
    assert_int_equal(count, DRAWS);
    return __builtin_popcountll(seen);
}

struct way {
    const char *first[3], *often[3], *last;
    bool waits; /* each command has an entry of its own, all in one millisecond */
};

static void try_way(struct cluster_node *node, const struct way *way)
{
    struct cluster_client *client = cluster_connect(node, CLUSTER_PLAIN_LISTENER);
    cluster_send_lines(client, way->first);
    for (int i = 0; i < DRAWS; i++) {
        cluster_send_lines(client, way->often);
        if (way->waits) {
            cluster_settle(node->cluster);
        }
    }
    cluster_send(client, way->last);
    cluster_run(node->cluster, 1000);
    assert_in_range(count_different(cluster_received(client)), BY_CHANCE_MIN, MEMBERS);
    cluster_disconnect(client);
    cluster_tell_leader(node->cluster, "DEL token", ":");
}

TEST(test_a_member_that_is_put_back_is_not_drawn_more_often)
{
    static const struct way WAYS[] = {
        {.last = "EVAL \"" DRAW_OFTEN "\" 0"},
        {.last = "ONCE token 60 EVAL \"" DRAW_OFTEN "\" 0"},
        {.often = {"SPOP s", SADD_ALL}, .last = "PING"},
        {.often = {"SPOP s", SADD_ALL}, .last = "PING", .waits = true},
        {.often = {"EVAL \"" PUT_BACK "return m\" 0"}, .last = "PING"},
        {.often = {"EVAL \"" PUT_BACK "return m\" 0"}, .last = "PING", .waits = true},
        {.first = {"MULTI"}, .often = {"SPOP s 1", SADD_ALL}, .last = "EXEC"},
        {.first = {"MULTI"}, .often = {"SPOP s", FILL}, .last = "EXEC"},
        {.first = {"MULTI", "ONCE token 60"}, .often = {"SRANDMEMBER s"}, .last = "EXEC"},
        {.first = {"MULTI"}, .often = {"SRANDMEMBER s", "INCR n"}, .last = "EXEC"},
    };
    for (uint32_t nodes = 1; nodes <= 3; nodes += 2) {
        struct cluster *cluster = cluster_create_led(nodes, 40);
        cluster->delay_ms_min = cluster->delay_ms_max = cluster->disk_ms_max = 0;
        cluster_tell_leader(cluster, FILL, ":1");
        for (size_t i = 0; i < sizeof WAYS / sizeof WAYS[0]; i++) {
            try_way(nodes == 1 ? cluster_find_leader(cluster) : cluster_follower(cluster, 0), &WAYS[i]);
        }
        cluster_assert_equal(cluster);
        cluster_destroy(cluster);
    }
}

#define POP_AND_NOTE "redis.call('SADD', 'taken', (redis.call('SPOP', 's')))"

/* What scripts were told and what is left of the set are all members, and none is in both. */
static void expect_each_member_once(struct cluster *cluster, const char *taken)
{
    cluster_assert_equal(cluster);
    cluster_tell_leader(cluster, "SCARD taken", taken);
    cluster_tell_leader(cluster, "SINTERCARD 2 s taken", ":0\r");
    cluster_tell_leader(cluster, "SUNIONSTORE all s taken", ":30\r");
}

TEST(test_scripts_that_share_an_entry_are_told_what_it_takes)
{
    static const char *const LINES[] = {
        "EVAL \"" POP_AND_NOTE "\" 0",
        "EVAL \"redis.call('SRANDMEMBER', 's') redis.pcall('SPOP', 's', -1) " POP_AND_NOTE
        " error('late')\" 0",
        "MULTI",
        "SPOP other",
        "SRANDMEMBER s",
        "EVAL \"" POP_AND_NOTE "\" 0",
        "EXEC",
        "MULTI",
        "ONCE token 60",
        "SRANDMEMBER s",
        "EVAL \"" POP_AND_NOTE "\" 0",
        "EXEC",
        NULL,
    };
    struct cluster *cluster = cluster_create_led(3, 41);
    cluster_tell_leader(cluster, FILL, ":1");
    cluster_tell_leader(cluster, "COPY s other", ":1");
    for (uint64_t id = 1; id <= 6; id++) {
        cluster_send_lines(cluster_connect(cluster_node(cluster, id % 3 + 1), CLUSTER_PLAIN_LISTENER), LINES);
    }
    cluster_run(cluster, 2000);
    expect_each_member_once(cluster, ":19\r");
    cluster_destroy(cluster);
}

/* The entry of the first script leaves while the second one has paused. */
TEST(test_a_long_script_is_told_what_its_entry_takes_although_another_one_comes_before)
{
    struct cluster *cluster = cluster_create_led(3, 44);
    struct cluster_node *leader = cluster_find_leader(cluster);
    cluster_tell_leader(cluster, FILL, ":1");
    const uint64_t index = cluster_last_index(leader);
    leader->clock_step_ns = 20 * 1000;
    cluster_send_lines(cluster_connect(leader, CLUSTER_PLAIN_LISTENER),
                       (const char *const[]){
                           "EVAL \"" POP_AND_NOTE "\" 0",
                           "EVAL \"for i = 1, 14 do for k = 1, 30000 do end " POP_AND_NOTE " end\" 0", NULL});
    cluster_run(cluster, 1000);
    assert_int_equal(cluster_last_index(leader), index + 2);
    expect_each_member_once(cluster, ":15\r");
    cluster_destroy(cluster);
}

static void restart(struct cluster_node *node, uint32_t rules)
{
    cluster_crash(node);
    node->cluster->defaults.rules_version_max = rules;
    assert_true(cluster_start_node(node));
    (void)cluster_await_leader(node->cluster);
    cluster_run(node->cluster, 1000);
}

/* It goes by these rules. So many of its members know the newest. */
static struct cluster *create_upgraded(uint32_t rules, uint64_t upgraded)
{
    struct cluster *cluster = cluster_create(3, 42);
    cluster->defaults.rules_version_max = rules;
    cluster_start_all(cluster);
    (void)cluster_await_leader(cluster);
    cluster_run(cluster, 1000);
    cluster_tell_leader(cluster, "SET a 1", "+OK");
    for (uint64_t id = 1; id <= upgraded; id++) {
        restart(cluster_node(cluster, id), NEWEST);
    }
    return cluster;
}

static int drawn_by_script(struct cluster *cluster)
{
    return count_different(
        cluster_ask(cluster_await_leader(cluster), "EVAL \"" ALL_MEMBERS DRAW_OFTEN "\" 0"));
}

TEST(test_the_script_that_brings_the_first_set_draws_as_its_entry_does)
{
    struct cluster *cluster = create_upgraded(COMMAND_RULES_VERSION_MIN, 3);
    cluster_tell_leader(cluster, "EVAL \"" ALL_MEMBERS "for i = 1, 15 do " POP_AND_NOTE " end return 1\" 0",
                        ":1");
    expect_each_member_once(cluster, ":15\r");
    cluster_destroy(cluster);
    cluster = cluster_create_led(1, 43);
    assert_in_range(drawn_by_script(cluster), BY_CHANCE_MIN, MEMBERS);
    cluster_destroy(cluster);
}

#define ADD_AND_TRIM                                                                                         \
    "EVAL \"for i = 1, 9 do redis.call('XADD', 'x', '*', 'f', string.rep('v', 5000)) end "                   \
    "return redis.call('XTRIM', 'x', 'MAXLEN', '~', 2)\" 0"

TEST(test_a_script_that_has_drawn_trims_as_its_entry_does)
{
    struct cluster *cluster = create_upgraded(NEWEST, 0);
    struct cluster_client *client = cluster_connect(cluster_find_leader(cluster), CLUSTER_PLAIN_LISTENER);
    static const char SCRIPT[] = ADD_AND_TRIM;
    static const char *const LINES[] = {"MULTI", "SADD s m", "SPOP s", SCRIPT, "XLEN x", "EXEC", NULL};
    cluster_send_lines(client, LINES);
    cluster_run(cluster, 100);
    assert_non_null(strstr(cluster_received(client), ":7\r\n:2\r\n"));
    cluster_destroy(cluster);
}
