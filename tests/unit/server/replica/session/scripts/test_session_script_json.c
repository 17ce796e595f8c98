/* test_session_script_json.c: the JSON writes of a transaction or script have one limit, and one cache. */
#include "command_versions.h"
#include "replica_cluster.h"
#include "unit_test.h"

enum { OLDER = COMMAND_RULES_VERSION_OF_NEWER_JSON - 1 };

/* Each counts as 16 MB, and takes little time. */
enum { WRITES_WITHIN = 60, WRITES_BEYOND = 70 };
#define FILL          "EVAL \"return redis.call('JSON.SET', 'd', '$', '[' .. ('1e17,'):rep(999) .. '1]')\" 0"
#define WRITE         "JSON.NUMINCRBY d $[*] 1"
#define SCRIPT(count) "EVAL \"for i = 1, " #count " do redis.pcall('JSON.NUMINCRBY', 'd', '$[*]', 1) end\" 0"
#define LAST          "JSON.GET d [-1]"
#define TOO_MUCH      "-ERR The JSON writes of a transaction or script may scan 1 GiB together"

static struct cluster *create(uint32_t nodes_count, uint32_t rules)
{
    struct cluster *cluster = cluster_create_with_rules(nodes_count, 3, rules);
    cluster_tell_leader(cluster, FILL, "+OK");
    cluster_assert_equal(cluster);
    return cluster;
}

static void expect_exec(struct cluster_node *node, const char *first, const char *often, int count,
                        const char *reply)
{
    struct cluster_client *client = cluster_connect(node, CLUSTER_PLAIN_LISTENER);
    cluster_send_lines(client, (const char *const[]){"MULTI", first, NULL});
    for (int i = 0; i < count; i++) {
        cluster_send(client, often);
    }
    cluster_run(node->cluster, 100);
    cluster_forget_received(client);
    cluster_send(client, "EXEC");
    cluster_expect_prefix(client, reply);
    cluster_disconnect(client);
}

TEST(a_transaction_over_the_limit_changes_nothing)
{
    struct cluster *cluster = create(3, COMMAND_RULES_VERSION);
    expect_exec(cluster_follower(cluster, 0), "SET other 1", WRITE, WRITES_BEYOND, TOO_MUCH);
    cluster_tell_leader(cluster, "EXISTS other", ":0");
    cluster_tell_leader(cluster, LAST, "$1\r\n1\r\n");
    cluster_assert_equal(cluster);
    cluster_destroy(cluster);
}

TEST(scripts_share_the_limit_of_their_transaction_and_cannot_catch_it)
{
    struct cluster *cluster = create(1, COMMAND_RULES_VERSION);
    cluster_tell_leader(cluster, SCRIPT(70), TOO_MUCH);
    expect_exec(cluster_find_leader(cluster), WRITE, SCRIPT(35), 2, TOO_MUCH);
    expect_exec(cluster_find_leader(cluster), "PING", WRITE, WRITES_WITHIN, "*61");
    cluster_tell_leader(cluster, LAST, "$2\r\n61\r\n");
    cluster_destroy(cluster);
}

TEST(a_step_of_an_import_and_older_rules_have_no_such_limit)
{
    for (uint32_t rules = OLDER; rules <= OLDER + 1; rules++) {
        struct cluster *cluster = create(1, rules);
        cluster_tell_leader(cluster, "IMPORT BEGIN", "+OK");
        expect_exec(cluster_find_leader(cluster), rules == OLDER ? "PING" : "IMPORT STEP source \"\" 1",
                    WRITE, WRITES_BEYOND, rules == OLDER ? "*71" : ":0");
        cluster_tell_leader(cluster, LAST, "$2\r\n71\r\n");
        cluster_destroy(cluster);
    }
}

/* The lookups alone would exceed the limit. The first array grows too, which moves the pieces of the
 * second. */
TEST(appends_do_not_look_up_each_piece_again)
{
    struct cluster *cluster = cluster_create_led(1, 3);
    cluster_tell_leader(
        cluster,
        "EVAL \"redis.call('JSON.SET', 'd', '$', '[[],[' .. string.rep('1234567,', 400000) .. '0]]') "
        "for i = 1, 3000 do "
        "assert(redis.call('JSON.ARRAPPEND', 'd', '[1]', i) == 400001 + i) "
        "assert(i % 3 > 0 or redis.call('JSON.ARRAPPEND', 'd', '[0]', i) == i / 3) end return 1\" 0",
        ":1");
    cluster_tell_leader(cluster, "JSON.GET d $[*][99,-1]", "$23\r\n[300,3000,1234567,3000]");
    cluster_destroy(cluster);
}

TEST(a_document_may_shrink_and_grow_again_within_a_script)
{
    struct cluster *cluster = cluster_create_led(1, 3);
    cluster_tell_leader(
        cluster,
        "EVAL \"local function call(name, ...) return redis.call('JSON.' .. name, 'd', ...) end "
        "call('SET', '$', '[' .. ('1,'):rep(20000) .. '1]') call('ARRLEN') call('ARRLEN') "
        "call('ARRTRIM', '.', 0, 3000) call('ARRLEN') call('SET', '[0]', 2) "
        "call('ARRAPPEND', '.', '[' .. ('3,'):rep(20000) .. '3]') "
        "return call('GET', '$[0,3000]') .. call('ARRLEN')\" 0",
        "$9\r\n[2,1]3002\r\n");
    cluster_destroy(cluster);
}

#define SET_SLASH "EVAL \"return redis.call('JSON.SET', 'o', ARGV[1], 1)\" 0 '$[\"\\/\"]'"

static void restart(struct cluster_node *node)
{
    cluster_crash(node);
    assert_true(cluster_start_node(node));
    (void)cluster_await_leader(node->cluster);
}

TEST(an_entry_keeps_its_meaning_when_it_is_applied_again_after_the_upgrade)
{
    struct cluster *cluster = create(1, OLDER);
    struct cluster_node *node = cluster_find_leader(cluster);
    cluster_tell_leader(cluster, "JSON.SET o $ {}", "+OK");
    cluster_tell_leader(cluster, SET_SLASH, "+OK");
    cluster->defaults.rules_version_max = 0;
    restart(node);
    cluster_tell_leader(cluster, "SWAPDB 0 0", "+OK");
    cluster_tell_leader(cluster, SET_SLASH, "+OK");
    restart(node);
    cluster_tell_leader(cluster, "JSON.GET o", "$15\r\n{\"\\\\/\":1,\"/\":1}");
    cluster_destroy(cluster);
}
