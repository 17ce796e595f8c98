/* test_session_tried_pops.c: pipelines with blocking pops, at the leader and at a follower. */
#include "batch.h"
#include "blocked.h"
#include "held_jobs.h"
#include "unit_test.h"

static int at_follower(void **state)
{
    static bool is_so = true;
    *state = &is_so;
    return 0;
}

static struct cluster_client *begin(void **state)
{
    struct cluster *cluster = create(&(void *){NULL}, 1);
    cluster->delay_ms_min = cluster->delay_ms_max = 5;
    return connect_plain(*state == NULL ? cluster_find_leader(cluster) : cluster_follower(cluster, 0));
}

TEST(nothing_behind_a_pop_runs_while_it_waits)
{
    struct cluster_client *client = begin(state);
    struct cluster *cluster = client->node->cluster;
    cluster_send_lines(client, LINES("RPUSH q a", "BLPOP q 0", "INCR n", "BLPOP q 0", "GET n", "INCR n",
                                     "PING", "SELECT 1", "INCR n"));
    cluster_expect(client, ":1\r\n" POPPED("q", "a") ":1\r\n");
    cluster_expect_nothing(client, SILENCE_MS);
    pipeline(cluster, LINES("INCR n", "RPUSH q b"), ":2\r\n:1\r\n");
    cluster_expect(client, POPPED("q", "b") "$1\r\n2\r\n:3\r\n+PONG\r\n+OK\r\n:1\r\n");
    assert_non_null(strstr(cluster_ask(client->node, "INFO commandstats"), "cmdstat_blpop:calls=2,"));
    end_with(cluster, "");
}

TEST(requests_behind_a_pop_are_judged_when_it_ends)
{
    struct cluster_client *client = begin(state);
    struct cluster *cluster = client->node->cluster;
    cluster_send_lines(client, LINES("SET k v", "BLPOP q 0", "PING"));
    cluster_expect(client, "+OK\r\n");
    pipeline(cluster, LINES("ACL SETUSER default -ping", "RPUSH q a"), "+OK\r\n:1\r\n");
    cluster_expect_prefix(client, POPPED("q", "a") "-NOPERM");
    end_with(cluster, "");
}

TEST(a_pipeline_may_be_cut_at_any_place)
{
    struct cluster_client *client = begin(state);
    struct cluster *cluster = client->node->cluster;
    for (uint64_t bytes = 20; bytes < 700; bytes += 20) {
        replica_options(cluster_find_leader(cluster)->replica)->entry_bytes_max = bytes;
        client = connect_plain(client->node);
        cluster_send_lines(client, LINES("RPUSH q a", "BLPOP q 0", "LLEN q", "BLPOP q 0.05", "RPUSH q b",
                                         "LLEN q", "BLPOP q 0"));
        cluster_expect(client, ":1\r\n" POPPED("q", "a") ":0\r\n" NIL ":1\r\n:1\r\n" POPPED("q", "b"));
    }
    end_with(cluster, "");
}

TEST(items_go_back_in_order_if_the_client_leaves)
{
    for (uint64_t ms = 1; ms < 40; ms += 12) {
        struct cluster_client *client = begin(state);
        struct cluster *cluster = client->node->cluster;
        client->takes_output = false;
        cluster_send_lines(client, LINES("RPUSH q a b c d", "BLPOP q 0", "INCR n", "BLPOP q 0", "BRPOP q 0"));
        cluster_run(cluster, ms);
        cluster_disconnect(client);
        end_with(cluster, "abcd");
    }
}

TEST(a_client_that_has_closed_its_side_gets_the_replies_before_its_pop)
{
    struct cluster_client *client = begin(state);
    struct cluster *cluster = client->node->cluster;
    cluster_send_lines(client, LINES("RPUSH q a b c", "PING", "INCR n", "BLPOP q 0", "INCR n"));
    cluster_run(cluster, 1);
    replica_client_hang_up(client->node->replica, client->client);
    cluster_run(cluster, 1000);
    assert_string_equal(cluster_received(client), ":3\r\n+PONG\r\n:1\r\n");
    assert_true(client->ended_by_node);
    end_with(cluster, "abc");
}

