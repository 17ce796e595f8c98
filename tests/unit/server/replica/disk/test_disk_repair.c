/* test_disk_repair.c: a node whose data is damaged gets it again, while its clients stay connected. */
#include "flipped_bits.h"
#include "replica_state.h"
#include "unit_test.h"

#define VALUE "QQQQQQQQQQQQQQQQQQQQ"
#define FOUND "$20\r\n" VALUE "\r\n"

static struct cluster *create(bool scrubs)
{
    struct cluster *cluster = cluster_create(3, 1);

    cluster->defaults.self_repair = true;
    cluster->defaults.scrub_rate = scrubs ? 4 << 20 : 0;
    cluster->defaults.scrub_pause_ms = cluster->defaults.checkpoint_idle_ms = 100;
    cluster_start_all(cluster);
    cluster_tell_leader(cluster, "SET k " VALUE, "+OK");
    for (uint64_t id = 1; id <= 3; id++) {
        cluster_run(cluster, 500);
        assert_string_equal(cluster_ask(cluster_node(cluster, id), "SAVE"), "+OK\r\n");
    }
    return cluster;
}

static struct cluster_client *damage(struct cluster_node *node)
{
    flip(node, "map-1", 'Q', strlen(VALUE));
    return cluster_connect(node, CLUSTER_PLAIN_LISTENER);
}

static struct cluster_node *create_node(bool leads)
{
    struct cluster *cluster = create(false);

    return leads ? cluster_await_leader(cluster) : cluster_follower(cluster, 0);
}

static void end_repaired(struct cluster_node *node)
{
    cluster_run(node->cluster, 3000);
    assert_true(cluster_has_event(node, "repaired part=data"));
    assert_int_equal(node->starts_count, 1);
    cluster_assert_equal(node->cluster);
    cluster_destroy(node->cluster);
}

TEST(reads_and_scripts_wait_for_their_answers)
{
    for (int i = 0; i < 4; i++) {
        struct cluster_node *node = create_node(i % 2 == 0);
        struct cluster_client *client = damage(node);

        cluster_send(client, i < 2 ? "GET k" : "EVAL \"return redis.call('GETSET', 'k', 'new')\" 0");
        cluster_expect(client, FOUND);
        end_repaired(node);
    }
}

TEST(a_write_takes_effect_and_the_reads_behind_it_see_that)
{
    for (int leads = 0; leads < 2; leads++) {
        struct cluster_node *node = create_node(leads);
        struct cluster_client *client = damage(node);

        cluster_send_lines(client, (const char *const[]){"RENAME k other", "GET other", "GET other", NULL});
        cluster_run(node->cluster, 3000);
        assert_string_equal(strchr(cluster_received(client), '\n') + 1, FOUND FOUND);
        end_repaired(node);
    }
}

TEST(the_scrub_begins_a_repair)
{
    struct cluster_node *node = cluster_follower(create(true), 0);

    (void)damage(node);
    end_repaired(node);
}

TEST(a_node_waits_until_a_healthy_one_is_back)
{
    struct cluster_node *node = create_node(true);
    struct cluster *cluster = node->cluster;

    cluster_crash(cluster_node(cluster, node->id % 3 + 1));
    cluster_crash(cluster_node(cluster, (node->id + 1) % 3 + 1));
    flip(node, "map-1", 'Q', strlen(VALUE));
    map_note_damage(replica_map(node->replica), "a bit has flipped");
    cluster_run(cluster, 10000);
    assert_non_null(strstr(cluster_ask(node, "RAFT STATUS"), "\nrepair:no-copy\n"));
    assert_non_null(strstr(cluster_ask(node, "GET k"), "-CLUSTERDOWN"));
    assert_non_null(strstr(cluster_ask(node, "RAFT TRUST"), "no doubt"));
    assert_true(cluster_start_node(cluster_node(cluster, node->id % 3 + 1)));
    assert_true(cluster_start_node(cluster_node(cluster, (node->id + 1) % 3 + 1)));
    end_repaired(node);
}

/* True: it goes back to serving, though no other node runs. */
static bool serves_after_start(enum map_note note, bool has_damaged_key)
{
    struct cluster_node *node = create_node(false);
    struct cluster *cluster = node->cluster;

    for (uint64_t id = 1; id <= 3; id++) {
        cluster_crash(cluster_node(cluster, id));
    }
    if (has_damaged_key) {
        flip(node, "map-1", 'Q', strlen(VALUE));
    }
    cluster->defaults.map_note = note;
    assert_true(cluster_start_node(node));
    cluster_run(cluster, 10000);
    const bool serves = !node->replica->is_aside;

    cluster_destroy(cluster);
    return serves;
}

TEST(a_file_that_gave_old_values_is_served_only_if_all_of_it_is_sound)
{
    assert_true(serves_after_start(MAP_NOTE_DAMAGED, true));
    assert_false(serves_after_start(MAP_NOTE_OUTDATED, true));
    assert_true(serves_after_start(MAP_NOTE_OUTDATED, false));
}
