/* test_session_writes_in_flight.c: a request does not pass a write to its key on another connection. */
#include "batch.h"
#include "replica_cluster.h"
#include "replica_state.h"
#include "unit_test.h"

#include <stdio.h>
#include <string.h>

TEST(a_read_waits_behind_thousands_of_other_keys)
{
    struct cluster *cluster = cluster_create_led(3, 1);
    struct cluster_node *leader = cluster_find_leader(cluster);
    struct cluster_client *reader = cluster_connect(leader, 0), *writer = cluster_connect(leader, 0);
    cluster_tell_leader(cluster, "SET k old", "+OK");
    cluster_send(writer, "DEL k");
    for (int i = 0; i < 500; i++) {
        char line[100];
        (void)snprintf(line, sizeof line, "DEL a%d b%d c%d d%d e%d f%d", i, i, i, i, i, i);
        cluster_send(writer, line);
    }
    cluster_send(reader, "GET k");
    cluster_expect(reader, "$-1\r\n");
    cluster_destroy(cluster);
}

struct step {
    const char *line, *reply;
};

/* Each on a connection of its own, all in one turn. A node reads its newest connection first. */
static void send_together(struct cluster_node *node, const struct step *steps, int count,
                          struct cluster_client **clients)
{
    for (int i = count - 1; i >= 0; i--) {
        clients[i] = cluster_connect(node, CLUSTER_PLAIN_LISTENER);
        cluster_send(clients[i], steps[i].line);
    }
    cluster_settle(node->cluster);
}

static void expect_all(const struct step *steps, int count, struct cluster_client **clients)
{
    for (int i = 0; i < count; i++) {
        cluster_expect(clients[i], steps[i].reply);
    }
}

#define YES ":1\r\n"
#define NO  ":0\r\n"

TEST(requests_run_in_the_order_of_their_arrival)
{
    static const struct step STORIES[][3] = {
        {{"SREM s m", YES}, {"SADD s m", YES}, {"SCARD s", YES}},
        {{"SREM s m", YES}, {"SADD s m", YES}, {"SREM s m", YES}},
        {{"SADD s m", NO}, {"SREM s m", YES}, {"SCARD s", NO}},
        {{"RPUSH l a", YES}, {"LPOP l", "$1\r\na\r\n"}, {"LPOP l", "$-1\r\n"}},
        {{"RPUSH l a", YES}, {"LPOP t", "$-1\r\n"}, {"RPOPLPUSH l t", "$1\r\na\r\n"}},
        {{"HSET h f 1", YES}, {"HDEL h f", YES}, {"HSETNX h f 2", YES}},
        {{"FLUSHALL", "+OK\r\n"}, {"SADD s m", YES}, {"SCARD s", YES}},
        {{"EVAL \"return redis.call('del','s')\" 1 s", YES}, {"SADD s m", YES}, {"SCARD s", YES}},
        {{"SREM s m", YES}, {"EVAL \"return redis.call('sadd','s','m')\" 1 s", YES}, {"SCARD s", YES}},
        {{"EVAL \"return redis.call('incr','k')\" 1 k", YES}, {"INCR k", ":2\r\n"}, {"DEL k", YES}},
        {{"INCR k", YES}, {"EVAL \"return redis.call('del','k')\" 1 k", YES}, {"INCR k", YES}},
        {{"SREM s m", YES}, {"EVAL_RO \"return redis.call('scard','s')\" 1 s", NO}, {"SCARD s", NO}},
    };
    struct cluster *cluster = cluster_create_led(3, 2);
    struct cluster_node *nodes[] = {cluster_find_leader(cluster), cluster_follower(cluster, 0)};
    for (size_t i = 0; i < 2 * (sizeof STORIES / sizeof STORIES[0]); i++) {
        struct cluster_client *clients[3];
        cluster_tell_leader(cluster, "FLUSHALL", "+OK");
        cluster_tell_leader(cluster, "SADD s m", YES);
        cluster_assert_equal(cluster);
        send_together(nodes[i % 2], STORIES[i / 2], 3, clients);
        expect_all(STORIES[i / 2], 3, clients);
    }
    cluster_destroy(cluster);
}

