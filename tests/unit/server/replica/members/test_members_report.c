/* test_members_report.c: what members tell one another; whose digest differs is named (pitfall 27). */
#include "replica_cluster.h"
#include "replica_state.h"
#include "unit_test.h"
#include "waiters.h"

#include <stdio.h>
#include <string.h>

enum { INTERVAL = 8 };

static struct cluster *create(uint32_t nodes, uint64_t seed)
{
    struct cluster *cluster = cluster_create(nodes, seed);
    cluster->defaults.digest_interval = INTERVAL;
    cluster_start_all(cluster);
    (void)cluster_await_leader(cluster);
    return cluster;
}

static void write_entries(struct cluster *cluster, int count)
{
    struct cluster_node *leader = cluster_await_leader(cluster);
    for (int i = 0; i < count; i++) {
        assert_int_equal(cluster_ask(leader, "INCR n")[0], ':');
    }
    cluster_run(cluster, 200);
}

/* A bit flips in the memory of a node. */
static void alter(struct cluster_node *node)
{
    const struct map_meta *meta = map_get_meta(replica_map(node->replica));
    struct map_meta *altered = (struct map_meta *)(uintptr_t)meta;
    altered->digest ^= UINT64_C(1) << 17;
    node->cluster->may_differ = true;
}

static bool status_has(struct cluster_node *node, const char *line)
{
    return strstr(cluster_ask(node, "RAFT STATUS"), line) != NULL;
}

TEST(test_members_that_agree_are_not_named)
{
    for (uint32_t nodes = 1; nodes <= 5; nodes++) {
        struct cluster *cluster = create(nodes, nodes);
        write_entries(cluster, 10 * INTERVAL);
        cluster_crash(cluster_await_leader(cluster));
        cluster_start_all(cluster);
        write_entries(cluster, 10 * INTERVAL);
        for (uint64_t id = 1; id <= nodes; id++) {
            assert_false(cluster_has_event(cluster_node(cluster, id), "digest-differs"));
            assert_true(status_has(cluster_node(cluster, id), "\ndigest_differs:\n"));
        }
        cluster_destroy(cluster);
    }
}

TEST(test_pitfall_27_the_leader_names_a_follower_that_differs)
{
    struct cluster *cluster = create(3, 1);
    struct cluster_node *leader = cluster_find_leader(cluster);
    struct cluster_node *wrong = cluster_follower(cluster, 0);
    write_entries(cluster, INTERVAL);
    alter(wrong);
    write_entries(cluster, INTERVAL);
    char text[64];
    (void)snprintf(text, sizeof text, "digest-differs node=%llu index=", (unsigned long long)wrong->id);
    assert_true(cluster_has_event(leader, text));
    (void)snprintf(text, sizeof text, "\ndigest_differs:%llu\n", (unsigned long long)wrong->id);
    assert_true(status_has(leader, text));
    assert_true(status_has(wrong, "\ndigest_differs:\n")); /* the leader speaks */
    assert_false(cluster_has_event(cluster_follower(cluster, 1), "digest-differs"));
    assert_true(replica_is_repairing(wrong->replica));
    /* It comes to itself: so does what is said. */
    alter(wrong);
    write_entries(cluster, INTERVAL);
    assert_true(cluster_has_event(leader, "digest-agrees"));
    assert_false(replica_is_repairing(wrong->replica));
    assert_true(status_has(leader, "\ndigest_differs:\n"));
    cluster_destroy(cluster);
}

TEST(test_a_follower_whose_waiters_or_gateways_differ_is_named)
{
    for (uint64_t seed = 1; seed <= 2; seed++) {
        struct cluster *cluster = create(3, seed);
        write_entries(cluster, INTERVAL);
        struct replica *wrong = cluster_follower(cluster, 0)->replica;
        wrong->waiters->sequence += seed == 1;
        wrong->gateways->last_id += seed == 2;
        cluster->may_differ = true;
        write_entries(cluster, INTERVAL);
        assert_true(cluster_has_event(cluster_find_leader(cluster), "digest-differs"));
        cluster_destroy(cluster);
    }
}

