/* test_session_polling.c: a worker that times out and asks again costs no write, and misses nothing. */
#include "held_jobs.h"
#include "statistics.h"
#include "unit_test.h"

#include <stdlib.h>

#define POLL "BLPOP q r 0.3"
#define IDLE "EVAL \"return redis.call('XINFO', 'CONSUMERS', 's', 'g')[1][6]\" 0"

static uint64_t last_index(struct cluster *cluster)
{
    return raft_last_index(cluster_find_leader(cluster)->replica->raft);
}

static void time_out(struct cluster_client *worker, const char *line)
{
    cluster_send(worker, line);
    cluster_expect_nothing(worker, 290);
    cluster_expect(worker, NIL);
}

/* It has just got nil, and its ticket is paused. */
static struct cluster_client *polling(struct cluster_node *node, const char *line)
{
    struct cluster_client *worker = connect_plain(node);
    time_out(worker, line);
    time_out(worker, line);
    assert_true(waiters_are_in_line(node->replica->waiters));
    return worker;
}

TEST(idle_workers_write_nothing_and_get_their_job_in_the_step_of_the_push)
{
    struct cluster *cluster = create(state, 1);
    for (uint64_t id = 1; id <= 3; id++) {
        struct cluster_client *worker = polling(cluster_node(cluster, id), POLL);
        const uint64_t index = last_index(cluster);
        for (int i = 0; i < 10; i++) {
            time_out(worker, i % 2 == 0 ? POLL : "BLPOP r q 0.3");
        }
        assert_int_equal(last_index(cluster), index);
        cluster_send(worker, POLL);
        cluster_run(cluster, 10);
        pipeline(cluster, LINES("RPUSH q a", "DEL q"), ":1\r\n:0\r\n");
        cluster_expect(worker, POPPED("q", "a"));
        cluster_run(cluster, 1500); /* its reply is confirmed */
    }
    end_with(cluster, "");
}

TEST(a_single_timeout_leaves_nothing_in_line)
{
    struct cluster *cluster = create(state, 2);
    time_out(connect_plain(cluster_follower(cluster, 0)), POLL);
    pipeline(cluster, LINES("RPUSH q a", "LLEN q"), ":1\r\n:1\r\n");
    end_with(cluster, "a");
}

TEST(a_worker_that_stops_asking_takes_no_job)
{
    struct cluster *cluster = create(state, 3);
    struct cluster_node *leader = cluster_find_leader(cluster), *follower = cluster_follower(cluster, 0);
    (void)polling(leader, POLL);
    pipeline(cluster, LINES("RPUSH q a", "DEL q"), ":1\r\n:1\r\n");
    (void)polling(follower, POLL);
    cluster_run(cluster, 250);
    assert_false(waiters_are_in_line(leader->replica->waiters));
    cluster_disconnect(polling(follower, POLL));
    cluster_run(cluster, 50);
    assert_false(waiters_are_in_line(leader->replica->waiters));
    (void)polling(follower, POLL);
    pipeline(cluster, LINES("RPUSH q a", "LLEN q"), ":1\r\n:1\r\n");
    end_with(cluster, "a");
}

TEST(a_move_that_feeds_a_waiter_does_not_outlast_its_timeout)
{
    struct cluster *cluster = create(state, 12);
    struct cluster_client *next = waiting(cluster_find_leader(cluster), "BLPOP taken 0");
    (void)polling(cluster_follower(cluster, 0), "BLMOVE q taken LEFT LEFT 0.3");
    pipeline(cluster, LINES("RPUSH q a"), ":1\r\n");
    cluster_expect_nothing(next, 100);
    cluster_disconnect(next);
    end_with(cluster, "a");
}

TEST(a_worker_that_rotates_an_empty_list_writes_nothing)
{
    struct cluster *cluster = create(state, 15);
    struct cluster_client *worker = polling(cluster_follower(cluster, 0), "BRPOPLPUSH q q 0.3");
    const uint64_t index = last_index(cluster);
    time_out(worker, "BRPOPLPUSH q q 0.3");
    assert_int_equal(last_index(cluster), index);
    end_with(cluster, "");
}

