/* test_gateway_waits.c: who waits through a long outage, who is closed, and what leaves with its client. */
#include "gateway_scene.h"
#include "unit_test.h"

#include <stdio.h>

enum { LONG_OUTAGE_MS = 70 * 1000 };

static void end_long_outage(const struct gateway_scene *scene)
{
    cluster_run(scene->cluster, LONG_OUTAGE_MS);
    cluster_resume(scene->wire->node);
}

static void expect_close(struct cluster_client *client)
{
    assert_true(client->ended_by_node);
    assert_string_equal(cluster_received(client), "");
}

/* ---- patient clients ---- */

SCENE(a_write_in_flight_waits_for_its_outcome, with_defaults)
{
    const struct gateway_scene *scene = *state;
    cluster_tell_leader(scene->cluster, "RPUSH jobs a", ":1");
    scene->wire->loses_replies = true;
    struct cluster_client *has_run = scene_connect(scene, "INCR n");
    struct cluster_client *mover = scene_connect(scene, "BLMOVE jobs m LEFT LEFT 1");
    scene->wire->holds_requests = true;
    struct cluster_client *never_came = scene_connect(scene, "INCR other");
    scene_begin_outage(scene);
    scene_send(has_run, "INCR n");
    end_long_outage(scene);
    cluster_expect(has_run, ":1\r\n:2\r\n");
    cluster_expect(mover, "$1\r\na\r\n");
    cluster_expect(never_came, ":1\r\n");
}

SCENE(reads_have_no_limit_and_unsent_writes_have_a_minute, with_defaults)
{
    const struct gateway_scene *scene = *state;
    scene_begin_outage(scene);
    struct cluster_client *reader = scene_connect(scene, "GET n"),
                          *follower = scene_connect(scene, "XREAD BLOCK 100 STREAMS x 0"),
                          *writer = scene_connect(scene, "INCR n"), *both = scene_connect(scene, "GET n"),
                          *later = scene_connect(scene, "GET n");
    scene_send(reader, "PING\r\nEXISTS n");
    scene_send(both, "INCR n");
    cluster_run(scene->cluster, 59000);
    assert_false(writer->ended_by_node || both->ended_by_node);
    scene_send(later, "INCR late");
    cluster_run(scene->cluster, 11000);
    expect_close(writer);
    expect_close(both);
    cluster_resume(scene->wire->node);
    cluster_expect(reader, "$-1\r\n+PONG\r\n:0\r\n");
    cluster_expect(follower, "*-1\r\n");
    cluster_expect(later, "$-1\r\n:1\r\n");
    scene_expect_soon(scene, "EXISTS n", ":0");
}

SCENE(no_connection_is_closed_within_a_transaction, with_defaults)
{
    const struct gateway_scene *scene = *state;
    struct cluster_client *inside = scene_connect(scene, "MULTI"), *watcher = scene_connect(scene, "WATCH w"),
                          *slow_watcher = scene_connect(scene, "WATCH w");
    scene_begin_outage(scene);
    struct cluster_client *early = scene_connect(scene, "MULTI"), *behind = scene_connect(scene, "GET x");
    struct cluster_client *whole = scene_connect(scene, "MULTI\r\nINCR e\r\nEXEC");
    scene_send(inside, "INCR a");
    scene_send(early, "INCR b");
    scene_send(watcher, "INCR c");
    scene_send(slow_watcher, "GET w\r\nMULTI");
    scene_send(behind, "MULTI");
    scene_send(behind, "INCR d\r\nEXEC");
    end_long_outage(scene);
    cluster_run(scene->cluster, 5000);
    scene_ask(inside, "EXEC", "+OK\r\n+QUEUED\r\n*1\r\n:1\r\n");
    scene_ask(early, "EXEC", "+OK\r\n+QUEUED\r\n*1\r\n:1\r\n");
    scene_ask(slow_watcher, "DISCARD", "+OK\r\n$-1\r\n+OK\r\n+OK\r\n");
    cluster_expect(whole, "+OK\r\n+QUEUED\r\n*1\r\n:1\r\n");
    cluster_expect(watcher, "+OK\r\n:1\r\n");
    cluster_expect(behind, "$-1\r\n+OK\r\n+QUEUED\r\n*1\r\n:1\r\n");
}

SCENE(a_subscriber_that_awaits_a_reply_is_closed_with_its_worker, with_defaults)
{
    const struct gateway_scene *scene = *state;
    struct cluster_client *subscriber = scene_connect(scene, "SUBSCRIBE news");
    scene_begin_outage(scene);
    struct cluster_client *worker = scene_connect(scene, "BRPOP jobs 5");
    scene_send(subscriber, "PING");
    cluster_run(scene->cluster, 14000);
    assert_true(subscriber->ended_by_node);
    expect_close(worker);
}

