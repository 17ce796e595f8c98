/* test_gateway_multi.c: a MULTI whose caller has timed out in an outage swallows no later writes. */
#include "gateway_scene.h"
#include "unit_test.h"

#include <stdio.h>

enum { EXEC_WAIT_MS = 1000 };

static void end_outage(const struct gateway_scene *scene)
{
    cluster_resume(scene->wire->node);
    cluster_run(scene->cluster, 500);
    assert_true(gateway_numbers(scene->gateway->core)->is_ready);
}

static struct cluster_client *connect_and_ping(const struct gateway_scene *scene)
{
    struct cluster_client *client = cluster_connect_to_gateway(scene->gateway);
    scene_ask(client, "PING", "+PONG\r\n");
    return client;
}

SCENE(multi_is_answered_at_once_in_an_outage, at_only_node)
{
    const struct gateway_scene *scene = *state;
    struct cluster_client *impatient = connect_and_ping(scene), *patient = connect_and_ping(scene);
    scene_begin_outage(scene);
    struct cluster_client *fresh = cluster_connect_to_gateway(scene->gateway);
    scene_ask(impatient, "MULTI", "+OK\r\n");
    scene_ask(patient, "MULTI\r\nINCR m", "+OK\r\n");
    scene_ask(fresh, "MULTI", "+OK\r\n");
    scene_send(impatient, "INCR n\r\nDISCARD");
    cluster_run(scene->cluster, 5000);

    end_outage(scene);
    scene_ask(impatient, "INCR n", "+QUEUED\r\n+OK\r\n:1\r\n");
    scene_ask(patient, "EXEC", "+QUEUED\r\n*1\r\n:1\r\n");
    scene_ask(fresh, "EXEC", "*0\r\n");
}

SCENE(multi_is_answered_when_its_node_has_fallen_silent, at_only_node)
{
    const struct gateway_scene *scene = *state;
    struct cluster_client *client = cluster_connect_to_gateway(
        cluster_start_gateway(scene->cluster, cluster_gateway_options(scene->wire->node)));
    cluster_pause(scene->wire->node);
    scene_ask(client, "MULTI", "+OK\r\n");
    cluster_resume(scene->wire->node);
    scene_ask(client, "INCR n\r\nEXEC", "+QUEUED\r\n*1\r\n:1\r\n");
}

SCENE(a_whole_transaction_waits_as_a_whole, at_only_node)
{
    const struct gateway_scene *scene = *state;
    struct cluster_client *client = connect_and_ping(scene);
    scene_begin_outage(scene);
    cluster_send(client, "MULTI\r\nINCR n\r\nEXEC\r\nMULTI\r\nINCR n\r\nEXEC");
    cluster_expect_nothing(client, 5000);
    end_outage(scene);
    cluster_expect(client, "+OK\r\n+QUEUED\r\n*1\r\n:1\r\n+OK\r\n+QUEUED\r\n*1\r\n:2\r\n");
}

SCENE(nothing_runs_behind_an_answered_multi_that_the_node_refuses, at_only_node)
{
    const struct gateway_scene *scene = *state;
    struct cluster_client *client = connect_and_ping(scene);
    cluster_tell_leader(scene->cluster, "ACL SETUSER default -multi", "+OK");
    scene_begin_outage(scene);
    scene_ask(client, "MULTI", "+OK\r\n");
    scene_send(client, "INCR n\r\nEXEC");

    end_outage(scene);
    assert_true(client->ended_by_node);
    assert_string_equal(cluster_received(client), "");
    cluster_tell_leader(scene->cluster, "EXISTS n", ":0");
}

