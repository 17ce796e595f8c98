/* test_members_priorities.c: the lead goes to the preferred voter, only when that is fit, and not to and fro.
 */
#include "node_view.h"
#include "replica_cluster.h"
#include "replica_cluster_members.h"
#include "replica_state.h"
#include "scrub.h"
#include "unit_test.h"

#include <stdio.h>
#include <string.h>

enum { SECOND_MS = 1000, DELAY_MS = 3000, SLACK_MS = 2500 /* for vitals to come */, HIGH = 10, MIDDLE = 5 };

static struct cluster *create(uint32_t nodes_count, uint32_t initial_count, uint64_t seed)
{
    struct cluster *cluster = cluster_create_partly(nodes_count, initial_count, seed);
    cluster->defaults.leader_priority_delay_ms = DELAY_MS;
    for (uint64_t id = 1; id <= initial_count; id++) {
        replica_options(cluster_node(cluster, id)->replica)->leader_priority_delay_ms = DELAY_MS;
    }
    return cluster;
}

static void start_high(struct cluster_node *node, struct replica_options *options)
{
    (void)node;
    options->leader_priority = HIGH;
}

/* Also after its restarts. */
static struct cluster_node *prefer(struct cluster_node *node)
{
    node->adjust = start_high;
    replica_options(node->replica)->leader_priority = HIGH;
    return node;
}

static bool leads(struct cluster *cluster, void *node)
{
    return cluster_find_leader(cluster) == node;
}

/* How long that took. */
static uint64_t await_lead(struct cluster_node *node, uint64_t ms_max)
{
    const uint64_t begun_ms = node->cluster->now_ms;
    cluster_run_until(node->cluster, leads, node, ms_max);
    return node->cluster->now_ms - begun_ms;
}

static uint32_t count_handovers(struct cluster *cluster)
{
    static const char event[] = "handing-over reason=priority";
    uint32_t count = 0;
    for (uint32_t i = 0; i < cluster->nodes_count; i++) {
        const struct byte_buffer *events = &cluster->nodes[i].events;
        for (size_t at = 0; at + strlen(event) <= byte_buffer_size(events); at++) {
            count += memcmp(byte_buffer_front(events) + at, event, strlen(event)) == 0 ? 1 : 0;
        }
    }
    return count;
}

/* With a write in every 100 ms. Nobody even tries to hand over. */
static void expect_leader_to_stay(struct cluster *cluster, uint64_t ms)
{
    struct cluster_node *leader = cluster_await_leader(cluster);
    const uint64_t term = cluster_status(leader).term, end_ms = cluster->now_ms + ms;
    const uint32_t handovers = count_handovers(cluster);
    while (cluster->now_ms < end_ms) {
        assert_string_equal(cluster_ask(leader, "SET k v"), "+OK\r\n");
        cluster_run(cluster, 100);
    }
    assert_true(leads(cluster, leader));
    assert_int_equal(cluster_status(leader).term, term);
    assert_int_equal(count_handovers(cluster), handovers);
}

/* Its trouble has just ended. */
static void expect_lead_after_delay(struct cluster_node *node)
{
    assert_in_range(await_lead(node, DELAY_MS + 2 * SLACK_MS), DELAY_MS - SECOND_MS, DELAY_MS + 2 * SLACK_MS);
}

static const struct node_view *view_of(struct cluster_node *node)
{
    static struct node_view view;
    replica_fill_view(node->replica, 0, &view);
    return &view;
}

/* Three nodes, of which the preferred one leads. */
static struct cluster_node *create_with_preferred_leader(uint64_t seed)
{
    struct cluster *cluster = create(3, 3, seed);
    struct cluster_node *preferred = prefer(cluster_find_leader(cluster));
    cluster_run(cluster, DELAY_MS + SLACK_MS);
    return preferred;
}

static void crash_and_return(struct cluster_node *node)
{
    cluster_crash(node);
    (void)cluster_await_leader(node->cluster);
    assert_true(cluster_start_node(node));
}

