/* test_session_reads.c: reads that wait for a read index. */
#include "reads.h"
#include "replica_cluster.h"
#include "replica_state.h"
#include "unit_test.h"

#include <stdio.h>
#include <string.h>

#define CLUSTERDOWN "-CLUSTERDOWN The cluster is down\r\n"

static bool is_leader(struct cluster *cluster, void *context)
{
    (void)cluster;
    return cluster_status(context).role == RAFT_LEADER;
}

static struct cluster_client *connect_readonly(struct cluster_node *node)
{
    struct cluster_client *client = cluster_connect(node, 0);
    cluster_send(client, "READONLY");
    cluster_expect(client, "+OK\r\n");
    return client;
}

TEST(test_keyless_reads_are_served_by_every_node_by_read_index)
{
    struct cluster *cluster = cluster_create_led(3, 1);
    char expected[32], line[32];
    for (int i = 1; i <= 10; i++) {
        (void)snprintf(line, sizeof line, "SET k%d v", i);
        assert_string_equal(cluster_ask(cluster_find_leader(cluster), line), "+OK\r\n");
        (void)snprintf(expected, sizeof expected, ":%d\r\n", i);
        for (uint64_t id = 1; id <= 3; id++) {
            assert_string_equal(cluster_ask(cluster_node(cluster, id), "DBSIZE"), expected);
        }
    }
    cluster_destroy(cluster);
}

TEST(test_a_follower_reads_keys_only_after_readonly)
{
    struct cluster *cluster = cluster_create_led(3, 2);
    (void)cluster_ask(cluster_find_leader(cluster), "SET k v");
    struct cluster_client *client = cluster_connect(cluster_follower(cluster, 0), 0);
    cluster_send(client, "GET k");
    cluster_expect_prefix(client, "-MOVED 7629 ");
    cluster_send(client, "READONLY");
    cluster_send(client, "GET k");
    cluster_expect(client, "+OK\r\n$1\r\nv\r\n");
    cluster_send(client, "SET k w"); /* writes are redirected all the same */
    cluster_expect_prefix(client, "-MOVED 7629 ");
    cluster_send(client, "READWRITE");
    cluster_expect(client, "+OK\r\n");
    cluster_send(client, "GET k");
    cluster_expect_prefix(client, "-MOVED 7629 ");
    cluster_destroy(cluster);
}

/* The follower lacks an entry that was acknowledged: it must not answer before it has it. */
TEST(test_a_read_of_a_follower_waits_for_what_was_acknowledged_before)
{
    struct cluster *cluster = cluster_create_led(3, 3);
    struct cluster_node *leader = cluster_find_leader(cluster);
    struct cluster_node *follower = cluster_follower(cluster, 0);
    struct cluster_client *reader = connect_readonly(follower);
    (void)cluster_ask(leader, "SET k old");
    cluster_send(reader, "GET k");
    cluster_expect(reader, "$3\r\nold\r\n");
    cluster_link(cluster, leader->id, follower->id)->held = true;
    assert_string_equal(cluster_ask(leader, "SET k new"), "+OK\r\n");
    cluster_send(reader, "GET k");
    cluster_expect_nothing(reader, 100);
    cluster_heal(cluster);
    cluster_expect(reader, "$3\r\nnew\r\n");
    cluster_destroy(cluster);
}

/* Whom the leader asks for a round is one matter; whoever reads must have the commit with the answer. */
TEST(test_a_read_of_a_follower_after_a_write_does_not_wait_for_a_heartbeat)
{
    struct cluster *cluster = cluster_create_led(3, 3);
    struct cluster_node *leader = cluster_find_leader(cluster);
    cluster->delay_ms_min = cluster->delay_ms_max = 1;
    for (uint32_t i = 0; i < 2; i++) {
        struct cluster_client *reader = connect_readonly(cluster_follower(cluster, i));
        for (int k = 0; k < 20; k++) {
            (void)cluster_ask(leader, "SET k v");
            cluster_send(reader, "GET k");
            cluster_run(cluster, 5); /* ask, round, answer */
            assert_string_equal(cluster_received(reader), "$1\r\nv\r\n");
            cluster_forget_received(reader);
            cluster_run(cluster, 37);
        }
    }
    cluster_destroy(cluster);
}

