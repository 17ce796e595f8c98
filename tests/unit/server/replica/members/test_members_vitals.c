/* test_members_vitals.c: each member knows how all are, and what they did in the last seconds. */
#include "node_view.h"
#include "replica_cluster.h"
#include "replica_state.h"
#include "scrub.h"
#include "unit_test.h"

#include <stdio.h>
#include <string.h>

enum { SECOND_MS = 1000 };

static const struct node_view *view_of(struct cluster_node *node)
{
    static struct node_view view;
    replica_fill_view(node->replica, 0, &view);
    return &view;
}

static const struct node_view_vitals *vitals_of(struct cluster_node *node, uint64_t id)
{
    const struct node_view *view = view_of(node);
    for (uint32_t i = 0; i < view->members_count; i++) {
        if (view->members[i].node_id == id) {
            return &view->members[i].vitals;
        }
    }
    fail_msg("node %d does not show node %d", (int)node->id, (int)id);
    return NULL;
}

/* ---- how each member is -------------------------------------------------------------------------- */

TEST(test_each_member_knows_how_all_are)
{
    struct cluster *cluster = cluster_create(3, 1);
    cluster->defaults.http = (struct bus_http_address){"inside.example.org", 8000, true};
    cluster_start_all(cluster);
    struct cluster_node *leader = cluster_await_leader(cluster);
    (void)cluster_connect(cluster_node(cluster, 2), 0);
    cluster_write_values(cluster, "k", 5);
    cluster_run(cluster, 2 * SECOND_MS);
    uint64_t applied = cluster_status(leader).applied;
    const char *version = view_of(leader)->version;
    for (uint64_t id = 1; id <= 3; id++) {
        for (uint64_t other = 1; other <= 3; other++) {
            const struct node_view_vitals *vitals = vitals_of(cluster_node(cluster, id), other);
            assert_true(vitals->known);
            assert_in_range(vitals->age_ms, 0, id == other ? 0 : SECOND_MS + 100);
            assert_string_equal(vitals->version, version);
            assert_string_equal(vitals->http_host, "inside.example.org");
            assert_int_equal(vitals->http_port, 8000);
            assert_true(vitals->is_http_tls);
            assert_int_equal(vitals->clients, other == 2 ? 1 : 0);
            assert_int_equal(vitals->applied_index, applied);
            assert_int_equal(vitals->lag_entries, 0);
            assert_true(vitals->disk_free_bytes > 0);
            assert_true(vitals->data_bytes > 0);
        }
    }
    cluster_destroy(cluster);
}

TEST(test_followers_see_that_one_of_them_is_behind)
{
    struct cluster *cluster = cluster_create_led(3, 5);
    struct cluster_node *leader = cluster_find_leader(cluster);
    struct cluster_node *behind = cluster_follower(cluster, 0), *other = cluster_follower(cluster, 1);
    struct cluster_link *link = cluster_link(cluster, leader->id, behind->id);
    link->held = true;
    cluster_write_values(cluster, "k", 5);
    cluster_run(cluster, 2 * SECOND_MS);
    assert_true(vitals_of(other, behind->id)->lag_entries > 0);
    link->held = false;
    cluster_run(cluster, 3 * SECOND_MS);
    assert_int_equal(vitals_of(other, behind->id)->lag_entries, 0);
    cluster_destroy(cluster);
}

TEST(test_what_a_silent_member_said_last_grows_old)
{
    struct cluster *cluster = cluster_create_led(3, 2);
    struct cluster_node *silent = cluster_follower(cluster, 0), *leader = cluster_find_leader(cluster);
    cluster_run(cluster, 2 * SECOND_MS);
    cluster_crash(silent);
    cluster_run(cluster, 10 * SECOND_MS);
    assert_true(vitals_of(leader, silent->id)->known);
    assert_in_range(vitals_of(leader, silent->id)->age_ms, 10 * SECOND_MS, 11 * SECOND_MS + 100);
    cluster_destroy(cluster);
}

TEST(test_members_hear_once_in_each_second)
{
    struct cluster *cluster = cluster_create_led(3, 3);
    struct cluster_link *link = cluster_link(cluster, 1, 2);
    link->held = true;
    cluster_run(cluster, 3 * SECOND_MS);
    uint32_t count = cluster_count_frames(link, BUS_MESSAGE_VITALS);
    assert_int_equal(count, 3); /* one in each second */
    link->held = false;
    cluster_destroy(cluster);
}

