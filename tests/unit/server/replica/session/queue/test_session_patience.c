/* test_session_patience.c: whatever a command waits for, its client hears something before it gives up and
 * sends the command again. */
#include "batch.h"
#include "client.h"
#include "minimum.h"
#include "patience.h"
#include "replica_cluster.h"
#include "replica_state.h"
#include "unit_test.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define UNKNOWN                                                                                              \
    "-UNKNOWN the write may or may not have happened: its outcome was not known in time; do not retry it "   \
    "blindly\r\n"
#define CLUSTERDOWN "-CLUSTERDOWN The cluster is down\r\n"

enum { COMMAND_TIMEOUT_MS = 1500, CLIENTS = 12, STEP_MS = 10 };

static struct cluster *start(uint64_t seed)
{
    struct cluster *cluster = cluster_create(3, seed);
    cluster->defaults.command_timeout_ms = COMMAND_TIMEOUT_MS;
    cluster->defaults.client_pending_bytes_max = 4 << 20;
    cluster_start_all(cluster);
    (void)cluster_await_leader(cluster);
    return cluster;
}

/* The others have not been started yet. */
TEST(test_a_node_whose_cluster_is_not_formed_says_so)
{
    struct cluster *cluster = cluster_create(3, 2);
    assert_true(cluster_start_node(cluster_node(cluster, 1)));
    struct cluster_client *client = cluster_connect(cluster_node(cluster, 1), 0);
    cluster_send(client, "SET k v");
    cluster_expect(client, CLUSTERDOWN);
    cluster_destroy(cluster);
}

/* A leader without a majority: what is on its way is not known; what came later was not appended. */
TEST(test_all_of_a_pipeline_is_answered_when_the_time_of_its_first_command_is_over)
{
    struct cluster *cluster = start(1);
    struct cluster_node *old = cluster_find_leader(cluster);
    struct cluster_client *client = cluster_connect(old, 0);
    cluster_isolate(cluster, old->id);
    for (int i = 0; i < 3; i++) {
        cluster_send(client, "INCR n");
        cluster_settle(cluster);
    }
    cluster_expect_nothing(client, COMMAND_TIMEOUT_MS - 10);
    cluster_run(cluster, 20);
    assert_string_equal(cluster_received(client), UNKNOWN UNKNOWN UNKNOWN);
    cluster_destroy(cluster);
}

/* The pipeline is older than the time limit when the disks stall for half of it. */
TEST(test_a_write_behind_a_local_command_has_all_its_time)
{
    struct cluster *cluster = start(3);
    struct cluster_client *client = cluster_connect(cluster_find_leader(cluster), 0);
    cluster_tell_leader(cluster, "SET other 1", "+OK");
    cluster->delay_ms_min = cluster->delay_ms_max = 40;
    for (int i = 0; i < 30; i++) {
        cluster_send(client, "INCR n\r\nSLOWLOG LEN");
    }
    cluster_run(cluster, COMMAND_TIMEOUT_MS + 200);
    cluster_hold_logs(cluster, true);
    cluster_run(cluster, COMMAND_TIMEOUT_MS / 2);
    cluster_hold_logs(cluster, false);
    cluster_run(cluster, COMMAND_TIMEOUT_MS);
    assert_null(strchr(cluster_received(client), '-'));
    assert_non_null(strstr(cluster_received(client), ":30\r\n"));
    cluster_destroy(cluster);
}

/* What needs no cluster is answered in between; that gives the others no new time. */
TEST(test_a_pipeline_with_local_commands_is_answered_as_soon)
{
    struct cluster *cluster = start(3);
    struct cluster_node *old = cluster_find_leader(cluster);
    struct cluster_client *client = cluster_connect(old, 0);
    cluster_isolate(cluster, old->id);
    for (int i = 0; i < 4; i++) {
        cluster_send(client, "INCR n");
        cluster_send(client, "READWRITE");
    }
    cluster_run(cluster, COMMAND_TIMEOUT_MS + 20);
    assert_string_equal(cluster_received(client),
                        UNKNOWN "+OK\r\n" CLUSTERDOWN "+OK\r\n" CLUSTERDOWN "+OK\r\n" CLUSTERDOWN "+OK\r\n");
    cluster_destroy(cluster);
}

