/* test_session_monitors.c: who monitors sees what runs on this node, and nothing that is secret. */
#include "replica_cluster.h"
#include "unit_test.h"

#include <stdbool.h>
#include <stdio.h>
#include <string.h>

/* What has come since the last look: without times, and "me" for the address of a client. */
static const char *seen(struct cluster *cluster, struct cluster_client *monitor)
{
    static char text[4096];
    size_t size = 0;
    cluster_run(cluster, 200);
    const char *line = cluster_received(monitor);
    while (*line != '\0') {
        const char *from = strstr(line, " [0 "), *end = strstr(line, "\r\n");
        if (line[0] != '+' || from == NULL || end == NULL || end < from) {
            fail_msg("this is no line of MONITOR: %s", line);
            return text;
        }
        from += 4;
        const bool is_client = strncmp(from, "10.0.0.1:", 9) == 0;
        from = is_client ? strchr(from, ']') : from;
        size += (size_t)snprintf(text + size, sizeof text - size, "%s%.*s\n", is_client ? "me" : "",
                                 (int)(end - from), from);
        line = end + 2;
    }
    text[size] = '\0';
    cluster_forget_received(monitor);
    return text;
}

static struct cluster_client *monitor(struct cluster_node *node)
{
    struct cluster_client *client = cluster_connect(node, 0);
    cluster_send(client, "MONITOR");
    cluster_expect(client, "+OK\r\n");
    return client;
}

TEST(commands_are_shown_as_they_are_carried_out)
{
    struct cluster *cluster = cluster_create_led(1, 1);
    struct cluster_node *node = cluster_find_leader(cluster);
    struct cluster_client *client = cluster_connect(node, 0), *watcher = monitor(node);
    cluster_send_lines(client, (const char *const[]){"SET k \"a b\\\"\\x00\\n\"", "GET k", "INCR k", "GET",
                                                     "CLIENT ID", "CLIENT LIST", "CONFIG GET port", NULL});
    assert_string_equal(seen(cluster, watcher), "me] \"SET\" \"k\" \"a b\\\"\\x00\\n\"\n"
                                                "me] \"GET\" \"k\"\n"
                                                "me] \"INCR\" \"k\"\n"
                                                "me] \"CLIENT\" \"ID\"\n");
    cluster_send(client, "QUIT");
    assert_string_equal(seen(cluster, watcher), "me] \"QUIT\"\n");
    cluster_destroy(cluster);
}

TEST(a_transaction_is_shown_whole)
{
    struct cluster *cluster = cluster_create_led(1, 2);
    struct cluster_node *node = cluster_find_leader(cluster);
    struct cluster_client *client = cluster_connect(node, 0), *watcher = monitor(node);
    cluster_send_lines(client, (const char *const[]){"MULTI", "SET k v", NULL});
    assert_string_equal(seen(cluster, watcher), "");
    cluster_send_lines(client, (const char *const[]){"GET k", "EXEC", NULL});
#define WHO "me] "
    assert_string_equal(seen(cluster, watcher),
                        WHO "\"MULTI\"\n" WHO "\"SET\" \"k\" \"v\"\n" WHO "\"GET\" \"k\"\n" WHO "\"EXEC\"\n");
    cluster_send_lines(client, (const char *const[]){"MULTI", "NOSUCH", "EXEC", "MULTI", "DISCARD", NULL});
    assert_string_equal(seen(cluster, watcher),
                        WHO "\"MULTI\"\n" WHO "\"EXEC\"\n" WHO "\"MULTI\"\n" WHO "\"DISCARD\"\n");
    const char *const stopped_by_watch[] = {"GET k", "DEL k"};
    for (size_t i = 0; i < 2; i++) {
        cluster_send_lines(client, (const char *const[]){"WATCH k", "SET k v", NULL});
        (void)seen(cluster, watcher);
        cluster_send_lines(client, (const char *const[]){"MULTI", stopped_by_watch[i], "EXEC", NULL});
        assert_string_equal(seen(cluster, watcher), WHO "\"MULTI\"\n" WHO "\"EXEC\"\n");
    }
    cluster_destroy(cluster);
}