/* ---- the last seconds ---------------------------------------------------------------------------- */

static void write_at(struct cluster_node *leader, int writes, int reads)
{
    struct cluster_client *client = cluster_connect(leader, 0);
    for (int i = 0; i < writes + reads; i++) {
        cluster_send(client, i < writes ? "SET k v" : "GET k");
        cluster_expect(client, i < writes ? "+OK\r\n" : "$1\r\nv\r\n");
    }
    cluster_disconnect(client);
}

static void sum_up(struct cluster_node *node, uint64_t *reads, uint64_t *writes)
{
    const struct node_view_history *history = view_of(node)->history;
    *reads = *writes = 0;
    for (uint32_t i = 0; i < history->count; i++) {
        *reads += history->seconds[i].reads;
        *writes += history->seconds[i].writes;
    }
}

TEST(test_all_members_show_the_same_history)
{
    struct cluster *cluster = cluster_create_led(3, 4);
    cluster->delay_ms_max = 30;
    for (uint64_t id = 1; id <= 3; id++) {
        cluster_node(cluster, id)->clock_step_ns = 1000000;
    }
    cluster_run(cluster, 2 * SECOND_MS);
    for (int i = 0; i < 10; i++) {
        write_at(cluster_find_leader(cluster), 3, 2);
        cluster_run(cluster, 700);
    }
    cluster_run(cluster, 3 * SECOND_MS);
    for (uint64_t id = 1; id <= 3; id++) {
        const struct node_view_history *history = view_of(cluster_node(cluster, id))->history;
        uint64_t reads, writes;
        for (uint32_t i = 2; i < history->count; i++) {
            const struct node_view_second *second = &history->seconds[i];
            assert_true(second->known);
            assert_int_equal(second->members, 3);
            assert_int_equal(second->reads > 0, second->read_p99_us > 0);
            assert_int_equal(second->writes > 0, second->write_p99_us >= 1000);
        }
        sum_up(cluster_node(cluster, id), &reads, &writes);
        assert_int_equal(reads, 20);
        assert_int_equal(writes, 30);
        assert_in_range(cluster_wall_ms(cluster) - history->end_ms, SECOND_MS, 2 * SECOND_MS);
    }
    cluster_destroy(cluster);
}

/* A member that is gone is not counted with what it did before. */
TEST(test_a_member_that_says_nothing_is_not_counted)
{
    struct cluster *cluster = cluster_create_led(3, 5);
    struct cluster_node *leader = cluster_find_leader(cluster);
    cluster_run(cluster, 4 * SECOND_MS);
    cluster_crash(cluster_follower(cluster, 0));
    cluster_run(cluster, 6 * SECOND_MS);
    const struct node_view_history *history = view_of(leader)->history;
    assert_int_equal(history->seconds[history->count - 1].members, 2);
    assert_int_equal(history->seconds[history->count - 4].members, 2);
    assert_int_equal(history->seconds[history->count - 7].members, 3);
    cluster_destroy(cluster);
}

/* The others go on writing, so 0 would be wrong. */
TEST(test_a_node_that_is_cut_off_does_not_know_those_seconds)
{
    struct cluster *cluster = cluster_create_led(3, 5);
    struct cluster_node *node = cluster_follower(cluster, 0), *leader = cluster_find_leader(cluster);
    cluster_run(cluster, 4 * SECOND_MS);
    for (uint64_t id = 1; id <= 3; id++) {
        if (id != node->id) {
            cluster_link(cluster, id, node->id)->held = true;
        }
    }
    for (int i = 0; i < 10; i++) {
        write_at(leader, 3, 0);
        cluster_run(cluster, SECOND_MS);
    }
    const struct node_view_history *history = view_of(node)->history;
    for (uint32_t i = 1; i <= 8; i++) {
        assert_false(history->seconds[history->count - i].known);
    }
    assert_true(history->seconds[history->count - 12].known);
    cluster_destroy(cluster);
}

