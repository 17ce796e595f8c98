/* test_session_scripting.c: scripts as the leader runs them for clients. */
#include "replica_cluster.h"
#include "replica_state.h"
#include "unit_test.h"

#include <stdio.h>
#include <string.h>

/* Far from each other, too: many take one for a token, or to choose one of a few. */
TEST(test_each_script_has_other_random_numbers)
{
    struct cluster *cluster = cluster_create_led(1, 1);
    struct cluster_node *node = cluster_find_leader(cluster);
    char seen[101] = "";
    for (int i = 0; i < 40; i++) {
        const char *reply = cluster_ask(node, "EVAL \"return math.random(100)\" 0");
        int number;
        assert_int_equal(sscanf(reply, ":%d", &number), 1);
        assert_in_range(number, 1, 100);
        seen[number] = 1;
    }
    int different = 0;
    for (size_t i = 1; i < sizeof seen; i++) {
        different += seen[i];
    }
    assert_in_range(different, 20, 40);
    cluster_destroy(cluster);
}

/* They wait for the log once, also if they travel to the leader. */
TEST(test_scripts_that_a_connection_sends_at_once_share_an_entry)
{
    enum { SCRIPTS = 50 };
    struct cluster *cluster = cluster_create_led(3, 1);
    struct cluster_node *nodes[] = {cluster_find_leader(cluster), cluster_follower(cluster, 0)};
    for (int n = 0; n < 2; n++) {
        struct cluster_client *client = cluster_connect(nodes[n], CLUSTER_PLAIN_LISTENER);
        const uint64_t before = cluster_last_index(nodes[0]);
        char expected[SCRIPTS * 8 + 1] = "";
        for (int i = 1; i <= SCRIPTS; i++) {
            cluster_send(client, "EVAL \"return redis.call('INCR', KEYS[1])\" 1 n");
            (void)sprintf(expected + strlen(expected), ":%d\r\n", n * SCRIPTS + i);
        }
        cluster_expect(client, expected);
        assert_in_range(cluster_last_index(nodes[0]), before + 1, before + 3);
    }
    cluster_destroy(cluster);
}

static bool has_more_entries(struct cluster *cluster, void *index)
{
    return cluster_last_index(cluster_find_leader(cluster)) > *(uint64_t *)index;
}

/* Else it would wait for as long as more scripts come. */
TEST(test_a_small_write_leaves_with_the_scripts_that_held_it_back)
{
    static const char SCRIPT[] = "EVAL \"return redis.call('SET', 'a-longer-key', 'a-longer-value')\" 0";
    struct cluster *cluster = cluster_create_led(3, 1);
    struct cluster_node *node = cluster_find_leader(cluster);
    struct cluster_client *client = cluster_connect(node, 0);
    replica_options(node->replica)->gather_idle_turns = 2;
    cluster_send(client, SCRIPT);
    cluster_expect(client, "+OK\r\n");
    uint64_t before = cluster_last_index(node);
    cluster_send(cluster_connect(node, 0), "SET first 1");
    cluster_run_until(cluster, has_more_entries, &before, 100);
    cluster_send(client, SCRIPT);
    cluster_send(cluster_connect(node, 0), "SET k v");
    before++;
    cluster_run_until(cluster, has_more_entries, &before, 100);
    assert_int_equal(cluster_last_index(node), before + 2);
    cluster_destroy(cluster);
}

/* Once, whether or not they write. */
TEST(test_scripts_are_counted_where_they_run)
{
    struct cluster *cluster = cluster_create_led(1, 1);
    struct cluster_node *node = cluster_find_leader(cluster);
    (void)cluster_ask(node, "EVAL \"return redis.error_reply('MINE x')\" 0");
    (void)cluster_ask(node, "EVAL \"return redis.call('SET', 'a', 1)\" 0");
    (void)cluster_ask(node, "SCRIPT EXISTS x");
    const char *counts = cluster_ask(node, "INFO commandstats");
    assert_non_null(strstr(counts, "cmdstat_eval:calls=2,"));
    assert_non_null(strstr(counts, "cmdstat_script|exists:calls=1,"));
    assert_non_null(strstr(cluster_ask(node, "INFO errorstats"), "errorstat_MINE:count=1"));
    cluster_destroy(cluster);
}

