/* test_session_lost_rights.c: once a change of users is answered, nothing that is written or published later
 * reaches a client that has lost the right to it, at whichever node it waits. */
#include "../blocking/held_jobs.h"
#include "access.h"
#include "unit_test.h"

#define OK "+OK\r\n"

static struct cluster *create_with_bob(uint64_t seed, uint32_t rules)
{
    struct cluster *cluster = create_with_rules(3, seed, rules);
    cluster_tell_leader(cluster, "ACL SETUSER bob on >pw ~* &* +@all", OK);
    cluster_run(cluster, 200);
    return cluster;
}

static struct cluster_client *connect_bob(struct cluster_node *node)
{
    struct cluster_client *client = connect_plain(node);
    cluster_send(client, "AUTH bob pw");
    cluster_expect(client, OK);
    return client;
}

static struct cluster_client *bob_waits(struct cluster_node *node, const char *line)
{
    struct cluster_client *client = connect_bob(node);
    cluster_send(client, line);
    cluster_expect_nothing(client, 20);
    return client;
}

static void assert_closed_without_a_word(struct cluster_client *client)
{
    assert_string_equal(cluster_received(client), "");
    assert_null(client->client);
}

/* ---- workers ---- */

static const char *const POPS[] = {"BLPOP q 0", "BLMOVE q taken LEFT LEFT 0", "BLMPOP 0 1 q LEFT",
                                   "ONCE token 600 BLMOVE q taken LEFT LEFT 0"};
enum { POPS_COUNT = sizeof POPS / sizeof *POPS };

TEST(a_later_job_stays_in_its_queue)
{
    static const char *const PUSHES[] = {"RPUSH q x", "EVAL \"return redis.call('rpush', 'q', 'x')\" 0"};
    struct cluster *cluster = create_with_bob(1, 0);
    for (uint32_t i = 0; i < 3 * 2 * POPS_COUNT; i++) {
        struct cluster_client *worker = bob_waits(cluster_node(cluster, 1 + i % 3), POPS[i / 6]);
        pipeline(cluster, LINES("ACL SETUSER bob resetkeys", PUSHES[i % 2], "LPOP q", "EXISTS taken"),
                 "+OK\r\n:1\r\n$1\r\nx\r\n:0\r\n");
        cluster_expect_prefix(worker, "-NOPERM");
        cluster_tell_leader(cluster, "ACL SETUSER bob ~*", OK);
    }
    end_with(cluster, "");
}

TEST(a_later_entry_stays_new_for_its_group)
{
    struct cluster *cluster = create_with_bob(2, 0);
    cluster_tell_leader(cluster, "XGROUP CREATE s g $ MKSTREAM", OK);
    struct cluster_client *clients[6];
    for (uint32_t i = 0; i < 6; i++) {
        clients[i] =
            bob_waits(cluster_node(cluster, 1 + i % 3),
                      i < 3 ? "XREADGROUP GROUP g c BLOCK 0 STREAMS s >" : "XREAD BLOCK 0 STREAMS s $");
    }
    pipeline(cluster, LINES("ACL SETUSER bob -@stream", "XADD s 1 f v", "XPENDING s g - + 9"),
             "+OK\r\n$3\r\n1-0\r\n*0\r\n");
    for (uint32_t i = 0; i < 6; i++) {
        cluster_expect_prefix(clients[i], "-NOPERM");
    }
    end_with(cluster, "");
}

TEST(a_worker_without_a_login_goes_on_when_a_password_is_set)
{
    struct cluster *cluster = create_with_bob(3, 0);
    struct cluster_client *worker = waiting(cluster_follower(cluster, 0), "BLPOP q 0");
    pipeline(cluster, LINES("ACL SETUSER default >pw", "RPUSH q x"), "+OK\r\n:1\r\n");
    cluster_expect(worker, "*2\r\n$1\r\nq\r\n$1\r\nx\r\n");
    cluster_destroy(cluster);
}

TEST(other_workers_keep_their_places)
{
    struct cluster *cluster = create_with_bob(4, 0);
    struct cluster_client *first = bob_waits(cluster_follower(cluster, 0), "BLPOP q 0");
    struct cluster_client *second = waiting(cluster_await_leader(cluster), "BLPOP q 0");
    pipeline(cluster, LINES("ACL SETUSER bob resetkeys ~q", "RPUSH q x y"), "+OK\r\n:2\r\n");
    cluster_expect(first, POPPED("q", "x"));
    cluster_expect(second, POPPED("q", "y"));
    end_with(cluster, "");
}

/* Its node gets the push and the change together. */
TEST(an_earlier_job_is_delivered)
{
    struct cluster *cluster = create_with_bob(5, 0);
    struct cluster_node *node = cluster_follower(cluster, 0);
    struct cluster_client *worker = bob_waits(node, "BLPOP q 0");
    struct cluster_client *admin = connect_plain(cluster_await_leader(cluster));
    cluster_hold_links_to(cluster, node->id);
    cluster_send_lines(admin, LINES("RPUSH q x", "ACL SETUSER bob resetkeys"));
    cluster_run(cluster, 20);
    cluster_heal(cluster);
    cluster_expect(worker, POPPED("q", "x"));
    end_with(cluster, "");
}

