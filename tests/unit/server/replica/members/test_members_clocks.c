/* test_members_clocks.c: durations take as long as they say and moments follow the wall clock, whatever is
 * done to clocks and whoever leads.
 */
#include "clocks.h"
#include "command.h"
#include "node_view.h"
#include "replica_cluster.h"
#include "replica_state.h"
#include "unit_test.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { HOUR_MS = 3600 * 1000 };

static void set_clocks(struct cluster *cluster, int64_t offset_ms)
{
    for (uint32_t i = 0; i < cluster->nodes_count; i++) {
        cluster->nodes[i].clock_offset_ms = offset_ms;
    }
}

static void expect_number(struct cluster_node *node, const char *line, int64_t min, int64_t max)
{
    const char *reply = cluster_ask(node, line);
    assert_int_equal(reply[0], ':');
    const int64_t number = strtoll(reply + 1, NULL, 10);
    if (number < min || number > max) {
        fail_msg("%s gave %lld, not %lld to %lld", line, (long long)number, (long long)min, (long long)max);
    }
}

static void stop_all(struct cluster *cluster)
{
    for (uint32_t i = 0; i < cluster->nodes_count; i++) {
        cluster_crash(&cluster->nodes[i]);
    }
}

TEST(test_the_leader_knows_whose_clock_is_wrong)
{
    static struct node_view view;
    struct cluster *cluster = cluster_create_led(3, 1);
    struct cluster_node *leader = cluster_find_leader(cluster), *wrong = cluster_follower(cluster, 0);
    for (int who = 0; who < 2; who++) {
        wrong->clock_offset_ms = 5000;
        (void)cluster_ask(leader, "SET k v");
        cluster_run(cluster, 500);
        replica_fill_view(leader->replica, 0, &view);
        for (uint32_t i = 0; i < view.members_count; i++) {
            const int64_t expected_ms = view.members[i].node_id == wrong->id ? 5000 : 0;
            assert_in_range(view.members[i].clock_skew_ms - expected_ms + 100, 0, 200);
        }
        wrong->clock_offset_ms = 0;
        wrong = leader;
    }
    cluster_destroy(cluster);
}

/* By Raft it hears of the leader only. */
TEST(test_a_follower_knows_that_its_clock_is_wrong)
{
    static struct node_view view;
    struct cluster *cluster = cluster_create_led(3, 1);
    struct cluster_node *wrong = cluster_follower(cluster, 0);
    wrong->clock_offset_ms = -5000;
    cluster_run(cluster, 2500);
    for (uint64_t id = 1; id <= 3; id++) {
        replica_fill_view(cluster_node(cluster, id)->replica, 0, &view);
        assert_in_range(view.clock_skew_ms + (id == wrong->id ? 5100 : 100), 0, 200);
    }
    assert_true(cluster_has_event(wrong, "clock-skew"));
    cluster_destroy(cluster);
}

TEST(test_a_duration_takes_as_long_as_it_says_after_all_clocks_were_set)
{
    for (uint32_t nodes = 1; nodes <= 3; nodes += 2) {
        for (int direction = -1; direction <= 1; direction += 2) {
            struct cluster *cluster = cluster_create_led(nodes, nodes);
            struct cluster_node *leader = cluster_find_leader(cluster);
            assert_string_equal(cluster_ask(leader, "SET before v PX 3000"), "+OK\r\n");
            cluster_run(cluster, 500);
            set_clocks(cluster, (int64_t)direction * HOUR_MS);
            assert_string_equal(cluster_ask(leader, "SET after v PX 2000"), "+OK\r\n");
            expect_number(leader, "PTTL before", 2400, 2500);
            expect_number(leader, "PTTL after", 1900, 2000);
            cluster_run(cluster, 1850);
            assert_string_equal(cluster_ask(leader, "MGET before after"), "*2\r\n$1\r\nv\r\n$1\r\nv\r\n");
            cluster_run(cluster, 160);
            assert_string_equal(cluster_ask(leader, "GET after"), "$-1\r\n");
            cluster_run(cluster, 600);
            assert_int_equal(cluster_meta(leader)->key_count, 0); /* purged, too */
            cluster_assert_equal(cluster);
            cluster_destroy(cluster);
        }
    }
}