#define WRITES "EVAL \"return redis.call('SET', KEYS[1], 'old')\" 1 k"
#define READS  "EVAL \"return redis.call('GET', KEYS[1])\" 1 k"

/* A script that is likely to write runs before the leader knows that it still leads. If it only reads, it is
 * not answered so. */
TEST(test_a_leader_that_is_cut_off_answers_no_script_that_reads)
{
    struct cluster *cluster = cluster_create_led(3, 2);
    struct cluster_node *old = cluster_find_leader(cluster);
    struct cluster_client *client = cluster_connect(old, 0);
    cluster_send(client, WRITES);
    cluster_expect(client, "+OK\r\n");
    cluster_isolate(cluster, old->id);
    cluster_send(client, READS);
    cluster_run(cluster, 3000);
    assert_null(strstr(cluster_received(client), "old"));
    cluster_destroy(cluster);
}

TEST(test_a_connection_may_send_scripts_that_write_and_scripts_that_read)
{
    struct cluster *cluster = cluster_create_led(3, 3);
    struct cluster_node *leader = cluster_find_leader(cluster);
    struct cluster_client *client = cluster_connect(leader, 0);
    for (int i = 0; i < 3; i++) {
        cluster_send(client, WRITES);
        cluster_expect(client, "+OK\r\n");
        cluster_send(client, READS);
        cluster_expect(client, "$3\r\nold\r\n");
    }
    assert_non_null(strstr(cluster_ask(leader, "INFO commandstats"), "cmdstat_eval:calls=6,"));
    cluster_destroy(cluster);
}

TEST(test_a_script_may_follow_what_was_refused_at_once)
{
    struct cluster *cluster = cluster_create_led(3, 3);
    struct cluster_client *client = cluster_connect(cluster_follower(cluster, 0), CLUSTER_PLAIN_LISTENER);
    cluster_send(client, "INCR n");
    cluster_send(client, "NOSUCH");
    cluster_send(client, "EVAL \"return redis.call('INCR', KEYS[1])\" 1 n");
    cluster_expect(client, ":1\r\n-ERR unknown command 'NOSUCH', with args beginning with: \r\n:2\r\n");
    cluster_destroy(cluster);
}

/* Else they would hold up the scripts of others, for a client that is gone. */
TEST(test_few_scripts_of_a_client_that_went_run_on_the_leader)
{
    struct cluster *cluster = cluster_create_led(3, 31);
    struct cluster_client *client = cluster_connect(cluster_follower(cluster, 0), CLUSTER_PLAIN_LISTENER);
    cluster_run(cluster, 10); /* its login is confirmed */
    for (int i = 0; i < 1000; i++) {
        cluster_send(client, "EVAL \"return redis.call('INCR', KEYS[1])\" 1 n");
    }
    cluster_run(cluster, 1);
    cluster_disconnect(client);
    cluster_run(cluster, 1000);
    assert_string_equal(cluster_ask(cluster_find_leader(cluster), "GET n"), "$3\r\n100\r\n");
    cluster_destroy(cluster);
}

/* The log has them in a shorter form. */
TEST(test_a_script_removes_one_key_after_the_other)
{
    struct cluster *cluster = cluster_create_led(3, 47);
    struct cluster_node *leader = cluster_find_leader(cluster);
    cluster_write_values(cluster, "some", 300);
    assert_string_equal(cluster_ask(leader,
                                    "EVAL \"local gone = 0 for i = 0, 299 do gone = gone + "
                                    "redis.call('DEL', 'some:' .. i) end redis.call('SET', 'a', 1) "
                                    "redis.call('UNLINK', 'a', 'b') redis.call('DEL', 'a') "
                                    "redis.call('SET', 'a', 2) redis.call('DEL', 'c') return gone\" 0"),
                        ":300\r\n");
    assert_string_equal(cluster_ask(leader, "DBSIZE"), ":1\r\n");
    assert_string_equal(cluster_ask(leader, "GET a"), "$1\r\n2\r\n");
    cluster_assert_equal(cluster);
    cluster_destroy(cluster);
}

