/* test_session_blocked_streams.c: XREAD BLOCK and XREADGROUP BLOCK, at every node and beside dead ones. */
#include "held_jobs.h"
#include "unit_test.h"

#define ID(n)        "$3\r\n" #n "-0\r\n"
#define FIELDS       "*2\r\n$1\r\nf\r\n$1\r\nv\r\n"
#define ENTRY(n)     "*2\r\n" ID(n) FIELDS
#define OF_S(count)  "*1\r\n*2\r\n$1\r\ns\r\n*" #count "\r\n"
#define READ(n)      OF_S(1) ENTRY(n)
#define ADD(n)       "XADD s " #n " f v"
#define FOLLOW       "XREAD BLOCK 0 STREAMS s $"
#define WORK(who)    "XREADGROUP GROUP g " who " BLOCK 0 STREAMS s >"
#define CREATE_GROUP "XGROUP CREATE s g $ MKSTREAM"

static struct cluster *create_with_group(void **state, uint64_t seed)
{
    struct cluster *cluster = create(state, seed);
    cluster_tell_leader(cluster, CREATE_GROUP, "+OK");
    return cluster;
}

TEST(no_command_comes_between_an_entry_and_its_readers)
{
    struct cluster *cluster = create(state, 1);
    for (uint64_t id = 1; id <= 3; id++) {
        cluster_tell_leader(cluster, CREATE_GROUP, "+OK");
        struct cluster_client *reader = waiting(cluster_node(cluster, id), FOLLOW);
        struct cluster_client *worker = waiting(cluster_node(cluster, id), WORK("a"));
        pipeline(cluster, LINES(ADD(1), "XREADGROUP GROUP g b STREAMS s >", "DEL s"), ID(1) NIL ":1\r\n");
        cluster_expect(reader, READ(1));
        cluster_expect(worker, READ(1));
    }
    end_with(cluster, "");
}

/* ---- XREAD ---- */

TEST(readers_write_nothing_and_outlive_their_key_and_the_leader)
{
    struct cluster *cluster = create(state, 2);
    struct cluster_node *leader = cluster_find_leader(cluster), *follower = cluster_follower(cluster, 0);
    cluster_tell_leader(cluster, ADD(2), ID(2));
    const uint64_t index = cluster_last_index(leader);
    struct cluster_client *reader = waiting(follower, FOLLOW);
    cluster_expect(waiting(follower, "XREAD BLOCK 200 STREAMS s $"), NIL);
    cluster_disconnect(waiting(follower, FOLLOW));
    assert_int_equal(cluster_last_index(leader), index);
    cluster_crash(leader);
    pipeline(cluster, LINES("SET s x", "DEL s", ADD(1), ADD(3)), "+OK\r\n:1\r\n" ID(1) ID(3));
    cluster_expect(reader, READ(3));
    assert_int_equal(follower->replica->key_listeners_count, 0);
    end_with(cluster, "");
}

TEST(a_reader_at_a_follower_does_not_wait_for_a_heartbeat)
{
    struct cluster *cluster = create(state, 3);
    struct cluster_client *reader = waiting(cluster_follower(cluster, 0), FOLLOW);
    cluster_tell_leader(cluster, "EVAL \"return redis.call('xadd', 's', 1, 'f', 'v')\" 0", ID(1));
    cluster_run(cluster, 2);
    assert_string_equal(cluster_received(reader), READ(1));
    end_with(cluster, "");
}

TEST(a_reader_that_meets_an_expiry_waits_from_there)
{
    struct cluster *cluster = create(state, 4);
    for (uint64_t i = 0; i < 30; i++) {
        pipeline(cluster, LINES(ADD(1), "PEXPIRE s 8"), ID(1) ":1\r\n");
        cluster_run(cluster, i / 3);
        struct cluster_client *reader = waiting(cluster_node(cluster, 1 + i % 3), FOLLOW);
        pipeline(cluster, LINES(ADD(2), "DEL s"), ID(2) ":1\r\n");
        cluster_expect(reader, READ(2));
        cluster_disconnect(reader);
    }
    end_with(cluster, "");
}

TEST(a_reader_hears_of_a_rename_a_swap_and_a_snapshot)
{
    struct cluster *cluster = create(state, 5);
    struct cluster_node *node = cluster_follower(cluster, 0);
    struct cluster_client *reader = waiting(node, FOLLOW);
    pipeline(cluster, LINES("XADD t 1 f v", "RENAME t s"), ID(1) "+OK\r\n");
    cluster_expect(reader, READ(1));
    reader = waiting(node, FOLLOW);
    pipeline(cluster, LINES("SELECT 1", ADD(2), "SWAPDB 0 1"), "+OK\r\n" ID(2) "+OK\r\n");
    cluster_expect(reader, READ(2));
    reader = waiting(node, FOLLOW);
    cluster_pause(node);
    cluster_isolate(cluster, node->id);
    cluster_tell_leader(cluster, ADD(3), ID(3));
    cluster_write_values(cluster, "much", 100);
    cluster_run(cluster, SILENCE_MS);
    cluster_heal(cluster);
    cluster_resume(node);
    cluster_expect(reader, READ(3));
    assert_true(cluster_has_event(node, "snapshot-"));
    end_with(cluster, "");
}

