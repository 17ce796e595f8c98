/* test_session_protected_mode.c: whom a node serves while the user default has no password. */
#include "replica_cluster_gateway.h"
#include "unit_test.h"

#include <string.h>

#define OK          "+OK\r\n"
#define NO_PASSWORD "-DENIED kvd is in protected mode: the user default has no password"
#define IS_NEW      "-DENIED kvd is in protected mode: this node has not learned the cluster's users yet"

/* Returns a follower whose clients come from other machines. */
static struct cluster_node *begin(void)
{
    struct cluster *cluster = cluster_create(3, 1);
    cluster->defaults.protected_mode = 1;
    cluster_start_all(cluster);
    (void)cluster_await_leader(cluster);
    cluster_tell_leader(cluster, "SET k v", OK);
    cluster_run(cluster, 2000);
    struct cluster_node *node = cluster_follower(cluster, 0);
    node->has_far_clients = true;
    return node;
}

static void expect_answer(struct cluster_node *node, const char *line, const char *beginning)
{
    assert_memory_equal(cluster_ask(node, line), beginning, strlen(beginning));
}

static void start_empty(struct cluster_node *node)
{
    cluster_crash(node);
    cluster_wipe(node);
    cluster_isolate(node->cluster, node->id);
    assert_true(cluster_start_node(node));
}

TEST(test_a_stranger_does_not_get_in_when_the_password_is_removed)
{
    static const char *const lines[] = {"GET k", "AUTH default any", "HELLO 3 AUTH default any", "RESET"};
    struct cluster_node *node = begin();
    struct cluster_client *administrator = cluster_connect(cluster_find_leader(node->cluster), 0);
    cluster_send(administrator, "ACL SETUSER default >pw");
    cluster_expect(administrator, OK);
    struct cluster_client *stranger = cluster_connect(node, CLUSTER_PLAIN_LISTENER),
                          *known = cluster_connect(node, CLUSTER_PLAIN_LISTENER);
    cluster_send(known, "AUTH pw");
    cluster_expect(known, OK);
    cluster_send(administrator, "ACL SETUSER default nopass");
    cluster_expect(administrator, OK);
    for (size_t i = 0; i < sizeof lines / sizeof *lines; i++) {
        cluster_send(stranger, lines[i]);
        cluster_expect_prefix(stranger, NO_PASSWORD);
    }
    cluster_send(known, "GET k");
    cluster_expect(known, "$1\r\nv\r\n");
    cluster_destroy(node->cluster);
}

TEST(test_a_node_that_has_not_learned_the_users_says_so)
{
    struct cluster_node *node = begin();
    expect_answer(node, "INFO", NO_PASSWORD);
    cluster_tell_leader(node->cluster, "ACL SETUSER default >pw", OK);
    expect_answer(node, "INFO", "-NOAUTH");
    start_empty(node);
    expect_answer(node, "INFO", IS_NEW);
    cluster_destroy(node->cluster);
}

TEST(test_a_new_node_does_not_make_a_gateway_think_that_it_is_locked_out)
{
    struct cluster_node *node = begin();
    node->has_far_clients = false;
    const struct cluster_gateway *gateway =
        cluster_start_gateway(node->cluster, cluster_gateway_options(cluster_find_leader(node->cluster)));
    cluster_run(node->cluster, 59000);
    node->has_far_clients = true;
    start_empty(node);
    cluster_run(node->cluster, 4000);
    assert_true(gateway->wires != gateway->attached); /* it has probed */
    assert_false(gateway_numbers(gateway->core)->is_locked_out);
    cluster_destroy(node->cluster);
}
