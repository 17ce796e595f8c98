/* test_members_unproven.c: who gets in by a connection that has proved nothing. */
#include "replica_cluster_members.h"
#include "unit_test.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

static struct bus_hello hello_of(const struct cluster_node *from, uint64_t to)
{
    struct bus_hello hello;
    replica_fill_hello(from->replica, to, &hello);
    return hello;
}

/* Of a node with an empty directory, which asks to join. */
static struct bus_hello hello_of_newcomer(struct cluster *cluster, uint64_t id, const char *host)
{
    struct bus_hello hello = hello_of(cluster_find_leader(cluster), RAFT_NODE_NONE);
    hello.from = id;
    hello.disk_id = 4444;
    hello.formation = BUS_FORMATION_NONE;
    hello.cluster_id[0] = hello.cluster_id[1] = hello.membership_index = 0;
    hello.state = (struct bus_state){0};
    (void)snprintf(hello.bus_host, sizeof hello.bus_host, "%s", host);
    return hello;
}

static struct cluster *create_with_password(void)
{
    struct cluster *cluster = cluster_create_partly(4, 3, 1);
    cluster_tell_leader(cluster, "ACL SETUSER default >password", "+OK");
    cluster_run(cluster, 500);
    return cluster;
}

static void announce(struct cluster *cluster, const char *line)
{
    struct cluster_client *client = cluster_connect(cluster_find_leader(cluster), CLUSTER_ADMIN_LISTENER);
    cluster_send(client, line);
    cluster_expect_prefix(client, "+OK");
    cluster_run(cluster, 500);
}

static bool gets_in(const struct cluster_node *judge, const struct bus_hello *hello)
{
    struct bus_message refused;
    return replica_check_hello_without_secret(judge->replica, hello, &refused);
}

static void expect_advice(const struct cluster_node *judge, const struct bus_hello *hello, const char *words)
{
    struct bus_message refused;
    assert_false(replica_check_hello_without_secret(judge->replica, hello, &refused));
    assert_int_equal(refused.refused.code, BUS_REFUSAL_NOT_A_MEMBER); /* so it asks again */
    assert_non_null(strstr(refused.refused.reason, words));
}

static void expect_no_member(const struct cluster_node *judge, const struct bus_hello *hello)
{
    struct bus_message refused;
    assert_false(replica_check_hello_of_member(judge->replica, hello, &refused));
    assert_int_equal(refused.refused.code, BUS_REFUSAL_SECRET);
}

/* ---- while the cluster gets its secret ----------------------------------------------------------- */

TEST(only_present_members_get_in_without_the_secret)
{
    struct cluster *cluster = cluster_create_partly(4, 3, 1);
    const struct cluster_node *judge = cluster_find_leader(cluster);
    const struct bus_hello member = hello_of(cluster_follower(cluster, 0), judge->id);
    struct bus_message refused;
    announce(cluster, "RAFT ADD 4 node4:17000");
    assert_true(replica_check_hello_of_member(judge->replica, &member, &refused));

    struct bus_hello hello = hello_of_newcomer(cluster, 4, "node4");
    expect_no_member(judge, &hello);
    hello.from = RAFT_NODE_NONE;
    hello.keeps_old_log = true;
    expect_no_member(judge, &hello);
    for (int snapshot = 0; snapshot < 2; snapshot++) {
        hello = member;
        hello.snapshot = snapshot;
        hello.membership_index += 100;
        hello.disk_id++;
        expect_no_member(judge, &hello);
        hello.from = 4;
        hello.disk_id = 0; /* as the address book has it */
        expect_no_member(judge, &hello);
        hello.from = 9;
        expect_no_member(judge, &hello);
    }
    hello = member;
    hello.cluster_id[1]++;
    expect_no_member(judge, &hello);
    cluster_destroy(cluster);
}

TEST(a_removed_member_without_the_secret_hears_of_its_removal)
{
    struct cluster *cluster = cluster_create_led(3, 10);
    const struct cluster_node *judge = cluster_find_leader(cluster);
    struct cluster_node *node = cluster_follower(cluster, 0);
    struct bus_hello hello = hello_of(node, judge->id);
    struct bus_message refused;
    cluster_write_some(cluster, "key", 1);
    cluster_run(cluster, 2000);
    cluster_remove(cluster, node);
    cluster_run(cluster, 20000);
    assert_false(replica_check_hello_of_member(judge->replica, &hello, &refused));
    assert_int_equal(refused.refused.code, BUS_REFUSAL_REMOVED);
    hello.membership_index += 100;
    assert_false(replica_check_hello_of_member(judge->replica, &hello, &refused));
    cluster_destroy(cluster);
}

