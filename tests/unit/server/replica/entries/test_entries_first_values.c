/* test_entries_first_values.c: no write gets into a new cluster ahead of its first values. */
#include "replica_cluster.h"

#include "cluster_settings.h"
#include "command_versions.h"
#include "unit_test.h"

/* Each node has its own id for the cache database, and turns JSON off. */
static void give_values(struct cluster_node *node, struct replica_options *options)
{
    options->first_values[CLUSTER_SETTING_CACHES] = UINT64_C(1) << node->id;
    options->first_values[CLUSTER_SETTING_JSON] = 0;
    options->first_values_given = 1U << CLUSTER_SETTING_CACHES | 1U << CLUSTER_SETTING_JSON;
}

static struct cluster *start(uint64_t seed)
{
    struct cluster *cluster = cluster_create(3, seed);
    cluster->delay_ms_min = cluster->disk_ms_min = 1;
    cluster->delay_ms_max = cluster->disk_ms_max = 3;
    cluster->defaults.command_timeout_ms = cluster->defaults.parking_ms = 20000;
    for (uint64_t id = 1; id <= 3; id++) {
        cluster_node(cluster, id)->adjust = give_values;
    }
    cluster_start_all(cluster);
    return cluster;
}

static bool has_formed(struct cluster *cluster, void *context)
{
    (void)context;
    return replica_raft(cluster_node(cluster, 3)->replica) != NULL;
}

static uint64_t caches_of(const struct cluster_node *node)
{
    return cluster_setting(replica_map(node->replica), CLUSTER_SETTING_CACHES);
}

static struct cluster_client *send_to(struct cluster *cluster, uint64_t id, const char *line)
{
    struct cluster_client *client = cluster_connect(cluster_node(cluster, id), CLUSTER_PLAIN_LISTENER);
    cluster_send(client, line);
    return client;
}

TEST(test_the_values_of_the_leader_come_without_a_write)
{
    struct cluster *cluster = start(1);
    const struct cluster_node *leader = cluster_await_leader(cluster);
    cluster_run(cluster, 3000);
    for (uint64_t id = 1; id <= 3; id++) {
        const struct cluster_node *node = cluster_node(cluster, id);
        assert_int_equal(caches_of(node), UINT64_C(1) << leader->id);
        assert_int_equal(replica_overridden_first_values(node->replica),
                         node == leader ? 0 : 1U << CLUSTER_SETTING_CACHES);
    }
    assert_int_equal(cluster_last_index(leader), 2);
    assert_int_equal(cluster_meta(leader)->rules_version, COMMAND_RULES_VERSION);
    cluster_destroy(cluster);
}

TEST(test_requests_that_have_waited_come_behind_them_whenever_the_leader_dies)
{
    for (uint64_t ms = 0; ms < 60; ms += 2) {
        struct cluster *cluster = start(1 + ms);
        struct cluster_client *writer = send_to(cluster, 2, "SET k v");
        (void)send_to(cluster, 1, "EVAL \"return redis.call('JSON.SET', 's', '$', 1)\" 0");
        cluster_run_until(cluster, has_formed, NULL, 10000);
        struct cluster_client *document = send_to(cluster, 3, "JSON.SET j $ 1");
        cluster_run(cluster, ms);
        cluster_crash(cluster_node(cluster, 1));
        assert_true(cluster_start_node(cluster_node(cluster, 1)));
        cluster_expect(writer, "+OK\r\n");
        cluster_expect_prefix(document, "-ERR unknown command");
        cluster_assert_equal(cluster);
        assert_int_not_equal(caches_of(cluster_node(cluster, 2)), 0);
        cluster_tell_leader(cluster, "DBSIZE", ":1\r\n");
        cluster_destroy(cluster);
    }
}