/* Each look at the clock takes over a millisecond, and each command needs some. */
#define LONG_SCRIPT                                                                                          \
    "EVAL \"for i = 1, 1000 do redis.call('SET', 'k' .. i, i) end return redis.call('INCR', 'n')\" 0"

static struct cluster_client *begin_long_script(struct cluster *cluster, struct cluster_node *node)
{
    struct cluster_client *client = cluster_connect(node, CLUSTER_PLAIN_LISTENER);
    cluster_find_leader(cluster)->clock_step_ns = 1500 * 1000;
    replica_options(cluster_find_leader(cluster)->replica)->script_timeout_ms = 60 * 1000;
    cluster_send(client, LONG_SCRIPT);
    cluster_expect_nothing(client, 100);
    return client;
}

TEST(test_a_library_has_a_second_to_load)
{
    struct cluster *cluster = cluster_create_led(3, 1);
    struct cluster_client *client = begin_long_script(cluster, cluster_follower(cluster, 0));
    cluster_expect(client, ":1\r\n");
    const uint64_t begun_ms = cluster->now_ms;
    cluster_send(client, "FUNCTION LOAD \"#!lua name=a\\nwhile true do end\"");
    cluster_expect_prefix(client, "-ERR Error registering functions: ");
    assert_in_range(cluster->now_ms - begun_ms, 300, 1500);
    cluster_send(client, "FUNCTION LOAD \"#!lua name=a\\nredis.register_function('f', function() end)\"");
    cluster_expect(client, "$1\r\na\r\n");
    cluster_destroy(cluster);
}

#define COUNTING_SCRIPT "EVAL \"return redis.call('INCR', 'n')\" 0"

/* From now on each script of the returned client gets an entry of its own, and none is committed. */
static struct cluster_client *begin_small_entries(struct cluster *cluster, struct cluster_node *leader)
{
    struct cluster_client *client = cluster_connect(leader, 0);
    replica_options(leader->replica)->entry_bytes_max = 4096;
    cluster_send(client, COUNTING_SCRIPT);
    cluster_expect(client, ":1\r\n");
    cluster_hold_links_to(cluster, leader->id);
    return client;
}

TEST(test_scripts_run_while_earlier_ones_are_committed)
{
    struct cluster *cluster = cluster_create_led(3, 1);
    struct cluster_node *leader = cluster_find_leader(cluster);
    struct cluster_client *client = begin_small_entries(cluster, leader);
    const uint64_t before = cluster_last_index(leader);
    for (int i = 0; i < 6; i++) {
        cluster_send(client,
                     "EVAL \"redis.call('SET', redis.call('INCR', 'n'), 1) return redis.call('DBSIZE')\" 0");
    }
    cluster_expect_nothing(client, 20);
    assert_int_equal(cluster_last_index(leader), before + 3);
    cluster_heal(cluster);
    cluster_expect(client, ":2\r\n:3\r\n:4\r\n:5\r\n:6\r\n:7\r\n");
    cluster_assert_equal(cluster);
    cluster_destroy(cluster);
}