TEST(a_script_is_shown_before_what_it_calls)
{
    struct cluster *cluster = cluster_create_led(1, 3);
    struct cluster_node *node = cluster_find_leader(cluster);
    struct cluster_client *client = cluster_connect(node, 0), *watcher = monitor(node);
    cluster_send(client, "EVAL \"redis.call('set',KEYS[1],'v')\" 1 k");
    assert_string_equal(seen(cluster, watcher), WHO "\"EVAL\" \"redis.call('set',KEYS[1],'v')\" \"1\" \"k\"\n"
                                                    "lua] \"set\" \"k\" \"v\"\n");
    cluster_send_lines(client, (const char *const[]){"MULTI", "GET k",
                                                     "EVAL \"redis.call('del',KEYS[1])\" 1 k", "EXEC", NULL});
    assert_string_equal(seen(cluster, watcher), WHO "\"MULTI\"\n" WHO "\"GET\" \"k\"\n" WHO
                                                    "\"EVAL\" \"redis.call('del',KEYS[1])\" \"1\" \"k\"\n"
                                                    "lua] \"del\" \"k\"\n" WHO "\"EXEC\"\n");
    cluster_destroy(cluster);
}

/* The commands of a follower's plain client travel to the leader. */
TEST(each_node_shows_its_own_clients_and_the_leader_all_scripts)
{
    struct cluster *cluster = cluster_create_led(3, 8);
    struct cluster_node *follower = cluster_follower(cluster, 0);
    struct cluster_client *client = cluster_connect(follower, CLUSTER_PLAIN_LISTENER);
    struct cluster_client *there = monitor(follower), *at_leader = monitor(cluster_find_leader(cluster));
    cluster_tell_leader(cluster, "ACL SETUSER u", "+OK"); /* from then on, nodes tell each other who asks */
    cluster_run(cluster, 1000);
    cluster_send_lines(client, (const char *const[]){"SET k v", "GET k", NULL});
    assert_string_equal(seen(cluster, there), WHO "\"SET\" \"k\" \"v\"\n" WHO "\"GET\" \"k\"\n");
    assert_string_equal(seen(cluster, at_leader), "");
    cluster_send(client, "EVAL \"redis.call('del',KEYS[1])\" 1 k");
#define SCRIPT WHO "\"EVAL\" \"redis.call('del',KEYS[1])\" \"1\" \"k\"\n"
#define CALL   "lua] \"del\" \"k\"\n"
    assert_string_equal(seen(cluster, there), SCRIPT CALL);
    assert_string_equal(seen(cluster, at_leader), SCRIPT CALL);
    cluster_send_lines(client, (const char *const[]){"MULTI", "GET k",
                                                     "EVAL \"redis.call('del',KEYS[1])\" 1 k", "EXEC", NULL});
    assert_string_equal(seen(cluster, there),
                        WHO "\"MULTI\"\n" WHO "\"GET\" \"k\"\n" SCRIPT CALL WHO "\"EXEC\"\n");
    assert_string_equal(seen(cluster, at_leader),
                        WHO "\"MULTI\"\n" WHO "\"GET\" \"k\"\n" SCRIPT CALL WHO "\"EXEC\"\n");
    cluster_destroy(cluster);
}

