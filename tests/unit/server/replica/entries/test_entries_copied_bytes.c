/* test_entries_copied_bytes.c: commands that copy large values share an entry only as far as memory
 * allows. */
#include "replica_cluster.h"
#include "unit_test.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { VALUES = 24, VALUE_BYTES = 2 << 20, BUFFER_BYTES = 4 << 20, ENTRY_BYTES = 8 << 20 };

/* `rules`: 0 for the newest. */
static struct cluster *start(uint64_t seed, uint32_t rules)
{
    struct cluster *cluster = cluster_create(3, seed);
    cluster->defaults.rules_version_max = rules;
    cluster->map_buffer_bytes_max = BUFFER_BYTES;
    cluster->data_map_bytes = 512 << 20;
    cluster->log_map_bytes = 512 << 20;
    cluster->defaults.client_pending_bytes_max = 1 << 30;
    cluster_start_all(cluster);
    (void)cluster_await_leader(cluster);
    return cluster;
}

/* Until the client has so many lines. */
static void await_lines(struct cluster *cluster, struct cluster_client *client, uint32_t lines)
{
    for (int ms = 0; ms < 20000; ms++) {
        uint32_t received = 0;
        for (const char *at = cluster_received(client); (at = strchr(at, '\n')) != NULL; at++) {
            received++;
        }
        if (received == lines) {
            cluster_forget_received(client);
            return;
        }
        cluster_run(cluster, 1);
    }
    fail_msg("no answer");
}

static void hold_maps(struct cluster *cluster, bool hold)
{
    for (uint64_t id = 1; id <= 3; id++) {
        cluster_hold_disk(cluster_node(cluster, id), DISK_QUEUE_MAP, hold);
    }
}

static void send_for_each_value(struct cluster_client *client, const char *name, const char *rest)
{
    for (int i = 0; i < VALUES; i++) {
        char line[64];
        (void)snprintf(line, sizeof line, "%s k%d %s", name, i, rest);
        cluster_send(client, line);
    }
}

/* Version 8 has stored them whole, so a change copies all of one. */
TEST(test_changes_of_many_large_values_keep_to_the_write_buffers_limit)
{
    static const char *const commands[][2] = {{"EXPIRE", "1000"}, {"PERSIST", ""}, {"APPEND", "x"}};
    struct cluster *cluster = start(1, 8);
    struct cluster_client *client = cluster_connect(cluster_find_leader(cluster), 0);
    for (int i = 0; i < VALUES; i++) {
        char key[16];
        (void)snprintf(key, sizeof key, "k%d", i);
        cluster_send_set(client, key, VALUE_BYTES);
        cluster_expect(client, "+OK\r\n");
    }
    cluster->defaults.rules_version_max = 0;
    for (uint64_t id = 1; id <= 3; id++) {
        cluster_crash(cluster_node(cluster, id));
    }
    cluster_start_all(cluster);
    client = cluster_connect(cluster_await_leader(cluster), 0);
    for (int i = 0; i < 3; i++) {
        cluster_run(cluster, 15000); /* all is on the disk, and the buffer empty */
        hold_maps(cluster, true);
        send_for_each_value(client, commands[i][0], commands[i][1]);
        cluster_run(cluster, 500);
        for (uint64_t id = 1; id <= 3; id++) {
            struct map_usage usage;
            map_get_usage(replica_map(cluster_node(cluster, id)->replica), &usage);
            assert_in_range(usage.buffer_bytes, BUFFER_BYTES, 2 * (BUFFER_BYTES + ENTRY_BYTES));
        }
        hold_maps(cluster, false);
        await_lines(cluster, client, VALUES);
    }
    cluster_assert_equal(cluster);
    cluster_destroy(cluster);
}

TEST(test_transactions_that_copy_what_they_bring_get_entries_of_their_own)
{
    enum { TRANSACTIONS = 6 };
    struct cluster *cluster = start(6, 0);
    struct cluster_node *leader = cluster_find_leader(cluster);
    const uint64_t last = cluster_last_index(leader);
    for (int i = 0; i < TRANSACTIONS; i++) {
        struct cluster_client *client = cluster_connect(leader, 0);
        char line[64];
        (void)snprintf(line, sizeof line, "{t}%d", i);
        cluster_send(client, "MULTI");
        cluster_send_set(client, line, 30000);
        for (int copy = 0; copy < 200; copy++) {
            (void)snprintf(line, sizeof line, "COPY {t}%d {t}%d:%d", i, i, copy);
            cluster_send(client, line);
        }
        cluster_send(client, "EXEC");
    }
    cluster_run(cluster, 2000);
    assert_string_equal(cluster_ask(leader, "DBSIZE"), ":1206\r\n");
    assert_true(cluster_last_index(leader) - last >= TRANSACTIONS);
    cluster_destroy(cluster);
}