TEST(requests_behind_a_reader_wait_for_it)
{
    struct cluster *cluster = create(state, 6);
    struct cluster_client *client = connect_plain(cluster_follower(cluster, 0));
    cluster_send_lines(client, LINES("XADD s 1 f v", FOLLOW, "DEL s", "XREAD BLOCK 5 STREAMS s 0", "PING"));
    cluster_expect(client, ID(1));
    cluster_expect_nothing(client, 100);
    cluster_tell_leader(cluster, ADD(2), ID(2));
    cluster_expect(client, READ(2) ":1\r\n" NIL "+PONG\r\n");
    end_with(cluster, "");
}

/* ---- XREADGROUP ---- */

TEST(each_group_serves_its_consumers_as_they_came)
{
    struct cluster *cluster = create_with_group(state, 7);
    cluster_tell_leader(cluster, "XGROUP CREATE s h $", "+OK");
    struct cluster_client *first = waiting(cluster_follower(cluster, 0), WORK("a"));
    struct cluster_client *second =
        waiting(cluster_find_leader(cluster), "XREADGROUP GROUP g b BLOCK 0 STREAMS s s > >");
    struct cluster_client *other =
        waiting(cluster_follower(cluster, 1), "XREADGROUP GROUP h a BLOCK 0 STREAMS s >");
    pipeline(cluster,
             LINES("EVAL \"return redis.call('xadd', 's', 1, 'f', 'v')\" 0",
                   "EVAL \"return redis.call('xpending', 's', 'g')[1]\" 0", ADD(2)),
             ID(1) ":1\r\n" ID(2));
    cluster_expect(first, READ(1));
    cluster_expect(other, READ(1));
    cluster_expect(second, READ(2));
    end_with(cluster, "");
}

TEST(a_consumer_hears_that_its_stream_or_group_is_gone)
{
    static const char *const ENDS[][2] = {{"DEL s", "-NOGROUP"},      {"PEXPIRE s 5", "-NOGROUP"},
                                          {"FLUSHDB", "-NOGROUP"},    {"RENAME s t", "-NOGROUP"},
                                          {"SWAPDB 0 1", "-NOGROUP"}, {"XGROUP DESTROY s g", "-NOGROUP"},
                                          {"SET s x", "-WRONGTYPE"}};
    struct cluster *cluster = create(state, 8);
    for (size_t i = 0; i < sizeof ENDS / sizeof *ENDS; i++) {
        cluster_tell_leader(cluster, CREATE_GROUP, "+OK");
        struct cluster_client *worker = waiting(cluster_node(cluster, 1 + i % 3), WORK("a"));
        cluster_tell_leader(cluster, ENDS[i][0], "");
        cluster_expect_prefix(worker, ENDS[i][1]);
    }
    end_with(cluster, "");
}

TEST(consumers_of_a_dead_node_swallow_nothing)
{
    for (int leads = 0; leads < 2; leads++) {
        struct cluster *cluster = create_with_group(state, 9);
        struct cluster_node *node = leads ? cluster_find_leader(cluster) : cluster_follower(cluster, 0);
        (void)waiting(node, WORK("a"));
        (void)waiting(node, WORK("b NOACK"));
        (void)waiting(node, "ONCE t 600 " WORK("c CLAIM 100000"));
        cluster_crash(node);
        pipeline(cluster, LINES(ADD(1), ADD(2), ADD(3), ADD(4)), ID(1) ID(2) ID(3) ID(4));
        cluster_run(cluster, cluster->defaults.election_timeout_ms);
        assert_non_null(strstr(cluster_ask(cluster_find_leader(cluster), "XINFO GROUPS s"), "lag\r\n:4\r\n"));
        pipeline(cluster, LINES(WORK("d"), "XPENDING s g"),
                 OF_S(4) ENTRY(1) ENTRY(2) ENTRY(3) ENTRY(4) "*4\r\n:4\r\n" ID(1)
                     ID(4) "*1\r\n*2\r\n$1\r\nd\r\n$1\r\n4\r\n");
        end_with(cluster, "");
    }
}

TEST(an_entry_does_not_return_to_a_new_stream_of_the_same_name)
{
    struct cluster *cluster = create_with_group(state, 14);
    struct cluster_node *node = cluster_follower(cluster, 0);
    (void)waiting(node, WORK("a NOACK"));
    cluster_crash(node);
    pipeline(cluster, LINES(ADD(1), "DEL s", ADD(2), CREATE_GROUP), ID(1) ":1\r\n" ID(2) "+OK\r\n");
    cluster_run(cluster, 2 * cluster->defaults.election_timeout_ms);
    cluster_tell_leader(cluster, "XPENDING s g", "*4\r\n:0");
    end_with(cluster, "");
}