TEST(test_a_read_does_not_wait_for_a_follower_that_was_killed)
{
    struct cluster *cluster = cluster_create_led(3, 3);
    struct cluster_client *client = cluster_connect(cluster_find_leader(cluster), 0);
    cluster->delay_ms_min = cluster->delay_ms_max = 1;
    for (uint32_t i = 0; i < 20; i++) {
        struct cluster_node *follower = cluster_follower(cluster, i % 2);
        cluster_run(cluster, 1000 + 7 * i);
        cluster_crash(follower);
        cluster_run(cluster, 3);
        cluster_send(client, "GET k");
        cluster_run(cluster, 4);
        assert_string_equal(cluster_received(client), "$-1\r\n");
        cluster_forget_received(client);
        assert_true(cluster_start_node(follower));
    }
    cluster_destroy(cluster);
}

/* Log time moves with entries only: in a quiet cluster it stands still. */
TEST(test_a_follower_tells_what_is_left_of_a_time_to_live)
{
    struct cluster *cluster = cluster_create_led(3, 13);
    struct cluster_client *reader = connect_readonly(cluster_follower(cluster, 0));
    (void)cluster_ask(cluster_find_leader(cluster), "SET k v EX 100");
    cluster_run(cluster, 60000);
    assert_string_equal(cluster_ask(cluster_find_leader(cluster), "TTL k"), ":40\r\n");
    cluster_send(reader, "TTL k");
    cluster_expect(reader, ":40\r\n");
    cluster_destroy(cluster);
}

/* Readers of each node, one a plain client, who ask before anybody leads. Keys `lock` and `late` are over,
 * `stays` is not. */
static void expect_what_is_left(struct cluster *cluster)
{
    static const struct {
        const char *line, *reply;
    } reads[] = {
        {"GET lock", "$-1\r\n"},
        {"EXISTS lock late stays", ":1\r\n"},
        {"TTL lock", ":-2\r\n"},
        {"MGET late stays", "*2\r\n$-1\r\n$1\r\nv\r\n"},
        {"DBSIZE", ":1\r\n"},
        {"RANDOMKEY", "$5\r\nstays\r\n"},
        {"SCAN 0", "*2\r\n$1\r\n0\r\n*1\r\n$5\r\nstays\r\n"},
        {"KEYS *", "*1\r\n$5\r\nstays\r\n"},
    };
    enum { READS = sizeof reads / sizeof reads[0] };
    struct cluster_client *clients[3][2][READS];
    for (uint64_t id = 1; id <= 3; id++) {
        for (uint32_t i = 0; i < READS && cluster_node(cluster, id)->running; i++) {
            clients[id - 1][0][i] = connect_readonly(cluster_node(cluster, id));
            clients[id - 1][1][i] = cluster_connect(cluster_node(cluster, id), CLUSTER_PLAIN_LISTENER);
            cluster_send(clients[id - 1][0][i], reads[i].line);
            cluster_send(clients[id - 1][1][i], reads[i].line);
        }
    }
    for (uint64_t id = 1; id <= 3; id++) {
        for (uint32_t i = 0; i < READS && cluster_node(cluster, id)->running; i++) {
            cluster_expect(clients[id - 1][0][i], reads[i].reply);
            cluster_expect(clients[id - 1][1][i], reads[i].reply);
        }
    }
}

/* The first entry of a new leader has no time, and log time has stood still since the last one. */
TEST(test_a_key_whose_time_ended_while_nobody_led_is_gone_for_each_reader)
{
    for (uint64_t seed = 1; seed <= 20; seed++) {
        struct cluster *cluster = cluster_create_led(3, seed);
        struct cluster_node *leader = cluster_find_leader(cluster);
        cluster->delay_ms_min = 1, cluster->delay_ms_max = 6;
        assert_string_equal(cluster_ask(leader, "SET stays v EX 1000"), "+OK\r\n");
        assert_string_equal(cluster_ask(leader, "SET lock v PX 300"), "+OK\r\n");
        assert_string_equal(cluster_ask(leader, "SET late v PX 900"), "+OK\r\n");
        if (seed % 2 == 0) { /* only the leader: the others know what time it is */
            cluster_crash(leader);
            for (uint64_t id = 1; id <= 3; id++) {
                cluster_isolate(cluster, id);
            }
            cluster_run(cluster, 2000);
            cluster_heal(cluster);
        } else {
            for (uint64_t id = 1; id <= 3; id++) {
                cluster_crash(cluster_node(cluster, id));
            }
            cluster->now_ms += 2000;
            cluster_start_all(cluster);
        }
        expect_what_is_left(cluster);
        cluster_destroy(cluster);
    }
}