/* CLIENT SETNAME waits for the reply of the write before it, so the second write stays in the queue. */
TEST(a_write_that_is_queued_in_a_pipeline_is_not_passed)
{
    static const char *const LATER[][3] = {{"SET k later", "+OK\r\n", "$5\r\nlater"},
                                           {"GETDEL k", "$5\r\nfirst\r\n", "$-1"},
                                           {"GET k", "$5\r\nfirst\r\n", "$5\r\nfirst"}};
    struct cluster *cluster = cluster_create_led(3, 3);
    struct cluster_node *nodes[] = {cluster_find_leader(cluster), cluster_follower(cluster, 0)};
    for (size_t i = 0; i < 2 * (sizeof LATER / sizeof LATER[0]); i++) {
        cluster_tell_leader(cluster, "SET k old", "+OK");
        struct cluster_client *later = cluster_connect(nodes[i % 2], CLUSTER_PLAIN_LISTENER);
        struct cluster_client *first = cluster_connect(nodes[i % 2], CLUSTER_PLAIN_LISTENER);
        cluster_send_lines(first, (const char *const[]){"SET a 1", "CLIENT SETNAME n", "SET k first", NULL});
        cluster_send(later, LATER[i / 2][0]);
        cluster_expect(later, LATER[i / 2][1]);
        cluster_expect(first, "+OK\r\n+OK\r\n+OK\r\n");
        cluster_tell_leader(cluster, "GET k", LATER[i / 2][2]);
    }
    cluster_destroy(cluster);
}

TEST(a_dry_run_that_meets_a_change_is_not_passed)
{
    static const struct step STORIES[][2] = {
        {{"SREM s m", YES}, {"SADD s m", YES}},
        {{"RPOPLPUSH l t", "$1\r\na\r\n"}, {"LPOP t", "$1\r\na\r\n"}},
        {{"SREM s m", YES}, {"FLUSHALL", "+OK\r\n"}},
    };
    struct cluster *cluster = cluster_create_led(3, 3);
    struct cluster_node *behind = cluster_follower(cluster, 0);
    for (size_t i = 0; i < sizeof STORIES / sizeof STORIES[0]; i++) {
        struct cluster_client *clients[2];
        cluster_tell_leader(cluster, "FLUSHALL", "+OK");
        cluster_assert_equal(cluster);
        cluster_hold_links_to(cluster, behind->id);
        cluster_tell_leader(cluster, "SADD s m", YES);
        cluster_tell_leader(cluster, "RPUSH l a", YES);
        send_together(behind, STORIES[i], 2, clients);
        cluster_heal(cluster);
        expect_all(STORIES[i], 2, clients);
    }
    cluster_destroy(cluster);
}

TEST(a_write_does_not_pass_one_that_takes_long)
{
    static const struct step STORY[] = {{"SADD s m", YES}, {"SREM s m", YES}};
    struct cluster *cluster = cluster_create_led(3, 4);
    struct cluster_client *clients[2];
    cluster_hold_logs(cluster, true);
    send_together(cluster_find_leader(cluster), STORY, 2, clients);
    cluster_expect_nothing(clients[1], 800);
    cluster_hold_logs(cluster, false);
    expect_all(STORY, 2, clients);
    cluster_destroy(cluster);
}

TEST(clients_that_poll_one_key_leave_the_log_again)
{
    struct cluster *cluster = cluster_create_led(3, 5);
    struct cluster_node *leader = cluster_find_leader(cluster);
    cluster->delay_ms_min = cluster->delay_ms_max = 3;
    for (int i = 0; i < 8; i++) {
        struct cluster_client *poller = cluster_connect(leader, 0);
        poller->repeats = "HSETNX lock owner me";
        cluster_send(poller, poller->repeats);
        cluster_run(cluster, 1);
    }
    cluster_tell_leader(cluster, "DEL lock", YES);
    cluster_run(cluster, 100);
    const uint64_t index = cluster_last_index(leader);
    cluster_run(cluster, 200);
    assert_int_equal(cluster_last_index(leader), index);
    cluster_destroy(cluster);
}