/* That job goes to another worker because the node is late. The next one is not for bob. */
TEST(an_offer_that_is_passed_on_is_not_replaced)
{
    struct cluster *cluster = create_with_bob(6, 0);
    struct cluster_node *node = cluster_follower(cluster, 0), *leader = cluster_await_leader(cluster);
    struct cluster_client *worker = bob_waits(node, "BLPOP q 0"), *other = waiting(leader, "BLPOP q 0");
    struct cluster_client *admin = connect_plain(leader);
    cluster_hold_links_to(cluster, node->id);
    cluster_send_lines(admin, LINES("RPUSH q x", "ACL SETUSER bob resetkeys"));
    cluster_expect(other, POPPED("q", "x"));
    pipeline(cluster, LINES("RPUSH q y"), ":1\r\n");
    cluster_heal(cluster);
    cluster_expect_prefix(worker, "-NOPERM");
    end_with(cluster, "y");
}

TEST(a_job_in_a_snapshot_is_not_delivered)
{
    struct cluster *cluster = cluster_create(3, 8);
    cluster->defaults.log_tail_bytes = 2 * 1000;
    cluster->defaults.checkpoint_log_bytes = 1000;
    cluster_start_all(cluster);
    (void)cluster_await_leader(cluster);
    cluster_tell_leader(cluster, "ACL SETUSER bob on >pw ~* +@all", OK);
    struct cluster_node *node = cluster_follower(cluster, 0), *leader = cluster_await_leader(cluster);
    struct cluster_client *worker = bob_waits(node, "BLPOP q 0");
    cluster_cut(cluster, leader->id, node->id);
    cluster_send_lines(connect_plain(leader), LINES("ACL SETUSER bob resetkeys", "RPUSH q x"));
    cluster_write_values(cluster, "fill", 100);
    cluster_heal(cluster);
    cluster_expect_prefix(worker, "-NOPERM");
    assert_true(cluster_has_event(node, "snapshot-installed"));
    end_with(cluster, "x");
}

/* ---- listeners ---- */

static struct cluster_client *bob_listens(struct cluster_node *node, const char *line)
{
    struct cluster_client *client = connect_bob(node);
    cluster_send(client, line);
    cluster_run(node->cluster, 20);
    assert_true(strchr("*+", cluster_received(client)[0]) != NULL && cluster_received(client)[0] != '\0');
    cluster_forget_received(client);
    return client;
}

/* The change is made at another follower, and its entry does not reach the node. */
static void change_behind_back_of(struct cluster_node *node, const char *change, const char *reply)
{
    struct cluster *cluster = node->cluster;
    cluster_link(cluster, cluster_await_leader(cluster)->id, node->id)->held = true;
    struct cluster_client *admin = connect_plain(cluster_follower(cluster, 1));
    cluster_send(admin, change);
    cluster_expect(admin, reply);
}

TEST(a_subscriber_at_a_node_that_lags_gets_no_later_message)
{
    static const char *const SUBSCRIPTIONS[] = {"SUBSCRIBE c", "PSUBSCRIBE *", "SSUBSCRIBE c"};
    for (int removes = 0; removes < 2; removes++) {
        struct cluster *cluster = create_with_bob(9, 0);
        struct cluster_node *node = cluster_follower(cluster, 0);
        struct cluster_client *bobs[3], *allowed = connect_plain(node);
        for (uint32_t i = 0; i < 3; i++) {
            bobs[i] = bob_listens(node, SUBSCRIPTIONS[i]);
        }
        cluster_send(allowed, "SUBSCRIBE c");
        cluster_expect_prefix(allowed, "*3");
        change_behind_back_of(node, removes ? "ACL DELUSER bob" : "ACL SETUSER bob resetchannels",
                              removes ? ":1\r\n" : OK);
        for (uint32_t i = 0; i < 2; i++) {
            cluster_send_lines(connect_plain(cluster_follower(cluster, i)),
                               LINES("PUBLISH c m", "SPUBLISH c m"));
        }
        cluster_run(cluster, 20);
        cluster_heal(cluster);
        cluster_expect(
            allowed,
            "*3\r\n$7\r\nmessage\r\n$1\r\nc\r\n$1\r\nm\r\n*3\r\n$7\r\nmessage\r\n$1\r\nc\r\n$1\r\nm\r\n");
        for (uint32_t i = 0; i < 3; i++) {
            assert_closed_without_a_word(bobs[i]);
        }
        cluster_destroy(cluster);
    }
}

