/* test_gateway_workers.c: blocked clients of a gateway lose no job, and get none twice. */
#include "gateway_scene.h"
#include "unit_test.h"

#include <stdio.h>

#define NIL         "*-1\r\n"
#define JOB(letter) "*2\r\n$1\r\nq\r\n$1\r\n" letter "\r\n"
#define A_AND_B     "*2\r\n$1\r\na\r\n$1\r\nb\r\n"

/* Its node has not claimed the item yet, and it cannot go back either. */
static void move_item_that_goes_on(const struct gateway_scene *scene, struct cluster_client *worker,
                                   const char *move)
{
    scene_send(worker, move);
    cluster_pause(scene->wire->node);
    cluster_tell_leader(scene->cluster, "RPUSH new a b", ":2");
    cluster_tell_leader(scene->cluster, "BLPOP q 5", JOB("a"));
    scene->wire->is_cut = true;
    cluster_expect(worker, "$1\r\na\r\n");
    scene_expect_soon(scene, "LRANGE new 0 -1", "*1\r\n$1\r\nb\r\n");
}

SCENE(a_move_whose_item_has_gone_on_is_not_repeated, at_follower)
{
    const struct gateway_scene *scene = *state;
    move_item_that_goes_on(scene, cluster_connect_to_gateway(scene->gateway), "BLMOVE new q LEFT LEFT 0");
}

/* The node has not heard of the push when it stops, so it withdraws the move. */
SCENE(a_move_that_is_withdrawn_too_late_is_not_repeated, at_follower)
{
    const struct gateway_scene *scene = *state;
    struct cluster_node *node = scene->wire->node;
    struct cluster_client *worker = scene_connect(scene, "BLMOVE new q LEFT LEFT 0");
    cluster_run(scene->cluster, 1000);
    cluster_hold_links_to(scene->cluster, node->id);
    cluster_tell_leader(scene->cluster, "RPUSH new a b", ":2");
    cluster_tell_leader(scene->cluster, "BLPOP q 5", JOB("a"));
    replica_begin_shutdown(node->replica);
    cluster_expect(worker, "$1\r\na\r\n");
    scene_expect_soon(scene, "LRANGE new 0 -1", "*1\r\n$1\r\nb\r\n");
}

/* After two timeouts, the log does not have the request. */
static void poll_and_move(const struct gateway_scene *scene, const char *hello, const char *nil)
{
    const char *move = "BLMOVE new q LEFT LEFT 1";
    struct cluster_client *worker = scene_connect(scene, hello);
    cluster_forget_received(worker);
    scene_ask(worker, move, nil);
    scene_ask(worker, move, nil);
    move_item_that_goes_on(scene, worker, move);
}

SCENE(a_polling_move_is_not_repeated, at_follower)
{
    const struct gateway_scene *scene = *state;
    poll_and_move(scene, "HELLO 2", NIL);
}

SCENE(a_polling_move_in_resp3_is_not_repeated, at_follower)
{
    const struct gateway_scene *scene = *state;
    poll_and_move(scene, "HELLO 3", "_\r\n");
}

/* Two gateways and a node take turns. Some workers poll, some have a state to restore, and two block in the
 * outage. */
SCENE(blocked_clients_keep_their_order_through_a_failover, at_leader)
{
    const struct gateway_scene *scene = *state;
    enum { WORKERS = 11, POLLERS = 5 };
    struct cluster_node *leader = scene->wire->node, *follower = cluster_follower(scene->cluster, 0);
    struct cluster_gateway *one = cluster_start_gateway(scene->cluster, cluster_gateway_options(leader));
    struct cluster_gateway *other = cluster_start_gateway(scene->cluster, cluster_gateway_options(leader));
    struct cluster_client *workers[WORKERS];
    for (int i = 0; i < WORKERS; i++) {
        workers[i] = i % 3 == 2 ? cluster_connect(follower, CLUSTER_PLAIN_LISTENER)
                                : cluster_connect_to_gateway(i % 3 == 1 && i < WORKERS - 2 ? other : one);
        scene_ask(workers[i], i % 2 == 0 ? "SET k v" : "CLIENT SETNAME worker", "+OK\r\n");
    }
    for (int i = 0; i < POLLERS; i++) {
        cluster_send(workers[i], "BLPOP q 4\r\nBLPOP q 4");
    }
    for (int i = 0; i < POLLERS; i++) {
        cluster_expect(workers[i], NIL NIL);
    }
    for (int i = 0; i < WORKERS; i++) {
        if (i == WORKERS - 2) {
            cluster_pause(leader);
        }
        scene_send(workers[i], "BLPOP q 4");
    }
    scene_ask(cluster_connect_to_gateway(other), "SET after its-workers", "+OK\r\n");
    scene_ask(cluster_connect_to_gateway(one), "RPUSH q a b c d e f g h i j k", ":11\r\n");
    for (int i = 0; i < WORKERS; i++) {
        char job[32];
        (void)snprintf(job, sizeof job, JOB("%c"), 'a' + i);
        cluster_expect(workers[i], job);
    }
}