static void transfer(struct cluster *cluster, struct cluster_node *to)
{
    char line[40];
    (void)snprintf(line, sizeof line, "RAFT TRANSFER %d", (int)to->id);
    cluster_tell_leader(cluster, line, "+OK");
    (void)await_lead(to, SECOND_MS);
}

/* ---- who is to lead ------------------------------------------------------------------------------ */

TEST(test_the_lead_goes_to_the_highest_priority_in_one_step)
{
    for (uint64_t seed = 1; seed <= 2; seed++) {
        struct cluster *cluster = create(3, 3, seed);
        struct cluster_node *first = cluster_find_leader(cluster),
                            *high = cluster_follower(cluster, seed % 2);
        replica_options(cluster_follower(cluster, 1 - seed % 2)->replica)->leader_priority = MIDDLE;
        cluster_run(cluster, SECOND_MS);
        (void)prefer(high);
        cluster_run(cluster, DELAY_MS - SECOND_MS / 2);
        assert_int_equal(view_of(first)->preferred_id, high->id);
        assert_in_range(view_of(first)->preferred_wait_ms, 1, DELAY_MS / 2);
        assert_int_equal(view_of(high)->leader_priority, HIGH);
        (void)await_lead(high, SLACK_MS);
        expect_leader_to_stay(cluster, 2 * DELAY_MS);
        assert_int_equal(count_handovers(cluster), 1);
        assert_int_equal(view_of(high)->preferred_id, 0);
        cluster_destroy(cluster);
    }
}

TEST(test_an_equal_priority_is_no_reason)
{
    struct cluster *cluster = create(3, 3, 2);
    (void)prefer(cluster_find_leader(cluster));
    (void)prefer(cluster_follower(cluster, 0));
    expect_leader_to_stay(cluster, 3 * DELAY_MS);
    cluster_destroy(cluster);
}

TEST(test_the_next_best_leads_while_the_best_is_down)
{
    struct cluster *cluster = create(3, 3, 3);
    struct cluster_node *high = prefer(cluster_follower(cluster, 0)), *middle = cluster_follower(cluster, 1);
    replica_options(middle->replica)->leader_priority = MIDDLE;
    cluster_run(cluster, 2 * SECOND_MS);
    cluster_crash(high);
    (void)await_lead(middle, DELAY_MS + SLACK_MS);
    assert_true(cluster_start_node(high));
    expect_lead_after_delay(high);
    cluster_destroy(cluster);
}

TEST(test_a_learner_is_preferred_only_when_it_votes)
{
    struct cluster *cluster = create(4, 3, 4);
    cluster_tell_leader(cluster, "RAFT ADD 4 node4:17000 LEARNER", "+OK");
    cluster_start_joining(cluster, 4, 1);
    struct cluster_node *learner = prefer(cluster_node(cluster, 4));
    expect_leader_to_stay(cluster, 2 * DELAY_MS);
    assert_int_equal(view_of(cluster_find_leader(cluster))->preferred_id, 0);
    cluster_tell_leader(cluster, "RAFT PROMOTE 4", "+OK");
    (void)await_lead(learner, DELAY_MS + SLACK_MS);
    cluster_destroy(cluster);
}

TEST(test_a_leader_that_has_to_go_chooses_by_priority)
{
    for (uint32_t way = 0; way < 6; way++) {
        struct cluster *cluster = create(3, 3, 6);
        struct cluster_node *high = prefer(cluster_find_leader(cluster));
        struct cluster_node *middle = cluster_follower(cluster, way % 2);
        replica_options(middle->replica)->leader_priority = MIDDLE;
        cluster_run(cluster, DELAY_MS + SLACK_MS);
        const uint64_t term = cluster_status(high).term;
        if (way / 2 == 0) {
            replica_begin_shutdown(high->replica);
        } else if (way / 2 == 1) {
            cluster_tell_leader(cluster, "RAFT TRANSFER", "+OK");
        } else {
            high->room = CLUSTER_DISK_LOW;
            cluster_send(cluster_connect(high, 0), "SET k v");
        }
        (void)await_lead(middle, 2 * SECOND_MS);
        assert_int_equal(cluster_status(middle).term, term + 1);
        cluster_destroy(cluster);
    }
}

