/* test_entries_eviction.c: which keys the leader chooses, and how many. */
#include "replica_cluster.h"

#include "batch.h"
#include "command.h"
#include "eviction_policy.h"
#include "replica_state.h"
#include "unit_test.h"

#include <stdio.h>
#include <string.h>

enum { KEY_BYTES = 1100 }; /* at most, with a value of 1,000 */

static struct cluster *create_cache(bool is_cold)
{
    struct cluster *cluster = cluster_create(3, 1);
    cluster->defaults.eviction_policy = EVICT_ALLKEYS_LRU;
    cluster->defaults.entries_in_flight_max = 1;
    cluster->data_is_cold = is_cold;
    cluster_start_all(cluster);
    (void)cluster_await_leader(cluster);
    cluster_run(cluster, 500);
    cluster_tell_leader(cluster, "CONFIG SET cache-databases 0", "+OK");
    return cluster;
}

static void fill(struct cluster_node *leader, int first, int count)
{
    struct cluster_client *client = cluster_connect(leader, 0);
    for (int i = first; i < first + count; i++) {
        char key[16];
        (void)snprintf(key, sizeof key, "key%04d", i);
        cluster_send_set(client, key, 1000);
    }
    cluster_run(leader->cluster, 30);
    assert_int_equal(strlen(cluster_received(client)), (size_t)count * strlen("+OK\r\n"));
    cluster_disconnect(client);
}

static void assert_just_within(struct cluster_node *leader)
{
    const uint64_t limit = replica_options(leader->replica)->data_bytes_max;
    uint64_t bytes;
    assert_true(map_exact_bytes(replica_map(leader->replica), &bytes));
    assert_in_range(bytes, limit - KEY_BYTES, limit);
    cluster_assert_equal(leader->cluster);
}

TEST(test_keys_on_their_way_are_not_chosen_again)
{
    struct cluster *cluster = create_cache(false);
    struct cluster_node *leader = cluster_find_leader(cluster);
    fill(leader, 0, 200);
    const uint64_t before = cluster_last_index(leader);
    cluster_hold_links_to(cluster, leader->id);
    replica_options(leader->replica)->data_bytes_max =
        5 * KEY_BYTES; /* more has to go than one choice takes */
    (void)cluster_ask(leader, "PING");
    cluster_run(cluster, 50);
    cluster_heal(cluster);
    cluster_run(cluster, 200);
    assert_int_equal(cluster_last_index(leader), before + 2);
    assert_just_within(leader);
    cluster_destroy(cluster);
}

/* The leader takes far longer for these entries than a node waits for an eviction before it refuses. */
TEST(test_an_eviction_does_not_wait_behind_a_long_queue)
{
    struct cluster *cluster = create_cache(false);
    struct cluster_node *leader = cluster_find_leader(cluster), *follower = cluster_follower(cluster, 0);
    struct cluster_client *writer = cluster_connect(follower, CLUSTER_PLAIN_LISTENER);
    fill(leader, 0, 20);
    replica_options(leader->replica)->entry_bytes_max = 250;
    cluster->delay_ms_min = cluster->delay_ms_max = 25;
    for (int i = 0; i < 200; i++) {
        cluster_send_set(writer, "queued", 100);
    }
    cluster_run(cluster, 100);
    for (uint64_t id = 1; id <= 3; id++) {
        replica_options(cluster_node(cluster, id)->replica)->data_bytes_max = 10 * KEY_BYTES;
    }
    cluster_run(cluster, 7000);
    assert_false(cluster_has_event(leader, "over-maxmemory") ||
                 cluster_has_event(follower, "over-maxmemory"));
    assert_int_equal(leader->replica->batches->large_entries_until_ms, 0); /* that would stop timeouts */
    cluster_run(cluster, 7000);
    assert_just_within(leader);
    cluster_destroy(cluster);
}

/* Also where the cursor comes to its end. */
TEST(test_a_small_cache_keeps_what_is_in_use)
{
    struct cluster *cluster = create_cache(false);
    struct cluster_node *leader = cluster_find_leader(cluster);
    replica_options(leader->replica)->data_bytes_max = 17 * KEY_BYTES;
    fill(leader, 0, 12);
    for (int i = 12; i < 60; i++) {
        assert_string_equal(cluster_ask(leader, "TOUCH key0000 key0001 key0002 key0003 key0004 key0005 "
                                                "key0006 key0007 key0008 key0009 key0010 key0011"),
                            ":12\r\n");
        fill(leader, i, 1);
    }
    assert_just_within(leader);
    cluster_destroy(cluster);
}

TEST(test_keys_that_are_only_on_the_disk_are_evicted)
{
    struct cluster *cluster = create_cache(true);
    struct cluster_node *leader = cluster_find_leader(cluster);
    fill(leader, 0, 300);
    assert_string_equal(cluster_ask(leader, "SAVE"), "+OK\r\n");
    replica_options(leader->replica)->data_bytes_max = 100 * KEY_BYTES;
    cluster_run(cluster, 3000);
    assert_just_within(leader);
    cluster_destroy(cluster);
}

