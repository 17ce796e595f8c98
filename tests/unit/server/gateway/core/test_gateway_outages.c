/* test_gateway_outages.c: commands wait through an outage. What a client sends again is a new command. */
#include "gateway_scene.h"
#include "unit_test.h"

#define DOWN    "-CLUSTERDOWN The cluster is down, or the gateway cannot reach it: see its log\r\n"
#define ABORTED "+QUEUED\r\n-EXECABORT Transaction discarded because of previous errors.\r\n"

/* The lines are in flight when the outage begins. Their client leaves, and another one sends `again`. */
static struct cluster_client *give_up(const struct gateway_scene *scene, const char *lines, const char *again)
{
    scene->wire->loses_replies = true;
    struct cluster_client *impatient = scene_connect(scene, lines);
    scene_begin_outage(scene);
    cluster_disconnect(impatient);
    struct cluster_client *next = scene_connect(scene, again);
    cluster_resume(scene->wire->node);
    return next;
}

SCENE(an_equal_write_of_another_connection_runs, at_only_node)
{
    const struct gateway_scene *scene = *state;
    cluster_expect(give_up(scene, "INCRBY count 5", "INCRBY count 5"), ":10\r\n");
}

SCENE(a_write_that_never_arrived_leaves_with_its_client, at_only_node)
{
    const struct gateway_scene *scene = *state;
    scene->wire->holds_requests = true;
    cluster_expect(give_up(scene, "INCRBY count 5", "INCRBY count 5"), ":5\r\n");
    scene_expect_soon(scene, "GET count", "$1\r\n5");
}

SCENE(a_pipeline_that_is_sent_again_runs_again, at_only_node)
{
    const struct gateway_scene *scene = *state;
    const char *lines = "RPUSH jobs a\r\nMULTI\r\nINCR n\r\nSET lock 1 NX\r\nEXEC";
    cluster_expect(give_up(scene, lines, lines), ":2\r\n+OK\r\n+QUEUED\r\n+QUEUED\r\n*2\r\n:2\r\n$-1\r\n");
}

SCENE(the_jobs_of_an_abandoned_pipeline_go_back, at_only_node)
{
    const struct gateway_scene *scene = *state;
    struct cluster_client *worker = scene_connect(scene, "BLPOP jobs 0.01");
    cluster_expect(worker, "*-1\r\n");
    scene->wire->loses_replies = true;
    scene_send(worker, "RPUSH jobs a b\r\nBLPOP jobs 0");
    cluster_tell_leader(scene->cluster, "LLEN jobs", ":1");
    scene_begin_outage(scene);
    cluster_disconnect(worker);
    cluster_resume(scene->wire->node);
    scene_expect_soon(scene, "LRANGE jobs 0 -1", "*2\r\n$1\r\na\r\n$1\r\nb\r\n");
}

SCENE(unsent_writes_are_dropped_if_their_client_leaves_before_the_outage_is_noticed, at_only_node)
{
    const struct gateway_scene *scene = *state;
    struct cluster_gateway *gateway =
        cluster_start_gateway(scene->cluster, cluster_gateway_options(scene->wire->node));
    struct cluster_client *unsent = cluster_connect_to_gateway(gateway),
                          *next = cluster_connect_to_gateway(gateway);
    cluster_pause(scene->wire->node);
    scene_send(unsent, "CLIENT GETNAME\r\nINCR unsent");
    cluster_expect_nothing(unsent, 100);
    cluster_disconnect(unsent);
    cluster_run(scene->cluster, 3000);
    assert_false(gateway_numbers(gateway->core)->is_ready);
    scene_send(next, "INCR n");
    cluster_resume(scene->wire->node);
    cluster_expect(next, ":1\r\n");
    scene_expect_soon(scene, "EXISTS unsent", ":0");
}

SCENE(an_outage_accepts_no_part_of_a_transaction, at_only_node)
{
    const struct gateway_scene *scene = *state;
    struct gateway_options options = cluster_gateway_options(scene->wire->node);
    options.outage_timeout_ms = 2500;
    struct cluster_gateway *gateway = cluster_start_gateway(scene->cluster, options);
    struct cluster_client *forbidden = cluster_connect_to_gateway(gateway),
                          *whole = cluster_connect_to_gateway(gateway),
                          *early = cluster_connect_to_gateway(gateway),
                          *inside = cluster_connect_to_gateway(gateway);
    cluster_tell_leader(scene->cluster, "ACL SETUSER ann on >a ~* +@all -multi", "+OK");
    scene_ask(forbidden, "AUTH ann a", "+OK\r\n");
    scene_ask(early, "AUTH ann a", "+OK\r\n");
    scene_ask(inside, "MULTI\r\nINCR n", "+OK\r\n+QUEUED\r\n");
    gateway->attached->is_cut = true;
    scene_begin_outage(scene);

    scene_ask(early, "MULTI", "+OK\r\n");
    scene_ask(forbidden, "MULTI\r\nINCR n", "+OK\r\n" DOWN);
    scene_ask(whole, "CLIENT CACHING YES\r\nMULTI\r\nBLPOP l 0\r\nINCR n\r\nEXEC", DOWN DOWN DOWN DOWN DOWN);
    scene_ask(inside, "INCR n", DOWN);

    cluster_resume(scene->wire->node);
    scene_ask(forbidden, "INCR n\r\nEXEC", ABORTED);
    scene_ask(inside, "INCR n\r\nEXEC", ABORTED);
    cluster_run(scene->cluster, 20);
    assert_true(early->ended_by_node);
    scene_ask(whole, "INCR n", ":1\r\n");
}

