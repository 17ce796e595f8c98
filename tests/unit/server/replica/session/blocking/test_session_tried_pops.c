/* test_session_tried_pops.c: pipelines with blocking pops, at the leader and at a follower. */
#include "blocked.h"
#include "held_jobs.h"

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

static void nothing_behind_a_pop_runs_while_it_waits(void **state)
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

static void requests_behind_a_pop_are_judged_when_it_ends(void **state)
{
    struct cluster_client *client = begin(state);
    struct cluster *cluster = client->node->cluster;
    cluster_send_lines(client, LINES("SET k v", "BLPOP q 0", "PING"));
    cluster_expect(client, "+OK\r\n");
    pipeline(cluster, LINES("ACL SETUSER default -ping", "RPUSH q a"), "+OK\r\n:1\r\n");
    cluster_expect_prefix(client, POPPED("q", "a") "-NOPERM");
    end_with(cluster, "");
}

static void a_chain_may_be_cut_at_any_place(void **state)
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

static void items_go_back_in_order_if_the_client_leaves(void **state)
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

static void a_client_that_has_closed_its_side_gets_the_replies_up_to_its_last_pop(void **state)
{
    struct cluster_client *client = begin(state);
    struct cluster *cluster = client->node->cluster;
    cluster_send_lines(client, LINES("RPUSH q a b c", "BLPOP q 0", "PING", "INCR n", "BLPOP q 0", "PING"));
    cluster_run(cluster, 1);
    replica_client_hang_up(client->node->replica, client->client);
    cluster_run(cluster, 1000);
    assert_string_equal(cluster_received(client), ":3\r\n" POPPED("q", "a") "+PONG\r\n:1\r\n");
    assert_true(client->ended_by_node);
    end_with(cluster, "bc");
}

static void pops_that_often_wait_are_not_written_again_and_again(void **state)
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

static void large_items_wait_for_a_client_that_reads_slowly(void **state)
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

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(nothing_behind_a_pop_runs_while_it_waits),
        cmocka_unit_test(requests_behind_a_pop_are_judged_when_it_ends),
        cmocka_unit_test(a_chain_may_be_cut_at_any_place),
        cmocka_unit_test(items_go_back_in_order_if_the_client_leaves),
        cmocka_unit_test(a_client_that_has_closed_its_side_gets_the_replies_up_to_its_last_pop),
        cmocka_unit_test(pops_that_often_wait_are_not_written_again_and_again),
        cmocka_unit_test(large_items_wait_for_a_client_that_reads_slowly),
    };
    return cmocka_run_group_tests(tests, NULL, NULL) +
           cmocka_run_group_tests_name("follower", tests, at_follower, NULL);
}