TEST(test_a_script_waits_for_a_write_behind_earlier_scripts)
{
    struct cluster *cluster = cluster_create_led(3, 1);
    struct cluster_node *leader = cluster_find_leader(cluster);
    struct cluster_client *second = cluster_connect(leader, 0), *writer = cluster_connect(leader, 0);
    cluster_send(second, "EVAL \"return redis.call('SET', 'k', 1)\" 0");
    cluster_expect(second, "+OK\r\n");
    struct cluster_client *first = begin_small_entries(cluster, leader);
    replica_options(leader->replica)->gather_idle_turns = 0;
    cluster_send(first, COUNTING_SCRIPT);
    cluster_expect_nothing(first, 5);
    cluster_send(writer, "INCRBY n 10");
    cluster_expect_nothing(writer, 5);
    cluster_send(second, COUNTING_SCRIPT);
    cluster_expect_nothing(second, 5);
    cluster_heal(cluster);
    cluster_expect(first, ":2\r\n");
    cluster_expect(writer, ":12\r\n");
    cluster_expect(second, ":13\r\n");
    cluster_destroy(cluster);
}

static void commit_next_entry(struct cluster *cluster)
{
    struct cluster_node *follower = cluster_follower(cluster, 0);
    assert_true(cluster_run_job(follower, DISK_QUEUE_LOG, STORAGE_OK));
    assert_true(cluster_report_job(follower, DISK_QUEUE_LOG));
    cluster_run(cluster, 5);
}

/* The draft has another version of the key than the map, although nobody has changed it. */
TEST(test_a_watched_transaction_does_not_join_a_round_that_is_partly_applied)
{
    struct cluster *cluster = cluster_create_led(3, 1);
    struct cluster_node *leader = cluster_find_leader(cluster);
    struct cluster_client *watcher = cluster_connect(leader, 0), *other = cluster_connect(leader, 0);
    cluster_send(other, WRITES);
    cluster_expect(other, "+OK\r\n");
    struct cluster_client *counter = begin_small_entries(cluster, leader);
    cluster_heal(cluster);
    cluster_run(cluster, 20);
    cluster_hold_disk(cluster_follower(cluster, 0), DISK_QUEUE_LOG, true);
    cluster_hold_disk(cluster_follower(cluster, 1), DISK_QUEUE_LOG, true);
    cluster_send(other, WRITES);
    cluster_run(cluster, 5);
    cluster_send(counter, COUNTING_SCRIPT);
    cluster_run(cluster, 5);
    commit_next_entry(cluster);
    cluster_expect(other, "+OK\r\n");
    cluster_send(other, WRITES);
    cluster_run(cluster, 5);
    commit_next_entry(cluster);
    cluster_expect(counter, ":2\r\n");
    cluster_send(watcher, "WATCH n");
    cluster_expect(watcher, "+OK\r\n");
    cluster_send(watcher, "MULTI");
    cluster_send(watcher, "INCR n");
    cluster_send(watcher, "EXEC");
    cluster_run(cluster, 10);
    cluster_hold_disk(cluster_follower(cluster, 0), DISK_QUEUE_LOG, false);
    cluster_hold_disk(cluster_follower(cluster, 1), DISK_QUEUE_LOG, false);
    cluster_expect(watcher, "+OK\r\n+QUEUED\r\n*1\r\n:3\r\n");
    cluster_destroy(cluster);
}

TEST(test_scripts_overtake_a_write_only_once)
{
    struct cluster *cluster = cluster_create_led(3, 1);
    struct cluster_node *leader = cluster_find_leader(cluster);
    struct cluster_client *writer = cluster_connect(leader, 0);
    replica_options(leader->replica)->entries_in_flight_max = 1;
    replica_options(leader->replica)->entry_bytes_max = 4096;
    cluster->delay_ms_min = cluster->delay_ms_max = 1;
    for (int i = 0; i < 4; i++) {
        struct cluster_client *client = cluster_connect(leader, 0);
        client->repeats = COUNTING_SCRIPT;
        cluster_send(client, COUNTING_SCRIPT);
    }
    cluster_run(cluster, 50);
    const uint64_t sent_ms = cluster->now_ms;
    cluster_send(writer, "SET k v");
    cluster_expect(writer, "+OK\r\n");
    assert_in_range(cluster->now_ms - sent_ms, 0, 50);
    cluster_destroy(cluster);
}