TEST(test_pitfall_27_a_leader_that_differs_names_itself)
{
    struct cluster *cluster = create(5, 2);
    struct cluster_node *leader = cluster_find_leader(cluster);
    alter(leader);
    write_entries(cluster, INTERVAL - 1); /* and the entry of its term */
    char text[64];
    (void)snprintf(text, sizeof text, "digest-differs node=%llu index=", (unsigned long long)leader->id);
    assert_true(cluster_has_event(leader, text));
    /* Whoever takes its place has the data from another leader. */
    cluster_run(cluster, 3000);
    assert_ptr_not_equal(cluster_await_leader(cluster), leader);
    assert_true(cluster_has_event(cluster_await_leader(cluster), text));
    cluster_destroy(cluster);
}

TEST(test_pitfall_27_of_two_members_both_are_named)
{
    struct cluster *cluster = create(2, 3);
    alter(cluster_follower(cluster, 0));
    write_entries(cluster, 2 * INTERVAL);
    assert_true(status_has(cluster_find_leader(cluster), "\ndigest_differs:1,2\n") ||
                status_has(cluster_find_leader(cluster), "\ndigest_differs:2,1\n"));
    cluster_destroy(cluster);
}

/* Nothing is written meanwhile, so there is no later entry at which to compare. */
static const char *replace_follower_of_two(struct cluster *cluster, bool is_leader_wrong)
{
    char command[64];
    cluster->initial_count = 2;
    cluster->defaults.digest_interval = 8 * INTERVAL;
    assert_true(cluster_start_node(cluster_node(cluster, 1)));
    assert_true(cluster_start_node(cluster_node(cluster, 2)));
    struct cluster_node *leader = cluster_await_leader(cluster);
    write_entries(cluster, INTERVAL);
    alter(is_leader_wrong ? leader : cluster_node(cluster, 3 - leader->id));
    write_entries(cluster, 7 * INTERVAL);
    assert_true(status_has(leader, "\ndigest_differs:1,2\n") || status_has(leader, "\ndigest_differs:2,1\n"));
    (void)snprintf(command, sizeof command, "RAFT REPLACE %d 3 node3:17000", (int)(3 - leader->id));
    assert_memory_equal(cluster_ask(leader, command), "+OK", 3);
    cluster_node(cluster, 3)->join = leader->id;
    assert_true(cluster_start_node(cluster_node(cluster, 3)));
    cluster_run(cluster, 5000);
    return strstr(cluster_ask(leader, "RAFT STATUS"), "\ndigest_differs:") + strlen("\ndigest_differs:");
}

TEST(test_of_two_members_the_right_one_is_cleared_when_the_wrong_one_is_replaced)
{
    struct cluster *cluster = cluster_create(3, 7);
    assert_int_equal(replace_follower_of_two(cluster, false)[0], '\n');
    cluster_destroy(cluster);
}

TEST(test_of_two_members_both_are_named_again_when_the_right_one_is_replaced)
{
    struct cluster *cluster = cluster_create(3, 7);
    const char *named = replace_follower_of_two(cluster, true);
    assert_true(named[1] == ',' && (named[0] == '3' || named[2] == '3'));
    cluster_destroy(cluster);
}

/* It may be heard of before the other voter is: one voter and a learner say nothing of anybody. */
TEST(test_a_learner_beside_two_voters_makes_nobody_differ)
{
    struct cluster *cluster = cluster_create(3, 7);
    cluster->initial_count = 2;
    cluster->defaults.digest_interval = INTERVAL;
    assert_true(cluster_start_node(cluster_node(cluster, 1)));
    assert_true(cluster_start_node(cluster_node(cluster, 2)));
    assert_memory_equal(cluster_ask(cluster_await_leader(cluster), "RAFT ADD 3 node3:17000 LEARNER"), "+OK",
                        3);
    cluster_node(cluster, 3)->join = 1;
    assert_true(cluster_start_node(cluster_node(cluster, 3)));
    cluster_run(cluster, 3000);
    cluster->delay_ms_max = 20;
    write_entries(cluster, 20 * INTERVAL);
    for (uint64_t id = 1; id <= 3; id++) {
        assert_false(cluster_has_event(cluster_node(cluster, id), "digest-differs"));
    }
    /* Of two voters that do differ both are named, and not the learner. */
    struct cluster_node *leader = cluster_await_leader(cluster);
    alter(cluster_node(cluster, 3 - leader->id));
    write_entries(cluster, 2 * INTERVAL);
    assert_true(status_has(leader, "\ndigest_differs:1,2\n") || status_has(leader, "\ndigest_differs:2,1\n"));
    cluster_destroy(cluster);
}

