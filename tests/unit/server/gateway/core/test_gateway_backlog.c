/* test_gateway_backlog.c: in an outage, writes to one key leave in the order of their arrival. */
#include "gateway_scene.h"
#include "unit_test.h"

#include <stdio.h>

/* The old write is behind its connection's flight, and a third connection stands between the two. */
static void write_old_and_new(const struct gateway_scene *scene, const char *old, uint64_t timeout_ms)
{
    struct cluster_client *first = scene_connect(scene, "INCR visits");
    (void)scene_connect(scene, "INCR other");
    scene_send(first, old);
    cluster_run(scene->cluster, timeout_ms);
    (void)scene_connect(scene, "SET k new");
}

SCENE(a_write_that_waits_in_an_outage_is_not_overtaken, with_defaults)
{
    const struct gateway_scene *scene = *state;
    scene_begin_outage(scene);
    write_old_and_new(scene, "SET k old", 0);
    cluster_resume(scene->wire->node);
    scene_expect_soon(scene, "GET k", "$3\r\nnew");
}

SCENE(a_transaction_that_waits_in_a_failover_is_not_overtaken, with_defaults)
{
    const struct gateway_scene *scene = *state;
    scene->wire->holds_requests = true;
    write_old_and_new(scene, "GET x\r\nCLIENT SETNAME a\r\nMULTI\r\nSET k old\r\nEXEC", 0);
    scene->wire->is_cut = true;
    scene_expect_soon(scene, "GET k", "$3\r\nnew");
}

SCENE(a_write_is_not_overtaken_before_the_gateway_notices_an_outage, with_defaults)
{
    const struct gateway_scene *scene = *state;
    cluster_pause(scene->wire->node);
    write_old_and_new(scene, "SET k old", 250);
    assert_true(gateway_numbers(scene->gateway->core)->is_ready);
    cluster_resume(scene->wire->node);
    scene_expect_soon(scene, "GET k", "$3\r\nnew");
}

SCENE(connections_that_take_turns_keep_their_order, with_defaults)
{
    const struct gateway_scene *scene = *state;
    struct cluster_client *clients[] = {scene_connect(scene, "PING"), scene_connect(scene, "PING"),
                                        scene_connect(scene, "PING")};
    const char order[] = "010221100212012";
    scene_begin_outage(scene);
    for (const char *who = order; *who != '\0'; who++) {
        char line[32];
        (void)snprintf(line, sizeof line, "APPEND k %c", *who);
        scene_send(clients[*who - '0'], line);
    }
    cluster_resume(scene->wire->node);
    scene_expect_soon(scene, "GET k", "$15\r\n010221100212012");
}

SCENE(a_write_behind_a_blocked_pop_holds_up_nobody, with_defaults)
{
    const struct gateway_scene *scene = *state;
    scene_begin_outage(scene);
    struct cluster_client *worker = scene_connect(scene, "INCR visits");
    scene_send(worker, "BLPOP jobs 0\r\nSET k old");
    struct cluster_client *writer = scene_connect(scene, "SET k new");
    cluster_resume(scene->wire->node);
    cluster_expect(worker, ":1\r\n");
    cluster_run(scene->cluster, 50);
    assert_string_equal(cluster_received(writer), "+OK\r\n");
}

SCENE(a_write_behind_a_paused_one_holds_up_no_read, with_defaults)
{
    const struct gateway_scene *scene = *state;
    cluster_tell_leader(scene->cluster, "CLIENT PAUSE 5000 WRITE", "+OK");
    scene_send(scene_connect(scene, "INCR visits"), "SET k old");
    cluster_run(scene->cluster, 300);
    assert_string_equal(cluster_received(scene_connect(scene, "GET k")), "$-1\r\n");
}

/* Each round trip takes 10 ms. With one for each write, the backlog would need 30 s. */
SCENE(a_long_backlog_leaves_in_slices, with_defaults)
{
    enum { WRITES = 3000, APART_MS = 2, TRIP_MS = 10, SLICE_WRITES = 200 / APART_MS };
    const struct gateway_scene *scene = *state;
    struct cluster_client *clients[] = {scene_connect(scene, "PING"), scene_connect(scene, "PING")};
    scene_begin_outage(scene);
    for (int i = 0; i < WRITES; i++) {
        char line[32];
        (void)snprintf(line, sizeof line, "RPUSH k %d", i);
        cluster_send(clients[i % 2], line);
        cluster_run(scene->cluster, APART_MS);
    }
    cluster_resume(scene->wire->node);
    for (int trip = 0; trip < 200; trip++) {
        cluster_hold_logs(scene->cluster, true);
        cluster_run(scene->cluster, TRIP_MS);
        cluster_hold_reports(scene->wire->node, DISK_QUEUE_LOG, true);
        cluster_hold_logs(scene->cluster, false);
        cluster_settle(scene->cluster);
        cluster_hold_logs(scene->cluster, true);
        cluster_hold_reports(scene->wire->node, DISK_QUEUE_LOG, false);
        cluster_settle(scene->cluster);
    }
    const uint64_t answered_count = gateway_numbers(scene->gateway->core)->requests_total;
    cluster_hold_logs(scene->cluster, false);
    assert_int_equal(answered_count, 2 + WRITES);
    char script[300];
    (void)snprintf(script, sizeof script,
                   "EVAL \"local most, far = 0, 0 for _, i in ipairs(redis.call('lrange', 'k', 0, -1)) do "
                   "most = math.max(most, i) far = math.max(far, most - i) end "
                   "return far > 0 and far < %d\" 0",
                   SLICE_WRITES);
    cluster_tell_leader(scene->cluster, script, ":1");
}
