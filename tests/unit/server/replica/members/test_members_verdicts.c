/* test_members_verdicts.c: the leader judges the cluster, and all nodes that hear it say the same. */
#include "replica_cluster.h"
#include "replica_state.h"
#include "unit_test.h"
#include "verdict.h"

#include <stdio.h>
#include <string.h>

enum { SETTLE_MS = 6000 };

static const struct verdict *verdict_of(struct cluster_node *node)
{
    static struct node_view view;
    static struct verdict verdict;
    replica_fill_view(node->replica, 0, &view);
    verdict_make(&verdict, &view);
    return &verdict;
}

/* `code` NULL: all is well. */
static void expect_everywhere(struct cluster *cluster, const char *code, uint32_t up_count, uint32_t can_lose)
{
    for (uint64_t id = 1; id <= cluster->nodes_count; id++) {
        struct cluster_node *node = cluster_node(cluster, id);
        if (!node->running || node->paused) {
            continue;
        }
        const struct verdict *verdict = verdict_of(node);
        assert_int_equal(verdict->judge_id, cluster_find_leader(cluster)->id);
        assert_string_equal(verdict->judgement.state == JUDGEMENT_OK ? ""
                                                                     : verdict->judgement.problems[0].code,
                            code == NULL ? "" : code);
        assert_int_equal(verdict->up_count, up_count);
        assert_int_equal(verdict->judgement.can_lose, can_lose);
    }
}

TEST(a_new_leader_and_a_dead_node_are_told_without_waiting_for_the_next_second)
{
    struct cluster *cluster = cluster_create_led(3, 1);
    struct cluster_node *follower = cluster_follower(cluster, 0);
    cluster_run(cluster, 100);
    expect_everywhere(cluster, NULL, 3, 1);
    cluster_crash(follower);
    cluster_run(cluster, 100);
    expect_everywhere(cluster, "node-lost", 2, 0);
    cluster_destroy(cluster);
}

TEST(followers_must_hear_each_other_in_both_directions)
{
    for (uint32_t from = 0; from <= 1; from++) {
        struct cluster *cluster = cluster_create_led(3, 2);
        cluster_cut(cluster, cluster_follower(cluster, from)->id, cluster_follower(cluster, 1 - from)->id);
        cluster_run(cluster, SETTLE_MS);
        expect_everywhere(cluster, "no-link", 3, 0);
        cluster_heal(cluster);
        cluster_run(cluster, SETTLE_MS);
        expect_everywhere(cluster, NULL, 3, 1);
        cluster_destroy(cluster);
    }
}

TEST(a_frozen_follower_is_missed_after_a_second_and_is_not_taken_for_a_broken_link)
{
    struct cluster *cluster = cluster_create_led(3, 3);
    struct cluster_node *leader = cluster_find_leader(cluster);
    cluster_pause(cluster_follower(cluster, 0));
    cluster_run(cluster, 1100);
    for (int i = 0; i < SETTLE_MS / 100; i++) {
        assert_string_equal(verdict_of(leader)->judgement.problems[0].code, "node-lost");
        assert_int_equal(verdict_of(leader)->judgement.problems_count, 1);
        cluster_run(cluster, 100);
    }
    expect_everywhere(cluster, "node-lost", 2, 0);
    cluster_destroy(cluster);
}

TEST(a_follower_that_does_not_hear_the_leader_says_so_and_names_one_that_does)
{
    struct cluster *cluster = cluster_create_led(3, 4);
    struct cluster_node *leader = cluster_find_leader(cluster), *apart = cluster_follower(cluster, 0);
    char advice[64];
    (void)snprintf(advice, sizeof advice, "Ask node %d for the state of the cluster.",
                   (int)cluster_follower(cluster, 1)->id);
    cluster_cut(cluster, leader->id, apart->id);
    cluster_cut(cluster, apart->id, leader->id);
    cluster_run(cluster, 1100);
    assert_int_not_equal(verdict_of(apart)->judgement.state, JUDGEMENT_OK);
    cluster_run(cluster, SETTLE_MS);
    assert_string_equal(verdict_of(apart)->judgement.problems[0].code, "cut-off");
    assert_string_equal(judgement_advice(&verdict_of(apart)->judgement), advice);
    assert_int_equal(verdict_of(apart)->leader_id, leader->id);
    assert_string_equal(verdict_of(leader)->judgement.problems[0].code, "no-link");
    assert_int_equal(verdict_of(leader)->up_count, 3);
    cluster_destroy(cluster);
}

