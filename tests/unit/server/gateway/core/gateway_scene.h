/* gateway_scene.h: real replicas and a gateway, which keeps its node until a test cuts it off. */
#ifndef GATEWAY_SCENE_H
#define GATEWAY_SCENE_H

#include "replica_cluster_gateway.h"
#include "unit_test.h"

struct gateway_scene {
    struct cluster *cluster;
    struct cluster_gateway *gateway;
    struct cluster_wire *wire; /* the gateway's first one */
};

/* For cmocka. The first has one node, the next two have three. */
int scene_at_only_node(void **state);
int scene_at_leader(void **state);
int scene_at_follower(void **state);
/* These gateways have the default timeouts, so they leave a node that cannot serve. */
int scene_with_defaults(void **state);
int scene_of_three_with_defaults(void **state);
int scene_with_raised_timeouts(void **state);
int scene_destroy(void **state);
#define SCENE(name, where) TEST_WITH(name, scene_##where, scene_destroy)
#define SCENE_AT_BOTH(name)                                                                                  \
    TEST_RUN(name, " at a follower", scene_at_follower, scene_destroy) SCENE(name, at_leader)

/* Sends the lines, and lets a few round trips pass. */
void scene_send(struct cluster_client *client, const char *lines);
/* The same for a new application of the gateway. */
struct cluster_client *scene_connect(const struct gateway_scene *scene, const char *lines);
void scene_ask(struct cluster_client *client, const char *lines, const char *replies);
/* Pauses the node, and cuts the gateway off from it. cluster_resume() ends the outage. */
void scene_begin_outage(const struct gateway_scene *scene);
/* After a second, the leader's reply must begin so. */
void scene_expect_soon(const struct gateway_scene *scene, const char *line, const char *begin);

#endif