TEST(test_a_local_command_that_asks_other_nodes_gives_no_new_time)
{
    struct cluster *cluster = start(3);
    struct cluster_client *client = cluster_connect(cluster_find_leader(cluster), CLUSTER_PLAIN_LISTENER);
    cluster_tell_leader(cluster, "SET other 1", "+OK");
    cluster_hold_logs(cluster, true);
    for (int i = 0; i < 4; i++) {
        cluster_send(client, "INCR n\r\nCLIENT LIST ID 1");
    }
    cluster_send(client, "ECHO end");
    cluster_run(cluster, COMMAND_TIMEOUT_MS + COMMAND_TIMEOUT_MS / 2);
    assert_non_null(strstr(cluster_received(client), "end\r\n"));
    cluster_hold_logs(cluster, false);
    cluster_destroy(cluster);
}

/* Together they take longer than the time limit. An earlier timeout of the connection plays no part. */
TEST(test_a_write_behind_commands_that_ask_other_nodes_has_all_its_time)
{
    struct cluster *cluster = start(3);
    struct cluster_client *client = cluster_connect(cluster_follower(cluster, 0), CLUSTER_PLAIN_LISTENER);
    cluster_tell_leader(cluster, "SET other 1", "+OK");
    cluster_hold_logs(cluster, true);
    cluster_send(client, "INCR late");
    cluster_expect(client, UNKNOWN);
    cluster_hold_logs(cluster, false);
    cluster_assert_equal(cluster);
    cluster->delay_ms_min = cluster->delay_ms_max = 50;
    for (int i = 0; i < 20; i++) {
        cluster_send(client, "CLIENT LIST ID 1");
    }
    cluster_send(client, "INCR n");
    cluster_run(cluster, 3 * COMMAND_TIMEOUT_MS);
    assert_non_null(strstr(cluster_received(client), ":1\r\n"));
    cluster_destroy(cluster);
}

TEST(test_time_spent_waiting_for_a_leader_is_not_granted_again)
{
    struct cluster *cluster = start(2);
    struct cluster_node *old = cluster_find_leader(cluster);
    cluster_isolate(cluster, old->id);
    cluster_run(cluster, 5000);
    struct cluster_client *client = cluster_connect(old, 0);
    cluster_send(client, "INCR n");
    cluster_expect_nothing(client, 900);
    /* It comes to lead, and is alone again before anything of it reaches the others. */
    cluster_isolate(cluster, cluster_find_leader(cluster)->id);
    cluster_expect(client, CLUSTERDOWN);
    cluster_destroy(cluster);
}

/* The followers take long over a large entry, as they would on a slow link. */
TEST(test_a_write_behind_a_large_one_is_not_given_up)
{
    struct cluster *cluster = start(4);
    struct cluster_node *leader = cluster_find_leader(cluster);
    struct cluster_client *large = cluster_connect(leader, 0), *small = cluster_connect(leader, 0);
    for (uint32_t i = 0; i < 2; i++) {
        cluster_hold_disk(cluster_follower(cluster, i), DISK_QUEUE_LOG, true);
    }
    cluster_send_set(large, "large", MAP_VALUE_BYTES_MAX);
    cluster_settle(cluster);
    cluster_send(small, "INCR n");
    cluster_expect_nothing(small, COMMAND_TIMEOUT_MS + 300);
    for (uint32_t i = 0; i < 2; i++) {
        cluster_hold_disk(cluster_follower(cluster, i), DISK_QUEUE_LOG, false);
    }
    cluster_expect(large, "+OK\r\n");
    cluster_expect(small, ":1\r\n");
    cluster_destroy(cluster);
}

