/* test_session_old_rights.c: whoever was given a right has it at each node as soon as that was answered, also
 * where the change has not arrived. */
#include "replica_cluster.h"
#include "unit_test.h"

#include <stdio.h>
#include <string.h>

#define OK            "+OK\r\n"
#define NIL           "$-1\r\n"
#define QUEUED        "+QUEUED\r\n"
#define NO_LOGIN      "-NOAUTH Authentication required.\r\n"
#define NO_COMMAND(c) "-NOPERM this user has no permissions to run the '" c "' command\r\n"

/* A follower that hears of new entries only when a test lets it, and bob there. */
struct behind {
    struct cluster *cluster;
    struct cluster_link *link;
    struct cluster_node *follower;
    struct cluster_client *bob;
};

static struct behind begin(uint64_t seed, const char *rules)
{
    struct cluster *cluster = cluster_create_led(3, seed);
    struct cluster_node *follower = cluster_follower(cluster, 0);
    char line[200];
    (void)snprintf(line, sizeof line, "ACL SETUSER bob on >pw %s", rules);
    cluster_tell_leader(cluster, line, OK);
    struct behind behind = {
        .cluster = cluster,
        .link = cluster_link(cluster, cluster_find_leader(cluster)->id, follower->id),
        .follower = follower,
        .bob = cluster_connect(follower, CLUSTER_PLAIN_LISTENER),
    };
    cluster_send(behind.bob, "AUTH bob pw");
    cluster_expect(behind.bob, OK);
    cluster_run(cluster, 50);
    return behind;
}

/* Answered by a majority without the follower. */
static void change(struct behind *behind, const char *line)
{
    behind->link->held = true;
    cluster_tell_leader(behind->cluster, line, OK);
}

static void expect_later(struct behind *behind, const char *text)
{
    cluster_expect_nothing(behind->bob, 20);
    behind->link->held = false;
    cluster_expect(behind->bob, text);
}

TEST(test_a_new_right_counts_for_every_kind_of_command)
{
    static const struct {
        const char *right, *line, *answer;
    } cases[] = {
        {"+get", "GET a", NIL},
        {"+set", "SET a 1", OK},
        {"+eval", "EVAL \"return 1\" 0", ":1\r\n"},
        {"+echo", "ECHO x", "$1\r\nx\r\n"},
        {"+set", "SET a 1 BAD", "-ERR syntax error\r\n"},
        {"+acl|setuser", "ACL SETUSER carl on", OK},
    };
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct behind behind = begin(1 + i, "~*");
        char line[100];
        (void)snprintf(line, sizeof line, "ACL SETUSER bob %s", cases[i].right);
        change(&behind, line);
        cluster_send(behind.bob, cases[i].line);
        expect_later(&behind, cases[i].answer);
        cluster_destroy(behind.cluster);
    }
}

/* All of it was sent at once: what comes behind the new right waits too. */
TEST(test_a_new_right_counts_within_a_transaction)
{
    struct behind behind = begin(20, "~* +multi +exec +set");
    change(&behind, "ACL SETUSER bob +get");
    cluster_send_lines(behind.bob, (const char *const[]){"MULTI", "SET a 1", NULL});
    cluster_expect(behind.bob, OK QUEUED);
    cluster_send_lines(behind.bob,
                       (const char *const[]){"GET a", "DEL a", "EXEC", "MULTI", "GET a", "EXEC", NULL});
    expect_later(
        &behind,
        QUEUED NO_COMMAND("del") "-EXECABORT Transaction discarded because of previous errors.\r\n" OK QUEUED
                                 "*1\r\n" NIL);
    cluster_destroy(behind.cluster);
}

/* The right to a command that was queued is gone, and given again. The node knows only the first. */
TEST(test_exec_is_judged_by_the_newest_users)
{
    struct behind behind = begin(21, "~* +multi +exec +get");
    cluster_send_lines(behind.bob, (const char *const[]){"MULTI", "GET a", NULL});
    cluster_expect(behind.bob, OK QUEUED);
    cluster_tell_leader(behind.cluster, "ACL SETUSER bob -get", OK);
    cluster_run(behind.cluster, 50);
    change(&behind, "ACL SETUSER bob +get");
    cluster_send(behind.bob, "EXEC");
    expect_later(&behind, "*1\r\n" NIL);
    cluster_destroy(behind.cluster);
}

TEST(test_a_door_that_was_opened_is_open_at_each_node)
{
    struct behind behind = begin(22, "~* +@all");
    cluster_tell_leader(behind.cluster, "ACL SETUSER default off", OK);
    cluster_run(behind.cluster, 50);
    assert_string_equal(cluster_ask(behind.follower, "GET a"), NO_LOGIN);
    behind.link->held = true;
    struct cluster_client *owner =
        cluster_connect(cluster_follower(behind.cluster, 1), CLUSTER_ADMIN_LISTENER);
    cluster_send(owner, "ACL SETUSER default on nopass");
    cluster_expect(owner, OK);
    behind.bob = cluster_connect(behind.follower, CLUSTER_PLAIN_LISTENER);
    cluster_send(behind.bob, "GET a");
    expect_later(&behind, NIL);
    cluster_destroy(behind.cluster);
}