TEST(a_write_waits_for_a_script_as_long_as_the_leader_stalls)
{
    static const struct step STORY[] = {{"EVAL \"return redis.call('incr','k')\" 1 k", YES}, {"DEL k", YES}};
    struct cluster *cluster = cluster_create(3, 6);
    struct cluster_client *clients[2];
    cluster->defaults.election_timeout_ms = 3000;
    cluster_start_all(cluster);
    struct cluster_node *leader = cluster_await_leader(cluster), *follower = cluster_follower(cluster, 0);
    cluster_tell_leader(cluster, "DEL k", NO);
    cluster_assert_equal(cluster);
    cluster_pause(leader);
    send_together(follower, STORY, 2, clients);
    cluster_send(cluster_connect(follower, CLUSTER_PLAIN_LISTENER), "GET other"); /* DEL enters the table */
    cluster_expect_nothing(clients[1], 1000);
    struct cluster_client *late = cluster_connect(follower, CLUSTER_PLAIN_LISTENER);
    cluster_send(late, "INCR k"); /* it passes neither of them */
    cluster_run(cluster, 10);
    cluster_resume(leader);
    expect_all(STORY, 2, clients);
    cluster_expect(late, YES);
    cluster_destroy(cluster);
}

TEST(a_script_behind_a_blocked_read_lets_the_write_pass_that_serves_it)
{
    static const struct step STORY[] = {
        {"GET k\r\nXREAD BLOCK 0 STREAMS s 0\r\nEVAL \"return redis.call('del','s')\" 1 s", "$-1\r\n*1"},
        {"XADD s 1-1 f v", "$3\r\n1-1\r\n"},
    };
    struct cluster *cluster = cluster_create_led(3, 7);
    struct cluster_client *clients[2];
    send_together(cluster_find_leader(cluster), STORY, 2, clients);
    cluster_expect(clients[1], STORY[1].reply);
    cluster_run(cluster, 100);
    cluster_tell_leader(cluster, "EXISTS s", NO);
    cluster_destroy(cluster);
}

TEST(a_message_waits_for_a_subscription_behind_a_write_but_not_behind_a_pop)
{
    static const struct step STORIES[][2] = {
        {{"SET k v\r\nSUBSCRIBE a", NULL}, {"PUBLISH a 1", YES}},
        {{"GET k\r\nPSUBSCRIBE b*", NULL}, {"PUBLISH bb 1", YES}},
        {{"SET k v\r\nSUBSCRIBE c", NULL}, {"EVAL \"return redis.call('publish','c',1)\" 0", YES}},
        {{"SET k v\r\nBLPOP l 0\r\nSUBSCRIBE d", NULL}, {"PUBLISH d 1", NO}},
    };
    for (uint64_t at_leader = 0; at_leader < 2; at_leader++) {
        struct cluster *cluster = cluster_create_led(3, 8);
        cluster_tell_leader(cluster, "SET k v", "+OK");
        cluster_run(cluster, 500);
        for (size_t i = 0; i < sizeof STORIES / sizeof STORIES[0]; i++) {
            struct cluster_client *clients[2];
            send_together(at_leader ? cluster_find_leader(cluster) : cluster_follower(cluster, 0), STORIES[i],
                          2, clients);
            cluster_expect(clients[1], STORIES[i][1].reply);
        }
        cluster_destroy(cluster);
    }
}

TEST(requests_keep_their_order_through_a_long_pause)
{
    static const struct step STORY[] = {
        {"EVAL \"return redis.call('incr','k')\" 1 k", YES},
        {"INCR k", ":2\r\n"},
        {"INCR k", ":3\r\n"},
        {"INCR k", ":4\r\n"},
        {"DEL other\r\nSUBSCRIBE c", NULL},
        {"PUBLISH c m", YES},
    };
    struct cluster *cluster = cluster_create_led(3, 9);
    struct cluster_client *clients[6];
    cluster_tell_leader(cluster, "CLIENT PAUSE 800 WRITE", "+OK");
    send_together(cluster_find_leader(cluster), STORY, 6, clients);
    expect_all(STORY, 4, clients);
    cluster_expect(clients[5], YES);
    cluster_destroy(cluster);
}