/* They wait for nobody, but know what time it is. */
TEST(test_stale_reads_show_no_key_whose_time_has_ended)
{
    struct cluster *cluster = cluster_create(3, 4);
    cluster->defaults.follower_reads_stale = true;
    cluster_start_all(cluster);
    struct cluster_node *leader = cluster_await_leader(cluster);
    struct cluster_node *follower = cluster_follower(cluster, 0);
    struct cluster_client *reader = connect_readonly(follower);
    (void)cluster_ask(leader, "SET lock v PX 1000");
    cluster_run(cluster, 200);
    cluster_isolate(cluster, follower->id);
    cluster_send(reader, "GET lock");
    cluster_expect(reader, "$1\r\nv\r\n");
    cluster_run(cluster, 1000);
    cluster_send(reader, "GET lock");
    cluster_expect(reader, "$-1\r\n");
    cluster_destroy(cluster);
}

TEST(test_stale_reads_of_followers_are_answered_at_once_where_they_are_allowed)
{
    struct cluster *cluster = cluster_create(3, 4);
    cluster->defaults.follower_reads_stale = true;
    cluster_start_all(cluster);
    struct cluster_node *leader = cluster_await_leader(cluster);
    struct cluster_node *follower = cluster_follower(cluster, 0);
    struct cluster_client *reader = connect_readonly(follower);
    (void)cluster_ask(leader, "SET k old");
    cluster_run(cluster, 200);
    cluster_isolate(cluster, follower->id);
    (void)cluster_ask(leader, "SET k new");
    cluster_send(reader, "GET k");
    cluster_settle(cluster);
    cluster_expect(reader, "$3\r\nold\r\n");
    cluster_destroy(cluster);
}

/* Both sides of pitfall 1: the new leader has the entry, but cannot know yet that it is committed. */
TEST(test_pitfall_01_a_new_leader_reads_only_after_an_entry_of_its_own_term)
{
    struct cluster *cluster = cluster_create_led(3, 5);
    struct cluster_node *old = cluster_find_leader(cluster);
    struct cluster_node *b = cluster_follower(cluster, 0);
    struct cluster_node *a = cluster_follower(cluster, 1);
    cluster_run(cluster, 100);
    cluster_isolate(cluster, a->id); /* so that B is the next leader */
    struct cluster_client *writer = cluster_connect(old, 0);
    cluster_send(writer, "SET k v");
    cluster_settle(cluster);
    for (int i = 0; i < 10 && byte_buffer_size(&writer->received) == 0; i++) {
        cluster_run(cluster, 1);
    }
    cluster_expect(writer, "+OK\r\n");
    assert_true(cluster_status(b).commit < cluster_status(old).commit); /* it has not heard of the commit */
    cluster_crash(old);
    cluster_heal(cluster);
    cluster_run_until(cluster, is_leader, b, 10000);
    cluster_link(cluster, b->id, a->id)->held = true; /* its first entry reaches nobody */
    assert_false(cluster_status(b).leader_ready);
    struct cluster_client *reader = cluster_connect(b, 0);
    cluster_send(reader, "GET k");
    cluster_send(reader, "DBSIZE");
    cluster_expect_nothing(reader, 200);
    cluster_heal(cluster);
    cluster_expect(reader, "$1\r\nv\r\n:1\r\n");
    cluster_destroy(cluster);
}

/* Design, section 5, "Why": an old leader wakes up, and finds in its sockets the acknowledgements of an entry
 * that it sealed before. A newer leader has written since. Reads that arrive now must not be answered with
 * that entry. */