TEST(a_leader_that_dies_has_taken_nothing_for_a_worker_that_has_stopped)
{
    struct cluster *cluster = create(state, 9);
    struct cluster_node *leader = cluster_find_leader(cluster);
    struct cluster_client *pusher = connect_plain(cluster_follower(cluster, 0));
    (void)polling(leader, POLL);
    const uint64_t index = last_index(cluster);
    cluster_send(pusher, "RPUSH q a");
    while (raft_last_index(pusher->node->replica->raft) == index) {
        cluster_run(cluster, 1);
    }
    cluster_crash(leader);
    cluster_expect(pusher, ":1\r\n");
    end_with(cluster, "a");
}

TEST(a_move_at_its_node_serves_no_worker_that_has_stopped)
{
    struct cluster *cluster = create(state, 10);
    cluster_tell_leader(cluster, "RPUSH source a", ":1");
    (void)polling(cluster_find_leader(cluster), POLL);
    pipeline(cluster, LINES("BLMOVE source q LEFT LEFT 1", "DEL q"), "$1\r\na\r\n:1\r\n");
    end_with(cluster, "");
}

TEST(a_follower_that_lags_answers_no_nil_for_a_job_that_was_there_before)
{
    static const char QUICK[] = "BLPOP q 0.005";
    struct cluster *cluster = create(state, 11);
    struct cluster_node *leader = cluster_find_leader(cluster), *follower = cluster_follower(cluster, 0);
    struct cluster_client *worker = connect_plain(follower);
    for (int i = 0; i < 3; i++) {
        cluster_send(worker, QUICK);
        cluster_expect(worker, NIL);
    }
    cluster_link(cluster, leader->id, follower->id)->held = true;
    pipeline(cluster, LINES("RPUSH q a"), ":1\r\n");
    cluster_send(worker, QUICK);
    cluster_expect_nothing(worker, 30);
    cluster_link(cluster, leader->id, follower->id)->held = false;
    cluster_expect(worker, POPPED("q", "a"));
    end_with(cluster, "");
}

TEST(another_command_gets_its_own_answer)
{
    struct cluster *cluster = create(state, 5);
    struct cluster_client *worker = polling(cluster_follower(cluster, 0), POLL);
    cluster_send(worker, "BRPOP q r 0.3");
    cluster_run(cluster, 50);
    pipeline(cluster, LINES("RPUSH q a b"), ":2\r\n");
    cluster_expect(worker, POPPED("q", "b"));
    end_with(cluster, "a");
}

TEST(a_key_of_another_type_is_noticed)
{
    struct cluster *cluster = create(state, 6);
    struct cluster_client *worker = polling(cluster_follower(cluster, 0), POLL);
    cluster_send(worker, POLL);
    cluster_run(cluster, 20);
    pipeline(cluster, LINES("SET r text"), "+OK\r\n");
    cluster_expect(worker, NIL);
    cluster_send(worker, POLL);
    cluster_expect_prefix(worker, "-WRONGTYPE");
    end_with(cluster, "");
}

TEST(a_consumer_that_polls_is_not_idle_and_comes_back_when_it_is_deleted)
{
    static const char READ[] = "XREADGROUP GROUP g c BLOCK 300 STREAMS s >";
    struct cluster *cluster = create(state, 7);
    struct cluster_node *leader = cluster_find_leader(cluster);
    cluster_tell_leader(cluster, "XGROUP CREATE s g $ MKSTREAM", "+OK");
    struct cluster_client *consumer = polling(cluster_follower(cluster, 0), READ);
    const uint64_t index = last_index(cluster);
    for (int i = 0; i < 5; i++) {
        time_out(consumer, READ);
    }
    assert_int_equal(last_index(cluster), index);
    cluster_send(consumer, READ);
    assert_non_null(strstr(cluster_ask(leader, "XINFO CONSUMERS s g"), "idle\r\n:0\r\n"));
    pipeline(cluster, LINES(IDLE), ":0\r\n");
    cluster_tell_leader(cluster, "XGROUP DELCONSUMER s g c", ":0");
    cluster_expect(consumer, NIL);
    time_out(consumer, READ);
    assert_non_null(strstr(cluster_ask(leader, "XINFO CONSUMERS s g"), "name\r\n$1\r\nc\r\n"));
    for (int i = 0; i < 5; i++) {
        time_out(consumer, READ);
    }
    cluster_run(cluster, 250); /* it has stopped */
    assert_in_range(strtol(cluster_ask(leader, IDLE) + 1, NULL, 10), 1, 200);
    end_with(cluster, "");
}