/* As in a rolling restart. Another follower has the highest priority, but is down or low on space. */
TEST(test_a_leader_that_has_to_go_does_not_wait_for_the_delay)
{
    for (uint32_t way = 0; way < 4; way++) {
        struct cluster *cluster = create(5, 5, 24);
        struct cluster_node *leader = prefer(cluster_find_leader(cluster));
        struct cluster_node *near = prefer(cluster_follower(cluster, 3));
        struct cluster_node *unfit = cluster_follower(cluster, 2);
        replica_options(leader->replica)->leader_priority_delay_ms = 10 * DELAY_MS;
        replica_options(unfit->replica)->leader_priority = 2 * HIGH;
        cluster_run(cluster, SLACK_MS);
        unfit->room = CLUSTER_DISK_LOW;
        if (way % 2 == 0) {
            cluster_crash(unfit);
        }
        crash_and_return(near);
        expect_leader_to_stay(cluster, DELAY_MS);
        if (way / 2 == 0) {
            replica_begin_shutdown(leader->replica);
        } else {
            cluster_tell_leader(cluster, "RAFT TRANSFER", "+OK");
        }
        (void)await_lead(near, SECOND_MS);
        cluster_destroy(cluster);
    }
}

TEST(test_requests_in_flight_are_all_answered)
{
    struct cluster *cluster = create(3, 3, 7);
    cluster->delay_ms_max = 10;
    cluster->disk_ms_max = 10;
    struct cluster_node *high = prefer(cluster_follower(cluster, 0));
    struct cluster_client *clients[3];
    for (uint64_t id = 1; id <= 3; id++) {
        clients[id - 1] = cluster_connect(cluster_node(cluster, id), CLUSTER_PLAIN_LISTENER);
    }
    int sent = 0;
    for (int after = 0; after < 10; after += leads(cluster, high) ? 1 : 0) {
        assert_in_range(sent, 0, (DELAY_MS + SLACK_MS) / 10);
        cluster_send(clients[sent++ % 3], "INCR n");
        cluster_run(cluster, 10);
    }
    cluster_run(cluster, SECOND_MS);
    int answers = 0;
    for (int i = 0; i < 3; i++) {
        for (const char *at = cluster_received(clients[i]); *at != '\0'; at = strchr(at, '\n') + 1) {
            assert_int_equal(*at, ':');
            answers++;
        }
    }
    char sum[20];
    (void)snprintf(sum, sizeof sum, ":%d\r\n", sent);
    assert_int_equal(answers, sent);
    assert_string_equal(cluster_ask(high, "INCRBY n 0"), sum);
    cluster_destroy(cluster);
}

TEST(test_a_long_script_ends_first)
{
    struct cluster *cluster = create(3, 3, 21);
    struct cluster_node *leader = cluster_find_leader(cluster), *high = prefer(cluster_follower(cluster, 0));
    struct cluster_client *client = cluster_connect(leader, 0);
    cluster_run(cluster, DELAY_MS - SECOND_MS / 2);
    replica_options(leader->replica)->script_timeout_ms = 60 * SECOND_MS;
    leader->clock_step_ns = 1000 * 1000; /* each command takes some milliseconds */
    cluster_send(client, "EVAL \"for i = 1, 2500 do redis.call('SET', 'k', i) end return 1\" 0");
    cluster_expect_nothing(client, 3 * SECOND_MS);
    assert_int_equal(view_of(leader)->preferred_wait_ms, 0);
    cluster_expect(client, ":1\r\n");
    (void)await_lead(high, SLACK_MS);
    cluster_destroy(cluster);
}