TEST(a_change_is_answered_when_all_members_have_heard_of_it)
{
    struct cluster *cluster = create_with_bob(10, 0);
    struct cluster_client *admin = connect_plain(cluster_await_leader(cluster));
    cluster_hold_links_to(cluster, cluster_follower(cluster, 0)->id);
    cluster_send(admin, "ACL DELUSER bob");
    cluster_expect_nothing(admin, 50);
    cluster_heal(cluster);
    cluster_expect(admin, ":1\r\n");
    cluster_isolate(cluster, cluster_follower(cluster, 0)->id); /* but it does not wait for ever */
    cluster_send(admin, "ACL SETUSER alice");
    cluster_expect(admin, OK);
    cluster_destroy(cluster);
}

TEST(a_node_that_stays_behind_takes_no_new_subscriber)
{
    for (int restarts = 0; restarts < 2; restarts++) {
        struct cluster *cluster = create_with_bob(11, 0);
        struct cluster_node *node = cluster_follower(cluster, 0), *other = cluster_follower(cluster, 1);
        const uint64_t leader_id = cluster_await_leader(cluster)->id;
        assert_string_equal(cluster_ask(node, "SAVE"), OK); /* so it knows bob after a start */
        cluster_cut(cluster, leader_id, node->id);
        change_behind_back_of(node, "ACL DELUSER bob", ":1\r\n");
        if (restarts) {
            cluster_crash(node);
            assert_true(cluster_start_node(node));
        }
        cluster_run(cluster, 7000);
        struct cluster_client *bob = cluster_connect(node, 0);
        cluster_send_lines(bob, LINES("AUTH bob pw", "SUBSCRIBE c"));
        cluster_run(cluster, 3000);
        (void)cluster_ask(other, "PUBLISH c secret");
        cluster_run(cluster, 100);
        cluster_heal(cluster);
        cluster_run(cluster, 3000);
        assert_string_equal(cluster_received(bob), OK "-CLUSTERDOWN The cluster is down\r\n");
        assert_null(bob->client);
        cluster_destroy(cluster);
    }
}

/* So its library can try another node. */
TEST(a_subscriber_does_not_wait_for_ever_at_a_node_that_stays_behind)
{
    struct cluster *cluster = create_with_bob(14, 0);
    struct cluster_node *node = cluster_follower(cluster, 0);
    cluster_cut(cluster, cluster_await_leader(cluster)->id, node->id);
    change_behind_back_of(node, "ACL SETUSER alice", OK);
    struct cluster_client *subscriber = cluster_connect(node, 0);
    cluster_send(subscriber, "SUBSCRIBE c");
    cluster_run(cluster, 20000);
    cluster_expect_prefix(subscriber, "-CLUSTERDOWN");
    cluster_heal(cluster);
    cluster_run(cluster, 3000);
    cluster_send(subscriber, "SUBSCRIBE c");
    cluster_expect_prefix(subscriber, "*3");
    cluster_destroy(cluster);
}

TEST(a_monitor_at_a_node_that_lags_sees_no_later_message)
{
    struct cluster *cluster = create_with_bob(12, 0);
    struct cluster_node *node = cluster_follower(cluster, 0);
    struct cluster_client *monitor = bob_listens(node, "MONITOR"), *publisher = connect_plain(node);
    change_behind_back_of(node, "ACL DELUSER bob", ":1\r\n");
    cluster_send(publisher, "PUBLISH c secret");
    cluster_run(cluster, 20);
    cluster_heal(cluster);
    cluster_expect(publisher, ":0\r\n");
    assert_closed_without_a_word(monitor);
    cluster_destroy(cluster);
}

/* Its node gets the change and the write together. */
TEST(later_changes_of_keys_are_not_told)
{
    struct cluster *cluster = create_with_bob(13, 0);
    struct cluster_node *node = cluster_follower(cluster, 0);
    cluster_tell_leader(cluster, "CONFIG SET notify-keyspace-events KEA", OK);
    struct cluster_client *subscriber = bob_listens(node, "PSUBSCRIBE __key*"), *cache = connect_bob(node);
    cluster_send_lines(cache, LINES("HELLO 3", "CLIENT TRACKING ON BCAST"));
    cluster_run(cluster, 20);
    cluster_forget_received(cache);
    change_behind_back_of(node, "ACL SETUSER bob resetkeys resetchannels", OK);
    cluster_tell_leader(cluster, "SET secret 1", OK);
    cluster_heal(cluster);
    cluster_expect(cache,
                   ">2\r\n$10\r\ninvalidate\r\n_\r\n"); /* all, for it hears of no single key any more */
    assert_closed_without_a_word(subscriber);
    cluster_destroy(cluster);
}

/* A request that is not judged yet has version 0. */
TEST(rights_never_have_version_zero)
{
    struct cluster *cluster = create_with_bob(3, 0);
    struct cluster_node *node = cluster_find_leader(cluster);
    for (uint32_t left = 0; left < 4; left++) {
        node->replica->sessions->access->versions = UINT32_MAX - left;
        assert_int_not_equal(connect_bob(node)->client->access->version, 0);
    }
    cluster_destroy(cluster);
}