TEST(pops_that_often_wait_are_not_written_again_and_again)
{
    enum { COUNT = 200 };
    struct cluster_client *client = begin(state);
    struct cluster *cluster = client->node->cluster;
    const uint64_t before = client->node->replica->sessions->blocking->last_number;
    for (int i = 0; i < COUNT; i++) {
        cluster_send_lines(client, LINES("SET k v", "BLPOP q 0.001"));
    }
    cluster_run(cluster, (uint64_t)COUNT * 100);
    assert_int_equal(strlen(cluster_received(client)), COUNT * strlen("+OK\r\n" NIL));
    assert_in_range(client->node->replica->sessions->blocking->last_number - before, COUNT, 8 * COUNT);
    end_with(cluster, "");
}

TEST(large_items_wait_for_a_client_that_reads_slowly)
{
    enum { COUNT = 40, BYTES = 300000 };
    struct cluster_client *client = begin(state);
    struct cluster *cluster = client->node->cluster;
    replica_options(client->node->replica)->client_pending_bytes_max = (uint64_t)2 * BYTES;
    pipeline(cluster, LINES("EVAL \"for i = 1, 40 do redis.call('rpush', 'q', string.rep('x', 3e5)) end\" 0"),
             "$-1\r\n");
    client->takes_output = false;
    cluster_send(client, "SET k v");
    for (int i = 0; i < COUNT; i++) {
        cluster_send(client, "BLPOP q 0");
    }
    cluster_run(cluster, 500);
    pipeline(cluster, LINES("LLEN q"), ":38\r\n");
    assert_false(client->ended_by_node);
    cluster_destroy(cluster);
}

/* As a node of 0.5.0 forwards it. */
static void forward(struct cluster *cluster, const struct command_call *call, uint16_t flags)
{
    static uint64_t number;
    batch_add_forwarded(cluster_find_leader(cluster)->replica,
                        (struct script_origin){7, number++, {.flags = flags}}, call);
}

TEST(chains_of_the_last_release_run_only_behind_a_pop_that_finds_an_item)
{
    struct cluster *cluster = begin(state)->node->cluster;
    const struct argument of_pop[] = {argument_of_text("blpop"), argument_of_text("q"),
                                      argument_of_text("0")};
    const struct argument of_count[] = {argument_of_text("incr"), argument_of_text("n")};
    const struct command_call blpop = {command_find(of_pop[0].bytes, of_pop[0].size), of_pop, 3, 0};
    const struct command_call count = {command_find(of_count[0].bytes, of_count[0].size), of_count, 2, 0};
    struct ticketed_pop try;
    uint8_t encoded[64];
    command_call_write(encoded, &blpop);
    pipeline(cluster, LINES("RPUSH q a"), ":1\r\n");
    for (uint64_t i = 1; i <= 2; i++) {
        pop_ticket_write(&try, (struct ticket){7, i},
                         &(struct ticket_news){.room_bytes = 1000, .only_tries = true}, &blpop, encoded);
        forward(cluster, &try.call, 0);
        forward(cluster, &count, LANE_MARK_IS_CHAINED);
        cluster_run(cluster, 500);
        /* The rest of a leader's own chain has no origin in front of it. */
        batch_add_script(cluster_find_leader(cluster)->replica, (struct requester){0},
                         (struct script_origin){.mark.flags = LANE_MARK_IS_CHAINED}, &count, 1);
        cluster_run(cluster, 500);
        pipeline(cluster, LINES("GET n"), "$1\r\n1\r\n");
    }
    end_with(cluster, "");
}

TEST_GROUP("leader", NULL, NULL)
TEST_GROUP("follower", at_follower, NULL)
