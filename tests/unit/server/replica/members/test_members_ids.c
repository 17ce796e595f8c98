/* test_members_ids.c: nodes that come without an id get one from the cluster (`id auto`), and the place of
 * a member that had their address and is gone (pitfall 28).
 *
 * The place of a node in the test's cluster is its id. So one that comes with the address of node 2, and is
 * to be node 4, is started there, and says that it lives at node 2.
 */
#include "command.h"
#include "replica_cluster_members.h"
#include "unit_test.h"

#include <stdio.h>
#include <string.h>

/* Starts node `id` without an id, at the address of `lives_at`. It asks `asks`. */
static struct cluster_node *start_numberless(struct cluster *cluster, uint64_t id, uint64_t lives_at,
                                             uint64_t asks)
{
    struct cluster_node *node = cluster_node(cluster, id);
    node->id_source = REPLICA_ID_WANTED;
    node->lives_at = lives_at;
    cluster_start_joining(cluster, id, asks);
    return node;
}

/* As the process does when it has its id. */
static void start_again(struct cluster_node *node)
{
    char event[40];
    (void)snprintf(event, sizeof event, "numbered number=%u", (unsigned)node->id);
    assert_int_equal(node->stop_code, REPLICA_AGAIN);
    assert_true(cluster_has_event(node, event));
    node->id_source = REPLICA_ID_FIXED;
    assert_true(cluster_start_node(node));
}

static void await_number(struct cluster *cluster, struct cluster_node *node)
{
    cluster_run_until(cluster, cluster_has_stopped, node, 20000);
    start_again(node);
}

TEST(test_a_node_takes_the_place_of_the_silent_one_at_its_address)
{
    struct cluster *cluster = cluster_create_partly(4, 3, 1);
    cluster_write_some(cluster, "k", 20);
    cluster_crash(cluster_node(cluster, 2));
    struct cluster_node *node = start_numberless(cluster, 4, 2, 1);
    cluster_run(cluster, 1000);
    assert_false(node->stopped); /* the other one may be back in a moment */
    await_number(cluster, node);
    cluster_await_members(cluster, "1,3,4", NULL);
    cluster_assert_equal(cluster);
    assert_true(cluster_start_node(cluster_node(cluster, 2)));
    cluster_await_refused(cluster, cluster_node(cluster, 2), "was removed from");
    cluster_destroy(cluster);
}

/* The operator does not know that node 2 has become node 4, and calls a new machine so. */
TEST(test_a_taken_id_is_refused_without_blaming_the_member_that_has_it)
{
    struct cluster *cluster = cluster_create_partly(5, 3, 1);
    struct bus_hello hello;
    struct bus_message refused;
    cluster_crash(cluster_node(cluster, 2));
    struct cluster_node *repaired = start_numberless(cluster, 4, 2, 1);
    await_number(cluster, repaired);
    cluster_await_members(cluster, "1,3,4", NULL);

    cluster_tell_leader(cluster, "RAFT ADD 4 node5:17000",
                        "-ERR node 4 is a member already, at node2:17000. For a new node, use the id 5\r\n");
    cluster_tell_leader(cluster, "RAFT REPLACE 3 4 node5:17000",
                        "-ERR node 4 is a voter already, at node2:17000. For a new node, use the id 5\r\n");
    cluster_tell_leader(cluster, "RAFT ADD 5 node2:17000",
                        "-ERR node 4 has the address node2:17000, and runs there");
    struct cluster_node *leader = cluster_await_leader(cluster);
    for (uint64_t to = 0; to <= leader->id; to += leader->id) { /* started with join, and with cluster */
        replica_fill_hello(repaired->replica, to, &hello);
        hello.disk_id++;
        hello.formation = BUS_FORMATION_NONE;
        strcpy(hello.bus_host, "node5");
        assert_false(replica_check_hello(leader->replica, &hello, &refused));
        assert_int_equal(refused.refused.code, BUS_REFUSAL_DISK);
        assert_string_equal(refused.refused.reason,
                            "the id 4 belongs to another node, at node2:17000. Start this one "
                            "with --id 5, --join and an empty data directory");
    }

    cluster_crash(repaired);
    cluster_run(cluster, 10000);
    assert_false(replica_check_hello(leader->replica, &hello, &refused));
    assert_non_null(
        strstr(refused.refused.reason,
               "Node 4 is down. If this node is to take its place, first run: kvcli replace 4 5 "));
    assert_true(cluster_start_node(repaired));
    cluster_start_joining(cluster, 5, 1);
    cluster_await_members(cluster, "1,3,4,5", NULL);
    cluster_destroy(cluster);
}

