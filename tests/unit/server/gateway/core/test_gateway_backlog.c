/* test_gateway_backlog.c: in an outage, writes to one key leave in the order of their arrival. */
#include "gateway_scene.h"
#include "unit_test.h"

#include <stdio.h>

static void set_disk_time(const struct gateway_scene *scene, uint32_t ms)
{
    scene->cluster->disk_ms_min = scene->cluster->disk_ms_max = ms;
}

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

/* The PUBLISH has to wait for the SUBSCRIBE. The old write must not wait with it. */
SCENE(a_write_behind_a_blocked_read_overtakes_no_write, with_defaults)
{
    const struct gateway_scene *scene = *state;
    scene_begin_outage(scene);
    scene_send(scene_connect(scene, "INCR visits"), "SUBSCRIBE news");
    struct cluster_client *writer = scene_connect(scene, "GET x");
    struct cluster_client *reader = scene_connect(scene, "XREAD BLOCK 10 STREAMS events 0");
    scene_send(writer, "SET k old");
    scene_send(reader, "SET k new");
    scene_send(writer, "PUBLISH news hello");
    set_disk_time(scene, 100);
    cluster_resume(scene->wire->node);
    cluster_run(scene->cluster, 3000);
    cluster_tell_leader(scene->cluster, "GET k", "$3\r\nnew");
}

SCENE(a_write_behind_a_paused_one_holds_up_no_read, with_defaults)
{
    const struct gateway_scene *scene = *state;
    cluster_tell_leader(scene->cluster, "CLIENT PAUSE 5000 WRITE", "+OK");
    scene_send(scene_connect(scene, "INCR visits"), "SET k old");
    cluster_run(scene->cluster, 300);
    assert_string_equal(cluster_received(scene_connect(scene, "GET k")), "$-1\r\n");
}

/* The list k has rising numbers. Some have changed places, but none by a whole slice. */
static void expect_order_of_slices(const struct gateway_scene *scene, int numbers_in_slice)
{
    char script[300];
    (void)snprintf(script, sizeof script,
                   "EVAL \"local most, far = 0, 0 for _, i in ipairs(redis.call('lrange', 'k', 0, -1)) do "
                   "most = math.max(most, i) far = math.max(far, most - i) end "
                   "return far > 0 and far < %d\" 0",
                   numbers_in_slice);
    cluster_tell_leader(scene->cluster, script, ":1");
}

/* Each round trip takes 10 ms. With one for each write, the backlog would need 30 s. */
SCENE(a_long_backlog_leaves_in_slices, with_defaults)
{
    enum { WRITES = 3000, APART_MS = 2, SLICE_WRITES = 200 / APART_MS };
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
    set_disk_time(scene, 10);
    scene_expect_soon(scene, "LLEN k", ":3000\r");
    expect_order_of_slices(scene, SLICE_WRITES);
}

/* Each round trip takes 80 ms. With one for each connection, the line would need 7 s. A connection sends its
 * second write behind the first one of the next. */
SCENE(many_short_backlogs_leave_in_slices, with_defaults)
{
    enum { WRITES = 180, APART_MS = 5, SLICE_WRITES = 200 / APART_MS };
    const struct gateway_scene *scene = *state;
    struct cluster_client *clients[WRITES / 2 + 1];
    scene_begin_outage(scene);
    clients[0] = cluster_connect_to_gateway(scene->gateway);
    for (int i = 0; i < WRITES; i++) {
        char line[32];
        (void)snprintf(line, sizeof line, "RPUSH k %d", i);
        if (i % 2 == 0) {
            clients[i / 2 + 1] = cluster_connect_to_gateway(scene->gateway);
        }
        cluster_send(clients[i / 2 + 1 - i % 2], line);
        cluster_run(scene->cluster, APART_MS);
    }
    cluster_resume(scene->wire->node);
    set_disk_time(scene, 80);
    cluster_run(scene->cluster, 4000);
    cluster_tell_leader(scene->cluster, "LLEN k", ":180");
    expect_order_of_slices(scene, SLICE_WRITES);
}

SCENE(a_write_that_leaves_in_pieces_is_not_overtaken, with_defaults)
{
    const struct gateway_scene *scene = *state;
    cluster_run(scene->cluster, 1500);
    cluster_pause(scene->wire->node);
    cluster_send_set(scene_connect(scene, "INCR visits"), "k", 100000);
    cluster_run(scene->cluster, 300);
    (void)scene_connect(scene, "SET k new");
    cluster_resume(scene->wire->node);
    scene_expect_soon(scene, "STRLEN k", ":3\r");
}

SCENE(a_write_behind_a_served_pop_overtakes_no_older_one, with_defaults)
{
    const struct gateway_scene *scene = *state;
    set_disk_time(scene, 2);
    cluster_tell_leader(scene->cluster, "RPUSH jobs a", ":1");
    scene_begin_outage(scene);
    struct cluster_client *writer = scene_connect(scene, "INCR n");
    struct cluster_client *worker = scene_connect(scene, "BLPOP jobs 0");
    scene_send(writer, "SET k old");
    cluster_run(scene->cluster, 1000);
    scene_send(worker, "SET k new");
    cluster_run(scene->cluster, 1000);
    scene_send(writer, "INCR n");
    cluster_resume(scene->wire->node);
    scene_expect_soon(scene, "GET k", "$3\r\nnew");
}