SCENE(a_subscriber_with_a_write_in_flight_is_closed_with_its_worker_after_the_outage, with_defaults)
{
    const struct gateway_scene *scene = *state;
    struct cluster_client *subscriber = scene_connect(scene, "HELLO 3\r\nSUBSCRIBE news");
    cluster_tell_leader(scene->cluster, "RPUSH jobs a", ":1");
    cluster_forget_received(subscriber);
    scene->wire->loses_replies = true;
    scene_send(subscriber, "INCR n");
    scene_begin_outage(scene);
    struct cluster_client *worker = scene_connect(scene, "BRPOP jobs 0");
    end_long_outage(scene);
    cluster_expect(subscriber, ":1\r\n");
    scene_expect_soon(scene, "LLEN jobs", ":1");
    assert_true(subscriber->ended_by_node);
    expect_close(worker);
}

SCENE(a_subscriber_is_closed_only_behind_its_transaction, with_defaults)
{
    const struct gateway_scene *scene = *state;
    struct cluster_client *subscriber = scene_connect(scene, "HELLO 3\r\nSUBSCRIBE news\r\nMULTI");
    cluster_forget_received(subscriber);
    scene_begin_outage(scene);
    scene_send(subscriber, "INCR n");
    end_long_outage(scene);
    cluster_expect(subscriber, "+QUEUED\r\n");
    scene_ask(subscriber, "EXEC", "*1\r\n:1\r\n");
    cluster_run(scene->cluster, 20);
    expect_close(subscriber);
}

SCENE(a_pop_behind_a_read_has_its_own_time_too, with_defaults)
{
    const struct gateway_scene *scene = *state;
    scene_begin_outage(scene);
    struct cluster_client *endless = scene_connect(scene, "PING\r\nBLPOP jobs 0");
    struct cluster_client *brief = scene_connect(scene, "PING\r\nBLPOP jobs 5");
    end_long_outage(scene);
    expect_close(brief);
    cluster_expect(endless, "+PONG\r\n");
}

/* ---- clients that leave ---- */

SCENE(a_read_whose_client_has_closed_does_not_stay_for_ever, with_defaults)
{
    const struct gateway_scene *scene = *state;
    scene_begin_outage(scene);
    struct cluster_client *probe = cluster_connect_to_gateway(scene->gateway);
    cluster_send(probe, "PING");
    cluster_run(scene->cluster, 1);
    gateway_client_end_of_input(probe->lane);
    cluster_run(scene->cluster, LONG_OUTAGE_MS);
    expect_close(probe);
}

/* The node does not hear of it, and the gateway never takes it for an outage. */
SCENE(a_write_behind_the_flight_leaves_with_its_client_at_a_silent_node, with_defaults)
{
    const struct gateway_scene *scene = *state;
    cluster_pause(scene->wire->node);
    struct cluster_client *client = scene_connect(scene, "GET n");
    cluster_send(client, "INCR n");
    cluster_run(scene->cluster, 100);
    cluster_disconnect(client);
    cluster_run(scene->cluster, 230);
    assert_true(gateway_numbers(scene->gateway->core)->is_ready);
    cluster_resume(scene->wire->node);
    scene_expect_soon(scene, "EXISTS n", ":0");
}

static void lose_majority(const struct gateway_scene *scene)
{
    cluster_isolate(scene->cluster, cluster_follower(scene->cluster, 0)->id);
    cluster_isolate(scene->cluster, cluster_follower(scene->cluster, 1)->id);
    cluster_run(scene->cluster, 1200);
}

SCENE(a_write_that_waits_at_a_node_leaves_with_its_client, of_three_with_defaults)
{
    const struct gateway_scene *scene = *state;
    lose_majority(scene);
    struct cluster_client *impatient = scene_connect(scene, "INCR given-up");
    struct cluster_client *hasty = cluster_connect_to_gateway(scene->gateway);
    cluster_send(hasty, "INCR sent");
    cluster_run(scene->cluster, 1);
    cluster_disconnect(hasty);
    cluster_run(scene->cluster, 100);
    cluster_disconnect(impatient);
    cluster_run(scene->cluster, 20);
    cluster_heal(scene->cluster);
    cluster_await_leader(scene->cluster);
    scene_expect_soon(scene, "MGET given-up sent", "*2\r\n$-1\r\n$1\r\n1");
}

/* Some MiB, which take 100 ms to arrive. */
static struct cluster_client *send_much(const struct gateway_scene *scene, const char *prefix)
{
    struct cluster_client *client = cluster_connect_to_gateway(scene->gateway);
    for (int i = 0; i < 50; i++) {
        char key[32];
        (void)snprintf(key, sizeof key, "%s%d", prefix, i);
        cluster_run(scene->cluster, 2);
        cluster_send_set(client, key, 100000);
    }
    cluster_run(scene->cluster, 1);
    assert_int_equal(byte_buffer_size(&client->input), 0);
    return client;
}

SCENE(a_long_pipeline_is_dropped_only_if_its_client_has_waited, with_defaults)
{
    const struct gateway_scene *scene = *state;
    scene_begin_outage(scene);
    struct cluster_client *impatient = send_much(scene, "given-up");
    cluster_disconnect(send_much(scene, "sent"));
    cluster_disconnect(impatient);
    cluster_run(scene->cluster, 20);
    cluster_resume(scene->wire->node);
    cluster_run(scene->cluster, 2000);
    scene_expect_soon(scene, "DBSIZE", ":50\r");
    scene_expect_soon(scene, "EXISTS sent0 sent49", ":2");
}