TEST(test_a_snapshot_ends_first)
{
    struct cluster *cluster = cluster_create(3, 22);
    cluster->defaults.leader_priority_delay_ms = DELAY_MS;
    cluster->defaults.log_tail_bytes = cluster->defaults.checkpoint_log_bytes = 10 * 1000;
    cluster_start_all(cluster);
    struct cluster_node *leader = cluster_await_leader(cluster);
    struct cluster_node *high = cluster_follower(cluster, 0), *away = cluster_follower(cluster, 1);
    const uint64_t needed = cluster_last_index(leader) + 1;
    cluster_crash(away);
    for (int i = 0; i < 100 && cluster_status(leader).first_index <= needed; i++) {
        cluster_write_values(cluster, "k", 20);
        cluster_run(cluster, 300);
    }
    cluster->hold_streams = true;
    assert_true(cluster_start_node(away));
    (void)prefer(high);
    expect_leader_to_stay(cluster, 2 * DELAY_MS);
    assert_non_null(cluster->streams);
    cluster->hold_streams = false;
    (void)await_lead(high, DELAY_MS + SLACK_MS);
    cluster_destroy(cluster);
}

/* ---- who is fit ---------------------------------------------------------------------------------- */

TEST(test_not_while_it_is_low_on_space)
{
    struct cluster *cluster = create(3, 3, 8);
    struct cluster_node *high = prefer(cluster_follower(cluster, 0));
    high->room = CLUSTER_DISK_LOW;
    expect_leader_to_stay(cluster, 3 * DELAY_MS);
    high->room = CLUSTER_DISK_ROOMY;
    expect_lead_after_delay(high);
    cluster_destroy(cluster);
}

TEST(test_not_if_it_is_damaged)
{
    struct cluster *cluster = create(3, 3, 9);
    struct cluster_node *high = prefer(cluster_follower(cluster, 0));
    scrub_note_damage(high->replica, &high->replica->scrub->map, SCRUB_RECORDS, "a bit has flipped");
    expect_leader_to_stay(cluster, 3 * DELAY_MS);
    cluster_destroy(cluster);
}

TEST(test_not_while_its_disk_is_slow)
{
    struct cluster *cluster = create(3, 3, 10);
    struct cluster_node *high = prefer(cluster_follower(cluster, 0));
    for (int i = 0; i < 8; i++) { /* it catches up in between */
        cluster_hold_disk(high, DISK_QUEUE_LOG, true);
        expect_leader_to_stay(cluster, 250);
        cluster_hold_disk(high, DISK_QUEUE_LOG, false);
        expect_leader_to_stay(cluster, SECOND_MS);
    }
    (void)await_lead(high, DELAY_MS + SLACK_MS);
    cluster_destroy(cluster);
}

/* A client's read hangs, which takes command-timeout to notice; or a write cannot be applied. */
TEST(test_not_while_its_disk_reads_nothing)
{
    for (int is_write = 0; is_write < 2; is_write++) {
        struct cluster *cluster = cluster_create(3, 19);
        cluster->defaults.leader_priority_delay_ms = DELAY_MS;
        cluster->defaults.checkpoint_idle_ms = 50;
        cluster->defaults.command_timeout_ms = is_write ? 10 * DELAY_MS : SECOND_MS;
        cluster->data_is_cold = true;
        cluster_start_all(cluster);
        (void)cluster_await_leader(cluster);
        cluster_write_values(cluster, "cold", 20);
        cluster_run(cluster, SECOND_MS);
        struct cluster_node *high = prefer(cluster_follower(cluster, 0));
        cluster_hold_disk(high, DISK_QUEUE_PAGES, true);
        cluster_send(cluster_connect(high, CLUSTER_PLAIN_LISTENER),
                     is_write ? "APPEND cold:7 x" : "GET cold:7");
        cluster_run(cluster, 3 * DELAY_MS);
        assert_int_equal(count_handovers(cluster), 0);
        cluster_hold_disk(high, DISK_QUEUE_PAGES, false);
        expect_lead_after_delay(high);
        cluster_destroy(cluster);
    }
}

