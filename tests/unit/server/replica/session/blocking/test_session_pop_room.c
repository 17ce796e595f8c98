/* test_session_pop_room.c: the table of waiters holds only so much for the clients of one node. */
#include "held_jobs.h"

#include "pop_room.h"
#include "unit_test.h"

enum { ROOM_BYTES = 10000, JOB_BYTES = 6000 };

static struct cluster *create_tight(void **state, uint64_t seed)
{
    struct cluster *cluster = create(state, seed);
    for (uint64_t id = 1; id <= 3; id++) {
        replica_options(cluster_node(cluster, id)->replica)->pop_room_bytes = ROOM_BYTES;
    }
    return cluster;
}

static void push_jobs(struct cluster *cluster, const char *count)
{
    char line[120];
    (void)snprintf(line, sizeof line,
                   "EVAL \"for i = 1, %s do redis.call('rpush', 'q', string.rep('x', %d)) end\" 0", count,
                   JOB_BYTES);
    pipeline(cluster, LINES(line), "$-1\r\n");
}

TEST(all_groups_get_an_entry_one_after_the_other)
{
    enum { GROUPS = 30 };
    struct cluster *cluster = create_tight(state, 1);
    struct cluster_client *consumers[GROUPS];
    for (uint64_t i = 0; i < GROUPS; i++) {
        char line[80];
        (void)snprintf(line, sizeof line, "XGROUP CREATE s g%d $ MKSTREAM", (int)i);
        cluster_tell_leader(cluster, line, "+OK");
        (void)snprintf(line, sizeof line, "XREADGROUP GROUP g%d c BLOCK 0 STREAMS s >", (int)i);
        consumers[i] = waiting(cluster_node(cluster, 1 + i % 3), line);
    }
    cluster_send(connect_plain(cluster_find_leader(cluster)),
                 "EVAL \"return redis.call('xadd', 's', '1-1', 'f', string.rep('x', 6000))\" 0");
    for (int ms = 0; ms < 500; ms++) {
        cluster_run(cluster, 1);
        assert_in_range(cluster_find_leader(cluster)->replica->waiters->bytes, 0,
                        3 * (ROOM_BYTES + JOB_BYTES));
    }
    for (int i = 0; i < GROUPS; i++) {
        assert_in_range(strlen(cluster_received(consumers[i])), JOB_BYTES, JOB_BYTES + 100);
    }
    cluster_assert_equal(cluster);
    end_with(cluster, "");
}

TEST(a_worker_that_reads_nothing_holds_up_only_its_node_and_not_for_long)
{
    struct cluster *cluster = create_tight(state, 2);
    struct cluster_node *node = cluster_follower(cluster, 0);
    struct cluster_client *stuck[] = {waiting(node, "BLPOP q 0"), waiting(node, "BLPOP q 0")};
    struct cluster_client *next = waiting(node, "BLPOP q 0"),
                          *elsewhere = waiting(cluster_follower(cluster, 1), "BLPOP q 0");
    stuck[0]->takes_output = stuck[1]->takes_output = false;
    push_jobs(cluster, "4");
    cluster_run(cluster, 100);
    assert_true(pop_room_is_full(node->replica) && strlen(cluster_received(elsewhere)) > JOB_BYTES);
    cluster_expect_nothing(next, 1500);
    cluster_run(cluster, 1500);
    assert_true(stuck[0]->ended_by_node && strlen(cluster_received(next)) > JOB_BYTES);
    cluster_disconnect(stuck[1]);
    cluster_run(cluster, 100);
    pipeline(cluster, LINES("LLEN q", "DEL q"), ":2\r\n:1\r\n"); /* their jobs are back */
    end_with(cluster, "");
}

TEST(a_worker_that_reads_late_keeps_its_job_if_nobody_waits)
{
    struct cluster *cluster = create_tight(state, 3);
    struct cluster_client *worker = waiting(cluster_follower(cluster, 0), "BLMPOP 0 1 q LEFT COUNT 3");
    worker->takes_output = false;
    push_jobs(cluster, "3");
    cluster_run(cluster, 5000);
    assert_false(worker->ended_by_node);
    cluster_destroy(cluster);
}

TEST(waiting_commands_have_a_limit_too)
{
    struct cluster *cluster = create_tight(state, 4);
    char line[2000] = "BLPOP";
    for (int key = 0; key < 300; key++) {
        (void)snprintf(line + strlen(line), sizeof line - strlen(line), " k%d", key);
    }
    (void)snprintf(line + strlen(line), sizeof line - strlen(line), " 0");
    (void)waiting(cluster_follower(cluster, 0), line);
    (void)waiting(cluster_follower(cluster, 1), line);
    struct cluster_client *third = connect_plain(cluster_find_leader(cluster));
    cluster_send(third, line);
    cluster_expect_prefix(third, "-OOM blocking commands take");
    cluster_destroy(cluster);
}

TEST(a_worker_that_reads_slowly_does_not_hold_up_others_for_long)
{
    struct cluster *cluster = create_tight(state, 5);
    struct cluster_node *node = cluster_follower(cluster, 0);
    struct cluster_client *slow = waiting(node, "BLMPOP 0 1 q LEFT COUNT 2"),
                          *next = waiting(node, "BLPOP q 0");
    slow->takes_output = false;
    push_jobs(cluster, "3");
    for (int second = 0; second < 6 && slow->client != NULL; second++) {
        cluster_run(cluster, 1000);
        assert_true(second >= 4 || !slow->ended_by_node);
        if (slow->client != NULL) {
            replica_client_sent(node->replica, slow->client, 10);
        }
    }
    assert_true(slow->ended_by_node && strlen(cluster_received(next)) > JOB_BYTES);
    pipeline(cluster, LINES("LLEN q", "DEL q"), ":2\r\n:1\r\n");
    end_with(cluster, "");
}

TEST_GROUP("lose", NULL, NULL)
TEST_GROUP("put-back", use_put_back, NULL)
