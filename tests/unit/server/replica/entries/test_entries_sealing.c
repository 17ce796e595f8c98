/* test_entries_sealing.c: which commands share an entry of the log, and when it leaves. */
#include "replica_cluster.h"
#include "unit_test.h"

#include <stdlib.h>
#include <string.h>

static struct cluster *create_with(uint32_t entries_in_flight_max, bool gather_commands)
{
    struct cluster *cluster = cluster_create(3, 2);
    cluster->defaults.entries_in_flight_max = entries_in_flight_max;
    cluster->defaults.gather_idle_turns = gather_commands ? 2 : 0;
    cluster_start_all(cluster);
    return cluster;
}

TEST(test_commands_of_one_turn_share_one_entry)
{
    struct cluster *cluster = cluster_create_led(3, 1);
    struct cluster_node *leader = cluster_find_leader(cluster);
    struct cluster_client *clients[10];
    uint64_t before = cluster_last_index(leader);
    for (int i = 0; i < 10; i++) {
        clients[i] = cluster_connect(leader, 0);
        for (int j = 0; j < 5; j++) {
            cluster_send(clients[i], "INCR n");
        }
    }
    cluster_settle(cluster);
    assert_int_equal(cluster_last_index(leader), before + 1);
    cluster_run(cluster, 100);
    assert_int_equal(cluster_last_index(leader), before + 1);
    assert_string_equal(cluster_ask(leader, "GET n"), "$2\r\n50\r\n");
    cluster_destroy(cluster);
}

TEST(test_commands_gather_while_the_allowed_entries_are_in_flight)
{
    struct cluster *cluster = create_with(1, false);
    struct cluster_node *leader = cluster_await_leader(cluster);
    struct cluster_client *client = cluster_connect(leader, 0);
    cluster_hold_disk(leader, DISK_QUEUE_LOG, true);
    cluster_hold_links_to(cluster, leader->id);
    uint64_t before = cluster_last_index(leader);
    for (int i = 0; i < 5; i++) {
        cluster_send(client, "INCR n");
        cluster_settle(cluster);
    }
    assert_int_equal(cluster_last_index(leader), before + 1);
    cluster_heal(cluster);
    cluster_hold_disk(leader, DISK_QUEUE_LOG, false);
    cluster_expect(client, ":1\r\n:2\r\n:3\r\n:4\r\n:5\r\n");
    assert_int_equal(cluster_last_index(leader), before + 2);
    cluster_destroy(cluster);
}

static bool has_sent_early(struct cluster *cluster, void *node)
{
    (void)cluster;
    return ((const struct cluster_node *)node)->sent_now_last != 0;
}

/* One client alone waits for nobody, and many share few entries. */
TEST(test_an_entry_leaves_when_it_is_as_large_as_those_on_their_way)
{
    static const uint64_t ENTRIES[] = {1, 2, 2, 3, 3, 3, 3, 4, 4, 4, 4, 4, 4, 4, 4, 4, 4, 4, 4, 4};
    struct cluster *cluster = create_with(4, true);
    struct cluster_node *leader = cluster_await_leader(cluster);
    struct cluster_client *client = cluster_connect(leader, 0);
    cluster_hold_links_to(cluster, leader->id);
    uint64_t before = cluster_last_index(leader);
    for (size_t i = 0; i < sizeof ENTRIES / sizeof ENTRIES[0]; i++) {
        cluster_send(client, "INCR n");
        cluster_settle(cluster);
        assert_int_equal(cluster_last_index(leader), before + ENTRIES[i]);
    }
    cluster_heal(cluster);
    cluster_run(cluster, 100);
    assert_int_equal(cluster_last_index(leader), before + 5);
    assert_string_equal(cluster_ask(leader, "GET n"), "$2\r\n20\r\n");
    cluster_destroy(cluster);
}