SCENE(multi_gets_no_ok_without_a_login_or_from_a_resp2_subscriber, at_only_node)
{
    const struct gateway_scene *scene = *state;
    struct gateway_options options = cluster_gateway_options(scene->wire->node);
    struct cluster_client *administrator = cluster_connect(scene->wire->node, CLUSTER_PLAIN_LISTENER);
    scene_ask(administrator, "ACL SETUSER default >secret", "+OK\r\n");
    options.password = "secret";
    struct cluster_gateway *gateway = cluster_start_gateway(scene->cluster, options);
    struct cluster_client *stranger = cluster_connect_to_gateway(gateway),
                          *subscriber = cluster_connect_to_gateway(gateway);
    scene_ask(subscriber, "AUTH secret\r\nSUBSCRIBE c", "+OK\r\n*3\r\n$9\r\nsubscribe\r\n$1\r\nc\r\n:1\r\n");
    gateway->attached->is_cut = true;
    scene_begin_outage(scene);
    struct cluster_client *fresh = cluster_connect_to_gateway(gateway);
    scene_send(stranger, "MULTI");
    scene_send(subscriber, "MULTI");
    scene_send(fresh, "MULTI");

    cluster_resume(scene->wire->node);
    cluster_expect_prefix(stranger, "-NOAUTH");
    cluster_expect_prefix(subscriber, "-ERR Can't execute 'multi'");
    cluster_expect_prefix(fresh, "-NOAUTH");
}

SCENE(a_multi_that_has_waited_behind_a_request_ends_its_connection, at_only_node)
{
    static const char *const BEHIND[] = {"MULTI", "MULTI\r\nINCR lost"};
    enum { COUNT = sizeof BEHIND / sizeof *BEHIND };
    const struct gateway_scene *scene = *state;
    struct cluster_client *clients[COUNT];
    char line[32];
    scene_begin_outage(scene);
    for (size_t i = 0; i < COUNT; i++) {
        (void)snprintf(line, sizeof line, "INCR n%zu", i);
        clients[i] = scene_connect(scene, line);
        scene_send(clients[i], BEHIND[i]);
    }

    end_outage(scene);
    scene_ask(connect_and_ping(scene), "INCR lost", ":1\r\n");
    cluster_run(scene->cluster, EXEC_WAIT_MS);
    for (size_t i = 0; i < COUNT; i++) {
        assert_string_equal(cluster_received(clients[i]), ":1\r\n");
        assert_true(clients[i]->ended_by_node);
    }
    cluster_tell_leader(scene->cluster, "GET lost", "$1\r\n1");
}

SCENE(so_does_one_that_came_with_that_request_before_its_node_froze, at_only_node)
{
    const struct gateway_scene *scene = *state;
    struct cluster_client *client = cluster_connect_to_gateway(
        cluster_start_gateway(scene->cluster, cluster_gateway_options(scene->wire->node)));
    cluster_pause(scene->wire->node);
    cluster_send(client, "INCR n\r\nMULTI");
    cluster_run(scene->cluster, 2000);
    cluster_resume(scene->wire->node);
    cluster_run(scene->cluster, UINT64_C(2) * EXEC_WAIT_MS);
    assert_string_equal(cluster_received(client), ":1\r\n");
    assert_true(client->ended_by_node);
}

SCENE(a_multi_that_has_waited_runs_if_its_exec_follows_the_earlier_replies, at_only_node)
{
    const struct gateway_scene *scene = *state;
    scene_begin_outage(scene);
    struct cluster_client *client = scene_connect(scene, "INCR n\r\nMULTI\r\nINCR n");
    cluster_resume(scene->wire->node);
    cluster_expect(client, ":1\r\n");
    scene_ask(client, "EXEC", "+OK\r\n+QUEUED\r\n*1\r\n:2\r\n");
    scene_ask(client, "INCR n\r\nMULTI", ":3\r\n+OK\r\n");
}

SCENE(a_transaction_that_is_too_large_to_read_ahead_survives_an_outage, at_only_node)
{
    enum { VALUES = 40, VALUE_BYTES = 100 * 1000 };
    const struct gateway_scene *scene = *state;
    scene_begin_outage(scene);
    struct cluster_client *client = scene_connect(scene, "INCR n\r\nMULTI");
    for (int i = 0; i < VALUES; i++) {
        cluster_send_set(client, "large", VALUE_BYTES);
    }
    scene_send(client, "EXEC");
    end_outage(scene);
    scene_expect_soon(scene, "STRLEN large", ":100000");
    assert_false(client->ended_by_node);
}