TEST(a_follower_shows_reads_of_scripts_and_no_command_that_did_not_run)
{
    struct cluster *cluster = cluster_create_led(3, 8);
    struct cluster_node *follower = cluster_follower(cluster, 0);
    struct cluster_client *client = cluster_connect(follower, CLUSTER_PLAIN_LISTENER);
    struct cluster_client *there = monitor(follower);
    cluster_send(client, "EVAL \"redis.call('Get','a') redis.call('del','a') redis.call('del','b')\" 0");
    assert_string_equal(strchr(seen(cluster, there), '\n'),
                        "\nlua] \"Get\" \"a\"\nlua] \"del\" \"a\"\nlua] \"del\" \"b\"\n");
    cluster_send_lines(client, (const char *const[]){"WATCH k", "SET k v", NULL});
    (void)seen(cluster, there);
    cluster_send_lines(client, (const char *const[]){"MULTI", "DEL k", "EXEC", NULL});
    assert_string_equal(seen(cluster, there), WHO "\"MULTI\"\n" WHO "\"EXEC\"\n");
    cluster_destroy(cluster);
}

/* The leader runs it once more when it has confirmed its role. */
TEST(a_transaction_with_a_script_that_watch_stops_is_shown_once)
{
    struct cluster *cluster = cluster_create_led(3, 8);
    struct cluster_node *leader = cluster_find_leader(cluster);
    struct cluster_client *client = cluster_connect(leader, CLUSTER_PLAIN_LISTENER),
                          *watcher = monitor(leader);
    for (int i = 0; i < 2; i++) {
        cluster_send_lines(client, (const char *const[]){"EVAL \"redis.call('set','k','v')\" 0", "WATCH k",
                                                         "SET k v", NULL});
        cluster_run(cluster, 1000);
        (void)seen(cluster, watcher);
        cluster_send_lines(
            client, (const char *const[]){"MULTI", i == 0 ? "DEL k" : "EVAL \"return 1\" 0", "EXEC", NULL});
        assert_string_equal(seen(cluster, watcher), WHO "\"MULTI\"\n" WHO "\"EXEC\"\n");
    }
    cluster_destroy(cluster);
}

TEST(the_calls_that_travel_to_a_follower_are_limited)
{
    struct cluster *cluster = cluster_create_led(3, 8);
    struct cluster_node *follower = cluster_follower(cluster, 0);
    struct cluster_client *client = cluster_connect(follower, CLUSTER_PLAIN_LISTENER);
    struct cluster_client *there = monitor(follower);
    cluster_send(client, "EVAL \"for i = 1, 3000 do redis.call('echo', ('x'):rep(1000)) end return 7\" 0");
    cluster_expect(client, ":7\r\n");
    cluster_run(cluster, 200);
    assert_in_range(strlen(cluster_received(there)), 1000 * 1000, 1100 * 1000);
    assert_string_equal(strstr(cluster_received(there), "\"(more calls)\""), "\"(more calls)\"\r\n");
    cluster_destroy(cluster);
}

TEST(passwords_are_left_out)
{
    struct cluster *cluster = cluster_create_led(1, 4);
    struct cluster_node *node = cluster_find_leader(cluster);
    struct cluster_client *client = cluster_connect(node, 0), *watcher = monitor(node);
    cluster_send_lines(client,
                       (const char *const[]){"ACL SETUSER u on >secret +@all", "AUTH u secret", "AUTH secret",
                                             "HELLO 2 AUTH u secret SETNAME me", NULL});
    assert_string_equal(seen(cluster, watcher),
                        WHO "\"AUTH\" \"(redacted)\" \"(redacted)\"\n" WHO "\"AUTH\" \"(redacted)\"\n" WHO
                            "\"HELLO\" \"2\" \"AUTH\" \"(redacted)\" \"(redacted)\" \"SETNAME\" \"me\"\n");
    cluster_send(client, "HELLO AUTH u secret");
    assert_string_equal(seen(cluster, watcher), WHO "\"HELLO\" \"AUTH\" \"(redacted)\" \"(redacted)\"\n");
    cluster_destroy(cluster);
}