TEST(test_a_moment_follows_the_clock)
{
    struct cluster *cluster = cluster_create_led(1, 4);
    struct cluster_node *node = cluster_node(cluster, 1);
    char line[64];
    (void)snprintf(line, sizeof line, "SET k v PXAT %llu",
                   (unsigned long long)cluster_wall_ms(cluster) + HOUR_MS + 2000);
    assert_string_equal(cluster_ask(node, line), "+OK\r\n");
    expect_number(node, "PTTL k", HOUR_MS + 1900, HOUR_MS + 2000);
    set_clocks(cluster, HOUR_MS);
    cluster_run(cluster, 1100); /* a quiet node looks at its clock every second */
    expect_number(node, "PTTL k", 800, 900);
    cluster_run(cluster, 1000);
    assert_int_equal(cluster_meta(node)->key_count, 0);
    /* The first thing that a quiet node hears after the clock was set. */
    cluster_run(cluster, 10000);
    set_clocks(cluster, 0);
    cluster->now_ms += 100;
    (void)snprintf(line, sizeof line, "SET k v PXAT %llu",
                   (unsigned long long)cluster_wall_ms(cluster) + 1000);
    assert_string_equal(cluster_ask(node, line), "+OK\r\n");
    expect_number(node, "PTTL k", 900, 1000);
    cluster_run(cluster, 1100);
    assert_string_equal(cluster_ask(node, "GET k"), "$-1\r\n");
    cluster_destroy(cluster);
}

TEST(test_a_new_leader_goes_on_with_log_time)
{
    struct cluster *cluster = cluster_create_led(3, 5);
    assert_string_equal(cluster_ask(cluster_find_leader(cluster), "SET k v PX 60000"), "+OK\r\n");
    const uint64_t begun_ms = cluster->now_ms;
    for (int i = 0; i < 6; i++) {
        struct cluster_node *leader = cluster_await_leader(cluster);
        set_clocks(cluster, (int64_t)(i % 3 - 1) * HOUR_MS); /* and at once: */
        cluster_run(cluster, i % 2 == 0 ? 0 : 1500);
        cluster_crash(leader);
        leader = cluster_await_leader(cluster);
        const int64_t left_ms = 60000 - (int64_t)(cluster->now_ms - begun_ms);
        expect_number(leader, "PTTL k", left_ms - 50, left_ms + 50);
        for (uint64_t id = 1; id <= 3; id++) {
            if (!cluster_node(cluster, id)->running) {
                assert_true(cluster_start_node(cluster_node(cluster, id)));
            }
        }
        cluster_run(cluster, 100);
    }
    cluster_assert_equal(cluster);
    cluster_destroy(cluster);
}

static void hear_log_time(struct cluster_node *node, uint64_t log_time_ms)
{
    clocks_on_state(node->replica, cluster_find_leader(node->cluster)->id,
                    &(struct bus_state){.log_time_ms = log_time_ms});
}

/* The first messages have waited in its socket. Then comes a leader whose log time really is earlier. */
TEST(test_log_time_goes_back_only_if_the_leader_says_so_twice)
{
    struct cluster *cluster = cluster_create_led(3, 5);
    struct cluster_node *follower = cluster_follower(cluster, 0);
    cluster_tell_leader(cluster, "SET k v", "+OK");
    cluster_run(cluster, 1500);
    const uint64_t told_ms = clocks_told_ms(follower->replica);
    for (uint64_t waited_ms = 9000; waited_ms > CLOCK_DELAY_MS_MAX; waited_ms -= 1000) {
        hear_log_time(follower, told_ms - waited_ms);
        assert_int_equal(clocks_told_ms(follower->replica), told_ms);
    }
    follower->replica->clocks->log_time_ahead_ms += HOUR_MS;
    cluster_run(cluster, 2500);
    assert_in_range(clocks_told_ms(follower->replica), told_ms + 2400, told_ms + 2600);
    cluster_destroy(cluster);
}

