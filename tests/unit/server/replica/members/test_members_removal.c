/* test_members_removal.c: members that are taken out or replaced: they are told, and the others go on. */
#include "replica_cluster_members.h"
#include "unit_test.h"

#include <stdio.h>
#include <string.h>

/* ---- shrinking ----------------------------------------------------------------------------------- */

TEST(test_a_removed_node_is_told_and_ends)
{
    struct cluster *cluster = cluster_create_led(4, 10);
    struct cluster_node *victim = cluster_follower(cluster, 1);
    uint64_t term = cluster_status(cluster_await_leader(cluster)).term;
    cluster_remove(cluster, victim);
    cluster_await_refused(cluster, victim, "was removed from the cluster by entry");
    cluster_run(cluster, 3000);
    assert_int_equal(cluster_status(cluster_await_leader(cluster)).term, term); /* nobody was disturbed */
    assert_int_equal(cluster_membership(cluster_await_leader(cluster)).voters_count, 3);
    cluster_write_some(cluster, "k", 3);
    /* Started again it is told so again. */
    assert_true(cluster_start_node(victim));
    cluster_await_refused(cluster, victim, "removed");
    assert_int_equal(cluster_status(cluster_await_leader(cluster)).term, term);
    cluster_destroy(cluster);
}

static bool is_stopping(struct cluster *cluster, void *context)
{
    (void)cluster;
    return cluster_has_event(context, "stopping");
}

/* A member that has just joined does not know that the node is leaving, and refuses it. A worker that has not
 * read its job yet would lose it. */
TEST(test_a_refusal_does_not_cut_the_end_of_a_removed_node_short)
{
    struct cluster *cluster = cluster_create_led(4, 10);
    struct cluster_node *victim = cluster_follower(cluster, 1);
    cluster_remove(cluster, victim);
    cluster_run_until(cluster, is_stopping, victim, 5000);
    replica_on_refused(victim->replica, cluster_await_leader(cluster)->id,
                       &(struct bus_refused){.code = BUS_REFUSAL_REMOVED, "refused"});
    cluster_await_refused(cluster, victim, "was removed from the cluster by entry");
    cluster_destroy(cluster);
}

TEST(test_a_leader_that_restarts_does_not_tell_of_an_uncommitted_removal)
{
    struct cluster *cluster = cluster_create_partly(4, 3, 6);
    struct cluster_node *leader = cluster_await_leader(cluster), *learner = cluster_node(cluster, 4);
    cluster_tell_leader(cluster, "RAFT ADD 4 node4:17000 LEARNER", "+OK");
    cluster_start_joining(cluster, 4, 1);
    cluster_run(cluster, 1000);
    cluster_isolate(cluster, leader->id);
    cluster_send(cluster_connect(leader, CLUSTER_ADMIN_LISTENER), "RAFT REMOVE 4");
    cluster_run(cluster, 100);
    cluster_crash(leader);
    assert_true(cluster_start_node(leader));
    assert_string_equal(cluster_members_text(leader), "1,2,3");
    struct bus_hello hello;
    struct bus_message refused;
    assert_true(world_say_hello(learner->replica, leader->replica, leader->id, &hello, &refused) ||
                refused.refused.code != BUS_REFUSAL_REMOVED);
    cluster_destroy(cluster);
}

TEST(test_pitfall_8_the_leader_can_be_removed)
{
    for (uint64_t seed = 0; seed < 10; seed++) {
        struct cluster *cluster = cluster_create_led(3, 20 + seed);
        struct cluster_node *leader = cluster_await_leader(cluster);
        cluster_write_some(cluster, "k", 3);
        cluster_remove(cluster, leader);
        cluster_await_refused(cluster, leader, "was removed from the cluster");
        struct cluster_node *next = cluster_await_leader(cluster);
        assert_ptr_not_equal(next, leader);
        assert_int_equal(cluster_membership(next).voters_count, 2);
        cluster_write_some(cluster, "l", 3);
        cluster_assert_equal(cluster);
        cluster_destroy(cluster);
    }
}

TEST(test_three_shrink_to_one)
{
    struct cluster *cluster = cluster_create_led(3, 30);
    for (int left = 2; left >= 1; left--) {
        struct cluster_node *leader = cluster_await_leader(cluster);
        uint64_t other = cluster_membership(leader).voters[0] == leader->id
                             ? cluster_membership(leader).voters[1]
                             : cluster_membership(leader).voters[0];
        cluster_remove(cluster, cluster_node(cluster, other));
        cluster_await_refused(cluster, cluster_node(cluster, other), "removed");
        cluster_write_some(cluster, "k", 3);
    }
    struct cluster_node *last = cluster_find_leader(cluster);
    char line[40];
    (void)snprintf(line, sizeof line, "RAFT REMOVE %llu", (unsigned long long)last->id);
    assert_string_equal(cluster_ask(last, line), "-ERR it is the last voter\r\n");
    cluster_crash(last);
    assert_true(cluster_start_node(last)); /* by the setting there would be three */
    cluster_run(cluster, 2000);
    assert_string_equal(cluster_ask(last, "SET alone 1"), "+OK\r\n");
    cluster_destroy(cluster);
}

