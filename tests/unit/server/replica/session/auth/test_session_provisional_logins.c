/* test_session_provisional_logins.c: a login that was taken away does not get in at a node that has missed
 * that. */
#include "replica_cluster.h"
#include "unit_test.h"

#include <string.h>

#define OK    "+OK\r\n"
#define VALUE "$1\r\nv\r\n"

static struct cluster_node *begin_without_users(bool has_stale_reads)
{
    struct cluster *cluster = cluster_create(3, 1);
    cluster->defaults.follower_reads_stale = has_stale_reads;
    cluster_start_all(cluster);
    (void)cluster_await_leader(cluster);
    cluster_tell_leader(cluster, "SET k v", OK);
    cluster_run(cluster, 2000);
    return cluster_follower(cluster, 0);
}

/* A follower of a cluster in which only bob may use keys. */
static struct cluster_node *begin(bool has_stale_reads)
{
    struct cluster *cluster = begin_without_users(has_stale_reads)->cluster;
    cluster_tell_leader(cluster, "ACL SETUSER bob on >pw ~* &* +@all", OK);
    cluster_tell_leader(cluster, "ACL SETUSER default resetkeys resetchannels", OK);
    cluster_run(cluster, 2000);
    return cluster_follower(cluster, 0);
}

static struct cluster_client *log_in(struct cluster_node *node, uint32_t listener)
{
    struct cluster_client *bob = cluster_connect(node, listener);
    cluster_send(bob, "AUTH bob pw");
    cluster_expect(bob, OK);
    return bob;
}

static struct cluster_client *certify(struct cluster_node *node, const char *users)
{
    struct cluster_client *client = cluster_connect(node, CLUSTER_PLAIN_LISTENER);
    replica_client_certify(node->replica, client->client, users);
    return client;
}

static void change_without(struct cluster_node *node, const char *line)
{
    cluster_isolate(node->cluster, node->id);
    cluster_tell_leader(node->cluster, line, OK);
}

TEST(test_an_old_password_sees_only_the_status)
{
    static const char *const lines[] = {"GET k",
                                        "SET k w",
                                        "EVAL \"return 1\" 0",
                                        "BLPOP q 1",
                                        "SUBSCRIBE c",
                                        "PUBLISH c m",
                                        "MONITOR",
                                        "ACL LIST",
                                        "SLOWLOG GET",
                                        "CLIENT KILL TYPE normal",
                                        "CONFIG RESETSTAT",
                                        "RAFT LOG 1",
                                        "RAFT BACKUP"};
    struct cluster_client *clients[sizeof lines / sizeof *lines];
    struct cluster_node *node = begin(false);
    change_without(node, "ACL SETUSER bob <pw >new");
    for (size_t i = 0; i < sizeof lines / sizeof *lines; i++) {
        clients[i] = log_in(node, 0);
        cluster_send_lines(clients[i], (const char *const[]){"READONLY", "PING", NULL});
        cluster_expect(clients[i], OK "+PONG\r\n");
    }
    for (size_t i = 0; i < sizeof lines / sizeof *lines; i++) {
        cluster_send(clients[i], lines[i]);
        cluster_expect_nothing(clients[i], 5);
    }
    cluster_heal(node->cluster);
    cluster_run(node->cluster, 3000);
    for (size_t i = 0; i < sizeof lines / sizeof *lines; i++) {
        assert_true(clients[i]->ended_by_node);
        assert_non_null(strchr("-", cluster_received(clients[i])[0]));
    }
    assert_int_equal(node->backups_count, 0);
    cluster_destroy(node->cluster);
}

TEST(test_a_confirmed_login_outlives_its_password)
{
    struct cluster_node *node = begin(false);
    struct cluster_client *clients[] = {log_in(node, CLUSTER_PLAIN_LISTENER), NULL};
    cluster_isolate(node->cluster, node->id);
    clients[1] = log_in(node, CLUSTER_PLAIN_LISTENER);
    cluster_heal(node->cluster);
    cluster_run(node->cluster, 3000);
    cluster_tell_leader(node->cluster, "ACL SETUSER bob <pw", OK);
    for (size_t i = 0; i < 2; i++) {
        cluster_send(clients[i], "GET k");
        cluster_expect(clients[i], VALUE);
    }
    cluster_destroy(node->cluster);
}

TEST(test_a_node_that_restarts_alone_has_its_newest_users)
{
    struct cluster_node *node = begin(false);
    cluster_tell_leader(node->cluster, "ACL SETUSER bob <pw >new", OK);
    cluster_run(node->cluster, 200);
    cluster_crash(node);
    cluster_isolate(node->cluster, node->id);
    assert_true(cluster_start_node(node));
    assert_int_equal(cluster_ask(node, "AUTH bob pw")[0], '-');
    assert_string_equal(cluster_ask(node, "AUTH bob new"), OK);
    cluster_destroy(node->cluster);
}

