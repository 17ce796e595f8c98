/* test_session_large_things.c: uploads, removals, copies and long reads, with tiny pieces. */
#include "command_text.h"
#include "replica_cluster.h"
#include "temp_directory.h"
#include "torn_disk.h"
#include "unit_test.h"
#include <string.h>

enum { NODE_BYTES = 128, UPLOAD_BYTES = 512, PARTS = 200, WRITES = 9, STATE_BYTES = 200, CALLS_MAX = 3000 };

static struct cluster *start(void)
{
    struct cluster *cluster = cluster_create(1, 1);
    cluster->node_bytes = NODE_BYTES;
    cluster->map_buffer_bytes_max = 4096; /* so checkpoints fall between the pieces */
    cluster_start_all(cluster);
    (void)cluster_await_leader(cluster);
    cluster_tell_leader(cluster, "SET s old", "+OK");
    return cluster;
}

static bool has_reply(struct cluster *cluster, void *client)
{
    (void)cluster;
    return cluster_received(client)[0] != '\0' || torn_disk.power_is_off;
}

static struct cluster_client *send_write(struct cluster *cluster, int number)
{
    static const char *const HEADS[WRITES] = {"SET s ",
                                              "RPUSH l ",
                                              "ZADD z",
                                              "COPY z c",
                                              "ZREMRANGEBYRANK z 9 99",
                                              "COPY l m",
                                              "LSET l 0 x",
                                              "LMOVE m l LEFT LEFT",
                                              "LPOP l"};
    struct cluster_client *client = cluster_connect(cluster_node(cluster, 1), CLUSTER_PLAIN_LISTENER);
    struct byte_buffer line = {0};
    replica_client_info(client->client)->upload_bytes = UPLOAD_BYTES;
    command_text_append(&line, "%s", HEADS[number]);
    for (int i = 0; i < PARTS && number <= 2; i++) {
        command_text_append(&line, number == 2 ? " 1 %d" : "%d,,", i);
    }
    byte_buffer_append(&line, "", 1);
    cluster_send(client, (const char *)line.bytes);
    byte_buffer_deinit(&line);
    return client;
}

static void write_one(struct cluster *cluster, int number)
{
    cluster_run_until(cluster, has_reply, send_write(cluster, number), 10000);
}

static const char *state_of(struct cluster *cluster)
{
    return cluster_ask(
        cluster_await_leader(cluster),
        "EVAL \"local all = redis.call('DBSIZE') for _, key in ipairs(KEYS) do "
        "all = all .. (redis.call('DUMP', key) or '') end return redis.sha1hex(all)\" 5 s l z c m");
}

TEST(test_a_power_cut_at_any_call_leaves_all_of_a_write_or_nothing)
{
    static const unsigned LOST_PERCENTS[] = {100, 50, 10, 0};
    char states[WRITES + 2][STATE_BYTES] = {{0}};
    struct cluster *cluster = start();
    for (int i = 0; i <= WRITES; i++) {
        (void)snprintf(states[i], STATE_BYTES, "%s", state_of(cluster));
        assert_true(i == 0 || strcmp(states[i], states[i - 1]) != 0);
        write_one(cluster, i % WRITES);
    }
    cluster_destroy(cluster);
    unsigned interrupted = 0;
    for (int k = 0, done = 0; done < WRITES && k < CALLS_MAX; k++) {
        cluster = start();
        cluster->may_differ = true; /* it may have applied entries that never reached the disk */
        struct cluster_node *node = cluster_node(cluster, 1);
        torn_disk_arm(node->directory, TORN_DISK_POWER, k);
        for (done = 0; done < WRITES && !torn_disk.power_is_off; done += torn_disk.power_is_off ? 0 : 1) {
            write_one(cluster, done);
        }
        cluster_crash(node);
        (void)torn_disk_disarm();
        torn_disk_lose(node->directory, (uint64_t)k, LOST_PERCENTS[k % 4]);
        assert_true(cluster_start_node(node));
        const char *found = state_of(cluster);
        assert_true(strcmp(found, states[done]) == 0 || strcmp(found, states[done + 1]) == 0);
        interrupted |= 1U << done;
        cluster_destroy(cluster);
    }
    assert_int_equal(interrupted, (2U << WRITES) - 1);
}