/* The first script is applied below the draft while the second one runs. */
TEST(test_a_long_script_counts_the_keys_of_an_earlier_one_once)
{
    struct cluster *cluster = cluster_create_led(3, 1);
    struct cluster_node *leader = cluster_find_leader(cluster);
    struct cluster_client *client = cluster_connect(leader, 0);
    leader->clock_step_ns = 100 * 1000;
    cluster_send(client, COUNTING_SCRIPT);
    cluster_send(client,
                 "EVAL \"for i = 1, 1000 do redis.call('GET', 'n') end return redis.call('DBSIZE')\" 0");
    cluster_expect(client, ":1\r\n:1\r\n");
    cluster_destroy(cluster);
}

/* It takes longer than a command may, and than an election. */
TEST(test_others_go_on_while_a_script_takes_long)
{
    struct cluster *cluster = cluster_create(3, 41);
    cluster->defaults.command_timeout_ms = 1000;
    cluster_start_all(cluster);
    struct cluster_node *leader = cluster_await_leader(cluster);
    const uint64_t term = cluster_status(leader).term, before_ms = cluster->now_ms;
    cluster_tell_leader(cluster, "MSET k1 old k2 old", "+OK");
    struct cluster_client *client = begin_long_script(cluster, leader), *writer = cluster_connect(leader, 0);
    struct cluster_client *reader = cluster_connect(cluster_follower(cluster, 0), CLUSTER_PLAIN_LISTENER);
    cluster_send(writer, "SET k1 new");
    cluster_expect_nothing(writer, 50);
    for (int i = 0; i < 10; i++) {
        const uint64_t asked_ms = cluster->now_ms;
        cluster_send(client, "PING"); /* its requests find other places in memory */
        assert_string_equal(cluster_ask(leader, i == 0 ? "GET k1" : "GET k2"), "$3\r\nold\r\n");
        assert_int_equal(cluster->now_ms - asked_ms >= 200,
                         i == 0); /* it gives the write to its key some time */
        cluster_send(reader, "GET n");
        cluster_expect(reader, "$-1\r\n");
        cluster_expect_nothing(writer, 50);
    }
    cluster_expect_prefix(client, ":1\r\n+PONG\r\n");
    cluster_expect(writer, "+OK\r\n");
    assert_true(cluster->now_ms - before_ms > cluster->defaults.command_timeout_ms);
    assert_int_equal(cluster_status(leader).term, term);
    assert_string_equal(cluster_ask(leader, "MGET k1 k1000"), "*2\r\n$3\r\nnew\r\n$4\r\n1000\r\n");
    cluster_assert_equal(cluster);
    cluster_destroy(cluster);
}

/* Nobody is told that his outcome is unknown because a script takes longer than a command may. */
TEST(test_what_has_travelled_to_the_leader_waits_for_a_long_script)
{
    struct cluster *cluster = cluster_create(3, 46);
    cluster->defaults.command_timeout_ms = 1000;
    cluster_start_all(cluster);
    (void)cluster_await_leader(cluster);
    struct cluster_client *client = begin_long_script(cluster, cluster_follower(cluster, 0));
    struct cluster_client *writer = cluster_connect(cluster_follower(cluster, 1), CLUSTER_PLAIN_LISTENER);
    cluster_send(writer, "INCR n");
    cluster_expect_nothing(client, 1500);
    cluster_expect(client, ":1\r\n");
    cluster_expect(writer, ":2\r\n");
    cluster_destroy(cluster);
}