SCENE(a_pop_whose_time_ran_out_in_a_long_outage_takes_no_job, at_only_node)
{
    const struct gateway_scene *scene = *state;
    struct gateway_options options = cluster_gateway_options(scene->wire->node);
    options.outage_timeout_ms = 2500;
    struct cluster_gateway *with_errors = cluster_start_gateway(scene->cluster, options);
    struct cluster_client *other = cluster_connect_to_gateway(with_errors);
    cluster_tell_leader(scene->cluster, "RPUSH jobs a b", ":2");
    scene->wire->loses_replies = with_errors->attached->loses_replies = true;
    scene_send(other, "BLPOP jobs 1");
    struct cluster_client *served = scene_connect(scene, "BLPOP jobs 1");
    cluster_tell_leader(scene->cluster, "LLEN jobs", ":0");
    with_errors->attached->is_cut = true;
    scene_begin_outage(scene);
    struct cluster_client *unsent = scene_connect(scene, "BLPOP jobs 1");

    cluster_expect_nothing(unsent, 61000);
    assert_true(other->ended_by_node && served->ended_by_node && unsent->ended_by_node);
    cluster_resume(scene->wire->node);
    cluster_run(scene->cluster, 5000);
    scene_expect_soon(scene, "LLEN jobs", ":2");
}

/* Celery drops a job that comes after it has lost its subscriber. */
SCENE(workers_are_closed_with_the_subscriber_of_their_application, at_only_node)
{
    const struct gateway_scene *scene = *state;
    cluster_tell_leader(scene->cluster, "ACL SETUSER shop on >secret ~* +@all", "+OK");
    struct cluster_client *subscriber = scene_connect(scene, "SUBSCRIBE news");
    struct cluster_client *stranger = scene_connect(scene, "AUTH shop secret");
    struct cluster_client *idle = scene_connect(scene, "BRPOP jobs 0.01");
    struct cluster_client *writer = scene_connect(scene, "BRPOP jobs 0.01\r\nPING");
    cluster_expect(writer, "*-1\r\n+PONG\r\n");
    cluster_tell_leader(scene->cluster, "RPUSH jobs first", ":1");
    scene->wire->loses_replies = true;
    struct cluster_client *served = scene_connect(scene, "BRPOP jobs 1");
    cluster_tell_leader(scene->cluster, "LLEN jobs", ":0");
    scene_begin_outage(scene);
    scene_send(writer, "RPUSH other second");
    scene_send(stranger, "BRPOP other 0");
    struct cluster_client *mover = scene_connect(scene, "BLMOVE source target LEFT LEFT 0");
    cluster_expect_nothing(served, 30000);
    assert_true(subscriber->ended_by_node && served->ended_by_node && idle->ended_by_node);
    cluster_resume(scene->wire->node);
    cluster_expect(writer, ":1\r\n");
    cluster_expect(stranger, "+OK\r\n*2\r\n$5\r\nother\r\n$6\r\nsecond\r\n");
    scene_ask(writer, "BRPOP jobs 10", "*2\r\n$4\r\njobs\r\n$5\r\nfirst\r\n");
    scene_ask(writer, "RPUSH source third", ":1\r\n");
    cluster_expect(mover, "$5\r\nthird\r\n");
}

/* The gateway's node falls quiet first, and goes deaf much later. */
SCENE(subscribe_waits_while_a_quiet_node_may_take_shortcuts, at_follower)
{
    const struct gateway_scene *scene = *state;
    struct cluster *cluster = scene->cluster;
    struct cluster_node *quiet = scene->wire->node, *leader = cluster_find_leader(cluster);
    struct cluster_client *subscriber = cluster_connect(leader, CLUSTER_PLAIN_LISTENER);
    struct cluster_client *publisher = cluster_connect_to_gateway(scene->gateway);
    cluster_run(cluster, 20000); /* from now on, PUBLISH needs no log */
    cluster_cut(cluster, quiet->id, leader->id);
    cluster_run(cluster, 1000);
    cluster_isolate(cluster, quiet->id);
    cluster_send(subscriber, "SUBSCRIBE c");
    cluster_expect_prefix(subscriber, "*3");
    scene_ask(publisher, "*3\r\n$7\r\nPUBLISH\r\n$1\r\nc\r\n$1\r\nm",
              ":1\r\n"); /* inline takes no shortcut */
    cluster_expect(subscriber, "*3\r\n$7\r\nmessage\r\n$1\r\nc\r\n$1\r\nm\r\n");
}