TEST(test_a_replacement_does_not_take_the_id_of_a_learner_that_runs_elsewhere)
{
    struct cluster *cluster = cluster_create_partly(4, 3, 1);
    cluster_tell_leader(cluster, "RAFT ADD 4 node4:17000 LEARNER", "+OK");
    cluster_start_joining(cluster, 4, 1);
    cluster_run(cluster, 3000);
    cluster_tell_leader(cluster, "RAFT REPLACE 3 4 node5:17000",
                        "-ERR node 4 is a member already, at node4:17000");
    cluster_tell_leader(cluster, "RAFT REPLACE 3 4 node4:17000", "+OK");
    cluster_await_members(cluster, "1,2,4", NULL);
    cluster_destroy(cluster);
}

/* It knows the others only by addresses at which they are no more. */
TEST(test_an_old_disk_is_refused_when_all_it_knew_are_replaced)
{
    struct cluster *cluster = cluster_create_partly(6, 3, 19);
    for (uint64_t place = 1; place <= 3; place++) {
        cluster_crash(cluster_node(cluster, place));
        struct cluster_node *node = start_numberless(cluster, place + 3, place, place % 3 + 1);
        node->join_too = (place + 1) % 3 + 1;
        await_number(cluster, node);
        cluster_await_members(cluster, place == 1 ? "2,3,4" : place == 2 ? "3,4,5" : "4,5,6", NULL);
    }
    cluster_crash(cluster_node(cluster, 4));
    assert_true(cluster_start_node(cluster_node(cluster, 1)));
    cluster_await_refused(cluster, cluster_node(cluster, 1), "was removed from");
    cluster_destroy(cluster);
}

/* It was only cut off. Whoever asks it meanwhile hears nothing that is not so. */
TEST(test_a_leader_that_was_replaced_while_it_lived_has_acknowledged_nothing)
{
    struct cluster *cluster = cluster_create_partly(4, 3, 18);
    struct cluster_node *old = cluster_await_leader(cluster);
    cluster_write_some(cluster, "k", 5);
    cluster_isolate(cluster, old->id);
    struct cluster_client *client = cluster_connect(old, 0);
    cluster_send(client, "SET k:0 lost");
    cluster_send(client, "GET k:0");
    await_number(cluster, start_numberless(cluster, 4, old->id, old->id % 3 + 1));
    cluster_run(cluster, 3000);
    const struct raft_membership membership = cluster_membership(cluster_node(cluster, 4));
    assert_int_equal(membership.voters_count, 3);
    assert_int_equal(raft_membership_find(&membership, old->id), RAFT_MEMBER_NONE);
    const char *received = cluster_received(client);
    assert_true(strstr(received, "+OK") == NULL && strstr(received, "$1") == NULL);
    cluster_heal(cluster);
    cluster_await_refused(cluster, old, "was removed from");
    assert_string_equal(cluster_ask(cluster_await_leader(cluster), "GET k:0"), "$1\r\n0\r\n");
    cluster_assert_equal(cluster);
    cluster_destroy(cluster);
}

TEST(test_nothing_happens_to_a_member_that_lives)
{
    struct cluster *cluster = cluster_create_partly(4, 3, 2);
    struct cluster_node *node = start_numberless(cluster, 4, 2, 1);
    cluster_run(cluster, 20000);
    assert_false(node->stopped);
    assert_true(cluster_has_event(node, "was heard of a moment ago"));
    assert_string_equal(cluster_members_text(cluster_find_leader(cluster)), "1,2,3");
    cluster_destroy(cluster);
}