TEST(test_pitfall_27_one_that_was_behind_is_judged_when_it_comes)
{
    struct cluster *cluster = create(3, 4);
    struct cluster_node *leader = cluster_find_leader(cluster);
    struct cluster_node *wrong = cluster_follower(cluster, 0);
    alter(wrong);
    cluster_cut(cluster, leader->id, wrong->id);
    cluster_cut(cluster, wrong->id, cluster_follower(cluster, 1)->id); /* it asks nobody for votes */
    cluster_cut(cluster, wrong->id, leader->id);
    write_entries(cluster, 3 * INTERVAL);
    assert_false(cluster_has_event(leader, "digest-differs"));
    cluster_heal(cluster);
    cluster_run(cluster, 3000);
    write_entries(cluster, 2 * INTERVAL);
    assert_true(status_has(cluster_await_leader(cluster), wrong->id == 1   ? "\ndigest_differs:1\n"
                                                          : wrong->id == 2 ? "\ndigest_differs:2\n"
                                                                           : "\ndigest_differs:3\n"));
    cluster_destroy(cluster);
}

/* Every node collects what is said, so another leader knows as much, though nothing new is written. */
TEST(test_pitfall_27_the_next_leader_names_it_as_well)
{
    struct cluster *cluster = create(3, 6);
    struct cluster_node *leader = cluster_find_leader(cluster);
    struct cluster_node *wrong = cluster_follower(cluster, 0);
    struct cluster_node *next = cluster_follower(cluster, 1);
    char text[64], line[32];
    alter(wrong);
    write_entries(cluster, 2 * INTERVAL);
    (void)snprintf(text, sizeof text, "\ndigest_differs:%llu\n", (unsigned long long)wrong->id);
    assert_true(status_has(leader, text));
    (void)snprintf(line, sizeof line, "RAFT TRANSFER %llu", (unsigned long long)next->id);
    assert_memory_equal(cluster_ask(leader, line), "+OK", 3);
    cluster_run(cluster, 3000);
    assert_ptr_equal(cluster_await_leader(cluster), next);
    assert_true(status_has(next, text));
    assert_true(cluster_has_event(next, "digest-differs"));
    cluster_destroy(cluster);
}

TEST(test_reports_are_repeated)
{
    struct cluster *cluster = create(3, 5);
    struct cluster_link *link = cluster_link(cluster, 1, 2);
    link->held = true;
    cluster_run(cluster, 1500);
    uint32_t count = cluster_count_frames(link, BUS_MESSAGE_REPORT);
    assert_true(count > 0);
    link->held = false;
    cluster_destroy(cluster);
}

TEST(test_a_report_that_was_lost_is_said_again)
{
    struct cluster *cluster = create(3, 6);
    struct cluster_node *leader = cluster_find_leader(cluster);
    struct cluster_node *follower = cluster_follower(cluster, 0);
    follower->room = CLUSTER_DISK_LOW;
    cluster_cut(cluster, follower->id, leader->id);
    (void)cluster_ask(leader, "SET k 1");
    cluster_run(cluster, 100);
    assert_true(cluster_has_event(follower, "low-space"));
    assert_true(status_has(leader, "\nlow_space_nodes:\n"));
    cluster_heal(cluster);
    cluster_run(cluster, 1500);
    char text[64];
    (void)snprintf(text, sizeof text, "\nlow_space_nodes:%llu\n", (unsigned long long)follower->id);
    assert_true(status_has(cluster_await_leader(cluster), text));
    cluster_destroy(cluster);
}
