/* test_session_modules.c: once JSON is turned on or off, that holds also at a follower that is behind. */
#include "replica_cluster.h"
#include "unit_test.h"

#include <string.h>

#define OK      "+OK\r\n"
#define UNKNOWN "-ERR unknown command 'json."
#define EVAL    "EVAL \"return redis.call('INCRBY', 'n', redis.call('EXISTS', 'k'))\" 0"

TEST(test_a_follower_that_is_behind_goes_by_the_new_setting)
{
    static const struct {
        const char *change, *requests, *part_of_reply;
    } cases[] = {
        {"CONFIG SET json no", "JSON.GET k", UNKNOWN},
        {"CONFIG SET json no", "JSON.SET k $ 1", UNKNOWN},
        {"CONFIG SET json no", "SET a 1\nJSON.GET k", OK UNKNOWN},
        {"CONFIG SET json no", "ONCE t 9 JSON.SET k $ 1", UNKNOWN},
        {"CONFIG SET json no", "MULTI\nJSON.GET k\nEXEC", UNKNOWN},
        {"CONFIG SET json no", "MULTI\nSET k 1\nJSON.SET j $ 1\nEXEC", UNKNOWN},
        {"CONFIG SET json no", "MULTI\nJSON.SET k $ 1\n" EVAL "\nEXEC", UNKNOWN},
        {"CONFIG SET bloom no", "BF.ADD k a", "-ERR unknown command 'bf.add'"},
        {"CONFIG SET json no bloom no", "MODULE LIST", "*0\r\n"},
        {"CONFIG SET json no bloom no", "HELLO 2", "modules\r\n*0\r\n"},
        {"CONFIG SET json no bloom no", "INFO modules", "# Modules\r\n\r\n"},
        {"CONFIG SET json no bloom no", "INFO", "# Modules\r\n\r\n"},
        {"CONFIG SET json no", "COMMAND INFO json.get", "*1\r\n$-1\r\n"},
    };
    struct cluster *cluster = cluster_create_led(3, 1);
    struct cluster_node *follower = cluster_follower(cluster, 0);
    struct cluster_link *link = cluster_link(cluster, cluster_find_leader(cluster)->id, follower->id);
    struct cluster_client *client = cluster_connect(follower, CLUSTER_PLAIN_LISTENER);
    struct cluster_client *owner = cluster_connect(cluster_find_leader(cluster), CLUSTER_PLAIN_LISTENER);
    int wrong = 0;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        cluster_tell_leader(cluster, "CONFIG SET json yes bloom yes", OK);
        cluster_run(cluster, 100);
        link->held = true;
        cluster_send(owner, cases[i].change);
        cluster_expect(owner, OK);
        cluster_send(client, cases[i].requests);
        cluster_run(cluster, 20);
        link->held = false;
        cluster_run(cluster, 100);
        const char *reply = cluster_received(client);
        if (strstr(reply, cases[i].part_of_reply) == NULL || strstr(reply, "ReJSON") != NULL) {
            print_error("%s: %.60s\n", cases[i].requests, reply);
            wrong++;
        }
        cluster_forget_received(client);
    }
    assert_int_equal(wrong, 0);
    cluster_tell_leader(cluster, "EXISTS k j n", ":0\r\n");
    cluster_destroy(cluster);
}

TEST(test_a_write_that_is_refused_in_the_log_counts_as_an_error_and_is_not_monitored)
{
    struct cluster *cluster = cluster_create_led(3, 4);
    struct cluster_node *follower = cluster_follower(cluster, 0);
    struct cluster_link *link = cluster_link(cluster, cluster_find_leader(cluster)->id, follower->id);
    struct cluster_client *client = cluster_connect(follower, CLUSTER_PLAIN_LISTENER);
    struct cluster_client *monitor = cluster_connect(follower, CLUSTER_PLAIN_LISTENER);
    cluster_tell_leader(cluster, "SET a 1", OK);
    cluster_send(monitor, "MONITOR");
    cluster_run(cluster, 500);
    link->held = true;
    cluster_tell_leader(cluster, "CONFIG SET json no", OK);
    cluster_send(client,
                 "MULTI\nSET refused 1\nJSON.SET j $ 1\nEXEC\nJSON.GET j\nSET done 1\nINFO errorstats");
    cluster_run(cluster, 20);
    link->held = false;
    cluster_run(cluster, 500);
    assert_non_null(strstr(cluster_received(monitor), "done"));
    assert_null(strstr(cluster_received(monitor), "refused"));
    assert_non_null(strstr(cluster_received(client), "errorstat_ERR:count=2"));
    cluster_destroy(cluster);
}

TEST(test_a_follower_that_is_cut_off_still_describes_itself)
{
    struct cluster *cluster = cluster_create_led(3, 2);
    struct cluster_node *follower = cluster_follower(cluster, 0);
    struct cluster_client *client = cluster_connect(follower, CLUSTER_PLAIN_LISTENER);
    cluster_isolate(cluster, follower->id);
    for (int is_leaderless = 0; is_leaderless <= 1; is_leaderless++) {
        cluster_send(client, "HELLO 2\nINFO modules\nCOMMAND COUNT\nMODULE LIST\nPING");
        cluster_run(cluster, is_leaderless ? 2 : 260);
        assert_non_null(strstr(cluster_received(client), "+PONG"));
        assert_null(strstr(cluster_received(client), "\n-"));
        cluster_forget_received(client);
        cluster_run(cluster, 3000);
    }
    cluster_destroy(cluster);
}

/* If it waited, the node could win an election meanwhile, and close the connection. */
TEST(test_hello_at_a_role_port_does_not_wait_for_a_lost_leader)
{
    struct cluster *cluster = cluster_create_led(3, 5);
    struct cluster_client *client = cluster_connect(cluster_follower(cluster, 0), CLUSTER_PLAIN_LISTENER);
    replica_client_info(client->client)->expects_role = true;
    cluster_isolate(cluster, cluster_find_leader(cluster)->id);
    cluster_send(client, "HELLO 2");
    cluster_run(cluster, 2);
    assert_non_null(strstr(cluster_received(client), "replica"));
    cluster_destroy(cluster);
}

/* A draft does not show the setting, so others must not share the draft with its change. */
TEST(test_no_script_sees_a_write_that_is_then_refused)
{
    static const char *const requests[] = {"SET a 1",
                                           "MULTI\nCONFIG SET json no\nJSON.SET j $ 1\n" EVAL "\nEXEC",
                                           "MULTI\nJSON.SET k $ 1\n" EVAL "\nEXEC", EVAL};
    struct cluster *cluster = cluster_create_led(3, 3);
    cluster_tell_leader(cluster, EVAL, ":0\r\n");
    for (size_t i = 0; i < sizeof requests / sizeof requests[0]; i++) {
        cluster_send(cluster_connect(cluster_find_leader(cluster), CLUSTER_PLAIN_LISTENER), requests[i]);
        cluster_settle(cluster);
    }
    cluster_run(cluster, 200);
    cluster_tell_leader(cluster, "EXISTS j k", ":1\r\n");
    cluster_tell_leader(cluster, "GET n", "$1\r\n0\r\n");
    cluster_destroy(cluster);
}