/* ---- without a secret ---------------------------------------------------------------------------- */

TEST(without_a_password_anybody_joins)
{
    struct cluster *cluster = cluster_create_led(3, 1);
    const struct bus_hello hello = hello_of_newcomer(cluster, 4, "node4");
    cluster_run(cluster, 500);
    assert_true(gets_in(cluster_find_leader(cluster), &hello));
    cluster_destroy(cluster);
}

TEST(with_a_password_a_node_joins_once_it_is_announced)
{
    struct cluster *cluster = create_with_password();
    const struct cluster_node *leader = cluster_find_leader(cluster);
    struct bus_hello hello = hello_of_newcomer(cluster, 4, "node4");
    const struct bus_hello numberless = hello_of_newcomer(cluster, RAFT_NODE_NONE, "node4");
    const struct bus_hello other = hello_of_newcomer(cluster, RAFT_NODE_NONE, "::1");
    struct bus_join_answer answer;
    expect_advice(leader, &hello, "kvcli add 4 node4:17000 (");
    expect_advice(cluster_follower(cluster, 0), &numberless, "kvcli add 4 node4:17000 (");
    hello.joins_as_standby = true;
    expect_advice(leader, &hello, "kvcli add 4 node4:17000 standby");

    announce(cluster, "RAFT ADD 4 node4:17000");
    assert_true(gets_in(leader, &hello) && gets_in(leader, &numberless));
    expect_advice(leader, &other, "kvcli add 5 [::1]:17000");
    replica_on_join_request(leader->replica, &hello, &answer);
    assert_true(gets_in(leader, &hello) && gets_in(leader, &numberless)); /* to hear that it was added */
    cluster_destroy(cluster);
}

TEST(with_a_password_a_repair_needs_the_id_of_the_cluster_or_the_address_and_map_of_a_silent_member)
{
    struct cluster *cluster = create_with_password();
    const struct cluster_node *leader = cluster_find_leader(cluster);
    struct cluster_node *node = cluster_follower(cluster, 0);
    const struct bus_hello member = hello_of(node, leader->id);
    struct bus_hello hello = hello_of_newcomer(cluster, RAFT_NODE_NONE, member.bus_host);
    struct bus_hello elsewhere = hello_of_newcomer(cluster, RAFT_NODE_NONE, "node4");
    hello.keeps_old_log = elsewhere.keeps_old_log = true;
    hello.members_hash = elsewhere.members_hash = member.cluster_id[0]; /* the seed of the first map */
    assert_false(gets_in(leader, &hello));

    cluster_crash(node);
    cluster_run(cluster, 500);
    assert_true(gets_in(leader, &hello));
    assert_false(gets_in(leader, &elsewhere));
    memcpy(elsewhere.cluster_id, member.cluster_id, sizeof member.cluster_id);
    assert_true(gets_in(leader, &elsewhere));
    struct bus_hello stranger = hello;
    stranger.members_hash++;
    expect_advice(leader, &stranger, "kvcli replace ");
    hello.keeps_old_log = false; /* an empty disk is no repair */
    expect_advice(leader, &hello, "kvcli replace ");
    cluster_destroy(cluster);
}

TEST(with_a_password_only_nodes_of_the_cluster_get_in_as_members)
{
    struct cluster *cluster = create_with_password();
    const struct cluster_node *leader = cluster_find_leader(cluster);
    struct cluster_node *node = cluster_follower(cluster, 0);
    const struct bus_hello member = hello_of(node, leader->id);
    struct bus_hello hello = member;
    struct bus_message refused;
    char disk[17];
    cluster_crash(node);
    cluster_run(cluster, 3000);
    hello.from = 9; /* it has joined while the judge was away */
    hello.membership_index += 100;
    assert_true(gets_in(leader, &hello));

    hello = member;
    hello.formation = BUS_FORMATION_NONE;
    hello.cluster_id[0] = hello.cluster_id[1] = 0;
    assert_false(gets_in(leader, &hello));
    hello.disk_id++;
    assert_false(replica_check_hello_without_secret(leader->replica, &hello, &refused));
    (void)snprintf(disk, sizeof disk, "%016" PRIx64, member.disk_id);
    assert_null(strstr(refused.refused.reason, disk));
    cluster_destroy(cluster);
}