/* The leader hears both followers, so the other one runs and may get all writes. */
TEST(test_seconds_are_unknown_while_only_others_hear_a_member)
{
    struct cluster *cluster = cluster_create_led(3, 5);
    struct cluster_node *node = cluster_follower(cluster, 0), *other = cluster_follower(cluster, 1);
    cluster_run(cluster, 4 * SECOND_MS);
    cluster_link(cluster, other->id, node->id)->held = true;
    cluster_run(cluster, 14 * SECOND_MS);
    const struct node_view_history *history = view_of(node)->history;
    for (uint32_t i = 1; i <= 8; i++) {
        assert_false(history->seconds[history->count - i].known);
    }
    cluster_pause(other);
    cluster_run(cluster, 6 * SECOND_MS);
    assert_true(history->seconds[history->count - 1].known);
    cluster_destroy(cluster);
}

TEST(test_seconds_are_unknown_until_a_silent_member_that_had_clients_has_failed)
{
    struct cluster *cluster = cluster_create_led(3, 5);
    struct cluster_node *node = cluster_follower(cluster, 0), *leader = cluster_find_leader(cluster);
    struct cluster_client *client = cluster_connect(node, 0);
    cluster_send(client, "READONLY");
    cluster_expect(client, "+OK\r\n");
    for (int i = 0; i < 10; i++) {
        cluster_send(client, "DBSIZE");
        cluster_expect(client, ":0\r\n");
        cluster_run(cluster, 300);
    }
    cluster_pause(node);
    cluster_run(cluster, 10 * SECOND_MS);
    const struct node_view_history *history = view_of(leader)->history;
    assert_false(history->seconds[history->count - 8].known);
    assert_true(history->seconds[history->count - 1].known);
    cluster_destroy(cluster);
}

/* It says late what it did in one second, and a moment after that what it did in the next. */
TEST(test_a_few_answers_in_a_short_time_are_no_high_rate)
{
    struct cluster *cluster = cluster_create_led(1, 7);
    struct cluster_node *node = cluster_find_leader(cluster);
    cluster_run(cluster, 5 * SECOND_MS - cluster->now_ms % SECOND_MS); /* nodes start at a whole second */
    cluster_pause(node);
    cluster_run(cluster, 2 * SECOND_MS - 10);
    cluster_resume(node);
    write_at(node, 1, 9);
    cluster_run(cluster, 4 * SECOND_MS);
    const struct node_view_history *history = view_of(node)->history;
    for (uint32_t i = 0; i < history->count; i++) {
        assert_in_range(history->seconds[i].reads, 0, 18);
    }
    cluster_destroy(cluster);
}

TEST(test_a_node_that_stood_still_does_not_know_those_seconds)
{
    struct cluster *cluster = cluster_create_led(3, 6);
    struct cluster_node *node = cluster_follower(cluster, 0);
    cluster_run(cluster, 5 * SECOND_MS);
    cluster_pause(node);
    cluster_run(cluster, 20 * SECOND_MS);
    cluster_resume(node);
    cluster_run(cluster, 5 * SECOND_MS);
    const struct node_view_history *history = view_of(node)->history;
    uint32_t unknown = 0;
    for (uint32_t i = 0; i < history->count; i++) {
        unknown += history->seconds[i].known ? 0 : 1;
        assert_int_equal(history->seconds[i].members, history->seconds[i].known ? 3 : 0);
    }
    assert_in_range(unknown, 20, 22); /* at both ends, it has missed what the others said */
    assert_int_equal(history->seconds[history->count - 1].members, 3);
    cluster_destroy(cluster);
}

static bool knows_backup(struct cluster *cluster, void *node)
{
    (void)cluster;
    return view_of(node)->last_backup_ms > 0;
}

