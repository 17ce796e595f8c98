/* test_gateway_libraries.c: libraries that give a call up, and keep their connection. */
#include "gateway_scene.h"
#include "unit_test.h"

#include <stdio.h>

#define ADVICE                                                                                               \
    "If you have raised your library's timeout, "                                                            \
    "start the gateway with library-timeouts raised\r\n"
#define TRYAGAIN "-TRYAGAIN the pop was not executed: it has waited too long in an outage. " ADVICE
#define DOWN     "-CLUSTERDOWN The cluster is down, and Redisson would give up soon. " ADVICE

static struct cluster_client *connect_as(const struct gateway_scene *scene, const char *name)
{
    char line[100];
    (void)snprintf(line, sizeof line, "CLIENT SETINFO LIB-NAME %s", name);
    struct cluster_client *client = scene_connect(scene, line);
    cluster_expect(client, "+OK\r\n");
    return client;
}

static uint64_t count_overdue(const struct gateway_scene *scene)
{
    return gateway_numbers(scene->gateway->core)->overdue_total;
}

/* ---- overdue pops ---- */

SCENE(each_library_has_its_own_time, with_defaults)
{
    const struct gateway_scene *scene = *state;
    struct cluster_client *glide = connect_as(scene, "GlidePy"), *dotnet = connect_as(scene, "SE.Redis-x"),
                          *patient = connect_as(scene, "ioredis");
    cluster_tell_leader(scene->cluster, "RPUSH jobs a b c", ":3");
    scene_begin_outage(scene);
    cluster_send(glide, "LPOP jobs");
    cluster_send(dotnet, "LPOP jobs");
    cluster_send(patient, "LPOP jobs");
    cluster_expect_nothing(glide, 220);
    cluster_run(scene->cluster, 25);
    assert_string_equal(cluster_received(glide), TRYAGAIN);
    cluster_expect_nothing(dotnet, 4240);
    cluster_run(scene->cluster, 40);
    assert_string_equal(cluster_received(dotnet), TRYAGAIN);

    cluster_resume(scene->wire->node);
    cluster_expect(patient, "$1\r\na\r\n");
    cluster_forget_received(glide);
    scene_ask(glide, "LPOP jobs", "$1\r\nb\r\n");
    assert_int_equal(count_overdue(scene), 2);
}

SCENE(only_pops_are_refused_and_each_in_its_place, with_defaults)
{
    const struct gateway_scene *scene = *state;
    struct cluster_client *glide = connect_as(scene, "GlideJS");
    cluster_tell_leader(scene->cluster, "RPUSH l a b c", ":3");
    scene_begin_outage(scene);
    scene_send(glide, "INCR n\r\nLPOP l\r\nRPOP l\r\nLMPOP 1 l LEFT\r\nLMOVE l m LEFT LEFT\r\nPING\r\n"
                      "RPOPLPUSH l m\r\nSPOP s\r\nZPOPMIN z\r\nZPOPMAX z\r\nZMPOP 1 z MIN\r\n"
                      "XREADGROUP GROUP g c STREAMS x >\r\nMULTI\r\nLPOP l\r\nEXEC\r\n"
                      "EVAL \"return redis.call('lpop', 'l')\" 0\r\nINCR n");
    cluster_expect_nothing(glide, 1000);
    scene_send(glide, "LPOP l");
    cluster_resume(scene->wire->node);
    cluster_expect(glide, ":1\r\n" TRYAGAIN TRYAGAIN TRYAGAIN TRYAGAIN
                          "+PONG\r\n" TRYAGAIN TRYAGAIN TRYAGAIN TRYAGAIN TRYAGAIN TRYAGAIN
                          "+OK\r\n+QUEUED\r\n*1\r\n$1\r\na\r\n$1\r\nb\r\n:2\r\n$1\r\nc\r\n");
}

SCENE(a_blocking_pop_gets_nil_once_its_own_time_has_passed, with_defaults)
{
    const struct gateway_scene *scene = *state;
    struct cluster_client *brief = connect_as(scene, "Glide"), *endless = connect_as(scene, "Glide"),
                          *newer = connect_as(scene, "Glide"), *wrong = connect_as(scene, "Glide");
    cluster_send(newer, "HELLO 3");
    cluster_expect_prefix(newer, "%");
    cluster_tell_leader(scene->cluster, "RPUSH jobs a b", ":2");
    scene_begin_outage(scene);
    cluster_send(brief, "BLPOP jobs 1");
    cluster_send(newer, "BLMOVE jobs m LEFT LEFT 1");
    cluster_send(endless, "BLPOP jobs 0");
    cluster_send(wrong, "BLPOP jobs soon");
    cluster_expect_nothing(brief, 990);
    cluster_expect(brief, "*-1\r\n");
    cluster_expect(newer, "_\r\n");
    cluster_resume(scene->wire->node);
    cluster_expect(endless, "*2\r\n$4\r\njobs\r\n$1\r\na\r\n");
    cluster_expect_prefix(wrong, "-ERR timeout");
    scene_expect_soon(scene, "LLEN jobs", ":1");
}

