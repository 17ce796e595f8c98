/* test_members_way_back.c: rules that only add things come into force with the first entry that needs them,
 * and nothing that needs them gets into the log without saying so. */
#include "command.h"
#include "replica_cluster.h"
#include "unit_test.h"

#include <stdio.h>
#include <string.h>

enum { BEFORE = COMMAND_RULES_VERSION_SERVED, NEWEST = COMMAND_RULES_VERSION, LINES_MAX = 8 };
enum { WITHOUT_BITOP_ONE = 9 }; /* no command needs the newest rules, so some tests serve these */

#define X64      "xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx"
#define LONG_KEY X64 X64 X64 X64 X64 X64 X64 X64

static void restart(struct cluster_node *node, uint32_t rules)
{
    if (node->running) { /* one that is older than 0.5.0 stops when this release leads */
        cluster_crash(node);
    }
    node->cluster->defaults.rules_version_max = rules;
    assert_true(cluster_start_node(node));
    (void)cluster_await_leader(node->cluster);
    cluster_run(node->cluster, 1000);
}

/* It has key `a` and goes by these rules; all its members know the newest. */
static struct cluster *create_upgraded(uint32_t rules)
{
    struct cluster *cluster = cluster_create(3, 30);
    cluster->defaults.rules_version_max = rules;
    cluster->defaults.rules_version_served = rules == WITHOUT_BITOP_ONE ? rules : 0;
    cluster_start_all(cluster);
    (void)cluster_await_leader(cluster);
    cluster_run(cluster, 1000);
    cluster_tell_leader(cluster, "SET a 1", "+OK");
    for (uint64_t id = 1; id <= 3; id++) {
        restart(cluster_node(cluster, id), NEWEST);
    }
    return cluster;
}

static uint32_t rules_of(struct cluster *cluster)
{
    cluster_assert_equal(cluster);
    return cluster_meta(cluster_await_leader(cluster))->rules_version;
}

/* Whether the replies to these lines contain the text. */
static bool answers(struct cluster_node *node, const char *const *lines, const char *text)
{
    struct cluster_client *client = cluster_connect(node, CLUSTER_PLAIN_LISTENER);
    cluster_send_lines(client, lines);
    cluster_run(node->cluster, 200);
    const bool has_it = strstr(cluster_received(client), text) != NULL;
    cluster_disconnect(client);
    return has_it;
}

TEST(test_what_was_there_before_leaves_the_way_back_open)
{
    static const char *const uses[][LINES_MAX] = {
        {"SET b 1 PX 10", "COPY a c DB 0", "FLUSHDB", "FLUSHALL", "SET a 1", "ACL SETUSER bob on"},
        {"WATCH a", "MULTI", "SELECT 0", "INCR a", "SELECT 1", "EXEC"},
        {"ONCE token 60 INCR a", "EVAL \"redis.call('SELECT', 1) return redis.call('GET', 'a')\" 0"},
        {"SELECT 1", "GET a", "DBSIZE", "SELECT 0", "SET a 1", "GET " LONG_KEY},
        {"WATCH " LONG_KEY, "MULTI", "INCR a", "EXEC"},
        {"HSET h f v", "XADD x * f v", "RPUSH q 1", "BLPOP q 1", "MOVE h 1", "BITOP OR b a"},
    };
    struct cluster *cluster = create_upgraded(COMMAND_RULES_VERSION_OF_DURATIONS - 1);
    for (size_t i = 0; i < sizeof uses / sizeof uses[0]; i++) {
        assert_false(answers(cluster_find_leader(cluster), uses[i], "-E"));
        assert_false(answers(cluster_follower(cluster, 0), uses[i], "-E"));
        assert_int_equal(rules_of(cluster), BEFORE);
    }
    for (uint64_t id = 1; id <= 3; id++) {
        restart(cluster_node(cluster, id), BEFORE);
    }
    cluster_tell_leader(cluster, "INCR a", ":4");
    cluster_destroy(cluster);
}

