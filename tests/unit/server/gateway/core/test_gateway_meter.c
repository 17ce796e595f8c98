/* test_gateway_meter.c: every node knows the time that applications see at a gateway. */
#include "gateway_scene.h"
#include "replica_state.h"
#include "statistics.h"

#define MS UINT64_C(1000000)

static int set_up(void **state)
{
    static struct gateway_scene scene;
    scene.cluster = cluster_create_led(3, 1);
    scene.gateway = cluster_start_timed_gateway(scene.cluster,
                                                cluster_gateway_options(cluster_find_leader(scene.cluster)));
    scene.wire = scene.gateway->attached;
    *state = &scene;
    return 0;
}

static int tear_down(void **state)
{
    cluster_destroy(((struct gateway_scene *)*state)->cluster);
    return 0;
}

static struct load_time told_time(const struct gateway_scene *scene, enum load_gateway_time kind)
{
    cluster_run(scene->cluster, 2500);
    const struct load_summary *recent = load_history_sum(
        &cluster_follower(scene->cluster, 0)->replica->statistics->load.history, LOAD_RECENT);
    assert_int_equal(recent->gateways_count, 1);
    assert_int_equal(recent->gateways[0].node_id, scene->wire->node->id);
    return recent->gateways[0].sum.times[kind];
}

TEST_WITH(a_write_is_timed_from_its_arrival_until_its_reply, set_up, tear_down)
{
    const struct gateway_scene *scene = *state;
    struct cluster_client *client = cluster_connect_to_gateway(scene->gateway);
    cluster_pause(scene->wire->node);
    cluster_send(client, "SET k v");
    cluster_run(scene->cluster, 100);
    cluster_resume(scene->wire->node);
    cluster_expect(client, "+OK\r\n");
    assert_in_range(load_time_mean_ns(told_time(scene, LOAD_GATEWAY_WRITE)), 101 * MS, 150 * MS);
    assert_int_equal(told_time(scene, LOAD_GATEWAY_READ).count, 0);
    assert_int_equal(load_time_mean_ns(told_time(scene, LOAD_GATEWAY_QUEUE)), MS);
}

TEST_WITH(a_blocking_command_is_not_timed_nor_what_waits_behind_it, set_up, tear_down)
{
    const struct gateway_scene *scene = *state;
    struct cluster_client *client = scene_connect(scene, "BLPOP q 0.5");
    cluster_send(client, "GET k");
    cluster_expect(client, "*-1\r\n$-1\r\n");
    scene_ask(client, "PING", "+PONG\r\n");
    assert_int_equal(told_time(scene, LOAD_GATEWAY_WRITE).count + told_time(scene, LOAD_GATEWAY_READ).count,
                     0);
    scene_ask(client, "GET k", "$-1\r\n");
    assert_in_range(load_time_mean_ns(told_time(scene, LOAD_GATEWAY_READ)), MS, 50 * MS);
}

TEST_WITH(a_few_samples_stand_for_all_requests, set_up, tear_down)
{
    const struct gateway_scene *scene = *state;
    struct cluster_client *client = cluster_connect_to_gateway(scene->gateway);
    for (int i = 0; i < 300; i++) {
        cluster_send(client, "GET k");
        cluster_expect(client, "$-1\r\n");
    }
    assert_in_range(told_time(scene, LOAD_GATEWAY_READ).count, 230, 300);
}
