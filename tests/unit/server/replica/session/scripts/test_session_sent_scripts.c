/* test_session_sent_scripts.c: what EVAL has sent is known to later leaders. */
#include "command.h"
#include "command_codec.h"
#include "replica_cluster.h"
#include "script_limits.h"
#include "script_row.h"
#include "sha1.h"
#include "unit_test.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static const char KNOWN[] = "*1\r\n:1\r\n", UNKNOWN[] = "*1\r\n:0\r\n";

/* The old leader starts again, so that nobody has a compiled script. */
static void fail_over(struct cluster *cluster)
{
    struct cluster_node *old = cluster_find_leader(cluster);
    cluster_crash(old);
    (void)cluster_await_leader(cluster);
    assert_true(cluster_start_node(old));
    cluster_run(cluster, 500);
}

static const char *ask_exists(struct cluster *cluster, const char *text)
{
    char sha1[SHA1_HEX_BYTES], line[100];
    sha1_hex((const uint8_t *)text, strlen(text), sha1);
    (void)snprintf(line, sizeof line, "SCRIPT EXISTS %.*s", SHA1_HEX_BYTES, sha1);
    return cluster_ask(cluster_find_leader(cluster), line);
}

TEST(test_a_script_is_known_however_it_was_sent_and_has_ended)
{
    static const struct {
        const char *text, *lines[5], *reply;
    } WAYS[] = {
        {"return 1", {"EVAL \"return 1\" 0"}, ":1"},
        {"return 2", {"EVAL_RO \"return 2\" 0"}, ":2"},
        {"return nothing", {"EVAL \"return nothing\" 0"}, "-ERR"},
        {"return 3", {"ONCE token 60 EVAL \"return 3\" 0"}, ":3"},
        {"return 4", {"MULTI", "EVAL \"return 4\" 0", "EXEC"}, "*1\r\n:4"},
        {"while true do end", {"EVAL \"while true do end\" 0"}, "Nothing of it was carried out"},
        {"repeat until false", {"MULTI", "EVAL \"repeat until false\" 0", "EXEC"}, "Nothing of it was"},
    };
    for (int at_follower = 0; at_follower < 2; at_follower++) {
        struct cluster *cluster = cluster_create_led(3, 1);
        for (size_t i = 0; i < sizeof WAYS / sizeof *WAYS; i++) {
            struct cluster_node *leader = cluster_find_leader(cluster);
            struct cluster_client *client =
                cluster_connect(at_follower ? cluster_follower(cluster, 0) : leader, CLUSTER_PLAIN_LISTENER);
            leader->clock_step_ns = 1000 * 1000;
            replica_options(leader->replica)->script_timeout_ms = 200;
            assert_string_equal(ask_exists(cluster, WAYS[i].text), UNKNOWN);
            cluster_send_lines(client, WAYS[i].lines);
            for (int ms = 0; strstr(cluster_received(client), WAYS[i].reply) == NULL; ms++) {
                assert_in_range(ms, 0, 5000);
                cluster_run(cluster, 1);
            }
            fail_over(cluster);
            assert_string_equal(ask_exists(cluster, WAYS[i].text), KNOWN);
        }
        cluster_destroy(cluster);
    }
}

TEST(test_a_flush_forgets_what_was_sent_before_it)
{
    struct cluster *cluster = cluster_create_led(3, 1);
    struct cluster_client *client = cluster_connect(cluster_find_leader(cluster), 0);
    cluster_tell_leader(cluster, "EVAL \"return 1\" 0", ":1");
    cluster_send_lines(client, (const char *[]){"MULTI", "EVAL \"return 2\" 0", "SCRIPT FLUSH",
                                                "EVAL \"return 3\" 0", "EXEC", NULL});
    cluster_expect(client, "+OK\r\n+QUEUED\r\n+QUEUED\r\n+QUEUED\r\n*3\r\n:2\r\n+OK\r\n:3\r\n");
    for (int i = 0; i < 2; i++) {
        assert_string_equal(ask_exists(cluster, "return 1"), UNKNOWN);
        assert_string_equal(ask_exists(cluster, "return 2"), UNKNOWN);
        assert_string_equal(ask_exists(cluster, "return 3"), KNOWN);
        fail_over(cluster);
    }
    cluster_destroy(cluster);
}