TEST(test_pitfalls_02_03_04_a_paused_leader_does_not_answer_new_reads_with_old_entries)
{
    for (int variant = 0; variant < 4; variant++) {
        struct cluster *cluster = cluster_create_led(3, 6);
        cluster->clients_first = variant % 2 == 1;
        struct cluster_node *old = cluster_find_leader(cluster);
        struct cluster_client *writer = cluster_connect(old, 0);
        struct cluster_client *reader = cluster_connect(old, 0);
        cluster_send(writer, "SET k 1");
        cluster_expect(writer, "+OK\r\n");
        cluster_send(writer, "SET k 2");
        cluster_settle(cluster);
        cluster_pause(old);
        cluster_run(cluster, 3);
        for (uint64_t id = 1; id <= 3; id++) {
            if (id != old->id) { /* the acknowledgements are in its sockets, and nothing that comes later */
                assert_int_equal(
                    cluster_count_messages(cluster_link(cluster, id, old->id), RAFT_MESSAGE_APPEND_RESPONSE),
                    1);
                cluster_link(cluster, id, old->id)->cut = variant < 2;
            }
        }
        struct cluster_node *leader = cluster_await_leader(cluster);
        assert_string_equal(cluster_ask(leader, "SET k 3"), "+OK\r\n");
        cluster_send(reader, "GET k");
        cluster_send(reader, "DBSIZE");
        cluster_send(writer, "GET k");
        cluster_resume(old);
        cluster_settle(cluster);
        if (variant < 2) {
            assert_string_equal(cluster_received(reader), "");
            cluster_expect(writer,
                           "+OK\r\n"); /* the entry is committed: with three nodes, nobody can undo that */
            cluster_expect_nothing(reader, 700);
            cluster_heal(cluster);
        }
        cluster_run(cluster, 2500);
        struct cluster_client *clients[] = {reader, writer};
        for (int i = 0; i < 2;
             i++) { /* redirected; or the old leader leads again, and answers what is there now */
            assert_string_not_equal(cluster_received(clients[i]), "");
            assert_null(strstr(cluster_received(clients[i]), "$1\r\n1\r\n"));
            assert_null(strstr(cluster_received(clients[i]), "$1\r\n2\r\n"));
        }
        cluster_assert_equal(cluster);
        cluster_destroy(cluster);
    }
}

/* An answer that was under way for so long that the read was tried again is not the answer to the new try. */
TEST(test_pitfall_02_an_old_answer_does_not_confirm_a_new_try)
{
    struct cluster *cluster = cluster_create_led(3, 7);
    struct cluster_node *leader = cluster_find_leader(cluster);
    struct cluster_node *follower = cluster_follower(cluster, 0);
    struct cluster_client *reader = connect_readonly(follower);
    (void)cluster_ask(leader, "SET k old");
    cluster_run(cluster, 200);
    struct cluster_link *link = cluster_link(cluster, leader->id, follower->id);
    cluster_send(reader, "GET k");
    link->held = true;
    cluster_run(cluster, 10);
    assert_true(cluster_count_messages(link, RAFT_MESSAGE_READ_INDEX_RESPONSE) == 1);
    /* The try fails after an election timeout; what was sent before then is still there, what is sent later
     * is lost. */
    link->cut = true;
    cluster_run(cluster, 500);
    assert_string_equal(cluster_ask(leader, "SET k new"), "+OK\r\n");
    link->held = false;
    cluster_run(cluster, 50);
    cluster_heal(cluster);
    cluster_run(cluster, 3000);
    assert_null(strstr(cluster_received(reader), "old"));
    cluster_destroy(cluster);
}

TEST(test_pitfall_04_a_partitioned_leader_holds_no_client_for_ever)
{
    struct cluster *cluster = cluster_create_led(3, 8);
    struct cluster_node *old = cluster_find_leader(cluster);
    struct cluster_client *reader = cluster_connect(old, 0);
    struct cluster_client *writer = cluster_connect(old, 0);
    cluster_isolate(cluster, old->id);
    cluster_send(reader, "GET k");
    cluster_send(reader, "DBSIZE");
    cluster_send(writer, "SET k v");
    cluster_run(cluster, 700);
    assert_int_not_equal(cluster_status(old).role, RAFT_LEADER);
    cluster_run(cluster, 1000);
    cluster_expect(reader, CLUSTERDOWN CLUSTERDOWN);
    cluster_expect_prefix(writer, "-UNKNOWN ");
    cluster_destroy(cluster);
}

/* The follower hears its leader, but is not heard: every try fails. */
TEST(test_pitfall_04_reads_of_a_follower_that_is_not_heard_end_with_an_error)
{
    struct cluster *cluster = cluster_create_led(3, 9);
    struct cluster_node *leader = cluster_find_leader(cluster);
    struct cluster_node *follower = cluster_follower(cluster, 0);
    struct cluster_client *reader = connect_readonly(follower);
    cluster_cut(cluster, follower->id, leader->id);
    cluster_send(reader, "GET k");
    cluster_send(reader, "DBSIZE");
    cluster_expect_nothing(reader, 4900);
    assert_int_equal(cluster_status(follower).leader, leader->id);
    cluster_run(cluster, 700);
    cluster_expect(reader, CLUSTERDOWN CLUSTERDOWN);
    cluster_destroy(cluster);
}