TEST(a_worker_polls_on_through_a_failover)
{
    struct cluster *cluster = create(state, 8);
    struct cluster_client *worker = polling(cluster_follower(cluster, 0), POLL);
    cluster_crash(cluster_find_leader(cluster));
    cluster_send(worker, POLL);
    cluster_expect(worker, NIL);
    cluster_send(worker, "BLPOP q 0");
    pipeline(cluster, LINES("RPUSH q a"), ":1\r\n");
    cluster_expect(worker, POPPED("q", "a"));
    end_with(cluster, "");
}

TEST(no_kind_of_write_serves_a_move_that_has_timed_out)
{
    static const struct {
        const char *before[3], *write;
    } ways[] = {
        {{"PING"}, "RPUSH q a"},
        {{"MULTI", "RPUSH q a"}, "EXEC"},
        {{"PING"}, "EVAL \"return redis.call('rpush', 'q', 'a')\" 0"},
        {{"PING"}, "ONCE token 10 RPUSH q a"},
        {{"RPUSH other a"}, "RENAME other q"},
        {{"RPUSH other a"}, "LMOVE other q LEFT LEFT"},
        {{"RPUSH other a"}, "SORT other ALPHA STORE q"},
        {{"SELECT 1", "RPUSH q a"}, "MOVE q 0"},
        {{"SELECT 1", "RPUSH q a"}, "COPY q q DB 0"},
        {{"SELECT 1", "RPUSH q a"}, "SWAPDB 0 1"},
        {{"PING"}, "RPUSH source a"},
    };
    struct cluster *cluster = create(state, 4);
    (void)waiting(cluster_follower(cluster, 1), "BLMOVE source q LEFT LEFT 0");
    for (size_t i = 0; i < sizeof ways / sizeof ways[0]; i++) {
        struct cluster_client *writer = connect_plain(cluster_node(cluster, 1 + i % 3));
        cluster_send_lines(writer, ways[i].before);
        (void)polling(cluster_follower(cluster, 0), "BLMOVE q taken LEFT LEFT 0.3");
        cluster_send(writer, ways[i].write);
        cluster_run(cluster, 50);
        pipeline(cluster, LINES("LLEN q", "EXISTS taken", "FLUSHALL"), ":1\r\n:0\r\n+OK\r\n");
    }
    assert_int_equal(cluster_find_leader(cluster)->replica->statistics->counts.items_put_back_total, 0);
    end_with(cluster, "");
}

TEST(a_feed_serves_no_consumer_that_has_timed_out)
{
    struct cluster *cluster = create(state, 13);
    pipeline(cluster, LINES("FEED CREATE changes PREFIX k", "XGROUP CREATE changes g $"), "+OK\r\n+OK\r\n");
    (void)polling(cluster_follower(cluster, 0), "XREADGROUP GROUP g c BLOCK 300 STREAMS changes >");
    pipeline(cluster, LINES("SET k v", "XPENDING changes g - + 1"), "+OK\r\n*0\r\n");
    end_with(cluster, "");
}

TEST(writes_to_other_keys_carry_nothing_for_idle_workers)
{
    static const char *const writes[] = {"SET k v", "RPUSH other a",
                                         "EVAL \"return redis.call('incr', 'n')\" 0"};
    struct cluster *cluster = create(state, 14);
    (void)cluster_ask(cluster_find_leader(cluster), writes[2]);
    struct cluster_client *worker = polling(cluster_follower(cluster, 0), POLL);
    const uint64_t index = last_index(cluster);
    for (int i = 0; i < 3; i++) {
        (void)cluster_ask(cluster_find_leader(cluster), writes[i]);
        time_out(worker, POLL);
    }
    assert_int_equal(last_index(cluster), index + 3);
    end_with(cluster, "");
}

TEST(each_poll_begins_at_the_end_of_the_line_with_its_own_order_of_keys)
{
    struct cluster *cluster = create(state, 16);
    struct cluster_client *worker = polling(cluster_follower(cluster, 0), POLL);
    struct cluster_client *earlier = waiting(cluster_follower(cluster, 1), "BLPOP q 0");
    cluster_send(worker, "BLPOP r q 0.3");
    cluster_run(cluster, 20);
    struct cluster_client *later = waiting(cluster_find_leader(cluster), "BLPOP r q 0");
    pipeline(cluster,
             LINES("EVAL \"redis.call('rpush', 'q', 'a', 'b') redis.call('rpush', 'r', 'c')\" 0",
                   "EVAL \"return redis.call('exists', 'q', 'r')\" 0"),
             "$-1\r\n:0\r\n");
    cluster_expect(earlier, POPPED("q", "a"));
    cluster_expect(worker, POPPED("r", "c"));
    cluster_expect(later, POPPED("q", "b"));
    end_with(cluster, "");
}