/* Its disk was only away, and the new node waits for its place as a learner. */
TEST(test_a_member_that_comes_back_in_time_keeps_its_vote)
{
    struct cluster *cluster = cluster_create_partly(4, 3, 3);
    struct cluster_node *old = cluster_node(cluster, 2);
    cluster_crash(old);
    struct cluster_node *node = start_numberless(cluster, 4, 2, 1);
    cluster_run_until(cluster, cluster_has_stopped, node, 20000);
    assert_true(cluster_start_node(old));
    cluster_run(cluster, 1000);
    start_again(node);
    cluster_run(cluster, 10000);
    assert_string_equal(cluster_members_text(cluster_await_leader(cluster)), "1,2,3+4");
    cluster_crash(old);
    cluster_await_members(cluster, "1,3,4", NULL);
    cluster_destroy(cluster);
}

TEST(test_a_learner_that_loses_its_disk_is_followed_by_the_next)
{
    struct cluster *cluster = cluster_create_partly(5, 3, 4);
    cluster_crash(cluster_node(cluster, 2));
    struct cluster_node *node = start_numberless(cluster, 4, 2, 1);
    cluster_run_until(cluster, cluster_has_stopped, node, 20000);
    cluster_run(cluster, 1000);
    assert_string_equal(cluster_members_text(cluster_await_leader(cluster)), "1,2,3+4");
    await_number(cluster, start_numberless(cluster, 5, 2, 3));
    cluster_await_members(cluster, "1,3,5", NULL);
    cluster_destroy(cluster);
}

TEST(test_without_a_majority_nobody_is_added)
{
    struct cluster *cluster = cluster_create_partly(4, 3, 5);
    cluster_crash(cluster_node(cluster, 2));
    cluster_crash(cluster_node(cluster, 3));
    struct cluster_node *node = start_numberless(cluster, 4, 2, 1);
    cluster_run(cluster, 20000);
    assert_false(node->stopped);
    assert_true(cluster_start_node(cluster_node(cluster, 3)));
    await_number(cluster, node);
    cluster_await_members(cluster, "1,3,4", NULL);
    cluster_destroy(cluster);
}

/* What a leader that is cut off has chosen may be given to another node. */
TEST(test_an_id_is_told_only_when_it_is_committed)
{
    struct cluster *cluster = cluster_create_partly(5, 3, 6);
    struct cluster_node *old = cluster_await_leader(cluster);
    const uint64_t one = old->id % 3 + 1, other = one % 3 + 1;
    const uint64_t others[] = {one, other};
    for (size_t i = 0; i < 2; i++) {
        cluster_cut(cluster, old->id, others[i]);
        cluster_cut(cluster, others[i], old->id);
    }
    struct cluster_node *node = start_numberless(cluster, 4, 4, old->id);
    cluster_run(cluster, 5000);
    assert_true(cluster_has_event(old, "joining-node-added member=4"));
    assert_false(node->stopped);
    cluster_crash(node);
    cluster_crash(old);
    cluster_wipe(node);
    await_number(cluster, start_numberless(cluster, 4, 5, one));
    cluster_heal(cluster);
    assert_true(cluster_start_node(old));
    cluster_await_members(cluster, "1,2,3,4", NULL);
    cluster_assert_equal(cluster);
    cluster_destroy(cluster);
}

TEST(test_an_announced_node_gets_the_id_that_was_announced)
{
    struct cluster *cluster = cluster_create_partly(6, 3, 7);
    cluster_tell_leader(cluster, "RAFT ADD 6 node6:17000 LEARNER", "+OK");
    await_number(cluster, start_numberless(cluster, 6, 6, 1));
    cluster_await_members(cluster, "1,2,3+6", NULL);
    cluster_destroy(cluster);
}

TEST(test_an_empty_disk_among_the_first_members_asks_when_their_cluster_exists)
{
    struct cluster *cluster = cluster_create_led(3, 8);
    struct cluster_node *node = cluster_node(cluster, 2);
    cluster_crash(node);
    cluster_wipe(node);
    node->id_source = REPLICA_ID_PROPOSED;
    assert_true(cluster_start_node(node));
    cluster_run_until(cluster, cluster_has_stopped, node, 20000);
    assert_int_equal(node->stop_code, REPLICA_AGAIN_ASKING);
    cluster_destroy(cluster);
}