TEST(an_entry_that_its_consumer_has_read_meanwhile_does_not_come_again)
{
    struct cluster *cluster = create_with_group(state, 10);
    struct cluster_node *node = cluster_follower(cluster, 0);
    (void)waiting(node, WORK("a"));
    cluster_pause(node);
    pipeline(cluster, LINES(ADD(1), "XREADGROUP GROUP g a STREAMS s 0"), ID(1) READ(1));
    cluster_crash(node);
    cluster_expect(waiting(cluster_find_leader(cluster), "XREADGROUP GROUP g b BLOCK 5000 STREAMS s >"), NIL);
    end_with(cluster, "");
}

TEST(the_entry_of_a_frozen_node_goes_to_another_consumer)
{
    struct cluster *cluster = create_with_group(state, 11);
    struct cluster_node *node = cluster_follower(cluster, 0);
    struct cluster_client *frozen = waiting(node, WORK("a"));
    struct cluster_client *other = waiting(cluster_follower(cluster, 1), WORK("b"));
    cluster_pause(node);
    cluster_tell_leader(cluster, ADD(1), ID(1));
    cluster_expect(other, READ(1));
    cluster_resume(node);
    cluster_tell_leader(cluster, ADD(2), ID(2));
    cluster_expect(frozen, READ(2));
    end_with(cluster, "");
}

TEST(a_consumer_that_finds_only_a_deleted_entry_holds_up_no_late_one)
{
    struct cluster *cluster = create_with_group(state, 14);
    struct cluster_node *node = cluster_follower(cluster, 0), *leader = cluster_find_leader(cluster);
    pipeline(cluster, LINES(ADD(1), ADD(2), WORK("a"), "XGROUP CREATE s h $", "XDEL s 1"),
             ID(1) ID(2) OF_S(2) ENTRY(1) ENTRY(2) "+OK\r\n:1\r\n");
    struct cluster_client *late = waiting(node, "XREADGROUP GROUP h a BLOCK 0 STREAMS s >");
    (void)waiting(node, "BLPOP q 0");
    struct cluster_client *worker = waiting(leader, "BLPOP q 0"),
                          *claimer = waiting(leader, WORK("b CLAIM 100000"));
    cluster_pause(node);
    cluster_tell_leader(cluster, "RPUSH q x", ":1");
    cluster_expect(worker, POPPED("q", "x"));
    pipeline(cluster, LINES("MULTI", "XNACK s g FAIL IDS 1 1", "XGROUP SETID s h 0", "EXEC"),
             "+OK\r\n+QUEUED\r\n+QUEUED\r\n*2\r\n:1\r\n+OK\r\n");
    cluster_resume(node);
    cluster_expect(late, READ(2));
    cluster_expect_nothing(claimer, 100);
    cluster_destroy(cluster);
}

TEST(claim_waits_until_an_entry_is_idle_or_released)
{
    struct cluster *cluster = create_with_group(state, 12);
    pipeline(cluster, LINES(ADD(1), WORK("a")), ID(1) READ(1));
    struct cluster_client *worker = waiting(cluster_follower(cluster, 0), WORK("b CLAIM 1000"));
    const uint64_t index = cluster_last_index(cluster_find_leader(cluster));
    cluster_expect_nothing(worker, 900);
    assert_int_equal(cluster_last_index(cluster_find_leader(cluster)), index);
    cluster_run(cluster, 150);
    assert_non_null(strstr(cluster_received(worker), "*4\r\n" ID(1) FIELDS ":10"));
    worker = waiting(cluster_follower(cluster, 0), WORK("c CLAIM 1000"));
    cluster_tell_leader(cluster, "XNACK s g FAIL IDS 1 1", ":1");
    cluster_expect_prefix(worker, "*1");
    cluster_expect(
        waiting(cluster_follower(cluster, 0), "XREADGROUP GROUP g d CLAIM 1000 BLOCK 300 STREAMS s >"), NIL);
    end_with(cluster, "");
}

TEST(once_answers_again_in_the_protocol_of_who_asks)
{
    struct cluster *cluster = create_with_group(state, 13);
    struct cluster_client *worker = waiting(cluster_follower(cluster, 0), "ONCE t 600 " WORK("a NOACK"));
    cluster_tell_leader(cluster, ADD(1), ID(1));
    cluster_expect(worker, READ(1));
    cluster_send(worker, "HELLO 3");
    cluster_expect_prefix(worker, "%");
    cluster_send(worker, "ONCE t 600 " WORK("a NOACK"));
    cluster_expect(worker, "%1\r\n$1\r\ns\r\n*1\r\n" ENTRY(1));
    end_with(cluster, "");
}