/* It may have been granted, and nobody can tell. Its transaction is not carried out without it. */
TEST(test_nothing_is_called_forbidden_when_nobody_can_tell)
{
    struct behind behind = begin(23, "~* +multi +exec +set");
    behind.bob = cluster_connect(behind.follower, 0);
    cluster_send(behind.bob, "AUTH bob pw");
    cluster_expect(behind.bob, OK);
    cluster_isolate(behind.cluster, behind.follower->id);
    cluster_send_lines(behind.bob, (const char *const[]){"MULTI", "SET a 1", "GET a", "EXEC", NULL});
    cluster_expect(behind.bob, OK QUEUED "-CLUSTERDOWN The cluster is down\r\n"
                                         "-EXECABORT Transaction discarded because of previous errors.\r\n");
    cluster_destroy(behind.cluster);
}

/* Answers that were turned off stay so, for the request that waits and for the next. */
TEST(test_a_request_that_waits_stays_silent)
{
    struct behind behind = begin(24, "~* +client +get +ping");
    change(&behind, "ACL SETUSER bob +set");
    cluster_send_lines(behind.bob,
                       (const char *const[]){"CLIENT REPLY SKIP", "SET a 1", "GET a", "DEL a", NULL});
    expect_later(&behind, "$1\r\n1\r\n" NO_COMMAND("del"));
    cluster_destroy(behind.cluster);
}

TEST(test_what_was_taken_away_is_refused_at_once)
{
    struct behind behind = begin(25, "~* +get +set");
    change(&behind, "ACL SETUSER bob -get -set");
    cluster_send(behind.bob, "GET a");
    cluster_send(behind.bob, "SET a 1");
    expect_later(&behind, NO_COMMAND("get") NO_COMMAND("set"));
    cluster_tell_leader(behind.cluster, "EXISTS a", ":0\r\n");
    cluster_destroy(behind.cluster);
}

/* Those who may do little ask the leader no more often the more they are, and the more they send. */
TEST(test_refusals_share_their_questions)
{
    enum { CLIENTS = 100 };
    struct behind behind = begin(26, "~*");
    struct cluster_client *clients[CLIENTS];
    for (int i = 0; i < CLIENTS; i++) {
        clients[i] = cluster_connect(behind.follower, CLUSTER_PLAIN_LISTENER);
        cluster_send(clients[i], "AUTH bob pw");
        cluster_expect(clients[i], OK);
    }
    struct cluster_link *link =
        cluster_link(behind.cluster, behind.follower->id, cluster_find_leader(behind.cluster)->id);
    link->held = true;
    for (int i = 0; i < CLIENTS; i++) {
        cluster_send_lines(clients[i], (const char *const[]){"GET a", "GET a", "GET a", NULL});
    }
    cluster_run(behind.cluster, 10);
    assert_int_equal(cluster_count_messages(link, RAFT_MESSAGE_READ_INDEX), 1);
    link->held = false;
    for (int i = 0; i < CLIENTS; i++) {
        cluster_expect(clients[i], NO_COMMAND("get") NO_COMMAND("get") NO_COMMAND("get"));
    }
    cluster_destroy(behind.cluster);
}

/* The first answer is too old for the second client, whose own question is on its way by then. */
TEST(test_refusals_that_overlap_are_both_answered)
{
    struct behind behind = begin(27, "~*");
    struct cluster_client *second = cluster_connect(behind.follower, CLUSTER_PLAIN_LISTENER);
    cluster_send(second, "AUTH bob pw");
    cluster_expect(second, OK);
    behind.cluster->delay_ms_min = behind.cluster->delay_ms_max = 5;
    cluster_send(behind.bob, "GET a");
    cluster_run(behind.cluster, 3);
    cluster_send(second, "GET a");
    cluster_run(behind.cluster, 30);
    assert_string_equal(cluster_received(behind.bob), NO_COMMAND("get"));
    assert_string_equal(cluster_received(second), NO_COMMAND("get"));
    cluster_destroy(behind.cluster);
}

/* The script's own question is answered while the request behind it waits for another. */
TEST(test_a_refusal_behind_a_script_is_answered)
{
    struct behind behind = begin(28, "~* +eval");
    struct cluster_client *bob = cluster_connect(cluster_find_leader(behind.cluster), CLUSTER_PLAIN_LISTENER);
    cluster_send(bob, "AUTH bob pw");
    cluster_expect(bob, OK);
    behind.cluster->delay_ms_min = 0;
    for (uint32_t i = 0; i < 20; i++) {
        behind.cluster->delay_ms_max = i % 4;
        cluster_send_lines(bob, (const char *const[]){"GET a", "EVAL \"return 1\" 0", "GET a", NULL});
        cluster_run(behind.cluster, 200);
        assert_string_equal(cluster_received(bob), NO_COMMAND("get") ":1\r\n" NO_COMMAND("get"));
        cluster_forget_received(bob);
    }
    cluster_destroy(behind.cluster);
}