SCENE(a_backlog_that_is_leaving_may_stall_too, with_defaults)
{
    const struct gateway_scene *scene = *state;
    cluster_hold_logs(scene->cluster, true);
    struct cluster_client *writer = scene_connect(scene, "INCR visits");
    scene_send(writer, "INCR visits");
    cluster_run(scene->cluster, 250);
    set_disk_time(scene, 5);
    cluster_hold_logs(scene->cluster, false);
    cluster_expect(writer, ":1\r\n");
    cluster_pause(scene->wire->node);
    scene_send(writer, "SET k old");
    cluster_run(scene->cluster, 300);
    (void)scene_connect(scene, "SET k new");
    cluster_resume(scene->wire->node);
    scene_expect_soon(scene, "GET k", "$3\r\nnew");
}

enum { PUSHERS = 40, PUSH_MS = 100 };

static void push_for(const struct gateway_scene *scene, int seconds)
{
    struct cluster_client *clients[PUSHERS];
    for (int i = 0; i < PUSHERS; i++) {
        clients[i] = cluster_connect_to_gateway(scene->gateway);
    }
    for (int push = 0; push < seconds * 1000 / PUSH_MS; push++) {
        for (int i = 0; i < PUSHERS; i++) {
            cluster_send(clients[i], "RPUSH jobs x");
        }
        cluster_run(scene->cluster, PUSH_MS);
    }
}

SCENE(many_connections_send_a_slice_together, with_defaults)
{
    const struct gateway_scene *scene = *state;
    set_disk_time(scene, 5);
    scene_begin_outage(scene);
    push_for(scene, 10);
    cluster_resume(scene->wire->node);
    scene_expect_soon(scene, "LLEN jobs", ":4000\r");
}

/* Its disk is so slow that it says it cannot serve. So all requests keep their place. */
SCENE(a_slow_node_keeps_up_with_the_backlog, with_defaults)
{
    const struct gateway_scene *scene = *state;
    set_disk_time(scene, 220);
    push_for(scene, 60);
    cluster_run(scene->cluster, 15000);
    scene_expect_soon(scene, "LLEN jobs", ":24000\r");
}

SCENE(a_far_leader_makes_no_backlog_to_order, of_three_with_defaults)
{
    const struct gateway_scene *scene = *state;
    scene->cluster->delay_ms_min = scene->cluster->delay_ms_max = 110;
    push_for(scene, 10);
    scene_expect_soon(scene, "LLEN jobs", ":4000\r");
}

SCENE(the_wait_for_a_backlog_counts_as_a_part_of_the_outage, with_defaults)
{
    const struct gateway_scene *scene = *state;
    struct cluster_client *glide = scene_connect(scene, "CLIENT SETINFO LIB-NAME Glide");
    cluster_expect(glide, "+OK\r\n");
    set_disk_time(scene, 40);
    scene_begin_outage(scene);
    push_for(scene, 10);
    cluster_resume(scene->wire->node);
    cluster_run(scene->cluster, 500);
    assert_true(gateway_numbers(scene->gateway->core)->is_ready);
    struct cluster_client *impatient = scene_connect(scene, "RPUSH jobs given-up");
    cluster_send(glide, "LPOP jobs");
    cluster_expect_prefix(glide, "-TRYAGAIN");
    cluster_disconnect(impatient);
    cluster_run(scene->cluster, 10000);
    scene_expect_soon(scene, "LLEN jobs", ":4000\r");
}

/* The node answers each ping, so there is no outage. */
SCENE(a_write_that_is_given_up_behind_a_backlog_never_begins, with_defaults)
{
    const struct gateway_scene *scene = *state;
    cluster_tell_leader(scene->cluster, "CLIENT PAUSE 600 WRITE", "+OK");
    scene_send(scene_connect(scene, "INCR visits"), "APPEND k old");
    cluster_run(scene->cluster, 250);
    struct cluster_client *impatient = scene_connect(scene, "APPEND k ,given-up");
    struct cluster_client *sender = scene_connect(scene, "APPEND k ,sent");
    cluster_disconnect(sender);
    cluster_run(scene->cluster, 100);
    cluster_disconnect(impatient);
    cluster_run(scene->cluster, 2000);
    cluster_tell_leader(scene->cluster, "GET k", "$8\r\nold,sent");
}

SCENE(a_backlog_with_many_keys_holds_up_no_other_key, with_defaults)
{
    const struct gateway_scene *scene = *state;
    struct cluster_client *busy = cluster_connect_to_gateway(scene->gateway);
    set_disk_time(scene, 10);
    scene_begin_outage(scene);
    for (int i = 0; i < 10000; i++) {
        char line[32];
        (void)snprintf(line, sizeof line, "INCR key:%d", i);
        cluster_send(busy, line);
        cluster_run(scene->cluster, 3);
    }
    struct cluster_client *other = scene_connect(scene, "INCR other");
    struct cluster_client *same = scene_connect(scene, "INCR key:9999");
    cluster_resume(scene->wire->node);
    cluster_expect(other, ":1\r\n");
    assert_true(gateway_numbers(scene->gateway->core)->requests_total < 1000);
    cluster_expect(same, ":2\r\n");
}