/* Also of a node that was restarted since. */
TEST(test_all_members_know_when_the_last_backup_was_begun)
{
    struct cluster *cluster = cluster_create_led(3, 8);
    struct cluster_node *node = cluster_follower(cluster, 0), *other = cluster_follower(cluster, 1);
    (void)cluster_ask(cluster_find_leader(cluster), "SET k v");
    cluster_run(cluster, 2 * SECOND_MS);
    cluster_send(cluster_connect(node, 0), "RAFT BACKUP");
    cluster_run(cluster, SECOND_MS);
    const uint64_t begun_ms = node->backups[0].wall_clock_ms;
    cluster_run(cluster, 2 * SECOND_MS);
    assert_false(knows_backup(cluster, node)); /* it is not whole */
    cluster_end_backup(node, true);
    assert_int_equal(view_of(node)->backups_total, 1);
    assert_true(view_of(node)->last_backup_ms == begun_ms);
    cluster_run_until(cluster, knows_backup, other, 2 * SECOND_MS);
    assert_true(view_of(other)->last_backup_ms == begun_ms);
    assert_int_equal(view_of(other)->backups_total, 0);
    cluster_crash(node);
    assert_true(cluster_start_node(node));
    cluster_run_until(cluster, knows_backup, node, 5 * SECOND_MS);
    assert_true(view_of(node)->last_backup_ms == begun_ms);
    cluster_send(cluster_connect(node, 0), "RAFT BACKUP");
    cluster_run(cluster, SECOND_MS);
    cluster_end_backup(node, false);
    assert_int_equal(view_of(node)->backups_failed_total, 1);
    assert_true(view_of(node)->last_backup_ms == begun_ms);
    cluster_destroy(cluster);
}

TEST(test_all_members_know_the_newest_moment_in_object_storage)
{
    struct cluster *cluster = cluster_create_led(3, 8);
    struct cluster_node *node = cluster_follower(cluster, 0), *other = cluster_follower(cluster, 1);
    (void)cluster_ask(node, "RAFT OFFSITE BACKUP 0");
    assert_int_equal(view_of(node)->offsite.newest_ms, ARCHIVE_LOST_MS);
    assert_non_null(strstr(cluster_ask(node, "RAFT STATUS"), "offsite_backup_ms:0"));
    (void)cluster_ask(node, "RAFT OFFSITE BACKUP 5000");
    (void)cluster_ask(node, "RAFT OFFSITE BACKUP 4000");
    (void)cluster_ask(node, "RAFT OFFSITE BACKUP 9000000000000000");
    (void)cluster_ask(node, "RAFT OFFSITE ARCHIVE 0"); /* without a RAFT LOG before it */
    cluster_run(cluster, 3 * SECOND_MS);
    assert_int_equal(view_of(other)->offsite.newest_ms, 5000);
    cluster_destroy(cluster);
}

TEST(test_all_members_know_who_is_damaged)
{
    struct cluster *cluster = cluster_create_led(3, 8);
    struct cluster_node *node = cluster_follower(cluster, 0), *other = cluster_follower(cluster, 1);
    cluster_run(cluster, 3 * SECOND_MS);
    scrub_note_damage(node->replica, &node->replica->scrub->map, SCRUB_RECORDS, "a bit has flipped");
    cluster_run(cluster, 3 * SECOND_MS);
    const struct node_view *view = view_of(other);
    for (uint32_t i = 0; i < view->members_count; i++) {
        assert_true(view->members[i].vitals.known);
        assert_int_equal(view->members[i].vitals.is_damaged, view->members[i].node_id == node->id);
    }
    cluster_destroy(cluster);
}

TEST(test_the_history_has_five_minutes)
{
    struct cluster *cluster = cluster_create_led(1, 7);
    struct cluster_node *node = cluster_find_leader(cluster);
    write_at(node, 4, 0);
    cluster_run(cluster, 299 * SECOND_MS);
    uint64_t reads, writes;
    sum_up(node, &reads, &writes);
    assert_int_equal(writes, 4);
    cluster_run(cluster, 10 * SECOND_MS);
    sum_up(node, &reads, &writes);
    assert_int_equal(writes, 0);
    assert_int_equal(view_of(node)->history->count, 300);
    cluster_pause(node);
    cluster_run(cluster, 400 * SECOND_MS);
    cluster_resume(node);
    cluster_run(cluster, 5 * SECOND_MS);
    const struct node_view_history *history = view_of(node)->history;
    assert_int_equal(history->count, 300);
    assert_true(history->seconds[299].known);
    assert_false(history->seconds[290].known);
    assert_in_range(cluster_wall_ms(cluster) - history->end_ms, SECOND_MS, 2 * SECOND_MS);
    cluster_destroy(cluster);
}