SCENE_AT_BOTH(blocked_clients_miss_nothing)
{
    const struct gateway_scene *scene = *state;
    const char *entry = "*1\r\n*2\r\n$1\r\ns\r\n*1\r\n*2\r\n$3\r\n1-1\r\n" A_AND_B;
    cluster_tell_leader(scene->cluster, "XGROUP CREATE s g 0 MKSTREAM", "+OK");
    struct cluster_client *worker = scene_connect(scene, "BLPOP q 0");
    struct cluster_client *reader = scene_connect(scene, "XREAD BLOCK 0 STREAMS s $");
    struct cluster_client *consumer = scene_connect(scene, "XREADGROUP GROUP g c BLOCK 0 STREAMS s >");
    struct cluster_client *leaver = scene_connect(scene, "BLPOP left 0");
    scene->wire->loses_replies = true;
    cluster_tell_leader(scene->cluster, "RPUSH q a b", ":2");
    cluster_tell_leader(scene->cluster, "RPUSH left a b", ":2");
    cluster_tell_leader(scene->cluster, "XADD s 1-1 a b", "$3");
    cluster_expect_nothing(leaver, 50);
    cluster_disconnect(leaver);
    scene->wire->is_cut = true;
    cluster_expect(worker, JOB("a"));
    cluster_expect(reader, entry);
    cluster_expect(consumer, entry);
    scene_expect_soon(scene, "LRANGE left 0 -1", A_AND_B);
    cluster_tell_leader(scene->cluster, "LRANGE q 0 -1", "*1\r\n$1\r\nb\r\n");
}

SCENE_AT_BOTH(a_worker_that_polls_writes_nothing_and_loses_no_job)
{
    const struct gateway_scene *scene = *state;
    struct cluster_client *worker = cluster_connect_to_gateway(scene->gateway);
    uint64_t index = 0;
    for (int i = 0; i < 8; i++) {
        index = i == 4 ? cluster_last_index(scene->wire->node) : index;
        scene_ask(worker, "BLPOP q 0.7", NIL);
    }
    assert_int_equal(cluster_last_index(scene->wire->node), index);
    scene_send(worker, "BLPOP q 0.7");
    scene->wire->loses_replies = true;
    cluster_tell_leader(scene->cluster, "RPUSH q a b", ":2");
    cluster_expect_nothing(worker, 50);
    scene->wire->is_cut = true;
    cluster_expect(worker, JOB("a"));
    scene_expect_soon(scene, "LRANGE q 0 -1", "*1\r\n$1\r\nb\r\n");
}

SCENE_AT_BOTH(pops_among_writes_keep_their_replies)
{
    const struct gateway_scene *scene = *state;
    scene->wire->loses_replies = true;
    struct cluster_client *client =
        scene_connect(scene, "RPUSH q a b c\r\nBLPOP q 0\r\nBLPOP empty 0.01\r\nBLPOP q 0\r\n"
                             "INCR n\r\nBLPOP late 0\r\nINCR n");
    cluster_tell_leader(scene->cluster, "LLEN q", ":2");
    scene->wire->is_cut = true;
    cluster_expect(client, ":3\r\n" JOB("a") NIL JOB("b") ":1\r\n");
    scene_expect_soon(scene, "GET n", "$1\r\n1");
    cluster_tell_leader(scene->cluster, "RPUSH late x", ":1");
    cluster_expect(client, "*2\r\n$4\r\nlate\r\n$1\r\nx\r\n:2\r\n");
    scene_ask(client, "LRANGE q 0 -1", "*1\r\n$1\r\nc\r\n");
}

SCENE(the_job_of_a_pipeline_goes_back_if_its_worker_leaves, at_leader)
{
    const struct gateway_scene *scene = *state;
    struct cluster_client *worker = scene_connect(scene, "SELECT 1");
    cluster_hold_links_to(scene->cluster, scene->wire->node->id);
    scene_send(worker, "RPUSH q a b\r\nBLPOP q 0\r\nBLPOP q 0\r\nINCR n");
    cluster_disconnect(worker);
    cluster_run(scene->cluster, 10);
    cluster_heal(scene->cluster);
    cluster_run(scene->cluster, 1000);
    cluster_expect(scene_connect(scene, "SELECT 1\r\nGET n\r\nLRANGE q 0 -1"), "+OK\r\n$-1\r\n" A_AND_B);
}

SCENE(a_gateway_that_stops_returns_a_job_and_runs_nothing_behind_its_pop, at_leader)
{
    const struct gateway_scene *scene = *state;
    cluster_hold_links_to(scene->cluster, scene->wire->node->id);
    struct cluster_client *worker = scene_connect(scene, "RPUSH q a b\r\nBLPOP q 0\r\nLPOP q");
    gateway_begin_stop(scene->gateway->core);
    cluster_run(scene->cluster, 100);
    cluster_heal(scene->cluster);
    scene_expect_soon(scene, "LRANGE q 0 -1", A_AND_B);
    cluster_expect(worker, ":2\r\n");
    assert_true(worker->ended_by_node && gateway_has_stopped(scene->gateway->core));
}