/* One of the others, which have nothing either, must not be waited for as if there were a cluster. */
TEST(test_one_that_asks_goes_back_when_nobody_has_a_cluster)
{
    struct cluster *cluster = cluster_create(3, 9);
    struct cluster_node *node = cluster_node(cluster, 1);
    node->join_too = 3;
    node->may_form = true;
    (void)start_numberless(cluster, 1, 1, 2);
    cluster_run(cluster, 3000);
    assert_false(node->stopped); /* they may have one, and cannot be asked */
    for (uint64_t id = 2; id <= 3; id++) {
        cluster_node(cluster, id)->id_source = REPLICA_ID_PROPOSED;
        assert_true(cluster_start_node(cluster_node(cluster, id)));
    }
    cluster_run_until(cluster, cluster_has_stopped, node, 20000);
    assert_int_equal(node->stop_code, REPLICA_AGAIN);
    node->join = node->join_too = 0;
    node->id_source = REPLICA_ID_PROPOSED;
    assert_true(cluster_start_node(node));
    cluster_await_members(cluster, "1,2,3", NULL);
    cluster_destroy(cluster);
}

/* One of the others may have a cluster, as long as it cannot be asked. */
TEST(test_one_that_asks_waits_for_the_answer_of_all)
{
    struct cluster *cluster = cluster_create(3, 11);
    struct cluster_node *node = cluster_node(cluster, 1);
    node->join_too = 3;
    node->may_form = true;
    cluster_node(cluster, 2)->id_source = REPLICA_ID_PROPOSED;
    assert_true(cluster_start_node(cluster_node(cluster, 2)));
    (void)start_numberless(cluster, 1, 1, 2);
    cluster_run(cluster, 5000);
    assert_false(node->stopped);
    assert_true(cluster_has_event(node, "not a member of a cluster yet"));
    cluster_destroy(cluster);
}

TEST(test_a_node_that_has_not_read_the_log_knows_that_there_is_a_cluster)
{
    struct cluster *cluster = cluster_create_partly(5, 3, 12);
    struct cluster_node *member = start_numberless(cluster, 4, 4, 1), *node = cluster_node(cluster, 5);
    cluster_run_until(cluster, cluster_has_stopped, member, 20000);
    for (uint64_t id = 1; id <= 3; id++) {
        cluster_crash(cluster_node(cluster, id));
    }
    start_again(member);
    node->may_form = true;
    (void)start_numberless(cluster, 5, 5, 4);
    cluster_run(cluster, 3000);
    assert_false(node->stopped);
    cluster_destroy(cluster);
}

/* The first members have all lost their disks. One that came later has the data, and can reach only the last
 * one of them, two seconds after its start. */
TEST(test_no_cluster_forms_before_members_of_an_old_one_could_knock)
{
    struct cluster *cluster = cluster_create_partly(4, 3, 17);
    await_number(cluster, start_numberless(cluster, 4, 4, 1));
    cluster_await_members(cluster, "1,2,3,4", NULL);
    cluster_isolate(cluster, 4);
    for (uint64_t id = 1; id <= 3; id++) {
        cluster_crash(cluster_node(cluster, id));
        cluster_wipe(cluster_node(cluster, id));
        cluster_node(cluster, id)->id_source = REPLICA_ID_PROPOSED;
    }
    assert_true(cluster_start_node(cluster_node(cluster, 1)));
    assert_true(cluster_start_node(cluster_node(cluster, 2)));
    cluster_run(cluster, 10000);
    assert_true(cluster_start_node(cluster_node(cluster, 3)));
    cluster_run(cluster, 2000);
    cluster_link(cluster, 4, 3)->cut = cluster_link(cluster, 3, 4)->cut = false;
    cluster_run(cluster, 5000);
    assert_true(cluster_has_event(cluster_node(cluster, 3), "cluster-exists"));
    for (uint64_t id = 1; id <= 3; id++) {
        assert_true(replica_raft(cluster_node(cluster, id)->replica) == NULL);
    }
    cluster_destroy(cluster);
}

static int count_events(const struct cluster_node *node, const char *event)
{
    int count = 0;
    const char *at = (const char *)byte_buffer_front(&node->events);
    for (const char *end = at + byte_buffer_size(&node->events); at < end; at++) {
        count += strncmp(at, event, strlen(event)) == 0 ? 1 : 0;
    }
    return count;
}

