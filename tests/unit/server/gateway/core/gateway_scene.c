/* gateway_scene.c: see gateway_scene.h. */
#include "gateway_scene.h"

#include "allocate.h"

#include <stdlib.h>

enum { ROUND_TRIPS_MS = 20, SOON_MS = 1000, NODE_TIMEOUT_MS = 20000 };

static int start(void **state, struct cluster_node *node, struct gateway_options options)
{
    struct gateway_scene *scene = *state = allocate(sizeof *scene);
    scene->cluster = node->cluster;
    scene->gateway = cluster_start_gateway(node->cluster, options);
    scene->wire = scene->gateway->attached;
    cluster_run(scene->cluster, ROUND_TRIPS_MS);
    return scene->gateway->attached->node == node ? 0 : -1;
}

static int create(void **state, struct cluster_node *node)
{
    struct gateway_options options = cluster_gateway_options(node);
    options.node_timeout_ms = options.leave_after_ms = NODE_TIMEOUT_MS;
    return start(state, node, options);
}

static int create_with_defaults(void **state, uint32_t nodes_count, bool has_raised_timeouts)
{
    struct cluster_node *node = cluster_find_leader(cluster_create_led(nodes_count, 1));
    struct gateway_options options = cluster_gateway_options(node);
    options.has_raised_timeouts = has_raised_timeouts;
    return start(state, node, options);
}

int scene_with_defaults(void **state)
{
    return create_with_defaults(state, 1, false);
}

int scene_of_three_with_defaults(void **state)
{
    return create_with_defaults(state, 3, false);
}

int scene_with_raised_timeouts(void **state)
{
    return create_with_defaults(state, 1, true);
}

int scene_at_only_node(void **state)
{
    return create(state, cluster_find_leader(cluster_create_led(1, 1)));
}

int scene_at_leader(void **state)
{
    return create(state, cluster_find_leader(cluster_create_led(3, 1)));
}

int scene_at_follower(void **state)
{
    return create(state, cluster_follower(cluster_create_led(3, 1), 0));
}

int scene_destroy(void **state)
{
    struct gateway_scene *scene = *state;
    cluster_destroy(scene->cluster);
    free(scene);
    return 0;
}

void scene_send(struct cluster_client *client, const char *lines)
{
    cluster_send(client, lines);
    cluster_run(client->node->cluster, ROUND_TRIPS_MS);
}

struct cluster_client *scene_connect(const struct gateway_scene *scene, const char *lines)
{
    struct cluster_client *client = cluster_connect_to_gateway(scene->gateway);
    scene_send(client, lines);
    return client;
}

void scene_ask(struct cluster_client *client, const char *lines, const char *replies)
{
    cluster_send(client, lines);
    cluster_expect(client, replies);
}

void scene_begin_outage(const struct gateway_scene *scene)
{
    cluster_pause(scene->wire->node);
    scene->wire->is_cut = true;
    cluster_run(scene->cluster, 100);
    assert_false(gateway_numbers(scene->gateway->core)->is_ready);
}

void scene_expect_soon(const struct gateway_scene *scene, const char *line, const char *begin)
{
    cluster_run(scene->cluster, SOON_MS);
    cluster_tell_leader(scene->cluster, line, begin);
}