/* Whether it was sent to the leader, or to another node. */
TEST(test_a_long_script_can_be_killed)
{
    struct cluster *cluster = cluster_create_led(3, 42);
    struct cluster_node *nodes[] = {cluster_find_leader(cluster), cluster_follower(cluster, 0)};
    for (int i = 0; i < 2; i++) {
        struct cluster_client *client = begin_long_script(cluster, nodes[0]);
        struct cluster_client *killer = cluster_connect(nodes[i], CLUSTER_PLAIN_LISTENER);
        cluster_send(killer, i == 0 ? "SCRIPT KILL" : "FUNCTION KILL");
        cluster_expect(killer, "+OK\r\n");
        cluster_expect_prefix(client, "-ERR Script killed by user with SCRIPT KILL");
        cluster_send(killer, "SCRIPT KILL");
        cluster_expect(killer, "-NOTBUSY No scripts in execution right now.\r\n");
        assert_string_equal(cluster_ask(nodes[0], "DBSIZE"), ":0\r\n");
    }
    cluster_destroy(cluster);
}

/* Then the next leader runs it, from its beginning. */
TEST(test_a_script_whose_leader_is_replaced_runs_once)
{
    struct cluster *cluster = cluster_create_led(3, 43);
    struct cluster_node *old = cluster_find_leader(cluster);
    cluster_tell_leader(cluster, "SET n 1", "+OK");
    struct cluster_client *client = begin_long_script(cluster, old);
    const uint64_t next = cluster_follower(cluster, 0)->id;
    char order[64];
    (void)snprintf(order, sizeof order, "RAFT TRANSFER %llu", (unsigned long long)next);
    cluster_tell_leader(cluster, order, "+OK");
    cluster_expect(client, ":2\r\n");
    assert_int_equal(cluster_find_leader(cluster)->id, next);
    cluster_assert_equal(cluster);
    cluster_destroy(cluster);
}

/* A leader tells others to wait with a message of commands. The next leader would take it for the first
 * command that this node sends on. */
TEST(test_a_former_leader_does_not_tell_the_next_one_to_wait)
{
    struct cluster *cluster = cluster_create_led(3, 45);
    struct cluster_node *old = cluster_find_leader(cluster);
    cluster_disconnect(begin_long_script(cluster, old));
    cluster_pause(old);
    cluster_run(cluster, cluster->defaults.command_timeout_ms);
    assert_ptr_not_equal(cluster_await_leader(cluster), old);
    cluster_resume(old);
    cluster_run(cluster, 500);
    struct cluster_client *client = cluster_connect(old, CLUSTER_PLAIN_LISTENER);
    cluster_send_lines(client, (const char *const[]){"INCR a", "GET a", "INCR a", NULL});
    cluster_expect(client, ":1\r\n$1\r\n1\r\n:2\r\n");
    cluster_assert_equal(cluster);
    cluster_destroy(cluster);
}

/* As Redis does it: many clients have less patience than their scripts need. */
TEST(test_a_script_whose_client_has_gone_runs_to_its_end)
{
    struct cluster *cluster = cluster_create_led(3, 44);
    struct cluster_node *leader = cluster_find_leader(cluster);
    cluster_tell_leader(cluster, "ACL SETUSER default -flushall", "+OK"); /* so each command is judged */
    cluster_disconnect(begin_long_script(cluster, leader));
    cluster_run(cluster, 5000);
    assert_string_equal(cluster_ask(leader, "GET n"), "$1\r\n1\r\n");
    cluster_destroy(cluster);
}

TEST(test_a_node_may_end_in_the_middle_of_a_script)
{
    struct cluster *cluster = cluster_create_led(1, 45);
    struct cluster_node *node = cluster_find_leader(cluster);
    (void)begin_long_script(cluster, node);
    cluster_crash(node);
    assert_true(cluster_start_node(node));
    (void)cluster_await_leader(cluster);
    assert_string_equal(cluster_ask(node, "DBSIZE"), ":0\r\n");
    cluster_destroy(cluster);
}