TEST(a_write_that_arrives_when_a_pause_ends_stays_behind_those_that_have_waited)
{
    struct cluster *cluster = cluster_create_led(3, 13);
    struct cluster_node *leader = cluster_find_leader(cluster);
    struct cluster_client *early = cluster_connect(leader, 0), *late = cluster_connect(leader, 0);
    cluster_tell_leader(cluster, "SET k 0", "+OK");
    cluster_tell_leader(cluster, "CLIENT PAUSE 800 WRITE", "+OK");
    cluster_send(early, "INCR k");
    cluster_expect_nothing(early, 10);
    cluster_send(late, "CLIENT UNPAUSE\r\nINCR k");
    cluster_expect(early, YES);
    cluster_expect(late, "+OK\r\n:2\r\n");
    cluster_destroy(cluster);
}

#define SCRIPT(key) "EVAL \"return redis.call('incr','" key "')\" 1 " key

/* At the leader, and then at a follower. */
static void play(const struct step *steps, int count)
{
    for (uint64_t at_follower = 0; at_follower < 2; at_follower++) {
        struct cluster *cluster = cluster_create_led(3, 10);
        struct cluster_client *clients[8];
        cluster->delay_ms_min = cluster->delay_ms_max = 3;
        cluster_tell_leader(cluster, "SET other 1", "+OK");
        cluster_assert_equal(cluster);
        send_together(at_follower ? cluster_follower(cluster, 0) : cluster_find_leader(cluster), steps, count,
                      clients);
        expect_all(steps, count, clients);
        cluster_destroy(cluster);
    }
}

TEST(a_request_waits_for_the_writes_to_all_its_keys)
{
    static const struct step LAST[] = {
        {"MGET a b", "*2\r\n$1\r\n4\r\n$1\r\n1\r\n"},
        {"EVAL \"return redis.call('incr','a')\" 2 a b", ":5\r\n"},
        {"DEL a b\r\nEXISTS a", ":2\r\n" NO},
        {"FLUSHALL\r\nEXISTS a", "+OK\r\n" NO},
    };
    for (size_t i = 0; i < sizeof LAST / sizeof LAST[0]; i++) {
        const struct step story[] = {
            {SCRIPT("a"), YES},   {"INCR a", ":2\r\n"}, {SCRIPT("a"), ":3\r\n"},
            {"INCR a", ":4\r\n"}, {SCRIPT("b"), YES},   LAST[i],
        };
        play(story, 6);
    }
}

TEST(a_write_stays_behind_a_script_while_both_wait_for_a_flush)
{
    static const struct step STORY[] = {
        {SCRIPT("a"), YES}, {"INCR a", ":2\r\n"}, {"FLUSHDB", "+OK\r\n"},
        {SCRIPT("a"), YES}, {"INCR a", ":2\r\n"},
    };
    play(STORY, 5);
}

TEST(writes_that_begin_again_after_a_change_of_users_keep_their_order)
{
    /* The last client is waiting already when the writes to `a` come back, so it would begin first. */
    static const struct step STORY[] = {
        {SCRIPT("b"), YES}, {"INCR b", ":2\r\n"}, {"INCR a", YES}, {"INCR a\r\nINCR b", ":2\r\n:3\r\n"}};
    struct cluster *cluster = cluster_create_led(3, 11);
    struct cluster_node *behind = cluster_follower(cluster, 0);
    struct cluster_client *clients[4];
    cluster_tell_leader(cluster, "SET other 1", "+OK");
    cluster_assert_equal(cluster);
    cluster_hold_links_to(cluster, behind->id);
    cluster_tell_leader(cluster, "ACL SETUSER default -keys", "+OK");
    send_together(behind, STORY, 4, clients);
    cluster_run(cluster, 100);
    cluster_heal(cluster);
    expect_all(STORY, 4, clients);
    cluster_destroy(cluster);
}

TEST(a_write_that_is_dropped_lets_none_pass_the_one_before_it)
{
    static const struct step STORY[] = {
        {SCRIPT("a"), YES}, {"INCR a", ":2\r\n"}, {"INCRBY a 0", NULL}, {"INCR a", ":3\r\n"}};
    struct cluster *cluster = cluster_create_led(3, 12);
    struct cluster_client *clients[4];
    cluster->delay_ms_min = cluster->delay_ms_max = 20;
    send_together(cluster_follower(cluster, 0), STORY, 4, clients);
    cluster_disconnect(clients[2]);
    expect_all(STORY, 2, clients);
    cluster_expect(clients[3], STORY[3].reply);
    cluster_destroy(cluster);
}