TEST(test_time_passes_while_all_are_stopped)
{
    for (uint32_t nodes = 1; nodes <= 3; nodes += 2) {
        struct cluster *cluster = cluster_create_led(nodes, 6);
        /* The clock was set since the last checkpoint: only the log knows. */
        for (int i = 0; i < 2; i++) {
            set_clocks(cluster, (i == 0 ? -1 : 1) * HOUR_MS);
            cluster_run(cluster, 1500);
            assert_string_equal(cluster_ask(cluster_await_leader(cluster), "SET k v PX 60000"), "+OK\r\n");
            cluster_run(cluster, 2000);
            stop_all(cluster);
            cluster->now_ms += 30000;
            for (uint64_t id = 1; id <= nodes; id++) {
                assert_true(cluster_start_node(cluster_node(cluster, id)));
            }
            const uint64_t started_ms = cluster->now_ms;
            struct cluster_node *leader = cluster_await_leader(cluster);
            assert_string_equal(cluster_ask(leader, "SET new v PX 60000"), "+OK\r\n");
            const int64_t since_ms = (int64_t)(cluster->now_ms - started_ms);
            expect_number(leader, "PTTL k", 28000 - since_ms - 100, 28000 - since_ms + 100);
            expect_number(leader, "PTTL new", 59900, 60000);
        }
        cluster_assert_equal(cluster);
        cluster_destroy(cluster);
    }
}

/* By the first command that anybody sends, at each node: what looks at the key before it writes, too. */
TEST(test_a_lock_that_ended_while_all_were_stopped_is_free_for_the_first_who_asks)
{
    static const struct {
        const char *lines[4], *reply;
    } firsts[] = {
        {{"SET lock mine NX"}, "+OK\r\n"},
        {{"INCR lock"}, ":1\r\n"},
        {{"PERSIST lock"}, ":0\r\n"},
        {{"EVAL \"return redis.call('EXISTS', KEYS[1])\" 1 lock"}, ":0\r\n"},
        {{"MULTI", "GET lock", "EXEC"}, "+OK\r\n+QUEUED\r\n*1\r\n$-1\r\n"},
        {{"MULTI", "SETNX lock mine", "EXEC"}, "+OK\r\n+QUEUED\r\n*1\r\n:1\r\n"},
    };
    struct cluster *cluster = cluster_create_led(3, 16);
    cluster->delay_ms_min = 1, cluster->delay_ms_max = 6;
    for (size_t i = 0; i < sizeof firsts / sizeof firsts[0]; i++) {
        for (uint64_t id = 1; id <= 3; id++) {
            assert_string_equal(cluster_ask(cluster_await_leader(cluster), "SET lock 7 PX 300"), "+OK\r\n");
            stop_all(cluster);
            cluster->now_ms += 1000;
            cluster_start_all(cluster);
            struct cluster_client *client =
                cluster_connect(cluster_node(cluster, id), CLUSTER_PLAIN_LISTENER);
            cluster_send_lines(client, firsts[i].lines);
            cluster_expect(client, firsts[i].reply);
        }
    }
    cluster_destroy(cluster);
}

TEST(test_a_clock_that_is_set_back_while_all_are_stopped_holds_nothing_up)
{
    struct cluster *cluster = cluster_create_led(3, 7);
    assert_string_equal(cluster_ask(cluster_find_leader(cluster), "SET k v PX 10000"), "+OK\r\n");
    stop_all(cluster);
    set_clocks(cluster, -HOUR_MS);
    cluster_start_all(cluster);
    struct cluster_node *leader = cluster_await_leader(cluster);
    assert_string_equal(cluster_ask(leader, "SET new v PX 2000"), "+OK\r\n");
    cluster_run(cluster, 2100);
    assert_string_equal(cluster_ask(leader, "GET new"), "$-1\r\n");
    cluster_run(cluster, 8000);
    assert_string_equal(cluster_ask(leader, "GET k"), "$-1\r\n");
    cluster_destroy(cluster);
}