TEST(test_a_certificate_counts_by_the_current_users)
{
    struct cluster_node *node = begin(false);
    struct cluster_client *administrator = log_in(cluster_find_leader(node->cluster), 0);
    cluster_tell_leader(node->cluster, "ACL SETUSER default off", OK);
    cluster_run(node->cluster, 200);
    cluster_isolate(node->cluster, node->id);
    cluster_send_lines(administrator,
                       (const char *const[]){"ACL SETUSER bob off", "ACL SETUSER carl on ~* +@all", NULL});
    cluster_expect(administrator, OK OK);
    struct cluster_client *bob = certify(node, "bob "), *carl = certify(node, "carl ");
    cluster_run(node->cluster, 2100);
    assert_false(replica_client_is_stranger(carl->client)); /* so its first request may be large */
    cluster_send(bob, "SET k w");
    cluster_send(carl, "GET k");
    cluster_heal(node->cluster);
    cluster_expect_prefix(bob, "-NOAUTH");
    cluster_expect(carl, VALUE);
    assert_true(replica_client_is_stranger(bob->client));
    cluster_send(carl, "ACL LOG");
    cluster_run(node->cluster, 100);
    assert_non_null(strstr(cluster_received(carl), "tls-cert"));
    cluster_destroy(node->cluster);
}

/* Also to a client that repeats the change, at the leader or a follower. */
TEST(test_stale_reads_end_before_a_change_is_answered)
{
    for (int repeats = 0; repeats < 3; repeats++) {
        struct cluster_node *node = begin(true), *leader = cluster_find_leader(node->cluster),
                            *other = cluster_follower(node->cluster, 1);
        struct cluster_client *bob = log_in(node, 0);
        cluster_isolate(node->cluster, node->id);
        cluster_send_lines(bob, (const char *const[]){"READONLY", "GET k", NULL});
        cluster_expect(bob, OK VALUE);
        struct cluster_node *asked = repeats == 2 ? other : leader;
        cluster_reset_link(node->cluster, asked->id, node->id); /* so nothing waits for its subscribers */
        cluster_reset_link(node->cluster, node->id, asked->id);
        if (repeats > 0) {
            cluster_send(cluster_connect(leader, 0), "ACL SETUSER bob resetkeys");
            cluster_run(node->cluster, 20);
        }
        assert_string_equal(cluster_ask(asked, "ACL SETUSER bob resetkeys"), OK);
        cluster_send(bob, "GET k");
        cluster_expect_prefix(bob, "-");
        cluster_destroy(node->cluster);
    }
}

TEST(test_a_node_that_has_missed_the_first_password_gives_no_data)
{
    static const char *const lines[] = {"GET k", "EVAL \"return redis.call('GET', 'k')\" 0",
                                        "ACL SETUSER extra on"};
    for (size_t i = 0; i < sizeof lines / sizeof *lines; i++) {
        struct cluster_node *node = begin_without_users(true);
        struct cluster_link *link =
            cluster_link(node->cluster, cluster_find_leader(node->cluster)->id, node->id);
        cluster_pause(node);
        link->held = true;
        cluster_tell_leader(node->cluster, "ACL SETUSER default >pw", OK);
        cluster_resume(node);
        struct cluster_client *client = cluster_connect(node, 0);
        cluster_send_lines(client, (const char *const[]){i == 0 ? "READONLY" : "READWRITE", lines[i], NULL});
        cluster_expect(client, OK);
        cluster_expect_nothing(client, 20);
        link->held = false;
        cluster_expect_prefix(client, "-NOAUTH");
        cluster_destroy(node->cluster);
    }
}

TEST(test_old_rights_do_not_change_a_node_that_is_behind)
{
    struct cluster_node *node = begin(false);
    struct cluster_link *link = cluster_link(node->cluster, cluster_find_leader(node->cluster)->id, node->id);
    struct cluster_client *bob = log_in(node, 0);
    link->held = true;
    cluster_pause(node);
    cluster_tell_leader(node->cluster, "ACL SETUSER bob -@admin", OK);
    cluster_resume(node);
    cluster_send(bob, "SLOWLOG RESET");
    cluster_expect_nothing(bob, 20);
    link->held = false;
    cluster_expect_prefix(bob, "-NOPERM");
    cluster_destroy(node->cluster);
}

TEST(test_a_short_parking_time_does_not_end_the_wait_for_the_newest_users)
{
    struct cluster_node *node = begin(false);
    replica_options(node->replica)->parking_ms = 0;
    struct cluster_client *client = cluster_connect(node, 0);
    cluster_send(client, "SLOWLOG GET");
    cluster_expect(client, "*0\r\n");
    cluster_destroy(node->cluster);
}