/* A try takes an election-timeout, here 300 ms. Only four are under way, so the later reads gather. */
TEST(a_read_whose_time_has_ended_behind_failed_tries_gets_no_try_of_its_own)
{
    struct cluster *cluster = cluster_create(3, 9);
    cluster->defaults.command_timeout_ms = 100;
    cluster_start_all(cluster);
    struct cluster_node *leader = cluster_await_leader(cluster);
    struct cluster_node *follower = cluster_follower(cluster, 0);
    struct cluster_client *readers[12];
    for (int i = 0; i < 12; i++) {
        readers[i] = connect_readonly(follower);
    }
    cluster_cut(cluster, follower->id, leader->id);
    for (int i = 0; i < 12; i++) {
        cluster_send(readers[i], "GET k");
        cluster_run(cluster, 2);
    }
    cluster_run(cluster, 400);
    assert_string_equal(cluster_received(readers[11]), CLUSTERDOWN);
    cluster_destroy(cluster);
}

/* The read index is known, but the entries up to it are not applied: here because the disk does not take the
 * map. */
TEST(test_a_confirmed_read_that_cannot_be_served_ends_with_an_error)
{
    struct cluster *cluster = cluster_create(3, 10);
    cluster->map_buffer_bytes_max = 32 << 10;
    cluster->defaults.checkpoint_log_bytes = 1000;
    cluster_start_all(cluster);
    struct cluster_node *leader = cluster_await_leader(cluster);
    struct cluster_node *follower = cluster_follower(cluster, 0);
    struct cluster_client *writer = cluster_connect(leader, 0);
    struct cluster_client *reader = connect_readonly(follower);
    cluster_hold_disk(follower, DISK_QUEUE_MAP, true);
    for (int i = 0; i < 100; i++) {
        char key[16];
        (void)snprintf(key, sizeof key, "k%d", i);
        cluster_send_set(writer, key, 2000);
        cluster_run(cluster, 3);
    }
    cluster_run(cluster, 200);
    assert_int_equal(byte_buffer_size(&writer->received), 500);
    assert_true(cluster_meta(follower)->applied_index < cluster_status(follower).commit);
    cluster_send(reader, "GET k99");
    cluster_expect_nothing(reader, 4900);
    assert_true(replica_deadline_ms(follower->replica) <= cluster->now_ms + 110); /* in silence too */
    cluster_run(cluster, 200);
    cluster_expect(reader, CLUSTERDOWN);
    cluster_send(reader, "STRLEN k99");
    cluster_expect_nothing(reader, 100);
    cluster_hold_disk(follower, DISK_QUEUE_MAP, false);
    cluster_expect(reader, ":2000\r\n");
    cluster_assert_equal(cluster);
    cluster_destroy(cluster);
}

/* More tries than may be under way: the reads that gathered meanwhile are asked for as soon as one ends. */
TEST(test_reads_that_had_to_gather_go_on_as_soon_as_a_round_is_free)
{
    struct cluster *cluster = cluster_create_led(3, 11);
    struct cluster_node *leader = cluster_find_leader(cluster);
    struct cluster_node *follower = cluster_follower(cluster, 0);
    struct cluster_client *readers[12];
    for (int i = 0; i < 12; i++) {
        readers[i] = connect_readonly(follower);
    }
    cluster_run(cluster, 100);
    cluster_link(cluster, leader->id, follower->id)->held = true;
    for (int i = 0; i < 12; i++) {
        cluster_send(readers[i], "DBSIZE");
        cluster_run(cluster, 1);
    }
    uint64_t before_ms = cluster->now_ms;
    cluster_heal(cluster);
    for (int i = 0; i < 12; i++) {
        cluster_expect(readers[i], ":0\r\n");
    }
    assert_in_range(cluster->now_ms - before_ms, 0, 6); /* two round trips, not the next heartbeat */
    cluster_destroy(cluster);
}

TEST(test_a_single_node_reads_by_itself)
{
    struct cluster *cluster = cluster_create_led(1, 12);
    struct cluster_client *client = cluster_connect(cluster_node(cluster, 1), 0);
    for (int i = 0; i < 3; i++) {
        cluster_send(client, "GET k");
        cluster_settle(cluster);
        cluster_expect(client, i == 0 ? "$-1\r\n" : "$1\r\n1\r\n");
        cluster_send(client, "SET k 1");
        cluster_expect(client, "+OK\r\n");
    }
    cluster_destroy(cluster);
}