TEST(a_pop_that_is_sent_back_is_not_passed)
{
    struct cluster *cluster = cluster_create_led(3, 11);
    struct cluster_node *behind = cluster_follower(cluster, 0);
    const uint64_t leader = cluster_find_leader(cluster)->id;
    struct cluster_client *first = cluster_connect(behind, CLUSTER_PLAIN_LISTENER);
    struct cluster_client *second = cluster_connect(behind, CLUSTER_PLAIN_LISTENER);
    cluster_tell_leader(cluster, "SET other 1", "+OK");
    cluster_assert_equal(cluster);
    cluster_hold_links_to(cluster, behind->id);
    cluster_send(cluster_connect(cluster_node(cluster, leader), 0), "ACL SETUSER default -keys");
    cluster_run(cluster, 20);
    behind->replica->is_within_command = true; /* as during a long command: the pop gets no dry run */
    cluster_send(first, "LPOP l");
    cluster_settle(cluster);
    behind->replica->is_within_command = false;
    cluster_send(second, "RPUSH l 1");
    cluster_run(cluster, 20);

    /* Both begin again. The node hears from the leader in bursts, and so applies more than a read needs. */
    struct cluster_client *writer = cluster_connect(cluster_node(cluster, leader), 0);
    writer->repeats = "INCR other";
    cluster_send(writer, writer->repeats);
    for (int i = 0; i < 10; i++) {
        cluster_link(cluster, behind->id, leader)->held = i % 2 == 0;
        cluster_link(cluster, leader, behind->id)->held = i % 2 != 0;
        cluster_run(cluster, 20);
    }
    cluster_heal(cluster);
    cluster_expect(first, "$-1\r\n");
    cluster_expect(second, YES);
    cluster_destroy(cluster);
}

TEST(a_dry_run_whose_read_index_is_lost_is_not_passed)
{
    struct cluster *cluster = cluster_create_led(3, 13);
    struct cluster_node *follower = cluster_follower(cluster, 0);
    struct cluster_client *first = cluster_connect(follower, CLUSTER_PLAIN_LISTENER);
    struct cluster_client *second = cluster_connect(follower, CLUSTER_PLAIN_LISTENER);
    cluster_tell_leader(cluster, "SET other 1", "+OK");
    cluster_assert_equal(cluster);
    cluster->drop_per_mille = 1000;
    cluster_send(first, "LPOP l");
    cluster_settle(cluster);
    cluster->drop_per_mille = 0;
    cluster_send(second, "LPOP l");
    cluster_expect(second, "$-1\r\n");
    cluster_tell_leader(cluster, "RPUSH l a", YES);
    cluster_expect(first, "$-1\r\n");
    cluster_destroy(cluster);
}

/* The second client has waited for longer, so the node looks at it first. */
TEST(a_write_that_waits_for_the_leader_is_not_passed)
{
    struct cluster *cluster = cluster_create_led(3, 19);
    struct cluster_node *follower = cluster_follower(cluster, 0);
    struct cluster_client *first = cluster_connect(follower, CLUSTER_PLAIN_LISTENER);
    struct cluster_client *second = cluster_connect(follower, CLUSTER_PLAIN_LISTENER);
    cluster_tell_leader(cluster, "SET other 1", "+OK");
    cluster_assert_equal(cluster);
    cluster_hold_links_to(cluster, follower->id);
    cluster_run(cluster, 200);
    assert_false(replica_has_fresh_leader(follower->replica));
    cluster_send(second, "INCR other");
    cluster_run(cluster, 2);
    cluster_send(first, "INCR k");
    cluster_run(cluster, 2);
    cluster_send(second, "INCR k");
    cluster_run(cluster, 2);
    cluster_heal(cluster);
    cluster_expect(first, YES);
    cluster_expect(second, ":2\r\n:2\r\n");
    cluster_destroy(cluster);
}