TEST(a_new_leader_keeps_the_promise_of_the_last_one)
{
    struct cluster *cluster = create(state, 17);
    struct cluster_node *leader = cluster_find_leader(cluster);
    (void)polling(leader, POLL);
    cluster_crash(leader);
    pipeline(cluster, LINES("RPUSH q a", "LLEN q"), ":1\r\n:1\r\n");
    end_with(cluster, "a");
}

TEST(a_poll_keeps_its_place_if_its_node_hears_late_of_a_new_leader)
{
    struct cluster *cluster = create(state, 18);
    struct cluster_client *worker = connect_plain(cluster_follower(cluster, 0));
    for (int i = 0; i < 2; i++) {
        cluster_send(worker, "BLPOP q 5");
        cluster_run(cluster, 4990);
        cluster_expect(worker, NIL);
    }
    cluster_send(worker, "BLPOP q 5");
    cluster_run(cluster, 20);
    struct cluster_client *later = waiting(cluster_follower(cluster, 1), "BLPOP q 0");
    cluster_pause(worker->node);
    cluster_tell_leader(cluster,
                        later->node->id == 1   ? "RAFT TRANSFER 1"
                        : later->node->id == 2 ? "RAFT TRANSFER 2"
                                               : "RAFT TRANSFER 3",
                        "+");
    while (cluster_find_leader(cluster) != later->node) {
        cluster_run(cluster, 1);
    }
    struct cluster_client *pusher = connect_plain(later->node);
    cluster_send_lines(pusher, LINES("EVAL \"return redis.call('rpush', 'q', 'a', 'b')\" 0", "LLEN q"));
    cluster_run(cluster, 20);
    cluster_resume(worker->node);
    cluster_expect(pusher, ":2\r\n:0\r\n");
    cluster_expect(worker, POPPED("q", "a"));
    cluster_expect(later, POPPED("q", "b"));
    end_with(cluster, "");
}

TEST(nil_waits_until_the_leader_has_heard_of_the_timeout)
{
    for (int polls = 0; polls < 2; polls++) {
        struct cluster *cluster = create(state, 19);
        struct cluster_node *leader = cluster_find_leader(cluster), *follower = cluster_follower(cluster, 0);
        struct cluster_client *worker = polls ? polling(follower, POLL) : connect_plain(follower);
        cluster_send(worker, POLL);
        cluster_run(cluster, 100);
        cluster_link(cluster, follower->id, leader->id)->held = true;
        cluster_expect_nothing(worker, 1500);
        pipeline(cluster, LINES("RPUSH q a"), ":1\r\n");
        cluster_link(cluster, follower->id, leader->id)->held = false;
        cluster_expect(worker, POPPED("q", "a"));
        end_with(cluster, "");
    }
}

TEST(a_follower_that_lags_notices_a_key_of_another_type)
{
    struct cluster *cluster = create(state, 20);
    struct cluster_client *worker = polling(cluster_follower(cluster, 0), POLL);
    cluster_hold_links_to(cluster, worker->node->id);
    pipeline(cluster, LINES("XADD r 1-1 f v"), "$3\r\n1-1\r\n");
    cluster_send(worker, POLL);
    cluster_run(cluster, 10);
    cluster_heal(cluster);
    cluster_expect_prefix(worker, "-WRONGTYPE");
    end_with(cluster, "");
}

TEST(keys_that_expire_or_are_copied_carry_nothing_for_idle_consumers)
{
    static const char READ[] = "XREADGROUP GROUP g c BLOCK 300 STREAMS s >";
    struct cluster *cluster = create(state, 21);
    cluster_tell_leader(cluster, "XGROUP CREATE s g $ MKSTREAM", "+OK");
    struct cluster_client *consumer = polling(cluster_follower(cluster, 0), READ);
    const uint64_t index = last_index(cluster);
    pipeline(cluster, LINES("SET e 1 PX 100", "COPY e f REPLACE"), "+OK\r\n:1\r\n");
    time_out(consumer, READ);
    assert_int_equal(last_index(cluster), index + 2);
    end_with(cluster, "");
}

TEST_GROUP("lose", NULL, NULL)
TEST_GROUP("put-back", use_put_back, NULL)