/* Found by the simulator (seed 67 of its first day): the second read of a pipeline overtook the first, whose
 * round was lost, and showed an older value in its place. */
TEST(test_pitfall_06_a_read_that_is_tried_again_is_not_overtaken_by_the_next_one)
{
    struct cluster *cluster = cluster_create_led(3, 19);
    struct cluster_node *leader = cluster_find_leader(cluster);
    struct cluster_client *reader = connect_readonly(cluster_follower(cluster, 0));
    (void)cluster_ask(leader, "SET k old");
    cluster->drop_per_mille = 1000;
    cluster_send(reader, "GET k");
    cluster_settle(cluster);
    cluster->drop_per_mille = 0;
    cluster_send(reader, "GET k");
    cluster_expect_nothing(reader, 50); /* its round was confirmed */
    assert_string_equal(cluster_ask(leader, "SET k new"), "+OK\r\n");
    cluster_expect(reader, "$3\r\nnew\r\n$3\r\nnew\r\n");
    cluster_destroy(cluster);
}

/* Found by the simulator (seed 64 of its first day). The first read meets a key that is due and rides in an
 * entry; the second waits for it; the third must not ride past the second. */
TEST(test_pitfall_06_a_read_does_not_ride_past_one_that_waits)
{
    struct cluster *cluster = cluster_create_led(3, 20);
    struct cluster_node *leader = cluster_find_leader(cluster);
    struct cluster_client *reader = cluster_connect(leader, 0);
    (void)cluster_ask(leader, "SET k old");
    (void)cluster_ask(leader, "SET e v PX 50");
    cluster_run(cluster, 40);
    for (uint64_t id = 1; id <= 3; id++) {
        cluster_hold_disk(cluster_node(cluster, id), DISK_QUEUE_LOG, true);
    }
    cluster_run(cluster, 40);
    cluster_send(reader, "GET e");
    cluster_send(reader, "GET k");
    cluster_run(cluster, 10);
    cluster_send(reader, "GET k");
    cluster_settle(cluster);
    struct cluster_client *writer = cluster_connect(leader, 0);
    cluster_send(writer, "SET k new");
    cluster_expect_nothing(reader, 20);
    for (uint64_t id = 1; id <= 3; id++) {
        cluster_hold_disk(cluster_node(cluster, id), DISK_QUEUE_LOG, false);
    }
    cluster_expect(writer, "+OK\r\n");
    cluster_run(cluster, 50);
    const char *received = cluster_received(reader);
    bool in_order = strcmp(received, "$-1\r\n$3\r\nold\r\n$3\r\nold\r\n") == 0 ||
                    strcmp(received, "$-1\r\n$3\r\nold\r\n$3\r\nnew\r\n") == 0 ||
                    strcmp(received, "$-1\r\n$3\r\nnew\r\n$3\r\nnew\r\n") == 0;
    if (!in_order) {
        fail_msg("the reads are not in order: %s", received);
    }
    cluster_destroy(cluster);
}

/* The links take no time, so a follower that asks again at once never ends its turn. */
TEST(test_a_follower_pauses_when_a_leader_that_hands_over_refuses_it)
{
    static const char *const REQUESTS[][2] = {{"GET k", "$-1\r\n"},
                                              {"SET k v", "+OK\r\n"},
                                              {"SET k v XX", "$-1\r\n"},
                                              {"EVAL \"return 1\" 0", ":1\r\n"},
                                              {"EVAL_RO \"return 1\" 0", ":1\r\n"},
                                              {"BLPOP k 0.01", "*-1\r\n"},
                                              {"PUBLISH c m", ":0\r\n"}};
    for (size_t i = 0; i < sizeof REQUESTS / sizeof REQUESTS[0]; i++) {
        struct cluster *cluster = cluster_create_led(3, 1);
        struct cluster_node *leader = cluster_find_leader(cluster), *away = cluster_follower(cluster, 1);
        struct cluster_client *client = cluster_connect(cluster_follower(cluster, 0), CLUSTER_PLAIN_LISTENER);
        cluster_tell_leader(cluster, "SET other 1", "+OK");
        cluster_assert_equal(cluster);
        cluster->delay_ms_min = cluster->delay_ms_max = 0;
        cluster_isolate(cluster, away->id);
        assert_true(replica_transfer_leadership(leader->replica, away->id));
        cluster_send(client, REQUESTS[i][0]);
        cluster_expect(client, REQUESTS[i][1]);
        cluster_destroy(cluster);
    }
}