/* Sends the command again when it is answered. */
static struct cluster_client *connect_repeating(struct cluster_node *node, const char *command)
{
    struct cluster_client *client = cluster_connect(node, 0);
    client->repeats = command;
    cluster_send(client, command);
    return client;
}

/* Else two groups of clients take turns for ever, one half on its way while the other one gathers. */
static void check_all_share_an_entry(const char *command)
{
    enum { CLIENTS = 20, MS = 500 };
    struct cluster *cluster = create_with(1, true);
    struct cluster_node *leader = cluster_await_leader(cluster);
    struct cluster_client *clients[CLIENTS];
    for (int i = 0; i < CLIENTS; i++) {
        clients[i] = connect_repeating(leader, command);
        cluster_run(cluster, i == CLIENTS / 2 ? 1 : 0); /* the first entries have some of them each */
    }
    uint64_t before = cluster_last_index(leader);
    cluster_run(cluster, MS);
    uint64_t entries = cluster_last_index(leader) - before, commands = 0;
    for (int i = 0; i < CLIENTS; i++) {
        clients[i]->repeats = NULL;
        for (const char *at = cluster_received(clients[i]); (at = strchr(at, '\n')) != NULL; at++) {
            commands++;
        }
    }
    assert_true(entries > 20);
    assert_in_range(commands / entries, CLIENTS * 9 / 10, CLIENTS + 1);
    cluster_destroy(cluster);
}

TEST(test_those_who_are_answered_share_the_next_entry_with_those_who_wait)
{
    check_all_share_an_entry("INCR n");
}

TEST(test_scripts_share_the_next_entry_too)
{
    check_all_share_an_entry("EVAL \"return redis.call('INCR', KEYS[1])\" 1 n");
}

struct watch {
    uint64_t end_ms;
    uint32_t turns; /* at one time, at most */
};

static bool watch_turns(struct cluster *cluster, void *context)
{
    struct watch *watch = context;
    watch->turns = cluster->turns_at_this_time > watch->turns ? cluster->turns_at_this_time : watch->turns;
    return cluster->now_ms >= watch->end_ms;
}

/* So many rounds, in which each client sends one command. */
static uint32_t count_turns(struct cluster *cluster, struct cluster_client **clients, int count, int rounds)
{
    struct watch watch = {0};
    for (int round = 0; round < rounds; round++) {
        for (int i = 0; i < count; i++) {
            cluster_send(clients[i], "INCR n");
        }
        watch.end_ms = cluster->now_ms + 10;
        cluster_run_until(cluster, watch_turns, &watch, 100);
    }
    return watch.turns;
}

TEST(test_those_who_do_not_come_back_are_waited_for_in_a_few_turns_only)
{
    enum { CLIENTS = 20, IDLE_TURNS = 100 };
    struct cluster *cluster = cluster_create(3, 2);
    cluster->defaults.gather_idle_turns = IDLE_TURNS;
    cluster_start_all(cluster);
    struct cluster_node *leader = cluster_await_leader(cluster);
    struct cluster_client *clients[CLIENTS];
    for (int i = 0; i < CLIENTS; i++) {
        clients[i] = cluster_connect(leader, 0);
    }
    assert_in_range(count_turns(cluster, clients, CLIENTS, 5), IDLE_TURNS, IDLE_TURNS * 3 / 2);
    cluster_destroy(cluster);
}

TEST(test_one_client_of_many_is_not_waited_for)
{
    enum { CLIENTS = 50, IDLE_TURNS = 100 };
    struct cluster *cluster = cluster_create(3, 2);
    cluster->defaults.gather_idle_turns = IDLE_TURNS;
    cluster_start_all(cluster);
    struct cluster_node *leader = cluster_await_leader(cluster);
    cluster_send(cluster_connect(leader, 0), "INCR n");
    for (int i = 1; i < CLIENTS; i++) {
        (void)connect_repeating(leader, "INCR n");
    }
    struct watch watch = {.end_ms = cluster->now_ms + 10};
    cluster_run_until(cluster, watch_turns, &watch, 100);
    assert_in_range(watch.turns, 1, IDLE_TURNS / 2);
    cluster_destroy(cluster);
}