/* Each script adds more keys than may be on their way out. */
TEST(test_writes_cannot_outrun_eviction)
{
    struct cluster *cluster = cluster_create(1, 1);
    cluster->defaults.eviction_policy = EVICT_ALLKEYS_LRU;
    cluster->defaults.data_bytes_max = 100 * KEY_BYTES;
    cluster->disk_ms_max = 20;
    cluster_start_all(cluster);
    struct cluster_node *leader = cluster_await_leader(cluster);
    cluster_tell_leader(cluster, "CONFIG SET cache-databases 0", "+OK");
    struct cluster_client *client = cluster_connect(leader, CLUSTER_PLAIN_LISTENER);
    for (int round = 0; round < 4; round++) {
        char script[96];
        (void)snprintf(script, sizeof script,
                       "EVAL \"for i=1,30000 do redis.call('SET','%d:'..i,1) end return 1\" 0", round);
        cluster_send(client, script);
        cluster_expect(client, ":1\r\n");
        assert_in_range(cluster_meta(leader)->key_count, 0, 45000);
    }
    cluster_destroy(cluster);
}

/* As while an operator raises the limit node by node. */
TEST(test_a_write_does_not_wait_long_for_a_leader_with_a_higher_limit)
{
    struct cluster *cluster = create_cache(false);
    struct cluster_node *leader = cluster_find_leader(cluster), *follower = cluster_follower(cluster, 0);
    struct cluster_client *writer = cluster_connect(follower, CLUSTER_PLAIN_LISTENER);
    struct cluster_client *other = cluster_connect(follower, CLUSTER_PLAIN_LISTENER);
    replica_options(follower->replica)->data_bytes_max = 100 * KEY_BYTES;
    fill(leader, 0, 10);
    fill(leader, 10, 1300);
    cluster_send(writer, "SET more 1");
    cluster_send(other, "DEL key0000");
    cluster_expect_nothing(writer, 500);
    assert_string_equal(cluster_received(other), ":1\r\n");
    cluster_expect(writer, "+OK\r\n");
    cluster_destroy(cluster);
}

/* Each key of the cache is evicted soon, but its feed stays. */
TEST(test_a_cache_in_use_does_not_let_other_data_outgrow_the_limit)
{
    struct cluster *cluster = create_cache(false);
    struct cluster_node *leader = cluster_find_leader(cluster);
    struct cluster_client *producer = cluster_connect(leader, CLUSTER_PLAIN_LISTENER);
    struct cluster_client *user = cluster_connect(leader, CLUSTER_PLAIN_LISTENER);
    uint64_t bytes = 0;
    replica_options(leader->replica)->data_bytes_max = 100 * KEY_BYTES;
    cluster_tell_leader(cluster, "FEED CREATE changes PREFIX user:", "+OK");
    cluster_send(producer, "SELECT 1");
    for (int i = 0; i < 300; i++) {
        char key[16];
        (void)snprintf(key, sizeof key, "job%d", i);
        cluster_send_set(producer, key, 20 * 1000);
        cluster_send(user, "SET page 1");
        cluster_run(cluster, 100);
    }
    assert_true(map_exact_bytes(replica_map(leader->replica), &bytes));
    assert_in_range(bytes, 100 * KEY_BYTES, 1300 * 1000);
    assert_non_null(strstr(cluster_received(producer), "-OOM "));
    cluster_tell_leader(cluster, "FLUSHALL", "+OK");
    cluster_tell_leader(cluster, "SET page 1", "+OK");
    cluster_destroy(cluster);
}

TEST(test_the_size_of_a_new_cache_is_soon_counted_with_each_write)
{
    struct cluster *cluster = cluster_create_led(3, 1);
    uint64_t bytes;
    fill(cluster_find_leader(cluster), 100, 1);
    cluster_tell_leader(cluster, "CONFIG SET cache-databases 0", "+OK");
    for (int i = 0; i < 10; i++) { /* never idle */
        fill(cluster_find_leader(cluster), i, 1);
    }
    assert_true(map_exact_bytes(replica_map(cluster_find_leader(cluster)->replica), &bytes));
    cluster_destroy(cluster);
}

TEST(test_no_touch_holds_for_a_read_behind_a_write)
{
    struct cluster *cluster = create_cache(false);
    struct cluster_node *leader = cluster_find_leader(cluster);
    struct cluster_client *client = cluster_connect(leader, 0);
    cluster_tell_leader(cluster, "SET k v", "+OK");
    cluster_run(cluster, 2200);
    cluster_send_lines(client, (const char *[]){"CLIENT NO-TOUCH ON", "SET other v", "GET k", NULL});
    cluster_expect(client, "+OK\r\n+OK\r\n$1\r\nv\r\n");
    assert_string_equal(cluster_ask(leader, "OBJECT IDLETIME k"), ":2\r\n");
    cluster_destroy(cluster);
}

TEST(test_a_write_that_waits_for_eviction_times_out_without_a_leader)
{
    static const char *const lines[] = {"SET k 1", "DEL k", "EVAL \"return redis.call('incr','j')\" 1 j"};
    struct cluster *cluster = create_cache(false);
    struct cluster_node *leader = cluster_find_leader(cluster), *node = cluster_follower(cluster, 0);
    struct cluster_client *clients[3];
    replica_options(node->replica)->data_bytes_max = 100 * KEY_BYTES;
    for (int first = 0; first < 1500; first += 100) {
        fill(leader, first, 100);
    }
    for (int i = 0; i < 3; i++) {
        clients[i] = cluster_connect(node, CLUSTER_PLAIN_LISTENER);
        cluster_send(clients[i], lines[i]);
        cluster_expect_nothing(clients[i], 20);
    }
    cluster_crash(cluster_follower(cluster, 1));
    cluster_crash(leader);
    for (int i = 0; i < 3; i++) {
        cluster_expect_prefix(clients[i], "-CLUSTERDOWN ");
    }
    cluster_destroy(cluster);
}