/* The read meets a key that is due while its leader hands over, in vain. Nobody else could take it. */
TEST(test_a_read_at_a_leader_that_hands_over_is_not_overtaken_by_a_write)
{
    struct cluster *cluster = cluster_create_led(3, 21);
    struct cluster_node *leader = cluster_find_leader(cluster), *target = cluster_follower(cluster, 0);
    struct cluster_client *client = cluster_connect(leader, CLUSTER_PLAIN_LISTENER);
    (void)cluster_ask(leader, "SET e old PX 50");
    cluster_pause(target);
    cluster_hold_links_to(cluster, leader->id);
    cluster_send(client, "GET e\r\nWATCH w\r\nSET e new"); /* WATCH keeps the read out of the write's entry */
    cluster_settle(cluster);
    assert_true(replica_transfer_leadership(leader->replica, target->id));
    cluster_run(cluster, 60);
    cluster_heal(cluster);
    cluster_expect(client, "$-1\r\n+OK\r\n+OK\r\n");
    assert_ptr_equal(cluster_find_leader(cluster), leader);
    cluster_destroy(cluster);
}

static void request_value(struct cluster_client *client)
{
    static const struct argument arguments[] = {{(const uint8_t *)"GET", 3}, {(const uint8_t *)"big", 3}};
    replica_client_request(client->node->replica, client->client, arguments, 2);
}

/* In one turn a few of them are copied; whoever comes in between is not kept waiting. */
TEST(test_large_reads_are_spread_over_turns)
{
    enum { CLIENTS = 12, VALUE_BYTES = 2 << 20, IN_A_TURN_MAX = READS_WORK_PER_TURN / VALUE_BYTES + 1 };
    struct cluster *cluster = cluster_create_led(1, 14);
    struct cluster_node *node = cluster_find_leader(cluster);
    struct cluster_client *clients[CLIENTS], *other = cluster_connect(node, 0);
    cluster_send_set(other, "big", VALUE_BYTES);
    cluster_expect(other, "+OK\r\n");
    for (int i = 0; i < CLIENTS; i++) {
        clients[i] = cluster_connect(node, 0);
        request_value(clients[i]);
    }
    for (int answered = 0, before = 0; answered < CLIENTS; before = answered) {
        const struct argument ping = {(const uint8_t *)"PING", 4};
        replica_client_request(node->replica, other->client, &ping, 1);
        replica_end_turn(node->replica);
        assert_string_equal(cluster_received(other), "+PONG\r\n");
        cluster_forget_received(other);
        answered = 0;
        for (int i = 0; i < CLIENTS; i++) {
            answered += byte_buffer_size(&clients[i]->received) > 0;
        }
        assert_in_range(answered - before, 1, IN_A_TURN_MAX);
        assert_true(answered == CLIENTS || replica_is_busy(node->replica));
    }
    cluster_destroy(cluster);
}

TEST(test_a_quick_read_passes_slow_ones_of_other_clients)
{
    enum { CLIENTS = 12 };
    static const struct argument slow[] = {{(const uint8_t *)"BITCOUNT", 8}, {(const uint8_t *)"big", 3}};
    static const struct argument quick[] = {{(const uint8_t *)"GET", 3}, {(const uint8_t *)"none", 4}};
    struct cluster *cluster = cluster_create_led(1, 14);
    struct cluster_node *node = cluster_find_leader(cluster);
    struct cluster_client *clients[CLIENTS], *other = cluster_connect(node, 0);
    cluster_send_set(other, "big", 8 << 20);
    cluster_expect(other, "+OK\r\n");
    for (int i = 0; i < CLIENTS; i++) {
        clients[i] = cluster_connect(node, 0);
        replica_client_request(node->replica, clients[i]->client, slow, 2);
    }
    for (int turn = 0; byte_buffer_size(&clients[CLIENTS - 1]->received) == 0; turn++) {
        assert_true(turn == 0 || (turn < 100 && replica_is_busy(node->replica)));
        replica_client_request(node->replica, other->client, quick, 2);
        replica_end_turn(node->replica);
        assert_string_equal(cluster_received(other), "$-1\r\n");
        cluster_forget_received(other);
    }
    cluster_destroy(cluster);
}