/* Of those that start together, the one that leads has a clock that is an hour ahead. */
TEST(test_a_node_with_a_wrong_clock_that_leads_first_takes_no_lock_away)
{
    struct cluster *cluster = cluster_create_led(3, 8);
    assert_string_equal(cluster_ask(cluster_find_leader(cluster), "SET lock v PX 60000"), "+OK\r\n");
    for (uint64_t wrong = 1; wrong <= 3; wrong++) {
        cluster_run(cluster, 100);
        stop_all(cluster);
        set_clocks(cluster, 0);
        cluster_node(cluster, wrong)->clock_offset_ms = HOUR_MS;
        /* Two are enough, and it is one of them. */
        assert_true(cluster_start_node(cluster_node(cluster, wrong)));
        assert_true(cluster_start_node(cluster_node(cluster, wrong % 3 + 1)));
        struct cluster_node *leader = cluster_await_leader(cluster);
        assert_string_equal(cluster_ask(leader, "GET lock"), "$1\r\nv\r\n");
        cluster_run(cluster, 500);
        assert_string_equal(cluster_ask(leader, "GET lock"), "$1\r\nv\r\n");
        assert_true(cluster_start_node(cluster_node(cluster, (wrong + 1) % 3 + 1)));
    }
    cluster_destroy(cluster);
}

/* It may be asked to take over in the next moment, and then has to go on where the leader was. */
TEST(test_after_a_stop_of_all_followers_know_log_time_as_soon_as_the_leader)
{
    struct cluster *cluster = cluster_create_led(3, 14);
    for (int round = 0; round < 10; round++) {
        stop_all(cluster);
        cluster_start_all(cluster);
        struct cluster_node *leader = cluster_await_leader(cluster);
        assert_string_equal(cluster_ask(leader, "SET k v"), "+OK\r\n");
        cluster_run(cluster, 20);
        for (uint64_t id = 1; id <= 3; id++) {
            assert_in_range(clocks_told_ms(cluster_node(cluster, id)->replica) + 20,
                            clocks_told_ms(leader->replica), clocks_told_ms(leader->replica) + 20);
        }
    }
    cluster_destroy(cluster);
}

/* Of two clocks that differ the one counts by which moments have come so far. */
TEST(test_one_wrong_clock_of_two_does_not_move_moments)
{
    for (int direction = -1; direction <= 1; direction += 2) {
        struct cluster *cluster = cluster_create_led(2, 15);
        assert_string_equal(cluster_ask(cluster_find_leader(cluster), "SET k v"), "+OK\r\n");
        for (uint64_t wrong = 1; wrong <= 2; wrong++) {
            set_clocks(cluster, 0);
            cluster_run(cluster, 2000);
            cluster_node(cluster, wrong)->clock_offset_ms = (int64_t)direction * HOUR_MS;
            cluster_run(cluster, 2000);
            struct cluster_node *leader = cluster_await_leader(cluster);
            assert_string_equal(cluster_ask(leader, "SET k v"), "+OK\r\n");
            assert_in_range(cluster_meta(leader)->clock_offset_ms + 1000, 0, 2000);
        }
        set_clocks(cluster, (int64_t)direction * HOUR_MS); /* both: it was meant */
        cluster_run(cluster, 2000);
        struct cluster_node *leader = cluster_await_leader(cluster);
        assert_string_equal(cluster_ask(leader, "SET k v"), "+OK\r\n");
        assert_in_range(cluster_meta(leader)->clock_offset_ms - (int64_t)direction * HOUR_MS + 1000, 0, 2000);
        cluster_destroy(cluster);
    }
}

TEST(test_a_follower_tells_what_is_left_and_never_more_than_was_set)
{
    struct cluster *cluster = cluster_create(3, 9);
    cluster->defaults.follower_reads_stale = true;
    cluster_start_all(cluster);
    struct cluster_node *leader = cluster_await_leader(cluster);
    cluster_run(cluster, 1500);
    set_clocks(cluster, -HOUR_MS);
    assert_string_equal(cluster_ask(leader, "SET k v PX 10000"), "+OK\r\n");
    cluster_run(cluster, 200);
    struct cluster_client *client = cluster_connect(cluster_follower(cluster, 0), 0);
    cluster_send(client, "READONLY");
    cluster_expect(client, "+OK\r\n");
    int64_t before_ms = 10000;
    for (int i = 0; i < 20; i++) {
        cluster_send(client, "PTTL k");
        cluster_run(cluster, 100);
        const int64_t left_ms = strtoll(cluster_received(client) + 1, NULL, 10);
        assert_in_range(left_ms, before_ms - 300, before_ms);
        before_ms = left_ms;
        cluster_forget_received(client);
    }
    assert_in_range(before_ms, 7600, 8000);
    cluster_destroy(cluster);
}