TEST(test_not_while_its_disk_hangs_however_long_the_election_timeout)
{
    struct cluster *cluster = cluster_create(3, 23);
    cluster->defaults.leader_priority_delay_ms = DELAY_MS;
    cluster->defaults.election_timeout_ms = 6 * DELAY_MS;
    cluster_start_all(cluster);
    cluster_run(cluster, 8 * DELAY_MS);
    struct cluster_node *high = prefer(cluster_follower(cluster, 0));
    cluster_hold_disk(high, DISK_QUEUE_LOG, true);
    expect_leader_to_stay(cluster, 4 * DELAY_MS);
    cluster_hold_disk(high, DISK_QUEUE_LOG, false);
    expect_lead_after_delay(high);
    cluster_destroy(cluster);
}

TEST(test_not_if_its_data_differs)
{
    struct cluster *cluster = create(3, 3, 20);
    struct cluster_node *high = prefer(cluster_follower(cluster, 0));
    for (uint64_t id = 1; id <= 3; id++) {
        replica_options(cluster_node(cluster, id)->replica)->digest_interval = 4;
    }
    cluster->may_differ = true;
    ((struct map_meta *)(uintptr_t)cluster_meta(high))->digest ^= 1;
    expect_leader_to_stay(cluster, 2 * DELAY_MS);
    cluster_destroy(cluster);
}

TEST(test_not_while_it_reaches_only_the_leader)
{
    struct cluster *cluster = create(5, 5, 11);
    struct cluster_node *high = prefer(cluster_follower(cluster, 0));
    for (uint32_t i = 1; i < 4; i++) {
        cluster_cut(cluster, high->id, cluster_follower(cluster, i)->id);
        cluster_cut(cluster, cluster_follower(cluster, i)->id, high->id);
    }
    expect_leader_to_stay(cluster, 3 * DELAY_MS);
    cluster_heal(cluster);
    expect_lead_after_delay(high);
    cluster_destroy(cluster);
}

TEST(test_not_while_it_keeps_restarting_or_standing_still)
{
    struct cluster *cluster = create(3, 3, 12);
    struct cluster_node *high = prefer(cluster_follower(cluster, 0));
    for (int i = 0; i < 4; i++) {
        expect_leader_to_stay(cluster, DELAY_MS - SECOND_MS);
        crash_and_return(high);
    }
    for (int i = 0; i < 4; i++) {
        cluster_pause(high);
        cluster_run(cluster, SECOND_MS / 2); /* without writes, so it falls behind in nothing */
        cluster_resume(high);
        cluster_run(cluster, DELAY_MS - SECOND_MS);
    }
    assert_int_equal(count_handovers(cluster), 0);
    (void)await_lead(high, DELAY_MS + SLACK_MS);
    cluster_destroy(cluster);
}

/* It begins to stop just before the vitals that would have made it the leader. */
TEST(test_not_when_it_is_stopping)
{
    struct cluster *cluster = create(3, 3, 13);
    struct cluster_node *leader = cluster_find_leader(cluster), *high = prefer(cluster_follower(cluster, 0));
    cluster_run(cluster, 2 * SECOND_MS + SECOND_MS / 2 - cluster->now_ms % SECOND_MS);
    replica_options(leader->replica)->leader_priority = HIGH;
    cluster_run(cluster, DELAY_MS + SECOND_MS / 2 - 20); /* nodes start at a whole second */
    replica_options(leader->replica)->leader_priority = 0;
    assert_int_equal(view_of(leader)->preferred_id, high->id);
    assert_int_equal(view_of(leader)->preferred_wait_ms, 0);
    replica_begin_shutdown(high->replica);
    expect_leader_to_stay(cluster, DELAY_MS);
    cluster_destroy(cluster);
}

/* ---- not to and fro ------------------------------------------------------------------------------ */

TEST(test_each_crash_of_the_preferred_leader_doubles_its_delay)
{
    struct cluster_node *high = create_with_preferred_leader(14);
    struct cluster *cluster = high->cluster;
    for (int crashes = 1; crashes <= 4; crashes++) {
        const uint64_t delay_ms = (uint64_t)DELAY_MS << crashes;
        crash_and_return(high);
        assert_in_range(await_lead(high, delay_ms + SLACK_MS), delay_ms, delay_ms + SLACK_MS);
        cluster_run(cluster, SECOND_MS);
    }
    cluster_run(cluster, 360 * DELAY_MS); /* all is forgiven */
    crash_and_return(high);
    (void)await_lead(high, 2 * DELAY_MS + SLACK_MS);
    cluster_destroy(cluster);
}