SCENE(a_pop_that_has_run_gets_its_reply, with_defaults)
{
    const struct gateway_scene *scene = *state;
    struct cluster_client *glide = connect_as(scene, "Glide");
    cluster_tell_leader(scene->cluster, "RPUSH jobs a b", ":2");
    scene->wire->loses_replies = true;
    scene_send(glide, "LPOP jobs");
    scene_send(glide, "LPOP jobs");
    scene_begin_outage(scene);
    cluster_expect_nothing(glide, 1000);
    cluster_resume(scene->wire->node);
    cluster_expect(glide, "$1\r\na\r\n" TRYAGAIN);
}

/* The outage is so short that the gateway would stay at its node. */
SCENE(a_pop_that_waits_at_a_node_without_a_leader_never_begins, of_three_with_defaults)
{
    const struct gateway_scene *scene = *state;
    struct cluster_client *glide = connect_as(scene, "Glide");
    cluster_tell_leader(scene->cluster, "RPUSH jobs a", ":1");
    cluster_isolate(scene->cluster, cluster_follower(scene->cluster, 0)->id);
    cluster_isolate(scene->cluster, cluster_follower(scene->cluster, 1)->id);
    cluster_run(scene->cluster, 1200);
    cluster_send(glide, "LPOP jobs");
    cluster_expect_nothing(glide, 300);
    cluster_heal(scene->cluster);
    cluster_expect(glide, TRYAGAIN);
    scene_expect_soon(scene, "LLEN jobs", ":1");
}

SCENE(a_pop_that_comes_behind_the_requests_of_an_outage_is_overdue_too, with_defaults)
{
    const struct gateway_scene *scene = *state;
    struct cluster_client *glide = connect_as(scene, "Glide");
    cluster_tell_leader(scene->cluster, "RPUSH jobs a", ":1");
    scene->cluster->disk_ms_min = scene->cluster->disk_ms_max = 100;
    scene_begin_outage(scene);
    scene_send(glide,
               "INCR n\r\nSELECT 0\r\nINCR n\r\nCLIENT SETNAME a\r\nINCR n\r\nCLIENT SETNAME b\r\nINCR n");
    cluster_resume(scene->wire->node);
    cluster_expect(glide, ":1\r\n+OK\r\n");
    scene_ask(glide, "LPOP jobs", ":2\r\n+OK\r\n:3\r\n+OK\r\n:4\r\n" TRYAGAIN);
}

SCENE(a_pop_of_lettuce_behind_a_write_in_flight_has_a_minute, with_defaults)
{
    const struct gateway_scene *scene = *state;
    struct cluster_client *lettuce = connect_as(scene, "Lettuce(spring-data-redis)");
    cluster_tell_leader(scene->cluster, "RPUSH jobs a b", ":2");
    scene->wire->loses_replies = true;
    scene_send(lettuce, "INCR n");
    scene_begin_outage(scene);
    scene_send(lettuce, "LPOP jobs");
    cluster_run(scene->cluster, 2000);
    scene_send(lettuce, "LPOP jobs");
    cluster_run(scene->cluster, 58000);
    cluster_resume(scene->wire->node);
    cluster_expect(lettuce, ":1\r\n" TRYAGAIN "$1\r\na\r\n");
}

SCENE(a_slow_pop_without_an_outage_is_not_overdue, with_defaults)
{
    const struct gateway_scene *scene = *state;
    struct cluster_client *glide = connect_as(scene, "Glide");
    cluster_tell_leader(scene->cluster, "RPUSH jobs a", ":1");
    scene_ask(glide, "BLPOP empty 2\r\nLPOP jobs", "*-1\r\n$1\r\na\r\n");
}

SCENE(redis_rs_counts_once_it_has_gone_on_without_a_reply, with_defaults)
{
    const struct gateway_scene *scene = *state;
    struct cluster_client *blocking = connect_as(scene, "redis-rs"), *shared = connect_as(scene, "redis-rs");
    cluster_tell_leader(scene->cluster, "RPUSH jobs a b c", ":3");
    scene_begin_outage(scene);
    scene_send(blocking, "LPOP jobs");
    scene_send(blocking, "LPOP jobs"); /* a pipeline */
    cluster_send(shared, "LPOP jobs");
    cluster_expect_nothing(shared, 600);
    scene_ask(shared, "LPOP jobs", TRYAGAIN TRYAGAIN);
    cluster_resume(scene->wire->node);
    cluster_expect(blocking, "$1\r\na\r\n$1\r\nb\r\n");
}

/* ---- Redisson ---- */

static struct cluster_client *greet(const struct gateway_scene *scene)
{
    struct cluster_client *client = cluster_connect_to_gateway(scene->gateway);
    scene_ask(client, "SELECT 0\r\nCLIENT SETNAME shop\r\nPING", "+OK\r\n+OK\r\n+PONG\r\n");
    scene_ask(client, "PING", "+PONG\r\n");
    return client;
}