static const char *const NEW_USES[][LINES_MAX] = {
    {"BITOP ONE b a"},
    {"ONCE token 60 BITOP ONE b a"},
    {"MULTI", "BITOP ONE b a", "EXEC"},
    {"EVAL \"return redis.call('BITOP', 'ONE', 'b', 'a')\" 0"},
    {"MULTI", "EVAL \"return 1\" 0", "BITOP ONE b a", "EXEC"},
};
enum { NEW_USES_COUNT = sizeof NEW_USES / sizeof NEW_USES[0] };

TEST(test_the_first_use_of_something_new_brings_the_newest_rules)
{
    for (size_t i = 0; i < NEW_USES_COUNT; i++) {
        struct cluster *cluster = create_upgraded(WITHOUT_BITOP_ONE);
        struct cluster_node *node = i % 2 ? cluster_find_leader(cluster) : cluster_follower(cluster, 0);
        if (answers(node, NEW_USES[i], "-E") || rules_of(cluster) != NEWEST) {
            fail_msg("use %zu has failed, or has not brought the rules", i);
        }
        cluster_destroy(cluster);
    }
}

TEST(test_nothing_new_is_taken_while_a_member_has_gone_back)
{
    struct cluster *cluster = create_upgraded(WITHOUT_BITOP_ONE);
    restart(cluster_follower(cluster, 1), WITHOUT_BITOP_ONE);
    struct cluster_node *leader = cluster_find_leader(cluster), *follower = cluster_follower(cluster, 0);
    for (size_t i = 0; i < NEW_USES_COUNT; i++) {
        if (!answers(leader, NEW_USES[i], "needs rules version") ||
            !answers(follower, NEW_USES[i], "needs rules version")) {
            fail_msg("use %zu was not refused", i);
        }
    }
    assert_int_equal(rules_of(cluster), WITHOUT_BITOP_ONE);
    cluster_destroy(cluster);
}

/* Other refusals do not wait for that member. */
TEST(test_the_first_use_needs_all_members)
{
    static const char *const sets[] = {"SET a 1", NULL};
    struct cluster *cluster = create_upgraded(WITHOUT_BITOP_ONE);
    struct cluster_node *leader = cluster_find_leader(cluster), *away = cluster_follower(cluster, 0);
    cluster_crash(away);
    cluster_run(cluster, 1000);
    assert_non_null(
        strstr(cluster_ask(leader, "BITOP ONE b a"), "is not connected to say that it knows them"));
    for (uint64_t id = 1; id <= 3; id++) {
        cluster_node(cluster, id)->room = CLUSTER_DISK_LOW;
    }
    (void)answers(leader, sets, ""); /* so the nodes notice it */
    cluster_run(cluster, 2000);
    assert_true(answers(cluster_await_leader(cluster), sets, "-OOM"));
    cluster_destroy(cluster);
}

TEST(test_a_new_cluster_can_use_everything_while_a_member_is_dead)
{
    struct cluster *cluster = cluster_create_led(3, 31);
    cluster_tell_leader(cluster, "SET a 1", "+OK");
    cluster_crash(cluster_follower(cluster, 0));
    cluster_run(cluster, 1000);
    cluster_tell_leader(cluster, "BITOP ONE b a", ":1");
    cluster_destroy(cluster);
}

TEST(test_the_first_write_waits_for_a_member_that_the_leader_has_not_met_yet)
{
    for (uint32_t comes = 0; comes < 2; comes++) {
        struct cluster *cluster = cluster_create_led(3, 32);
        for (uint64_t id = 1; id <= 3; id++) {
            cluster_crash(cluster_node(cluster, id));
        }
        assert_true(cluster_start_node(cluster_node(cluster, 1)));
        assert_true(cluster_start_node(cluster_node(cluster, 2)));
        struct cluster_client *client =
            cluster_connect(cluster_await_leader(cluster), CLUSTER_PLAIN_LISTENER);
        cluster_send(client, "SET a 1");
        cluster_expect_nothing(client, 100);
        assert_true(!comes || cluster_start_node(cluster_node(cluster, 3)));
        cluster_expect(client, "+OK\r\n");
        assert_int_equal(rules_of(cluster), comes ? NEWEST : BEFORE);
        cluster_destroy(cluster);
    }
}