SCENE(unsubscribe_follows_a_message_that_its_node_has_not_heard_of, at_follower)
{
    const struct gateway_scene *scene = *state;
    struct cluster *cluster = scene->cluster;
    struct cluster_node *here = scene->wire->node;
    struct cluster_node *other = cluster_follower(cluster, cluster_follower(cluster, 0) == here);
    struct cluster_client *subscriber = scene_connect(scene, "SUBSCRIBE c");
    struct cluster_client *publisher = cluster_connect(other, CLUSTER_PLAIN_LISTENER);
    struct cluster_link *from_leader = cluster_link(cluster, cluster_find_leader(cluster)->id, here->id);
    cluster_expect_prefix(subscriber, "*3");
    cluster_cut(cluster, here->id, other->id);
    cluster_cut(cluster, other->id, here->id);
    cluster_reset_link(cluster, here->id, other->id);
    cluster_run(cluster, 5000);

    from_leader->held = true;
    cluster_send(publisher, "PUBLISH c m");
    cluster_expect_prefix(publisher, ":");
    scene_send(subscriber, "UNSUBSCRIBE c");
    from_leader->held = false;
    cluster_expect(subscriber, "*3\r\n$7\r\nmessage\r\n$1\r\nc\r\n$1\r\nm\r\n"
                               "*3\r\n$11\r\nunsubscribe\r\n$1\r\nc\r\n:0\r\n");
}

SCENE(unsubscribe_follows_a_message_when_only_the_publishers_node_has_missed_a_frame, at_follower)
{
    const struct gateway_scene *scene = *state;
    struct cluster *cluster = scene->cluster;
    struct cluster_node *here = scene->wire->node, *leader = cluster_find_leader(cluster);
    struct cluster_link *to_leader = cluster_link(cluster, here->id, leader->id);
    struct cluster_link *from_leader = cluster_link(cluster, leader->id, here->id);
    const uint64_t other = cluster_follower(cluster, cluster_follower(cluster, 0) == here)->id;
    struct cluster_client *subscriber = scene_connect(scene, "SUBSCRIBE c");
    struct cluster_client *publisher = cluster_connect(leader, CLUSTER_PLAIN_LISTENER);
    cluster_expect_prefix(subscriber, "*3");
    cluster_cut(cluster, leader->id, other);
    cluster_cut(cluster, other, leader->id);
    cluster_reset_link(cluster, leader->id, other);
    cluster_run(cluster, 5000);

    to_leader->cut = true;
    cluster_send(cluster_connect(here, CLUSTER_PLAIN_LISTENER), "SUBSCRIBE lost");
    cluster_run(cluster, 10);
    to_leader->cut = false;
    to_leader->held = true;
    cluster_send(cluster_connect(here, CLUSTER_PLAIN_LISTENER), "SUBSCRIBE next");
    cluster_run(cluster, 10);
    cluster_send(publisher, "PUBLISH c m");
    cluster_run(cluster, 10);
    from_leader->held = true;
    to_leader->held = false;
    cluster_expect_prefix(publisher, ":");
    scene_send(subscriber, "UNSUBSCRIBE c");
    from_leader->held = false;
    cluster_expect(subscriber, "*3\r\n$7\r\nmessage\r\n$1\r\nc\r\n$1\r\nm\r\n"
                               "*3\r\n$11\r\nunsubscribe\r\n$1\r\nc\r\n:0\r\n");
}

SCENE(unsubscribe_follows_a_message_that_a_frozen_leader_has_missed, at_leader)
{
    const struct gateway_scene *scene = *state;
    struct cluster *cluster = scene->cluster;
    struct cluster_node *here = scene->wire->node, *other = cluster_follower(cluster, 0);
    struct cluster_client *subscriber = scene_connect(scene, "SUBSCRIBE c");
    struct cluster_client *publisher = cluster_connect(other, CLUSTER_PLAIN_LISTENER);
    cluster_expect_prefix(subscriber, "*3");
    cluster_hold_links_to(cluster, here->id);
    cluster_pause(here);
    cluster_send(publisher, "PUBLISH c m");
    cluster_expect_prefix(publisher, ":");
    scene_send(subscriber, "UNSUBSCRIBE c");
    cluster_resume(here);
    cluster_run(cluster, 10);
    cluster_heal(cluster);
    cluster_expect(subscriber, "*3\r\n$7\r\nmessage\r\n$1\r\nc\r\n$1\r\nm\r\n"
                               "*3\r\n$11\r\nunsubscribe\r\n$1\r\nc\r\n:0\r\n");
}