/* Sends `first`, and then an INCR that gathers behind it: that is sent to the others when the first one is
 * committed, and before it is applied, so that disks and other nodes have work meanwhile. */
static void check_the_next_leaves_early(bool gathers, void (*send_first)(struct cluster_client *client),
                                        const char *replies)
{
    struct cluster *cluster = create_with(1, gathers);
    struct cluster_node *leader = cluster_await_leader(cluster);
    struct cluster_client *client = cluster_connect(leader, 0);
    cluster_hold_links_to(cluster, leader->id);
    uint64_t before = cluster_last_index(leader);
    send_first(client);
    cluster_settle(cluster);
    cluster_send(client, "INCR n");
    cluster_settle(cluster);
    assert_int_equal(cluster_last_index(leader), before + 1);
    leader->sent_now_last = 0;
    cluster_heal(cluster);
    cluster_run_until(cluster, has_sent_early, leader, 1000);
    assert_int_equal(leader->sent_now_last, before + 2);
    assert_int_equal(leader->sent_now_applied, before);
    cluster_expect(client, replies);
    cluster_destroy(cluster);
}

static void send_small(struct cluster_client *client)
{
    cluster_send(client, "INCR n");
}

static void send_large(struct cluster_client *client)
{
    cluster_send_set(client, "k", 500000);
}

TEST(test_an_entry_leaves_before_the_last_one_is_applied)
{
    check_the_next_leaves_early(false, send_small, ":1\r\n:2\r\n");
}

/* Those who wait for what takes long to apply are not waited for. */
TEST(test_a_small_entry_leaves_before_a_large_one_is_applied)
{
    check_the_next_leaves_early(true, send_large, "+OK\r\n:1\r\n");
}

TEST(test_an_entry_takes_no_more_commands_than_its_limit_of_bytes)
{
    struct cluster *cluster = cluster_create(3, 3);
    cluster->defaults.entry_bytes_max = 1000;
    cluster_start_all(cluster);
    struct cluster_node *leader = cluster_await_leader(cluster);
    struct cluster_client *client = cluster_connect(leader, 0);
    uint64_t before = cluster_last_index(leader);
    for (int i = 0; i < 4; i++) {
        cluster_send_set(client, "k", 450);
    }
    cluster_send_set(client, "large", 5000); /* one larger command still fits */
    cluster_expect(client, "+OK\r\n+OK\r\n+OK\r\n+OK\r\n+OK\r\n");
    assert_int_equal(cluster_last_index(leader), before + 3);
    cluster_destroy(cluster);
}

TEST(test_forwarded_writes_do_not_starve_the_clients_of_the_leader)
{
    enum { CLIENTS = 200 };
    struct cluster *cluster = cluster_create(3, 3);
    cluster->defaults.entry_bytes_max = 100;
    cluster->defaults.entries_in_flight_max = 1;
    cluster_start_all(cluster);
    struct cluster_node *leader = cluster_await_leader(cluster);
    for (int i = 0; i < CLIENTS; i++) {
        struct cluster_client *far = cluster_connect(cluster_follower(cluster, 0), CLUSTER_PLAIN_LISTENER);
        far->repeats = "INCR theirs";
        cluster_send(far, far->repeats);
        (void)connect_repeating(leader, "INCR ours");
    }
    cluster_run(cluster, 2000);
    const long ours = strtol(strchr(cluster_ask(leader, "GET ours"), '\n'), NULL, 10);
    const long theirs = strtol(strchr(cluster_ask(leader, "GET theirs"), '\n'), NULL, 10);
    assert_in_range(ours, theirs / 2, theirs * 2);
    cluster_destroy(cluster);
}