TEST(nobody_says_that_it_is_cut_off_from_a_leader_that_has_frozen)
{
    struct cluster *cluster = cluster_create_led(3, 5);
    struct cluster_node *followers[] = {cluster_follower(cluster, 0), cluster_follower(cluster, 1)};
    cluster_pause(cluster_find_leader(cluster));
    for (int i = 0; i < SETTLE_MS / 20; i++) {
        cluster_run(cluster, 20);
        assert_false(judgement_has(&verdict_of(followers[i % 2])->judgement, "cut-off", 0));
    }
    cluster_destroy(cluster);
}

TEST(other_data_in_an_idle_cluster_shows_at_every_node)
{
    struct cluster *cluster = cluster_create_led(3, 6);
    struct cluster_node *odd = cluster_follower(cluster, 0);
    cluster_run(cluster, SETTLE_MS);
    cluster->may_differ = true;
    odd->replica->shown_digest++;
    cluster_run(cluster, SETTLE_MS);
    expect_everywhere(cluster, "data-differs", 3, 1);
    assert_int_equal(verdict_of(odd)->judgement.problems_count, 1);
    assert_int_equal(verdict_of(odd)->judgement.problems[0].node_id, odd->id);
    cluster_destroy(cluster);
}

TEST(a_follower_whose_disk_hangs_cannot_stand_in_for_another)
{
    struct cluster *cluster = cluster_create_led(3, 7);
    cluster_run(cluster, SETTLE_MS);
    cluster_hold_disk(cluster_follower(cluster, 0), DISK_QUEUE_LOG, true);
    cluster_tell_leader(cluster, "SET k v", "+OK");
    cluster_run(cluster, 2 * (uint64_t)SETTLE_MS);
    expect_everywhere(cluster, "stalled", 3, 0);
    cluster_destroy(cluster);
}

TEST(a_follower_with_too_low_a_maxmemory_would_refuse_writes_as_the_leader)
{
    struct cluster *cluster = cluster_create_led(3, 8);
    cluster_write_values(cluster, "k", 10);
    replica_options(cluster_follower(cluster, 0)->replica)->data_bytes_max = 1;
    cluster_run(cluster, SETTLE_MS);
    expect_everywhere(cluster, "low-maxmemory", 3, 1);
    cluster_destroy(cluster);
}

/* What is sent in the next 10 ms arrives `delay_ms` later. */
static void run_with_delay(struct cluster *cluster, struct cluster_link *link, uint64_t delay_ms)
{
    cluster_run(cluster, 10);
    for (struct world_frame *frame = link->frames.first; frame != NULL; frame = frame->next) {
        if (frame->link == NULL) {
            frame->link = link;
            frame->number = cluster->now_ms + delay_ms;
        }
    }
}

TEST(a_verdict_that_was_long_on_its_way_does_not_count)
{
    struct cluster *cluster = cluster_create(3, 9);
    cluster->has_long_links = true;
    cluster->delay_ms_min = cluster->delay_ms_max = 20;
    cluster_start_all(cluster);
    const uint64_t leader_id = cluster_await_leader(cluster)->id;
    struct cluster_node *far = cluster_follower(cluster, 0);
    cluster_run(cluster, SETTLE_MS);
    assert_int_equal(verdict_of(far)->judgement.state, JUDGEMENT_OK);

    for (uint64_t delay_ms = 20; delay_ms < 2 * (uint64_t)SETTLE_MS; delay_ms += 5) {
        run_with_delay(cluster, cluster_link(cluster, leader_id, far->id), delay_ms);
    }
    assert_string_equal(verdict_of(far)->judgement.problems[0].code, "no-verdict");
    cluster_destroy(cluster);
}

TEST(a_node_that_waits_for_its_first_heartbeat_sees_no_election)
{
    struct cluster *cluster = cluster_create(3, 10);
    cluster->defaults.heartbeat_interval_ms = 4000;
    cluster->defaults.election_timeout_ms = 12000;
    cluster_start_all(cluster);
    cluster_run(cluster, 40000);
    struct cluster_node *node = cluster_follower(cluster, 0);
    for (int round = 0; round < 4; round++) {
        cluster_crash(node);
        cluster_run(cluster, 100);
        assert_true(cluster_start_node(node));
        cluster_run(cluster, 1200);
        assert_false(judgement_has(&verdict_of(node)->judgement, "no-leader", 0));
    }
    cluster_destroy(cluster);
}