/* The leader's own clients get a share of its queue, so the writes of a follower make room for them. */
TEST(a_write_that_waits_for_room_is_not_passed)
{
    struct cluster *cluster = cluster_create_led(3, 14);
    struct cluster_node *leader = cluster_find_leader(cluster);
    struct cluster_client *early = cluster_connect(leader, 0), *late = cluster_connect(leader, 0);
    struct cluster_client *second = cluster_connect(leader, 0);
    struct cluster_client *others = cluster_connect(cluster_follower(cluster, 0), CLUSTER_PLAIN_LISTENER);
    cluster_tell_leader(cluster, "SET k 0", "+OK");
    replica_options(leader->replica)->entry_bytes_max = 100;
    replica_options(leader->replica)->entries_in_flight_max = 1;
    cluster_hold_logs(cluster, true);
    for (int i = 0; i < 2; i++) {
        cluster_send_set(cluster_connect(leader, 0), "own", 300);
        cluster_run(cluster, 2);
    }
    cluster_send(early, "INCR k");
    cluster_run(cluster, 2);
    cluster_send(second, "INCR k");
    cluster_run(cluster, 2);
    replica_wake(leader->replica);
    cluster_run(cluster, 200); /* the two do not keep waking each other */
    cluster_send_set(others, "forwarded", 3000);
    cluster_run(cluster, 3);
    cluster_send(late, "INCR k");
    cluster_run(cluster, 2);
    cluster_hold_logs(cluster, false);
    cluster_expect(early, YES);
    cluster_expect(second, ":2\r\n");
    cluster_expect(late, ":3\r\n");
    cluster_destroy(cluster);
}

TEST(a_write_behind_one_that_waits_for_room_is_not_passed)
{
    static const char *const pipelines[] = {"INCR other\r\nINCR k", "INCR other\r\nSETNX k 1"};
    for (int way = 0; way < 2; way++) {
        struct cluster *cluster = cluster_create_led(3, 16);
        struct cluster_node *leader = cluster_find_leader(cluster);
        struct cluster_client *early = cluster_connect(leader, 0), *late = cluster_connect(leader, 0);
        cluster_tell_leader(cluster, "SET own 0", "+OK");
        replica_options(leader->replica)->entry_bytes_max = 100;
        replica_options(leader->replica)->entries_in_flight_max = 1;
        cluster_hold_logs(cluster, true);
        for (int i = 0; i < 3; i++) {
            cluster_send_set(cluster_connect(leader, 0), "own", 300);
            cluster_run(cluster, 2);
        }
        replica_wake(leader->replica); /* so the whole pipeline is read before it looks for room */
        cluster_send(early, pipelines[way]);
        cluster_run(cluster, 2);
        cluster_send_set(cluster_connect(cluster_follower(cluster, 0), CLUSTER_PLAIN_LISTENER), "far", 3000);
        cluster_run(cluster, 3);
        cluster_send(late, "INCR k");
        cluster_run(cluster, 2);
        cluster_hold_logs(cluster, false);
        cluster_expect(early, YES YES);
        cluster_expect(late, ":2\r\n");
        cluster_destroy(cluster);
    }
}

TEST(a_write_behind_one_that_waits_for_a_script_is_not_passed)
{
    static const struct step STORY[] = {
        {SCRIPT("a"), YES}, {"INCR a\r\nINCR b", ":2\r\n" YES}, {"INCR b", ":2\r\n"}};
    play(STORY, 3);
}

/* The pipeline waits for a write. Then its other requests take a round trip each. */
TEST(a_write_passes_a_slow_pipeline_rather_than_time_out)
{
    static const char *const WRITES[] = {"INCR b", SCRIPT("b")};
    static const char *const FILLERS[] = {"GET a\r\nSLOWLOG LEN", "CLIENT LIST ID 1"};
    for (int way = 0; way < 6; way++) {
        struct cluster *cluster = cluster_create_led(3, 18);
        struct cluster_node *leader = cluster_find_leader(cluster);
        struct cluster_client *first = cluster_connect(leader, 0), *late = cluster_connect(leader, 0);
        struct cluster_client *slow = cluster_connect(leader, CLUSTER_PLAIN_LISTENER);
        cluster_tell_leader(cluster, "SET other 1", "+OK");
        replica_options(leader->replica)->command_timeout_ms = 1000;
        cluster->delay_ms_min = cluster->delay_ms_max = 40;
        cluster_send(first, "INCR a");
        cluster_settle(cluster);
        cluster_send(slow, "GET a");
        for (int i = 0; i < 60; i++) {
            cluster_send(slow, FILLERS[way / 3]);
        }
        cluster_send(slow, WRITES[way % 3 == 1]);
        cluster_settle(cluster);
        cluster_send(late, WRITES[way % 3 == 2]);
        cluster_expect_nothing(late, 500);
        cluster_run(cluster, 500);
        assert_string_equal(cluster_received(late), YES);
        cluster_destroy(cluster);
    }
}

