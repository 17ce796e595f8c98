/* test_members_story.c: what each node tells of failovers, members and snapshots. */
#include "node_view.h"
#include "replica_cluster.h"
#include "unit_test.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

enum { A_WHILE_MS = 3000, FEW_MS = 5 };

static const struct node_view_story *story_of(struct cluster_node *node)
{
    static struct node_view view;
    replica_fill_view(node->replica, 0, &view);
    return view.story;
}

/* "failover 1>2, node-lost 1" */
static const char *words_of(struct cluster_node *node)
{
    static char text[4096];
    const struct node_view_story *story = story_of(node);
    size_t used = 0;
    text[0] = '\0';
    for (uint32_t i = 0; i < story->count; i++) {
        const struct node_view_happening *happening = &story->happenings[i];
        used +=
            (size_t)snprintf(text + used, sizeof text - used, "%s%s ", i == 0 ? "" : ", ", happening->kind);
        used += happening->node != 0
                    ? (size_t)snprintf(text + used, sizeof text - used, "%" PRIu64, happening->node)
                    : (size_t)snprintf(text + used, sizeof text - used, "%" PRIu64 ">%" PRIu64,
                                       happening->from, happening->to);
    }
    return text;
}

static void expect_story(struct cluster_node *node, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

static void expect_story(struct cluster_node *node, const char *format, ...)
{
    char expected[4096];
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(expected, sizeof expected, format, arguments);
    va_end(arguments);
    if (strcmp(words_of(node), expected) != 0) {
        fail_msg("node %d tells '%s', not '%s'\n%s", (int)node->id, words_of(node), expected,
                 (const char *)byte_buffer_front(&node->events));
    }
}

static const struct node_view_happening *find(struct cluster_node *node, const char *kind)
{
    const struct node_view_story *story = story_of(node);
    for (uint32_t i = 0; i < story->count; i++) {
        if (strcmp(story->happenings[i].kind, kind) == 0) {
            return &story->happenings[i];
        }
    }
    fail_msg("node %d does not tell of a %s: %s", (int)node->id, kind, words_of(node));
    return NULL;
}

static struct cluster *create(uint32_t nodes, uint64_t seed)
{
    struct cluster *cluster = cluster_create_led(nodes, seed);
    cluster_run(cluster, A_WHILE_MS);
    for (uint64_t id = 1; id <= nodes; id++) {
        expect_story(cluster_node(cluster, id), "%s", ""); /* that a cluster begins is no news */
    }
    return cluster;
}

/* ---- leaders ------------------------------------------------------------------------------------- */

/* The time between the last write that the old leader acknowledged, and the first one of the new leader. */
static uint64_t write_through_a_crash(struct cluster *cluster)
{
    uint64_t last_ms;
    for (int i = 0; i < 10; i++) {
        cluster_tell_leader(cluster, "SET k v", "+OK");
        cluster_run(cluster, 1);
    }
    last_ms = cluster->now_ms;
    cluster_crash(cluster_find_leader(cluster));
    cluster_tell_leader(cluster, "SET k v", "+OK");
    return cluster->now_ms - last_ms;
}

TEST(test_survivors_tell_the_same_of_a_failover)
{
    for (uint64_t seed = 1; seed <= 20; seed++) {
        uint32_t nodes = seed % 2 == 0 ? 3 : 5;
        struct cluster *cluster = create(nodes, seed);
        struct cluster_node *old = cluster_find_leader(cluster);
        uint64_t seen_ms = write_through_a_crash(cluster);
        cluster_run(cluster, 100);
        struct cluster_node *new = cluster_find_leader(cluster);
        uint64_t first_ms = find(new, "failover")->without_writes_ms;
        assert_in_range(first_ms, 1, seen_ms + FEW_MS);
        assert_in_range(seen_ms, 1, first_ms + 3 * FEW_MS);
        for (uint64_t id = 1; id <= nodes; id++) {
            struct cluster_node *node = cluster_node(cluster, id);
            if (node == old) {
                continue;
            }
            expect_story(node, "leader-lost %d, failover %d>%d", (int)old->id, (int)old->id, (int)new->id);
            const struct node_view_happening *failover = find(node, "failover");
            assert_in_range(failover->without_writes_ms + FEW_MS, first_ms, first_ms + 2 * FEW_MS);
            assert_int_equal(failover->id, 2);
            assert_true(find(node, "leader-lost")->time_ms <= failover->time_ms);
        }
        cluster_run(cluster, 3 * A_WHILE_MS);
        expect_story(new, "leader-lost %d, failover %d>%d, node-lost %d", (int)old->id, (int)old->id,
                     (int)new->id, (int)old->id);
        assert_true(cluster_start_node(old));
        cluster_run(cluster, A_WHILE_MS);
        expect_story(new, "leader-lost %d, failover %d>%d, node-lost %d, node-back %d", (int)old->id,
                     (int)old->id, (int)new->id, (int)old->id, (int)old->id);
        expect_story(old, "%s", ""); /* it begins anew */
        cluster_destroy(cluster);
    }
}

TEST(test_a_node_that_was_just_started_tells_of_a_failover_too)
{
    struct cluster *cluster = create(3, 7);
    struct cluster_node *fresh = cluster_follower(cluster, 0), *old = cluster_find_leader(cluster);
    cluster_crash(fresh);
    assert_true(cluster_start_node(fresh));
    cluster_run(cluster, 100);
    cluster_crash(old);
    cluster_run(cluster, 500);
    expect_story(fresh, "leader-lost %d, failover %d>%d", (int)old->id, (int)old->id,
                 (int)cluster_find_leader(cluster)->id);
    cluster_destroy(cluster);
}

TEST(test_a_leadership_that_was_handed_over_is_no_failover)
{
    for (uint64_t seed = 1; seed <= 10; seed++) {
        struct cluster *cluster = create(3, seed);
        cluster->delay_ms_max = 20;
        struct cluster_node *old = cluster_find_leader(cluster), *new = cluster_follower(cluster, 0);
        char line[32];
        (void)snprintf(line, sizeof line, "RAFT TRANSFER %d", (int)new->id);
        assert_memory_equal(cluster_ask(old, line), "+OK", 3);
        cluster_run(cluster, A_WHILE_MS);
        for (uint64_t id = 1; id <= 3; id++) {
            expect_story(cluster_node(cluster, id), "leader-changed %d>%d", (int)old->id, (int)new->id);
        }
        cluster_destroy(cluster);
    }
}

TEST(test_a_broken_connection_is_no_news)
{
    struct cluster *cluster = create(3, 3);
    struct cluster_node *leader = cluster_find_leader(cluster), *follower = cluster_follower(cluster, 0);
    for (int i = 0; i < 5; i++) {
        cluster_reset_link(cluster, leader->id, follower->id);
        cluster_reset_link(cluster, follower->id, leader->id);
        cluster_run(cluster, 400);
    }
    assert_ptr_equal(cluster_find_leader(cluster), leader);
    for (uint64_t id = 1; id <= 3; id++) {
        expect_story(cluster_node(cluster, id), "%s", "");
    }
    cluster_destroy(cluster);
}

/* ---- cut off ------------------------------------------------------------------------------------- */

TEST(test_a_node_that_is_cut_off_says_so_and_nothing_of_others)
{
    for (uint64_t seed = 1; seed <= 20; seed++) {
        struct cluster *cluster = create(seed % 2 == 0 ? 3 : 5, seed);
        struct cluster_node *leader = cluster_find_leader(cluster);
        struct cluster_node *lost = seed % 4 < 2 ? leader : cluster_follower(cluster, 1);
        cluster_isolate(cluster, lost->id);
        cluster_run(cluster, 4 * A_WHILE_MS);
        expect_story(lost, "cut-off %d", (int)lost->id);
        struct cluster_node *other = cluster_await_leader(cluster);
        if (lost == leader) {
            expect_story(other, "leader-lost %d, failover %d>%d, node-lost %d", (int)lost->id, (int)lost->id,
                         (int)other->id, (int)lost->id);
        } else {
            expect_story(other, "node-lost %d", (int)lost->id);
        }
        cluster_heal(cluster);
        cluster_run(cluster, A_WHILE_MS);
        expect_story(lost, "cut-off %d, cut-off-ended %d", (int)lost->id, (int)lost->id);
        cluster_destroy(cluster);
    }
}

TEST(test_a_leader_that_stood_still_lost_the_others)
{
    for (uint64_t seed = 1; seed <= 10; seed++) {
        struct cluster *cluster = create(3, seed);
        struct cluster_node *old = cluster_find_leader(cluster);
        cluster_pause(old);
        cluster_run(cluster, A_WHILE_MS);
        struct cluster_node *new = cluster_await_leader(cluster);
        expect_story(new, "leader-lost %d, failover %d>%d", (int)old->id, (int)old->id, (int)new->id);
        assert_in_range(find(new, "failover")->without_writes_ms, cluster->defaults.election_timeout_ms,
                        A_WHILE_MS);
        cluster_resume(old);
        cluster_run(cluster, A_WHILE_MS);
        expect_story(old, "cut-off %d, cut-off-ended %d", (int)old->id, (int)old->id);
        cluster_destroy(cluster);
    }
}

TEST(test_a_follower_that_stood_still_measures_no_failover)
{
    for (uint64_t seed = 1; seed <= 10; seed++) {
        struct cluster *cluster = create(5, seed);
        struct cluster_node *slow = cluster_follower(cluster, 0);
        cluster_pause(slow);
        cluster_run(cluster, 100);
        cluster_crash(cluster_find_leader(cluster));
        cluster_run(cluster, 3 * A_WHILE_MS);
        cluster_resume(slow);
        cluster_run(cluster, A_WHILE_MS);
        assert_null(strstr(words_of(slow), "failover"));
        assert_non_null(strstr(words_of(slow), "cut-off-ended"));
        cluster_destroy(cluster);
    }
}

/* ---- members and snapshots ----------------------------------------------------------------------- */

TEST(test_members_come_get_a_vote_and_go)
{
    struct cluster *cluster = cluster_create_partly(4, 3, 1);
    cluster_run(cluster, A_WHILE_MS);
    cluster_node(cluster, 4)->join = 1;
    assert_true(cluster_start_node(cluster_node(cluster, 4)));
    cluster_run(cluster, A_WHILE_MS);
    uint64_t leader = cluster_find_leader(cluster)->id;
    cluster_tell_leader(cluster, "RAFT REMOVE 4", "+OK");
    cluster_run(cluster, A_WHILE_MS);
    for (uint64_t id = 1; id <= 3; id++) {
        expect_story(cluster_node(cluster, id), "member-added 4, %smember-promoted 4, member-removed 4",
                     id == leader && strstr(words_of(cluster_node(cluster, id)), "snapshot") != NULL
                         ? "snapshot-begun 4, snapshot-ended 4, "
                         : "");
    }
    cluster_destroy(cluster);
}

/* What has happened before its start it does not tell as news. */
TEST(test_a_new_member_tells_nothing_old)
{
    struct cluster *cluster = cluster_create_partly(5, 3, 2);
    for (uint64_t id = 4; id <= 5; id++) {
        cluster_node(cluster, id)->join = 1;
        assert_true(cluster_start_node(cluster_node(cluster, id)));
        cluster_run(cluster, 2 * A_WHILE_MS);
    }
    assert_null(strstr(words_of(cluster_node(cluster, 5)), " 4"));
    struct cluster_node *node = cluster_follower(cluster, 0);
    cluster_crash(node);
    cluster_run(cluster, A_WHILE_MS);
    assert_true(cluster_start_node(node));
    cluster_run(cluster, A_WHILE_MS);
    expect_story(node, "%s", "");
    cluster_destroy(cluster);
}

TEST(test_one_that_was_announced_and_never_came_is_not_lost)
{
    struct cluster *cluster = create(3, 5);
    cluster_tell_leader(cluster, "RAFT ADD 4 node4:17000", "+OK");
    cluster_run(cluster, 4 * A_WHILE_MS);
    expect_story(cluster_find_leader(cluster), "member-added 4");
    cluster_destroy(cluster);
}

TEST(test_the_last_happenings_are_kept_and_their_ids_grow)
{
    struct cluster *cluster = create(3, 6);
    for (int i = 0; i < 70; i++) {
        assert_memory_equal(cluster_ask(cluster_await_leader(cluster), "RAFT TRANSFER"), "+OK", 3);
        cluster_run(cluster, 500);
    }
    const struct node_view_story *story = story_of(cluster_node(cluster, 1));
    assert_int_equal(story->count, NODE_VIEW_HAPPENINGS_MAX);
    for (uint32_t i = 0; i < story->count; i++) {
        assert_int_equal(story->happenings[i].id, 70 - NODE_VIEW_HAPPENINGS_MAX + i + 1);
    }
    cluster_destroy(cluster);
}

/* ---- whatever happens ---------------------------------------------------------------------------- */

/* A time without a leader, a node or the others begins before it ends, and a leader follows the one that was
 * told last. */
struct told_so_far {
    uint64_t leader; /* 0: it was not said */
    bool leader_is_lost, is_cut_off;
    bool is_lost[CLUSTER_NODES_MAX + 1];
};

static bool follows(struct told_so_far *told, const struct node_view_happening *now)
{
    if (strcmp(now->kind, "node-lost") == 0 || strcmp(now->kind, "node-back") == 0) {
        bool was_lost = told->is_lost[now->node];
        told->is_lost[now->node] = !was_lost;
        return was_lost == (strcmp(now->kind, "node-back") == 0);
    }
    if (strcmp(now->kind, "cut-off") == 0 || strcmp(now->kind, "cut-off-ended") == 0) {
        bool was_cut_off = told->is_cut_off;
        told->is_cut_off = !was_cut_off;
        told->leader_is_lost = false;
        told->leader = 0;
        return was_cut_off == (strcmp(now->kind, "cut-off-ended") == 0);
    }
    bool is_loss = strcmp(now->kind, "leader-lost") == 0, was_lost = told->leader_is_lost;
    uint64_t former = is_loss ? now->node : now->from;
    bool fits = (told->leader == 0 || former == told->leader) && !told->is_cut_off &&
                was_lost == (strcmp(now->kind, "failover") == 0);
    told->leader = is_loss ? former : now->to;
    told->leader_is_lost = is_loss;
    return fits;
}

static void check_story(struct cluster_node *node, uint64_t seed)
{
    struct told_so_far told = {0};
    const struct node_view_story *story = story_of(node);
    for (uint32_t i = 0; i < story->count; i++) {
        const struct node_view_happening *now = &story->happenings[i];
        if (!follows(&told, now) || (i > 0 && now->id != story->happenings[i - 1].id + 1)) {
            fail_msg("seed %d: number %d does not follow: node %d tells '%s'", (int)seed, (int)i + 1,
                     (int)node->id, words_of(node));
        }
    }
}

static void do_something(struct cluster *cluster)
{
    struct cluster_node *node =
        cluster_node(cluster, 1 + cluster_random_below(cluster, cluster->nodes_count));
    switch (cluster_random_below(cluster, 8)) {
    case 0:
        if (node->running && !node->paused) {
            cluster_crash(node);
        }
        break;
    case 1:
        if (node->running && !node->paused) {
            cluster_pause(node);
        }
        break;
    case 2:
        cluster_isolate(cluster, node->id);
        break;
    case 3:
        if (cluster_find_leader(cluster) != NULL) {
            (void)replica_transfer_leadership(cluster_find_leader(cluster)->replica, RAFT_NODE_NONE);
        }
        break;
    case 4:
        cluster_reset_link(cluster, node->id, 1 + node->id % cluster->nodes_count);
        break;
    default:
        cluster_heal(cluster);
        for (uint64_t id = 1; id <= cluster->nodes_count; id++) {
            node = cluster_node(cluster, id);
            if (node->paused) {
                cluster_resume(node);
            }
            assert_true(node->running || cluster_start_node(node));
        }
    }
}

TEST(test_no_story_contradicts_itself)
{
    for (uint64_t seed = 1; seed <= 20; seed++) {
        struct cluster *cluster = create(seed % 2 == 0 ? 3 : 5, seed);
        cluster->delay_ms_max = seed % 3 == 0 ? 30 : 3;
        cluster->disk_ms_max = seed % 5 == 0 ? 40 : 2;
        cluster->drop_per_mille = seed % 7 == 0 ? 20 : 0;
        for (int i = 0; i < 40; i++) {
            do_something(cluster);
            cluster_run(cluster, cluster_random_below(cluster, i % 4 == 0 ? 8000 : 1500));
            for (uint64_t id = 1; id <= cluster->nodes_count; id++) {
                if (cluster_node(cluster, id)->running) {
                    check_story(cluster_node(cluster, id), seed);
                }
            }
        }
        cluster_destroy(cluster);
    }
}