TEST(test_a_read_needs_an_entry_only_while_its_text_is_new)
{
    struct cluster *cluster = cluster_create_led(3, 1);
    cluster_tell_leader(cluster, "EVAL \"return 1\" 0", ":1");
    fail_over(cluster);
    const uint64_t index = cluster_last_index(cluster_find_leader(cluster));
    cluster_tell_leader(cluster, "EVAL \"return 1\" 0", ":1");
    cluster_tell_leader(cluster, "EVAL \"return return\" 0", "-ERR Error compiling");
    assert_int_equal(cluster_last_index(cluster_find_leader(cluster)), index);
    cluster_destroy(cluster);
}

enum { FLOOD_TEXT_BYTES = 60 * 1000, FLOOD_TEXTS = 3 * SCRIPT_STORE_BYTES_MAX / 2 / FLOOD_TEXT_BYTES };

static const char *flood_text(int number)
{
    static char text[FLOOD_TEXT_BYTES + 1];
    (void)snprintf(text, sizeof text, "return 7 -- %0*d", FLOOD_TEXT_BYTES - 20, number);
    return text;
}

static void flood(struct cluster *cluster, const char *between)
{
    static char line[FLOOD_TEXT_BYTES + 100];
    for (int i = 0; i < FLOOD_TEXTS; i++) {
        (void)snprintf(line, sizeof line, "EVAL \"%s\" 0", flood_text(i));
        cluster_tell_leader(cluster, line, ":7");
        cluster_tell_leader(cluster, between, ":");
    }
}

TEST(test_a_flood_of_texts_pushes_out_only_unused_ones_of_its_kind)
{
    struct cluster *cluster = cluster_create_led(3, 1);
    cluster_tell_leader(cluster, "EVAL \"return 2\" 0", ":2");
    cluster_tell_leader(cluster, "SCRIPT LOAD \"return 2\"", "$40");
    cluster_tell_leader(cluster, "EVAL \"return 1\" 0", ":1");
    flood(cluster, "EVALSHA e0e1f9fabfc9d4800c877a703b823ac0578ff8db 0");
    fail_over(cluster);
    assert_string_equal(ask_exists(cluster, "return 1"), KNOWN);
    assert_string_equal(ask_exists(cluster, "return 2"), KNOWN);
    assert_string_equal(ask_exists(cluster, flood_text(FLOOD_TEXTS - 1)), KNOWN);
    assert_string_equal(ask_exists(cluster, flood_text(0)), UNKNOWN);
    const struct map *map = replica_map(cluster_find_leader(cluster)->replica);
    assert_in_range(map_get_row(map, MAP_ROW_SCRIPTS).size, 1, 5 * SCRIPT_STORE_SENT_BYTES_MAX / 2);
    cluster_destroy(cluster);
}

static void set_room(struct cluster *cluster, enum cluster_disk_room room)
{
    for (uint64_t id = 1; id <= 3; id++) {
        cluster_node(cluster, id)->room = room;
    }
    (void)cluster_ask(cluster_find_leader(cluster), "SET k v");
    cluster_run(cluster, 10000);
    cluster_tell_leader(cluster, "SET k v", room == CLUSTER_DISK_LOW ? "-" : "+OK");
}

TEST(test_a_few_texts_are_kept_on_full_disks)
{
    struct cluster *cluster = cluster_create_led(3, 1);
    set_room(cluster, CLUSTER_DISK_LOW);
    cluster_tell_leader(cluster, "EVAL \"return 1\" 0", ":");
    fail_over(cluster);
    assert_string_equal(ask_exists(cluster, "return 1"), KNOWN);
    cluster_destroy(cluster);
}

TEST(test_more_texts_that_met_full_disks_are_kept_when_there_is_room)
{
    struct cluster *cluster = cluster_create_led(3, 1);
    flood(cluster, "DBSIZE");
    set_room(cluster, CLUSTER_DISK_LOW);
    const uint64_t index = raft_last_index(replica_raft(cluster_find_leader(cluster)->replica));
    cluster_tell_leader(cluster, "EVAL \"return 1\" 0", ":");
    assert_int_equal(raft_last_index(replica_raft(cluster_find_leader(cluster)->replica)), index);
    set_room(cluster, CLUSTER_DISK_ROOMY);
    cluster_tell_leader(cluster, "EVAL \"return 2\" 0", ":");
    fail_over(cluster);
    assert_string_equal(ask_exists(cluster, "return 1"), KNOWN);
    cluster_destroy(cluster);
}