/* Its monotonic clock runs faster than the leader's; what the leader says is late now and then. */
TEST(test_a_follower_whose_clock_is_faster_stays_with_the_leader)
{
    struct cluster *cluster = cluster_create_led(3, 10);
    struct cluster_node *leader = cluster_find_leader(cluster), *follower = cluster_follower(cluster, 0);
    assert_string_equal(cluster_ask(leader, "SET k v"), "+OK\r\n");
    cluster_run(cluster, 1500);
    const uint64_t ahead_ms = clocks_told_ms(leader->replica) - cluster->now_ms;
    struct bus_message message = {.type = BUS_MESSAGE_STATE};
    for (int i = 0; i < 300; i++) {
        replica_set_time(follower->replica, cluster->now_ms, cluster_wall_ms(cluster));
        const bool is_late = i % 50 == 7;
        message.state.log_time_ms = cluster->now_ms + ahead_ms - 200 - (is_late ? 700 : 0);
        replica_on_message(follower->replica, leader->id, &message);
    }
    const uint64_t told_ms = clocks_told_ms(follower->replica);
    assert_in_range(told_ms, cluster->now_ms + ahead_ms - 205, cluster->now_ms + ahead_ms - 200);
    /* And what makes no sense changes nothing. */
    static const uint64_t nonsense[] = {UINT64_MAX, UINT64_C(1) << 63, UINT64_C(1) << 49, 0};
    for (size_t i = 0; i < sizeof nonsense / sizeof nonsense[0]; i++) {
        message.state.log_time_ms = nonsense[i];
        replica_on_message(follower->replica, leader->id, &message);
    }
    assert_int_equal(clocks_told_ms(follower->replica), told_ms);
    cluster_destroy(cluster);
}

TEST(test_a_quiet_cluster_writes_nothing_for_its_clocks)
{
    struct cluster *cluster = cluster_create_led(3, 11);
    struct cluster_node *leader = cluster_find_leader(cluster);
    assert_string_equal(cluster_ask(leader, "SET k v PXAT 99999999999999"), "+OK\r\n");
    cluster_run(cluster, 2000);
    const uint64_t last = cluster_last_index(leader);
    cluster_run(cluster, 60000);
    assert_int_equal(cluster_last_index(leader), last);
    set_clocks(cluster, HOUR_MS);
    cluster_run(cluster, 60000);
    assert_in_range(cluster_last_index(leader), last + 1, last + 2); /* not all clocks are set at once */
    cluster_destroy(cluster);
}

TEST(test_until_all_members_know_durations_log_time_is_the_wall_clock)
{
    struct cluster *cluster = cluster_create(3, 12);
    cluster->defaults.rules_version_max = COMMAND_RULES_VERSION_OF_DURATIONS - 1;
    cluster_start_all(cluster);
    struct cluster_node *leader = cluster_await_leader(cluster);
    assert_string_equal(cluster_ask(leader, "SET k v PX 100000"), "+OK\r\n");
    set_clocks(cluster, HOUR_MS / 60);
    cluster_run(cluster, 1500);
    expect_number(leader, "PTTL k", 38000, 38600);
    assert_int_equal(cluster_meta(leader)->clock_offset_ms, 0);
    /* All are upgraded: what was set before keeps its time. */
    cluster->defaults.rules_version_max = 0;
    for (uint64_t id = 1; id <= 3; id++) {
        cluster_crash(cluster_node(cluster, id));
    }
    cluster_start_all(cluster);
    leader = cluster_await_leader(cluster);
    assert_string_equal(cluster_ask(leader, "SET j v"), "+OK\r\n");
    cluster_run(cluster, 100);
    assert_int_equal(cluster_meta(leader)->rules_version, COMMAND_RULES_VERSION_SERVED);
    const char *reply = cluster_ask(leader, "PTTL k");
    const int64_t left_ms = strtoll(reply + 1, NULL, 10);
    set_clocks(cluster, 0);
    cluster_run(cluster, 1000);
    expect_number(leader, "PTTL k", left_ms - 1100, left_ms - 1000);
    cluster_assert_equal(cluster);
    cluster_destroy(cluster);
}