/* Only a few of the long writes may be in flight at a time. */
TEST(a_write_passes_a_pipeline_of_long_writes)
{
    for (int at_leader = 0; at_leader < 2; at_leader++) {
        struct cluster *cluster = cluster_create_led(3, 1);
        struct cluster_node *node = at_leader ? cluster_find_leader(cluster) : cluster_follower(cluster, 0);
        struct cluster_client *late = cluster_connect(node, CLUSTER_PLAIN_LISTENER);
        struct cluster_client *slow = cluster_connect(node, CLUSTER_PLAIN_LISTENER);
        cluster_tell_leader(cluster, "EVAL \"for i = 1, 20000 do redis.call('SADD', 's', i) end\" 0", "$-1");
        cluster_assert_equal(cluster);
        cluster->delay_ms_min = cluster->delay_ms_max = 100;
        cluster_send(slow, "INCR a\r\nSLOWLOG LEN"); /* so all of the pipeline is read */
        for (int i = 0; i < 30; i++) {
            cluster_send(slow, "SUNIONSTORE d s s");
        }
        cluster_send(slow, "INCR k");
        cluster_run(cluster, 600);
        cluster_send(late, "INCR k");
        cluster_run(cluster, 1500);
        assert_string_equal(cluster_received(late), YES);
        cluster_destroy(cluster);
    }
}

TEST(a_long_write_that_waits_for_those_of_others_is_not_passed)
{
    enum { OTHERS_COUNT = 10 };
    struct cluster *cluster = cluster_create_led(3, 1);
    struct cluster_node *leader = cluster_find_leader(cluster);
    char line[100];
    for (int i = 0; i <= OTHERS_COUNT; i++) {
        (void)snprintf(line, sizeof line, "EVAL \"for i = 1, 20000 do redis.call('SADD', 's%d', i) end\" 0",
                       i);
        cluster_tell_leader(cluster, line, "$-1");
    }
    cluster_assert_equal(cluster);
    cluster->delay_ms_min = cluster->delay_ms_max = 100;
    for (int i = 1; i <= OTHERS_COUNT; i++) {
        (void)snprintf(line, sizeof line, "SUNIONSTORE d%d s%d s%d", i, i, i);
        cluster_send(cluster_connect(leader, CLUSTER_PLAIN_LISTENER), line);
    }
    struct cluster_client *first = cluster_connect(leader, CLUSTER_PLAIN_LISTENER);
    struct cluster_client *later = cluster_connect(leader, CLUSTER_PLAIN_LISTENER);
    cluster_run(cluster, 10);
    cluster_send(first, "SUNIONSTORE k s0 s0");
    cluster_run(cluster, 10);
    cluster_send(later, "DEL k");
    cluster_expect_nothing(first, 1000);
    cluster_run(cluster, 20000);
    assert_string_equal(cluster_received(later), YES);
    cluster_destroy(cluster);
}

/* The first writes get lost with the old leader, and come back only when the next one has an entry. */
TEST(writes_keep_their_order_through_a_failover)
{
    enum { WRITES_COUNT = 60 };
    static const char *const WRITES[] = {"INCR k", "EVAL \"return redis.call('INCR', KEYS[1])\" 1 k"};
    for (uint32_t i = 0; i < 6; i++) {
        struct cluster *cluster = cluster_create_led(3, 5);
        struct cluster_node *leader = cluster_find_leader(cluster);
        struct cluster_node *node = i % 3 == 2 ? leader : cluster_follower(cluster, i % 3);
        struct cluster_client *clients[WRITES_COUNT];
        cluster_tell_leader(cluster, "SET k 0", "+OK");
        cluster_assert_equal(cluster);
        cluster_isolate(cluster, leader->id);
        for (int n = 0; n < WRITES_COUNT; n++) {
            clients[n] = cluster_connect(node, CLUSTER_PLAIN_LISTENER);
            cluster_send(clients[n], WRITES[i / 3]);
            cluster_run(cluster, 15);
        }
        cluster_heal(cluster);
        for (int n = 0; n < WRITES_COUNT; n++) {
            char reply[16];
            (void)snprintf(reply, sizeof reply, ":%d\r\n", n + 1);
            cluster_expect(clients[n], reply);
        }
        cluster_destroy(cluster);
    }
}