static bool hands_over(struct cluster *cluster, void *node)
{
    (void)cluster;
    return cluster_status(node).transferee != RAFT_NODE_NONE;
}

TEST(test_each_handover_that_fails_doubles_the_delay)
{
    struct cluster *cluster = create(3, 3, 15);
    struct cluster_node *leader = cluster_find_leader(cluster), *high = prefer(cluster_follower(cluster, 0));
    cluster->delay_ms_min = cluster->delay_ms_max = 20;
    for (int failures = 0; failures < 3; failures++) {
        const uint64_t delay_ms = (uint64_t)DELAY_MS << failures, begun_ms = cluster->now_ms;
        cluster_run_until(cluster, hands_over, leader, delay_ms + 2 * SLACK_MS);
        assert_true(cluster->now_ms - begun_ms >= delay_ms - SECOND_MS);
        cluster_crash(high);
        assert_string_equal(cluster_ask(leader, "SET k v"), "+OK\r\n"); /* it waits, and is not refused */
        assert_true(cluster_start_node(high));
    }
    assert_true(cluster_has_event(leader, "delay_ms=24000"));
    cluster_destroy(cluster);
}

TEST(test_a_burst_of_changes_is_one_setback)
{
    struct cluster_node *high = create_with_preferred_leader(16);
    struct cluster *cluster = high->cluster;
    for (int i = 0; i < 5; i++) {
        transfer(cluster, cluster_follower(cluster, 0));
        transfer(cluster, high);
    }
    crash_and_return(high);
    (void)await_lead(high, 2 * DELAY_MS + SLACK_MS);
    cluster_destroy(cluster);
}

/* ---- operators ----------------------------------------------------------------------------------- */

TEST(test_a_leader_that_is_given_a_lower_priority_has_no_setback)
{
    struct cluster_node *high = create_with_preferred_leader(25);
    struct cluster *cluster = high->cluster;
    struct cluster_node *middle = cluster_follower(cluster, 0);
    cluster_run(cluster, SECOND_MS + SECOND_MS / 2 - cluster->now_ms % SECOND_MS);
    crash_and_return(middle); /* so its vitals come half a second after the leader's */
    replica_options(middle->replica)->leader_priority = MIDDLE;
    cluster_run(cluster, 2 * DELAY_MS - SECOND_MS / 4);
    replica_options(high->replica)->leader_priority = 0;
    (void)await_lead(middle, SLACK_MS);
    (void)prefer(high);
    expect_lead_after_delay(high);
    assert_false(cluster_has_event(middle, "priority-delayed"));
    cluster_destroy(cluster);
}

TEST(test_an_operators_choice_holds_for_a_while)
{
    struct cluster_node *high = create_with_preferred_leader(17);
    struct cluster *cluster = high->cluster;
    struct cluster_node *chosen = cluster_follower(cluster, 0), *other = cluster_follower(cluster, 1);
    transfer(cluster, other);
    transfer(cluster, chosen); /* the one that is asked has no priority itself */
    cluster_run(cluster, 59 * DELAY_MS);
    assert_true(leads(cluster, chosen));
    assert_in_range(view_of(chosen)->preferred_wait_ms, 1, DELAY_MS);
    (void)await_lead(high, DELAY_MS + SLACK_MS);
    cluster_destroy(cluster);
}

TEST(test_an_operators_choice_ends_when_the_former_leader_is_restarted)
{
    struct cluster_node *high = create_with_preferred_leader(18);
    struct cluster *cluster = high->cluster;
    transfer(cluster, cluster_follower(cluster, 0));
    expect_leader_to_stay(cluster, 4 * DELAY_MS);
    crash_and_return(high);
    (void)await_lead(high, 2 * DELAY_MS + SLACK_MS);
    cluster_destroy(cluster);
}