/* The script runs before the leader knows that it still leads. It writes nothing, and so runs again. */
TEST(a_write_is_shown_that_only_the_second_run_of_a_script_makes)
{
    struct cluster *cluster = cluster_create_led(3, 8);
    struct cluster_node *node = cluster_find_leader(cluster);
    struct cluster_client *client = cluster_connect(node, 0);
    static const char IF_ABSENT[] =
        "EVAL \"if ARGV[1] == '0' or redis.call('exists', 'k') == 0 then redis.call('incr', 'n') end\" 0 ";
    char line[200];
    (void)snprintf(line, sizeof line, "%s0", IF_ABSENT);
    cluster_send(client, line); /* after a script that has written, the next one does not wait */
    cluster_expect(client, "$-1\r\n");
    cluster_tell_leader(cluster, "SET k 1", "+OK");
    struct cluster_client *watcher = monitor(node), *other = cluster_connect(node, 0);
    (void)snprintf(line, sizeof line, "%s1", IF_ABSENT);
    cluster_send(client, line);
    cluster_run(cluster, 1);
    cluster_send(other, "DEL k");
    const char *lines = seen(cluster, watcher);
    assert_string_equal(cluster_ask(node, "GET n"), "$1\r\n2\r\n");
    assert_non_null(strstr(lines, "lua] \"incr\" \"n\"\n"));
    assert_non_null(strstr(cluster_ask(node, "INFO commandstats"), "cmdstat_incr:calls=2,"));
    cluster_destroy(cluster);
}

TEST(who_may_not_monitor_any_more_sees_nothing)
{
    struct cluster *cluster = cluster_create_led(1, 5);
    struct cluster_node *node = cluster_find_leader(cluster);
    struct cluster_client *client = cluster_connect(node, 0), *watcher = cluster_connect(node, 0);
    cluster_send(client, "ACL SETUSER u on >secret +monitor");
    cluster_expect(client, "+OK\r\n");
    cluster_send(watcher, "AUTH u secret");
    cluster_expect(watcher, "+OK\r\n");
    cluster_send(watcher, "MONITOR");
    cluster_expect(watcher, "+OK\r\n");
    cluster_send(client, "GET a");
    assert_string_equal(seen(cluster, watcher), WHO "\"GET\" \"a\"\n");
    cluster_send(client, "ACL SETUSER u -monitor");
    cluster_send(client, "GET b");
    assert_string_equal(seen(cluster, watcher), "");
    cluster_destroy(cluster);
}

TEST(reset_ends_it)
{
    struct cluster *cluster = cluster_create_led(1, 6);
    struct cluster_node *node = cluster_find_leader(cluster);
    struct cluster_client *client = cluster_connect(node, 0), *watcher = monitor(node),
                          *other = monitor(node);
    assert_non_null(strstr(cluster_ask(node, "CLIENT LIST"), " flags=O "));
    cluster_send(watcher, "RESET");
    cluster_expect(watcher, "+RESET\r\n");
    cluster_send(client, "GET a");
    assert_string_equal(seen(cluster, watcher), "");
    assert_non_null(strstr(seen(cluster, other), "\"GET\" \"a\"\n"));
    cluster_destroy(cluster);
}

/* The lines of one that takes nothing are limited, and nobody else waits for it. */
TEST(a_monitor_that_does_not_read_is_cut_off)
{
    struct cluster *cluster = cluster_create_led(1, 7);
    struct cluster_node *node = cluster_find_leader(cluster);
    struct cluster_client *client = cluster_connect(node, 0), *watcher = monitor(node);
    watcher->takes_output = false;
    char line[200 * 1000] = "ECHO ";
    memset(line + 5, 'x', sizeof line - 6);
    for (int i = 0; i < 200 && !watcher->ended_by_node; i++) {
        cluster_send(client, line);
        cluster_run(cluster, 20);
        cluster_forget_received(client);
    }
    assert_true(watcher->ended_by_node);
    assert_string_equal(cluster_ask(node, "PING"), "+PONG\r\n");
    cluster_destroy(cluster);
}