TEST(a_short_pipeline_is_not_passed_after_a_long_wait)
{
    static const struct step STORY[] = {{"GET a\r\nSLOWLOG LEN\r\nINCR k", "$-1\r\n" NO YES},
                                        {"INCR k", ":2\r\n"}};
    struct cluster *cluster = cluster_create_led(3, 20);
    struct cluster_node *follower = cluster_follower(cluster, 0);
    struct cluster_client *clients[2];
    cluster_tell_leader(cluster, "SET other 1", "+OK");
    cluster_assert_equal(cluster);
    cluster->delay_ms_min = cluster->delay_ms_max = 10;
    cluster_hold_links_to(cluster, follower->id);
    cluster_run(cluster, 700);
    send_together(follower, STORY, 2, clients);
    cluster_run(cluster, 1000);
    cluster_heal(cluster);
    expect_all(STORY, 2, clients);
    cluster_destroy(cluster);
}

TEST(a_write_that_is_refused_lets_none_pass_the_one_before_it)
{
    struct cluster *cluster = cluster_create_led(3, 17);
    struct cluster_node *node = cluster_follower(cluster, 0);
    struct cluster_client *clients[3];
    for (int i = 0; i < 3; i++) {
        clients[i] = cluster_connect(node, CLUSTER_PLAIN_LISTENER);
    }
    cluster_tell_leader(cluster, "SET other 1", "+OK");
    cluster_assert_equal(cluster);
    cluster->delay_ms_min = cluster->delay_ms_max = 20;
    cluster_send(clients[0], SCRIPT("a"));
    cluster_send(clients[1], "INCR other");
    cluster_settle(cluster);
    replica_options(node->replica)->data_bytes_max = 1;
    cluster_send(clients[1], "INCR a");
    cluster_settle(cluster);
    replica_options(node->replica)->data_bytes_max = 0;
    cluster_send(clients[2], "INCR a");
    cluster_expect(clients[0], YES);
    cluster_expect(clients[2], ":2\r\n");
    assert_non_null(strstr(cluster_received(clients[1]), "-OOM "));
    cluster_destroy(cluster);
}

TEST(a_read_among_scripts_that_times_out_sees_no_later_write)
{
    struct cluster *cluster = cluster_create_led(3, 15);
    struct cluster_node *leader = cluster_find_leader(cluster);
    struct cluster_client *client = cluster_connect(leader, 0);
    struct replica_options *options = replica_options(leader->replica);
    cluster_tell_leader(cluster, "SET k old", "+OK");
    cluster_send(client, SCRIPT("m"));
    cluster_expect(client, YES);
    options->entry_bytes_max = 8192; /* the round's first entry ends with the GET */
    options->entries_in_flight_max = 1;
    options->command_timeout_ms = 20;
    cluster_hold_logs(cluster, true);
    cluster_send(client, "INCR n\r\nGET k\r\nSET k new\r\n" SCRIPT("n"));
    cluster_run(cluster, 2);

    /* The leader wakes when that entry's time is over. It was busy, so a retry would get a new time. */
    cluster_pause(leader);
    cluster_run(cluster, 100);
    leader->replica->batches->busy_ms = leader->replica->now_ms + 100;
    options->entries_in_flight_max = 4;
    cluster_resume(leader);
    cluster_run(cluster, 2);
    cluster_hold_logs(cluster, false);
    cluster_run(cluster, 100);
    assert_non_null(strstr(cluster_received(client), "blindly\r\n-CLUSTERDOWN "));
    cluster_destroy(cluster);
}