static bool has_upload(struct cluster *cluster, void *context)
{
    (void)context;
    return cluster_meta(cluster_node(cluster, 1))->key_count > 1;
}

TEST(test_the_pieces_of_a_dead_sender_expire)
{
    struct cluster *cluster = start();
    struct cluster_node *node = cluster_node(cluster, 1);
    cluster->disk_ms_max = 20;
    (void)send_write(cluster, 2);
    cluster_run_until(cluster, has_upload, NULL, 1000);
    cluster_crash(node);
    assert_true(cluster_start_node(node));
    assert_string_equal(cluster_ask(cluster_await_leader(cluster), "KEYS *"), "*1\r\n$1\r\ns\r\n");
    assert_true(has_upload(cluster, NULL));
    cluster_run(cluster, 62000);
    assert_false(has_upload(cluster, NULL));
    cluster_destroy(cluster);
}

/* A flush just before the last command of an upload takes its pieces, and the upload begins again. */
TEST(test_nothing_in_its_pipeline_passes_an_upload_that_begins_again)
{
    for (uint64_t delay_ms = 0; delay_ms < 30; delay_ms++) {
        struct cluster *cluster = start();
        cluster->disk_ms_max = 5;
        struct cluster_client *other = cluster_connect(cluster_node(cluster, 1), CLUSTER_PLAIN_LISTENER);
        struct cluster_client *client = send_write(cluster, 1);
        cluster_send(client, "RPUSH l last");
        cluster_run(cluster, delay_ms);
        cluster_send(other, "FLUSHDB");
        cluster_run(cluster, 1000);
        assert_memory_equal(cluster_received(client), ":1\r\n:", 5);
        cluster_destroy(cluster);
    }
}

TEST(test_readers_that_take_nothing_make_way_for_others)
{
    enum { RUNNING_MAX = 64 };
    struct cluster *cluster = start();
    struct cluster_client *clients[RUNNING_MAX + 1];
    write_one(cluster, 2);
    for (int i = 0; i <= RUNNING_MAX; i++) {
        clients[i] = cluster_connect(cluster_node(cluster, 1), CLUSTER_PLAIN_LISTENER);
        clients[i]->takes_output = i == RUNNING_MAX;
        cluster_send(clients[i], "ZRANGE z 0 -1");
        cluster_run(cluster, 1);
    }
    cluster_expect_nothing(clients[RUNNING_MAX], 100);
    cluster_tell_leader(cluster, "ZCARD z", ":200");
    cluster_expect_prefix(clients[RUNNING_MAX], "*200");
    cluster_destroy(cluster);
}

TEST(test_a_watch_ends_with_its_exec_behind_a_long_read)
{
    struct cluster *cluster = start();
    struct cluster_client *client = cluster_connect(cluster_node(cluster, 1), CLUSTER_PLAIN_LISTENER);
    write_one(cluster, 2);
    cluster_send(client, "WATCH s");
    cluster_expect(client, "+OK\r\n");
    cluster_send_lines(client, (const char *const[]){"SET s new", "ZRANGE z 0 -1", "MULTI", "GET s", "EXEC",
                                                     "MULTI", "GET s", "EXEC", NULL});
    cluster_run(cluster, 100);
    assert_non_null(strstr(cluster_received(client), "*-1\r\n+OK\r\n+QUEUED\r\n*1\r\n$3\r\nnew"));
    cluster_destroy(cluster);
}

BEFORE_TESTS()
{
    temp_directory_prefer_memory();
}