/* SETRANGE writes one byte far behind the end, and BITOP NOT fills the gap. */
TEST(test_large_values_made_by_short_commands_keep_to_the_limit_too)
{
    struct cluster *cluster = start(5, 0);
    struct cluster_node *leader = cluster_find_leader(cluster);
    struct cluster_client *client = cluster_connect(leader, 0);
    const uint64_t last = cluster_last_index(leader);
    cluster_send(client, "SETRANGE gap 2097151 x");
    send_for_each_value(client, "BITOP NOT", "gap");
    await_lines(cluster, client, 1 + VALUES);
    assert_in_range(cluster_last_index(leader) - last, VALUES * VALUE_BYTES / ENTRY_BYTES, 1 + VALUES);
    cluster_destroy(cluster);
}

/* The value that they name is in the write buffer already, and is not copied there by other commands. */
TEST(test_copies_of_a_value_count_as_much_as_it)
{
    struct cluster *cluster = start(6, 0);
    struct cluster_node *leader = cluster_find_leader(cluster);
    struct cluster_client *client = cluster_connect(leader, 0);
    const uint64_t entries_min = (uint64_t)VALUES * VALUE_BYTES / ENTRY_BYTES;
    cluster_send_set(client, "k0", VALUE_BYTES);
    await_lines(cluster, client, 1);
    uint64_t last = cluster_last_index(leader);
    for (int i = 0; i < VALUES; i++) {
        char line[64];
        (void)snprintf(line, sizeof line, "COPY k0 copy%d", i);
        cluster_send(client, line);
        (void)snprintf(line, sizeof line, "RENAME copy%d renamed%d", i, i);
        cluster_send(client, line);
    }
    await_lines(cluster, client, 2 * VALUES);
    assert_in_range(cluster_last_index(leader) - last, 2 * entries_min, 2 * VALUES);
    cluster_destroy(cluster);
}

/* A short string is whole, with all its zeros. */
TEST(test_bitmaps_made_by_short_commands_keep_to_the_limit_too)
{
    enum { KEYS = 1024, BYTES = 64 * 1024 };
    struct cluster *cluster = start(7, 0);
    struct cluster_node *leader = cluster_find_leader(cluster);
    struct cluster_client *client = cluster_connect(leader, 0);
    const uint64_t last = cluster_last_index(leader);
    for (int i = 0; i < KEYS; i++) {
        char line[64];
        (void)snprintf(line, sizeof line, "SETBIT k%d %d 1", i, 8 * BYTES - 1);
        cluster_send(client, line);
    }
    await_lines(cluster, client, KEYS);
    assert_in_range(cluster_last_index(leader) - last, KEYS * BYTES / ENTRY_BYTES, VALUES);
    cluster_destroy(cluster);
}

/* When COPY arrives, the value is not in the map yet. Later copies of small values share an entry again. */
TEST(test_values_that_are_on_their_way_count_too)
{
    struct cluster *cluster = start(2, 0);
    struct cluster_node *leader = cluster_find_leader(cluster);
    struct cluster_client *client = cluster_connect(leader, 0);
    uint64_t last = cluster_last_index(leader);
    cluster_send_set(client, "large", VALUE_BYTES);
    send_for_each_value(client, "COPY large", "");
    await_lines(cluster, client, 1 + VALUES);
    assert_in_range(cluster_last_index(leader) - last, VALUES * VALUE_BYTES / ENTRY_BYTES, 1 + VALUES);
    last = cluster_last_index(leader);
    for (int i = 0; i < VALUES; i++) {
        cluster_send(client, "COPY absent other");
    }
    await_lines(cluster, client, VALUES);
    assert_in_range(cluster_last_index(leader) - last, 1, 2);
    cluster_destroy(cluster);
}

TEST(test_many_changes_of_small_values_share_an_entry)
{
    struct cluster *cluster = start(3, 0);
    struct cluster_node *leader = cluster_find_leader(cluster);
    struct cluster_client *client = cluster_connect(leader, 0);
    cluster_send(client, "SET k1 v");
    cluster_expect(client, "+OK\r\n");
    uint64_t last = cluster_last_index(leader);
    for (int i = 0; i < 100; i++) {
        send_for_each_value(client, "EXPIRE", "1000");
    }
    await_lines(cluster, client, 100 * VALUES);
    assert_in_range(cluster_last_index(leader) - last, 1, 10);
    cluster_destroy(cluster);
}

TEST(test_a_large_value_on_its_way_does_not_spread_small_ones_of_other_keys)
{
    struct cluster *cluster = start(4, 0);
    struct cluster_node *leader = cluster_find_leader(cluster);
    struct cluster_client *client = cluster_connect(leader, 0);
    uint64_t last = cluster_last_index(leader);
    cluster_send_set(client, "large", VALUE_BYTES);
    for (int i = 0; i < 100; i++) {
        send_for_each_value(client, "INCR", "");
    }
    await_lines(cluster, client, 1 + 100 * VALUES);
    assert_in_range(cluster_last_index(leader) - last, 1, 10);
    cluster_destroy(cluster);
}