TEST(test_a_write_that_comes_back_again_and_again_gets_four_times_its_time_at_most)
{
    struct cluster *cluster = start(4);
    struct replica *replica = cluster_find_leader(cluster)->replica;
    struct slot slot = {0};
    patience_start(replica, &slot);
    const uint64_t begin_ms = slot.waiting_since_ms;
    for (uint64_t busy_ms = 1000; busy_ms < 10 * COMMAND_TIMEOUT_MS; busy_ms += 1000) {
        replica->batches->busy_ms = begin_ms + busy_ms;
        patience_renew(replica, &slot);
        assert_int_equal(slot.waiting_since_ms - begin_ms, min_u64(busy_ms, 3 * COMMAND_TIMEOUT_MS));
    }
    cluster_destroy(cluster);
}

/* Clients of all nodes send far more at once than the cluster takes in the time of a command. */
enum { LOADERS = 12, LOAD_COMMANDS = 35, LOAD_VALUE_BYTES = 100 * 1000 };

static void begin_load(struct cluster *cluster, struct cluster_client *loaders[LOADERS])
{
    for (uint64_t id = 1; id <= 3; id++) {
        cluster_hold_disk(cluster_node(cluster, id), DISK_QUEUE_LOG, true);
    }
    for (int i = 0; i < LOADERS; i++) {
        loaders[i] = cluster_connect(cluster_node(cluster, 1 + (uint64_t)i % 3), CLUSTER_PLAIN_LISTENER);
        for (int j = 0; j < LOAD_COMMANDS; j++) {
            cluster_send_set(loaders[i], "k", LOAD_VALUE_BYTES);
        }
    }
}

/* Each disk writes once in 400 ms. */
static void run_slowly(struct cluster *cluster, uint64_t ms)
{
    for (uint64_t passed = 0; passed < ms; passed += 400) {
        cluster_run(cluster, 400);
        for (uint64_t id = 1; id <= 3; id++) {
            if (cluster_first_job(cluster_node(cluster, id), DISK_QUEUE_LOG) != NULL) {
                assert_true(cluster_run_job(cluster_node(cluster, id), DISK_QUEUE_LOG, STORAGE_OK));
            }
        }
    }
}

TEST(test_clients_that_send_too_much_are_slowed_down)
{
    struct cluster *cluster = start(5);
    struct cluster_client *loaders[LOADERS], *small[3];
    begin_load(cluster, loaders);
    run_slowly(cluster, 1000);
    for (uint64_t i = 0; i < 3; i++) { /* whose turn comes long before the others have all */
        small[i] = cluster_connect(cluster_node(cluster, 1 + i), CLUSTER_PLAIN_LISTENER);
        cluster_send(small[i], "INCR n");
    }
    run_slowly(cluster, 2500);
    for (int i = 0; i < 3; i++) {
        assert_memory_equal(cluster_received(small[i]), ":", 1);
    }
    size_t answered = 0; /* they all write one key, so those that came first may be through */
    for (int i = 0; i < LOADERS; i++) {
        answered += strlen(cluster_received(loaders[i])) / strlen("+OK\r\n");
    }
    assert_in_range(answered, 1, (LOADERS - 1) * LOAD_COMMANDS);
    run_slowly(cluster, 20000);
    for (int i = 0; i < LOADERS; i++) {
        const char *received = cluster_received(loaders[i]);
        for (int j = 0; j < LOAD_COMMANDS; j++, received += strlen("+OK\r\n")) {
            assert_memory_equal(received, "+OK\r\n", strlen("+OK\r\n"));
        }
    }
    cluster_destroy(cluster);
}