/* That does not count for the time of a command. */
TEST(test_scripts_wait_for_each_other_as_long_as_it_takes)
{
    enum { CLIENTS = 4 };
    struct cluster *cluster = cluster_create_led(3, 32);
    struct cluster_node *leader = cluster_find_leader(cluster);
    struct cluster_client *clients[CLIENTS];
    leader->clock_step_ns = 1000 * 1000;
    for (int i = 0; i < CLIENTS; i++) {
        clients[i] = cluster_connect(leader, 0);
        cluster_send(clients[i], "EVAL \"while true do end\" 0");
    }
    cluster_run(cluster, CLIENTS * 5500);
    for (int i = 0; i < CLIENTS; i++) {
        cluster_expect_prefix(clients[i], "-ERR Script ran for too long");
    }
    cluster_destroy(cluster);
}

/* Nor do many that are far shorter than a command may take, at whichever node. */
TEST(test_many_scripts_wait_for_each_other_as_long_as_it_takes)
{
    enum { CLIENTS = 30 };
    struct cluster *cluster = cluster_create_led(3, 48);
    struct cluster_node *leader = cluster_find_leader(cluster);
    struct cluster_node *nodes[] = {leader, cluster_follower(cluster, 0)};
    for (int n = 0; n < 2; n++) {
        struct cluster_client *clients[CLIENTS];
        leader->clock_step_ns = 1000 * 1000;
        for (int i = 0; i < CLIENTS; i++) {
            clients[i] = cluster_connect(nodes[n], CLUSTER_PLAIN_LISTENER);
            cluster_send(clients[i],
                         "EVAL \"for i = 1, 100 do redis.call('SET', 'k' .. i, i) end return 1\" 0");
        }
        cluster_run(cluster, CLIENTS * 1000);
        for (int i = 0; i < CLIENTS; i++) {
            cluster_expect(clients[i], ":1\r\n");
        }
    }
    cluster_destroy(cluster);
}

/* Else the key could come back: on a follower, or with the next leader, whose clock may be behind. */
TEST(test_a_script_finds_no_key_gone_before_log_time_says_so)
{
    struct cluster *cluster = cluster_create_led(1, 1);
    struct cluster_node *node = cluster_find_leader(cluster);
    struct cluster_client *client = cluster_connect(node, 0);
    node->held[DISK_QUEUE_LOG] = true;
    cluster_send(cluster_connect(node, 0), "SET k v PX 20");
    cluster_run(cluster, 10);
    cluster_send(client, "EVAL \"return redis.call('GET', 'k')\" 0");
    cluster_run(cluster, 40);
    assert_true(
        cluster_run_job(node, DISK_QUEUE_LOG, STORAGE_OK)); /* the script runs, then the purge leaves */
    cluster_expect_nothing(client, 20);
    node->held[DISK_QUEUE_LOG] = false;
    cluster_expect(client, "$-1\r\n");
    cluster_destroy(cluster);
}

TEST(test_a_script_that_waited_at_a_former_leader_goes_to_the_new_one)
{
    struct cluster *cluster = cluster_create_led(3, 47);
    struct cluster_node *former = cluster_find_leader(cluster), *next = cluster_follower(cluster, 0);
    struct cluster_client *script = cluster_connect(former, CLUSTER_PLAIN_LISTENER);
    cluster_hold_disk(next, DISK_QUEUE_LOG, true);
    struct cluster_node *third = cluster_follower(cluster, 1);
    cluster_hold_disk(third, DISK_QUEUE_LOG, true);
    cluster_send(cluster_connect(former, 0), "SET k v");
    cluster_run(cluster, 10);
    cluster_send(script, COUNTING_SCRIPT);
    cluster_run(cluster, 30);
    assert_true(former->replica->scripts_wait);
    raft_transfer_leadership(former->replica->raft, next->id);
    cluster_run(cluster, 10);
    assert_false(former->replica->scripts_wait); /* it does not wait for a quiet log here */
    cluster_hold_disk(next, DISK_QUEUE_LOG, false);
    cluster_hold_disk(third, DISK_QUEUE_LOG, false);
    cluster_expect(script, ":1\r\n");
    cluster_destroy(cluster);
}
