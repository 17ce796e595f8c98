/* test_gateway_caches.c: a failover invalidates all that a client may have cached, by name where it can. */
#include "gateway_scene.h"
#include "unit_test.h"

#include <stdio.h>
#include <string.h>

#define INVALIDATE ">2\r\n$10\r\ninvalidate\r\n"
#define NAMED      INVALIDATE "*1\r\n$1\r\nk\r\n"
#define ALL        INVALIDATE "_\r\n"
#define SCRIPT     "EVAL \"return redis.call('get', 'hidden')\" 1 k"

static const struct {
    const char *mode, *lines, *invalidations;
} CASES[] = {
    {"", "PING", ""},
    {"", "GET k", NAMED},
    {"", "SCRIPT LOAD \"return 1\"\r\nGET k", NAMED},
    {"", SCRIPT, NAMED ALL},
    {"", "ONCE token 60 " SCRIPT, NAMED ALL},
    {"", "MULTI\r\n" SCRIPT "\r\nEXEC", NAMED ALL},
    {"", "EVAL \"redis.call('get', 'hidden') return redis.error_reply('ERR no')\" 0", ALL},
    {"BCAST", "PING", ALL ALL},
    {"BCAST PREFIX optin", "GET k", NAMED ALL ALL},
    {"OPTIN", "CLIENT CACHING YES\r\nMULTI\r\nPTTL k\r\nGET k\r\nEXEC\r\n" SCRIPT, NAMED},
    {"OPTIN NOLOOP", "CLIENT CACHING YES\r\n" SCRIPT, NAMED ALL},
    {"OPTIN", "CLIENT CACHING YES\r\nCLIENT ID\r\n" SCRIPT, NAMED ALL},
    {"OPTIN", "CLIENT CACHING YES\r\nMULTI\r\nGET k\r\n" SCRIPT "\r\nEXEC", NAMED ALL},
    {"OPTIN", "MULTI\r\nCLIENT CACHING YES\r\n" SCRIPT "\r\nEXEC", NAMED ALL},
    {"OPTOUT", "CLIENT CACHING NO\r\n" SCRIPT, NAMED},
    {"OPTOUT", "CLIENT CACHING NO x\r\n" SCRIPT, NAMED ALL},
    {"OPTOUT", "CLIENT CACHING NO\r\nGET k\r\n" SCRIPT, NAMED ALL},
};

static struct cluster_client *track(const struct gateway_scene *scene, const char *mode, const char *lines)
{
    char all[256];
    (void)snprintf(all, sizeof all, "HELLO 3\r\nCLIENT TRACKING ON %s\r\n%s", mode, lines);
    struct cluster_client *client = scene_connect(scene, all);
    cluster_run(scene->cluster, 100);
    return client;
}

SCENE(a_failover_sends_the_null_only_if_it_cannot_name_every_key, at_only_node)
{
    enum { COUNT = sizeof CASES / sizeof *CASES };
    const struct gateway_scene *scene = *state;
    struct cluster_client *clients[COUNT];
    for (size_t i = 0; i < COUNT; i++) {
        clients[i] = track(scene, CASES[i].mode, CASES[i].lines);
    }
    for (size_t i = 0; i < COUNT; i++) {
        cluster_forget_received(clients[i]);
    }
    scene->wire->is_cut = true;
    cluster_run(scene->cluster, 1000);
    for (size_t i = 0; i < COUNT; i++) {
        assert_string_equal(cluster_received(clients[i]), CASES[i].invalidations);
        assert_false(clients[i]->ended_by_node);
    }
}

SCENE(a_node_that_has_lost_its_majority_sends_no_null_either, at_follower)
{
    const struct gateway_scene *scene = *state;
    struct cluster_client *client = track(scene, "", "GET k");
    cluster_forget_received(client);
    cluster_isolate(scene->cluster, scene->wire->node->id);
    cluster_run(scene->cluster, 8000);
    assert_string_equal(cluster_received(client), NAMED);
    assert_false(client->ended_by_node);
}

SCENE(a_read_whose_reply_was_kept_is_invalidated_behind_that_reply, at_only_node)
{
    const struct gateway_scene *scene = *state;
    struct cluster_client *client = track(scene, "", "PING");
    cluster_forget_received(client);
    scene->wire->loses_replies = true;
    scene_send(client, "GET k\r\nSET other 1");
    scene->wire->is_cut = true;
    cluster_expect(client, "_\r\n+OK\r\n" NAMED);
}

SCENE(a_new_listener_hears_of_what_was_read_before, at_only_node)
{
    const struct gateway_scene *scene = *state;
    struct cluster_client *client = track(scene, "", "GET k"), *listener = scene_connect(scene, "HELLO 3");
    char line[64];
    cluster_forget_received(listener);
    scene_send(listener, "CLIENT ID");
    const char *id = cluster_received(listener) + 1;
    (void)snprintf(line, sizeof line, "CLIENT TRACKING ON REDIRECT %.*s", (int)strcspn(id, "\r"), id);
    scene_send(client, line);
    cluster_forget_received(listener);
    scene->wire->is_cut = true;
    cluster_expect(listener, ALL);
}