TEST(test_clients_that_send_too_much_hear_in_time_that_the_leader_died)
{
    struct cluster *cluster = start(6);
    struct cluster_client *loaders[LOADERS];
    begin_load(cluster, loaders);
    run_slowly(cluster, 2000);
    const uint64_t left = cluster_follower(cluster, 0)->id;
    for (uint64_t id = 1; id <= 3; id++) {
        if (id != left) {
            cluster_crash(cluster_node(cluster, id));
        }
    }
    cluster_run(cluster, COMMAND_TIMEOUT_MS + 400);
    for (uint64_t i = left - 1; i < LOADERS; i += 3) {
        const char *received = cluster_received(loaders[i]);
        int answers = 0;
        while ((received = strchr(received, '\n')) != NULL) {
            received++;
            answers++;
        }
        assert_int_equal(answers, LOAD_COMMANDS);
    }
    cluster_destroy(cluster);
}

struct asker {
    struct cluster_client *client;
    uint64_t since_ms; /* when its oldest command without an answer could have been answered first */
    uint32_t sent, answered;
};

static uint32_t count_lines(const char *text)
{
    uint32_t count = 0;
    for (; (text = strchr(text, '\n')) != NULL; text++) {
        count++;
    }
    return count;
}

static void ask(struct cluster *cluster, struct asker *asker)
{
    static const char *const commands[] = {"INCR n", "INCR m", "DBSIZE", "EXISTS n"};
    if (asker->sent == asker->answered) {
        asker->since_ms = cluster->now_ms;
    }
    cluster_send(asker->client, commands[cluster_random_below(cluster, 4)]);
    asker->sent++;
}

static void look(struct cluster *cluster, struct asker *asker, uint64_t limit_ms)
{
    uint32_t answered = count_lines(cluster_received(asker->client));
    if (answered > asker->answered) {
        asker->answered = answered;
        asker->since_ms = cluster->now_ms;
    } else if (asker->sent > answered && cluster->now_ms - asker->since_ms > limit_ms) {
        fail_msg("after %u ms there is no answer", (unsigned)(cluster->now_ms - asker->since_ms));
    }
}

static void make_trouble(struct cluster *cluster)
{
    uint64_t id = 1 + cluster_random_below(cluster, 3), other = 1 + cluster_random_below(cluster, 3);
    switch (cluster_random_below(cluster, 6)) {
    case 0:
        cluster_isolate(cluster, id);
        break;
    case 1:
        if (id != other) {
            cluster_cut(cluster, id, other);
        }
        break;
    case 2:
    case 3:
        cluster_hold_disk(cluster_node(cluster, id), DISK_QUEUE_LOG, cluster_random_below(cluster, 2) == 0);
        break;
    default:
        cluster_heal(cluster);
        break;
    }
}

/* Leaders change, entries are lost and their commands queued again, disks and links stand still: one after
 * the other. */
TEST(test_every_command_is_answered_within_two_seconds_whatever_it_waited_for)
{
    const char *seeds_text = getenv("PATIENCE_SEEDS");
    uint64_t seeds = seeds_text == NULL ? 20 : strtoull(seeds_text, NULL, 10);
    for (uint64_t seed = 1; seed <= seeds; seed++) {
        struct cluster *cluster = start(seed);
        struct asker askers[CLIENTS] = {0};
        for (int i = 0; i < CLIENTS; i++) {
            askers[i].client = cluster_connect(cluster_node(cluster, 1 + (uint64_t)i % 3), 0);
        }
        for (int step = 0; step < 2000; step++) {
            if (cluster_random_below(cluster, 60) == 0) {
                make_trouble(cluster);
            }
            for (int i = 0; i < CLIENTS; i++) {
                if (cluster_random_below(cluster, 30) == 0) {
                    ask(cluster, &askers[i]);
                }
            }
            cluster_run(cluster, STEP_MS);
            for (int i = 0; i < CLIENTS; i++) {
                look(cluster, &askers[i], 1900);
            }
        }
        cluster_destroy(cluster);
    }
}