static struct cluster_client *greet_and_ping(const struct gateway_scene *scene, uint64_t after_ms)
{
    struct cluster_client *client = greet(scene);
    cluster_run(scene->cluster, after_ms);
    scene_ask(client, "PING", "+PONG\r\n");
    return client;
}

static void expect_only_a_pause(const struct gateway_scene *scene, struct cluster_client *client)
{
    scene_begin_outage(scene);
    cluster_send(client, "INCR n");
    cluster_expect_nothing(client, 8000);
    cluster_resume(scene->wire->node);
    cluster_expect(client, ":1\r\n");
}

SCENE(one_heartbeat_shows_the_whole_pool, with_defaults)
{
    const struct gateway_scene *scene = *state;
    struct cluster_client *busy = greet(scene), *named = greet(scene), *other = scene_connect(scene, "PING");
    scene_ask(named, "CLIENT SETINFO LIB-NAME redis-py", "+OK\r\n");
    cluster_expect(other, "+PONG\r\n");
    scene_ask(busy, "GET n", "$-1\r\n");
    (void)greet_and_ping(scene, 30000);
    struct cluster_client *young = greet(scene);
    scene_begin_outage(scene);
    cluster_send(busy, "INCR n");
    cluster_send(young, "INCR n");
    cluster_send(named, "INCR n");
    cluster_send(other, "INCR n");
    cluster_expect_nothing(busy, 1950);
    cluster_run(scene->cluster, 100);
    assert_string_equal(cluster_received(busy), DOWN);
    assert_string_equal(cluster_received(young), DOWN);
    cluster_resume(scene->wire->node);
    cluster_expect_prefix(named, ":");
    cluster_expect_prefix(other, ":");
    scene_expect_soon(scene, "GET n", "$1\r\n2");
    assert_int_equal(count_overdue(scene), 2);
}

SCENE(a_transaction_behind_another_request_gets_errors_and_keeps_its_connection, with_defaults)
{
    const struct gateway_scene *scene = *state;
    struct cluster_client *redisson = greet_and_ping(scene, 30000);
    cluster_run(scene->cluster, 1000);
    scene_begin_outage(scene);
    scene_send(redisson, "PING");
    (void)scene_connect(scene, "INCR other");
    scene_send(redisson, "MULTI\r\nINCR n");
    scene_ask(redisson, "EXEC", DOWN DOWN DOWN DOWN);
    cluster_resume(scene->wire->node);
    scene_ask(redisson, "INCR n", ":1\r\n");
}

SCENE(a_health_check_is_no_heartbeat, with_defaults)
{
    const struct gateway_scene *scene = *state;
    (void)greet_and_ping(scene, 27000);
    (void)greet_and_ping(scene, 36000);
    struct cluster_client *checked = greet_and_ping(scene, 30000);
    scene_ask(checked, "GET n", "$-1\r\n");
    expect_only_a_pause(scene, checked);
}

SCENE(a_health_check_that_waits_in_an_outage_is_no_heartbeat, with_defaults)
{
    const struct gateway_scene *scene = *state;
    struct cluster_client *checked = greet(scene), *other = greet(scene);
    cluster_run(scene->cluster, 30000);
    scene->wire->holds_requests = true;
    scene_send(checked, "PING");
    expect_only_a_pause(scene, other);
}

SCENE(a_probe_every_half_minute_is_no_heartbeat, with_defaults)
{
    const struct gateway_scene *scene = *state;
    struct cluster_client *probe = cluster_connect_to_gateway(scene->gateway);
    for (int i = 0; i < 3; i++) {
        scene_ask(probe, "PING", "+PONG\r\n");
        cluster_run(scene->cluster, 30000);
    }
    expect_only_a_pause(scene, probe);
}

SCENE(an_address_is_forgotten_with_its_pool, with_defaults)
{
    const struct gateway_scene *scene = *state;
    struct cluster_client *idle = greet_and_ping(scene, 30000);
    cluster_run(scene->cluster, 1000);
    cluster_disconnect(idle);
    cluster_run(scene->cluster, 100);
    expect_only_a_pause(scene, greet(scene));
}

SCENE(raised_timeouts_turn_the_table_off, with_raised_timeouts)
{
    const struct gateway_scene *scene = *state;
    struct cluster_client *glide = connect_as(scene, "Glide"), *redisson = greet_and_ping(scene, 30000);
    cluster_tell_leader(scene->cluster, "RPUSH jobs a", ":1");
    cluster_run(scene->cluster, 1000);
    scene->wire->holds_requests = true;
    scene_send(glide, "LPOP jobs");
    expect_only_a_pause(scene, redisson);
    cluster_expect(glide, "$1\r\na\r\n");
    assert_int_equal(count_overdue(scene), 0);
}