/* It was away, and does not know: whoever it asks does. Its campaigns disturb nobody (thesis 4.2.3). */
TEST(test_a_node_that_was_removed_while_it_was_away_is_told_when_it_returns)
{
    struct cluster *cluster = cluster_create_led(4, 31);
    struct cluster_node *victim = cluster_follower(cluster, 0);
    cluster_crash(victim);
    cluster_run(cluster, 500);
    cluster_remove(cluster, victim);
    cluster_run(cluster, 3000);
    uint64_t term = cluster_status(cluster_await_leader(cluster)).term;
    assert_true(cluster_start_node(victim));
    cluster_await_refused(cluster, victim, "was removed from cluster");
    cluster_run(cluster, 1000);
    assert_int_equal(cluster_status(cluster_await_leader(cluster)).term, term);
    cluster_destroy(cluster);
}

/* ---- replacing ----------------------------------------------------------------------------------- */

TEST(test_a_node_is_replaced_in_one_step)
{
    struct cluster *cluster = cluster_create_partly(4, 3, 40);
    cluster_write_some(cluster, "k", 10);
    struct cluster_node *old = cluster_follower(cluster, 0);
    char line[60], members[20] = "";
    (void)snprintf(line, sizeof line, "RAFT REPLACE %llu 4 node4:17000", (unsigned long long)old->id);
    cluster_tell_leader(cluster, line, "+OK node 4 takes the place of node");
    cluster_start_joining(cluster, 4, cluster_await_leader(cluster)->id);
    cluster_await_refused(cluster, old, "was removed from the cluster");
    for (uint64_t id = 1; id <= 4; id++) {
        if (id != old->id) {
            size_t size = strlen(members);
            (void)snprintf(members + size, sizeof members - size, "%s%llu", size == 0 ? "" : ",",
                           (unsigned long long)id);
        }
    }
    cluster_await_members(cluster, members, NULL);
    cluster_write_some(cluster, "l", 3);
    cluster_assert_equal(cluster);
    cluster_destroy(cluster);
}

TEST(test_the_leader_can_be_replaced_and_a_dead_node_as_well)
{
    for (int dead = 0; dead < 2; dead++) {
        struct cluster *cluster = cluster_create_partly(4, 3, 41);
        cluster_write_some(cluster, "k", 10);
        struct cluster_node *leader = cluster_await_leader(cluster);
        struct cluster_node *old = dead ? cluster_follower(cluster, 0) : leader;
        char line[60];
        if (dead) {
            cluster_crash(old);
            cluster_wipe(old);
            cluster_run(cluster, 1000);
        }
        (void)snprintf(line, sizeof line, "RAFT REPLACE %llu 4 node4:17000", (unsigned long long)old->id);
        cluster_tell_leader(cluster, line, "+OK");
        cluster_start_joining(cluster, 4, leader->id);
        if (!dead) {
            cluster_await_refused(cluster, old, "was removed");
        }
        cluster_run(cluster, 3000);
        assert_int_equal(cluster_membership(cluster_await_leader(cluster)).voters_count, 3);
        cluster_write_some(cluster, "l", 3);
        cluster_assert_equal(cluster);
        if (dead) { /* what comes back empty under the old id belongs to no cluster any more */
            assert_true(cluster_start_node(old));
            cluster_run(cluster, 2000);
            assert_int_equal(cluster_status(old).role, RAFT_FOLLOWER);
            assert_null(replica_raft(old->replica));
        }
        cluster_destroy(cluster);
    }
}

/* The second would come as one voter more; and throw out whoever came later under the id of the old one. */
TEST(test_two_cannot_take_the_place_of_one)
{
    struct cluster *cluster = cluster_create_partly(5, 3, 42);
    struct cluster_node *old = cluster_follower(cluster, 0);
    char line[60], begin[100];
    (void)snprintf(line, sizeof line, "RAFT REPLACE %llu 4 node4:17000", (unsigned long long)old->id);
    cluster_tell_leader(cluster, line, "+OK");
    cluster_run(cluster, 100);
    cluster_tell_leader(cluster, line, "+OK"); /* the same again is no other */
    cluster_run(cluster, 100);
    (void)snprintf(line, sizeof line, "RAFT REPLACE %llu 5 node5:17000", (unsigned long long)old->id);
    (void)snprintf(begin, sizeof begin,
                   "-ERR node 4 is to take the place of node %llu already: RAFT REMOVE 4",
                   (unsigned long long)old->id);
    cluster_tell_leader(cluster, line, begin);
    cluster_tell_leader(cluster, "RAFT REMOVE 4", "+OK");
    cluster_run(cluster, 100);
    cluster_tell_leader(cluster, line, "+OK");
    cluster_start_joining(cluster, 5, cluster_await_leader(cluster)->id);
    cluster_await_refused(cluster, old, "was removed from the cluster");
    assert_int_equal(cluster_membership(cluster_await_leader(cluster)).voters_count, 3);
    cluster_destroy(cluster);
}