TEST(test_one_that_waits_for_long_says_why_once_of_each)
{
    struct cluster *cluster = cluster_create(3, 15);
    struct cluster_node *node = cluster_node(cluster, 1);
    assert_true(cluster_start_node(cluster_node(cluster, 2)));
    node->join_too = 3;
    (void)start_numberless(cluster, 1, 1, 2);
    cluster_run(cluster, 20000);
    assert_int_equal(count_events(node, "join-waits"), 1);
    assert_int_equal(count_events(node, "join-not-reached"), 1);
    cluster_destroy(cluster);
}

/* Two nodes that take themselves for one another refuse each other, and there is no cluster to ask. */
TEST(test_a_node_does_not_start_again_all_the_time)
{
    struct cluster *cluster = cluster_create(2, 16);
    struct cluster_node *node = cluster_node(cluster, 1);
    assert_true(cluster_start_node(cluster_node(cluster, 2)));
    node->may_form = true;
    (void)start_numberless(cluster, 1, 1, 2);
    cluster_run(cluster, 2000);
    assert_false(node->stopped);
    cluster_run_until(cluster, cluster_has_stopped, node, 20000);
    assert_int_equal(node->stop_code, REPLICA_AGAIN);
    cluster_destroy(cluster);
}

static bool has_formed(struct cluster *cluster, void *node)
{
    (void)cluster;
    return cluster_has_event(node, "cluster-formed");
}

/* The last message of the first start did not come, and its node meets others than it has prepared for. */
TEST(test_one_that_asks_hears_that_its_first_start_is_over)
{
    struct cluster *cluster = cluster_create(3, 14);
    struct cluster_node *node = cluster_node(cluster, 3);
    cluster_start_all(cluster);
    cluster_run_until(cluster, has_formed, cluster_node(cluster, 1), 20000);
    assert_false(cluster_has_event(node, "cluster-formed"));
    cluster_crash(node);
    (void)cluster_await_leader(cluster);
    await_number(cluster, start_numberless(cluster, 3, 3, 1));
    cluster_await_members(cluster, "1,2,3", NULL);
    cluster_crash(cluster_node(cluster, 1));
    cluster_write_some(cluster, "k", 3);
    cluster_destroy(cluster);
}

/* What the leader knows of a member that has just left is true for its disk only. */
TEST(test_the_id_of_one_that_has_just_left_is_not_given)
{
    struct cluster *cluster = cluster_create(5, 13);
    cluster->defaults.rules_version_max = COMMAND_RULES_VERSION_OF_MEMORY - 1; /* nobody remembers it */
    cluster->initial_count = 4;
    for (uint64_t id = 1; id <= 4; id++) {
        assert_true(cluster_start_node(cluster_node(cluster, id)));
    }
    cluster_await_members(cluster, "1,2,3,4", NULL);
    cluster_remove(cluster, cluster_node(cluster, 4));
    cluster_await_members(cluster, "1,2,3", cluster_node(cluster, 4));
    struct cluster_node *node = start_numberless(cluster, 5, 5, 1);
    cluster_run_until(cluster, cluster_has_stopped, node, 20000);
    assert_true(cluster_has_event(node, "node 4 was removed a moment ago"));
    cluster_destroy(cluster);
}

TEST(test_a_node_without_an_id_can_only_ask_to_join)
{
    struct cluster *cluster = cluster_create_led(3, 10);
    const struct bus_hello good = {.protocol_version = BUS_PROTOCOL_VERSION,
                                   .protocol_version_min = BUS_PROTOCOL_VERSION_MIN,
                                   .rules_version = COMMAND_RULES_VERSION,
                                   .disk_id = 5,
                                   .joining = true};
    struct bus_message refused;
    struct replica *replica = cluster_node(cluster, 1)->replica;
    struct bus_hello hello = good;
    assert_true(replica_check_hello(replica, &hello, &refused));
    hello.disk_id = 0;
    assert_false(replica_check_hello(replica, &hello, &refused));
    hello = good;
    hello.joining = false;
    hello.to = 1;
    assert_false(replica_check_hello(replica, &hello, &refused));
    cluster_destroy(cluster);
}
