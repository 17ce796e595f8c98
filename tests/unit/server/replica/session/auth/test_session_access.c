/* test_session_access.c: users are replicated, and their rights hold on every node, also for what is on its
 * way while they change. */
#include "replica_cluster.h"
#include "unit_test.h"

#include <stdio.h>
#include <string.h>

#define OK            "+OK\r\n"
#define NIL           "$-1\r\n"
#define NO_LOGIN      "-NOAUTH Authentication required.\r\n"
#define WRONGPASS     "-WRONGPASS invalid username-password pair or user is disabled.\r\n"
#define NO_COMMAND(c) "-NOPERM this user has no permissions to run the '" c "' command\r\n"
#define NO_KEY        "-NOPERM this user has no permissions to access one of the keys used as arguments\r\n"
#define SCRIPT_KEY                                                                                           \
    "-ERR The user executing the script can't access at least one of the keys mentioned in the command "     \
    "arguments\r\n"
#define EXEC_CHANGED                                                                                         \
    "-NOPERM ACLs rules changed between the moment the transaction was accumulated and the EXEC call."

struct exchange {
    const char *line, *answer;
};

/* One command after the other, until NULL. */
static void talk(struct cluster_client *client, const struct exchange *exchange)
{
    for (; exchange->line != NULL; exchange++) {
        cluster_send(client, exchange->line);
        cluster_expect(client, exchange->answer);
    }
}

static struct cluster_client *log_in(struct cluster_node *node, const char *user)
{
    struct cluster_client *client = cluster_connect(node, CLUSTER_PLAIN_LISTENER);
    char line[100];
    (void)snprintf(line, sizeof line, "AUTH %s pw", user);
    cluster_send(client, line);
    cluster_expect(client, OK);
    return client;
}

static void make_bob(struct cluster *cluster, const char *rules)
{
    char line[200];
    (void)snprintf(line, sizeof line, "ACL SETUSER bob on >pw %s", rules);
    cluster_tell_leader(cluster, line, OK);
}

/* The reply would wait for the follower that does not hear of it. */
static void remove_bob(struct cluster *cluster)
{
    struct cluster_node *leader = cluster_find_leader(cluster);
    cluster_send(cluster_connect(leader, 0), "ACL DELUSER bob");
    cluster_run(cluster, 10);
    assert_string_equal(cluster_ask(leader, "ACL GETUSER bob"), NIL);
}

static void await_end(struct cluster *cluster, const struct cluster_client *client)
{
    for (int i = 0; i < 1000 && client->client != NULL; i++) {
        cluster_run(cluster, 1);
    }
    assert_null(client->client);
}

TEST(test_rules_hold_for_every_way_of_a_command)
{
    struct cluster *cluster = cluster_create_led(3, 1);
    struct cluster_node *nodes[] = {cluster_find_leader(cluster), cluster_follower(cluster, 0)};
    make_bob(cluster, "~b* +get +set +mget +multi +exec +eval +acl|whoami +watch");
    static const struct exchange TALK[] = {
        {"ACL WHOAMI", "$3\r\nbob\r\n"},
        {"SET b 1", OK},
        {"GET b", "$1\r\n1\r\n"},
        {"DEL b", NO_COMMAND("del")},
        {"SET a 1", NO_KEY},
        {"MGET b a", NO_KEY},
        {"ACL LIST", NO_COMMAND("acl|list")},
        {"DBSIZE", NO_COMMAND("dbsize")},
        {"INFO", NO_COMMAND("info")},
        {"SET b 1 BAD", "-ERR syntax error\r\n"},
        {"SET a 1 BAD", NO_KEY},
        {"MULTI", OK},
        {"SET b 2", "+QUEUED\r\n"},
        {"SET a 2", NO_KEY},
        {"EXEC", "-EXECABORT Transaction discarded because of previous errors.\r\n"},
        {"GET b", "$1\r\n1\r\n"},
        {"ONCE token 60 SET b 2", NO_COMMAND("once")},
        {"EVAL \"return redis.call('SET', KEYS[1], 3)\" 1 b", OK},
        {"EVAL \"return redis.call('SET', KEYS[1], 3)\" 1 a", NO_KEY},
        {"EVAL \"return redis.pcall('SET', 'a', 3)\" 0", SCRIPT_KEY},
        {"EVAL \"return redis.pcall('DEL', 'b')\" 0",
         "-ERR The user executing the script can't run this command or subcommand\r\n"},
        {"EVAL \"return {redis.acl_check_cmd('SET', 'b', 3), redis.acl_check_cmd('SET', 'a', 3)}\" 0",
         "*2\r\n:1\r\n" NIL},
        {"EVAL \"return redis.acl_check_cmd('DEL', 'b')\" 0", NIL},
        {"GET b", "$1\r\n3\r\n"},
        {NULL, NULL},
    };
    for (int i = 0; i < 2; i++) {
        talk(log_in(nodes[i], "bob"), TALK);
    }
    assert_string_equal(cluster_ask(nodes[0], "GET a"), NIL);
    cluster_destroy(cluster);
}

TEST(test_users_are_changed_at_any_node)
{
    struct cluster *cluster = cluster_create_led(3, 2);
    struct cluster_node *follower = cluster_follower(cluster, 0);
    struct cluster_client *plain = cluster_connect(follower, CLUSTER_PLAIN_LISTENER);
    cluster_send(plain, "ACL SETUSER bob on >pw +get");
    cluster_expect(plain, OK);
    cluster_send(plain, "ACL SETUSER bob what");
    cluster_expect_prefix(plain, "-ERR Error in ACL SETUSER modifier 'what'");
    struct cluster_client *clustered = cluster_connect(follower, 0);
    cluster_send(clustered, "ACL SETUSER bob on");
    cluster_expect(clustered, OK);
    /* Whoever asks another node sees it. */
    assert_non_null(strstr(cluster_ask(cluster_follower(cluster, 1), "ACL LIST"), "user bob on #30c952fab"));
    assert_null(strstr(cluster_ask(cluster_find_leader(cluster), "ACL LIST"), "pw"));
    cluster_assert_equal(cluster);
    cluster_destroy(cluster);
}

TEST(test_users_outlive_restarts_and_travel_with_snapshots)
{
    struct cluster *cluster = cluster_create(4, 3);
    cluster->initial_count = 3;
    cluster->defaults.log_tail_bytes = 20 * 1000;
    cluster->defaults.checkpoint_idle_ms = 200;
    cluster->defaults.checkpoint_log_bytes = 10 * 1000;
    for (uint64_t id = 1; id <= 3; id++) {
        assert_true(cluster_start_node(cluster_node(cluster, id)));
    }
    (void)cluster_await_leader(cluster);
    make_bob(cluster, "+@all ~b");
    for (int i = 0; i < 100 && cluster_status(cluster_find_leader(cluster)).first_index == 1; i++) {
        cluster_write_values(cluster, "x", 20);
        cluster_run(cluster, 300);
    }
    struct cluster_node *node = cluster_follower(cluster, 0);
    cluster_crash(node);
    cluster_run(cluster, 100);
    assert_true(cluster_start_node(node));
    (void)log_in(node, "bob");
    struct cluster_node *new = cluster_node(cluster, 4);
    new->join = cluster_find_leader(cluster)->id;
    assert_true(cluster_start_node(new));
    for (int i = 0; i < 20000 && !cluster_has_event(new, "snapshot-installed"); i++) {
        cluster_run(cluster, 1);
    }
    assert_true(cluster_has_event(new, "snapshot-installed"));
    struct cluster_client *client = log_in(new, "bob");
    cluster_send(client, "GET a");
    cluster_expect(client, NO_KEY);
    cluster_destroy(cluster);
}

/* The row of changes begins anew before it is long, and nobody notices. */
TEST(test_many_changes_leave_the_newest_users_only)
{
    enum { CHANGES = 60, KEY_BYTES = 10000 };
    struct cluster *cluster = cluster_create_led(3, 3);
    make_bob(cluster, "+@all ~b");
    struct cluster_node *follower = cluster_follower(cluster, 0);
    struct cluster_client *bob = log_in(follower, "bob");
    char line[KEY_BYTES + 60];
    for (int i = 0; i < CHANGES; i++) {
        (void)snprintf(line, sizeof line, "ACL SETUSER bob resetkeys ~b ~%0*d", KEY_BYTES, i);
        cluster_tell_leader(cluster, line, OK);
    }
    cluster_assert_equal(cluster);
    cluster_send(bob, "GET b");
    cluster_expect(bob, "$-1\r\n");
    cluster_crash(follower);
    cluster_run(cluster, 100);
    assert_true(cluster_start_node(follower));
    cluster_assert_equal(cluster);
    for (uint64_t id = 1; id <= 3; id++) {
        struct cluster_node *node = cluster_node(cluster, id);
        const struct map_row row = map_get_row(replica_map(node->replica), MAP_ROW_USERS);
        assert_in_range(row.size, KEY_BYTES, CHANGES * KEY_BYTES / 2);
        (void)snprintf(line, sizeof line, " ~b ~%0*d resetchannels +@all\r\n", KEY_BYTES, CHANGES - 1);
        assert_non_null(strstr(cluster_ask(node, "ACL LIST"), line));
    }
    cluster_destroy(cluster);
}

/* Each is made for the users as the one before has left them. */
TEST(test_changes_of_one_client_share_entries)
{
    enum { USERS = 500 };
    static const char LAST_ANSWERS[] = OK OK ":2\r\n" OK ":0\r\n-ERR Error in ACL SETUSER";
    struct cluster *cluster = cluster_create_led(3, 12);
    struct cluster_node *leader = cluster_find_leader(cluster);
    struct cluster_client *client = cluster_connect(leader, 0);
    const uint64_t last = cluster_last_index(leader);
    char line[100];
    for (int i = 0; i < USERS; i++) {
        (void)snprintf(line, sizeof line, "ACL SETUSER u%d on >pw ~%d", i, i);
        cluster_send(client, line);
    }
    cluster_send_lines(client, (const char *const[]){"ACL SETUSER u1 +get", "ACL SETUSER u1 +set",
                                                     "ACL DELUSER u2 u3 u2", "ACL SETUSER u3",
                                                     "ACL DELUSER u2", "ACL SETUSER u4 nosuchrule", NULL});
    cluster_run(cluster, 2000);
    const char *received = cluster_received(client);
    assert_memory_equal(received + 5 * USERS, LAST_ANSWERS, sizeof LAST_ANSWERS - 1);
    assert_in_range(cluster_last_index(leader) - last, 1, USERS / 10);
    cluster_assert_equal(cluster);
    for (uint64_t id = 1; id <= 3; id++) {
        const char *list = cluster_ask(cluster_node(cluster, id), "ACL LIST");
        assert_memory_equal(list, "*500\r\n", 6); /* with the default user, and without u2 */
        assert_non_null(strstr(list, " ~1 resetchannels -@all +get +set\r\n"));
        assert_non_null(strstr(list, "\r\nuser u3 off resetchannels -@all\r\n"));
    }
    cluster_destroy(cluster);
}

TEST(test_who_takes_a_right_from_himself_has_lost_it_for_the_next_command)
{
    struct cluster *cluster = cluster_create_led(1, 13);
    struct cluster_node *leader = cluster_find_leader(cluster);
    make_bob(cluster, "+acl +set ~k");
    struct cluster_client *bob = log_in(leader, "bob");
    cluster_send_lines(bob, (const char *const[]){"ACL SETUSER other on", "ACL SETUSER bob -acl -set",
                                                  "ACL SETUSER another on", "SET k v", NULL});
    cluster_expect(bob, OK OK NO_COMMAND("acl|setuser") NO_COMMAND("set"));
    assert_memory_equal(cluster_ask(leader, "ACL USERS"), "*3\r\n", 4);
    cluster_destroy(cluster);
}

/* ---- on their way -------------------------------------------------------------------------------- */

/* A follower's client has sent a write that the leader gets when its user is gone. Whether or not the
 * follower has heard of that. */
TEST(test_a_write_that_travels_while_its_user_is_removed_is_not_carried_out)
{
    for (int follower_hears = 0; follower_hears <= 1; follower_hears++) {
        struct cluster *cluster = cluster_create_led(3, 4);
        struct cluster_node *leader = cluster_find_leader(cluster), *follower = cluster_follower(cluster, 0);
        make_bob(cluster, "+set ~*");
        struct cluster_client *bob = log_in(follower, "bob");
        cluster_link(cluster, follower->id, leader->id)->held = true;
        cluster_link(cluster, leader->id, follower->id)->held = !follower_hears;
        cluster_send(bob, "SET k 1");
        cluster_run(cluster, 1);
        remove_bob(cluster);
        cluster_tell_leader(cluster, "SET x 1", OK); /* tells the follower what is committed */
        cluster_run(cluster, 10);
        assert_int_equal(bob->client == NULL, follower_hears);
        cluster_link(cluster, follower->id, leader->id)->held = false;
        cluster_run(cluster, 300);
        cluster_heal(cluster);
        await_end(cluster, bob);
        assert_string_equal(cluster_received(bob), "");
        assert_string_equal(cluster_ask(leader, "GET k"), NIL);
        cluster_destroy(cluster);
    }
}

/* Rights of others have changed: the write is sent again by itself, once. */
TEST(test_writes_that_travel_while_users_change_happen_once)
{
    struct cluster *cluster = cluster_create_led(3, 5);
    struct cluster_node *leader = cluster_find_leader(cluster), *follower = cluster_follower(cluster, 0);
    struct cluster_client *client = cluster_connect(follower, CLUSTER_PLAIN_LISTENER);
    char expected[1000] = "";
    for (int i = 0; i < 50; i++) {
        char line[100], text[20];
        if (i % 5 == 0) {
            cluster_link(cluster, follower->id, leader->id)->held = i % 10 == 0;
            (void)snprintf(line, sizeof line, "ACL SETUSER u%d on", i);
            cluster_tell_leader(cluster, line, OK);
        }
        cluster_send(client, i % 3 == 0 ? "EVAL \"return redis.call('INCR', 'n')\" 0" : "INCR n");
        (void)snprintf(text, sizeof text, ":%d\r\n", i + 1);
        (void)strcat(expected, text);
        cluster_run(cluster, (uint64_t)i % 4);
    }
    cluster_link(cluster, follower->id, leader->id)->held = false;
    cluster_expect(client, expected);
    cluster_assert_equal(cluster);
    cluster_destroy(cluster);
}

/* It was gathered for the next entry when the change came, which goes first. */
TEST(test_a_write_that_waits_on_the_leader_is_judged_anew)
{
    struct cluster *cluster = cluster_create_led(3, 6);
    struct cluster_node *leader = cluster_find_leader(cluster);
    make_bob(cluster, "+set ~*");
    struct cluster_client *bob = log_in(leader, "bob"), *other = cluster_connect(leader, 0),
                          *remover = cluster_connect(leader, 0);
    cluster_hold_disk(leader, DISK_QUEUE_LOG, true);
    cluster_hold_disk(cluster_follower(cluster, 0), DISK_QUEUE_LOG, true);
    cluster_send(other, "SET x 1");
    cluster_run(cluster, 1);
    cluster_send(remover, "ACL DELUSER bob");
    cluster_run(cluster, 10);
    cluster_send(bob, "SET k 1");
    cluster_expect_nothing(bob, 10);
    cluster_hold_disk(leader, DISK_QUEUE_LOG, false);
    cluster_hold_disk(cluster_follower(cluster, 0), DISK_QUEUE_LOG, false);
    cluster_expect(remover, ":1\r\n");
    cluster_expect(other, OK);
    await_end(cluster, bob);
    assert_string_equal(cluster_received(bob), "");
    assert_string_equal(cluster_ask(leader, "GET k"), NIL);
    cluster_destroy(cluster);
}

TEST(test_exec_is_judged_by_the_users_of_then)
{
    struct cluster *cluster = cluster_create_led(1, 7);
    struct cluster_node *node = cluster_find_leader(cluster);
    make_bob(cluster, "+set +incr +multi +exec ~*");
    struct cluster_client *bob = log_in(node, "bob");
    cluster_send(bob, "MULTI");
    cluster_send(bob, "SET a 1");
    cluster_send(bob, "INCR n");
    cluster_expect(bob, OK "+QUEUED\r\n+QUEUED\r\n");
    cluster_tell_leader(cluster, "ACL SETUSER bob -incr", OK);
    cluster_send(bob, "EXEC");
    cluster_expect_prefix(bob, EXEC_CHANGED);
    assert_string_equal(cluster_ask(node, "GET a"), NIL); /* all or nothing */
    assert_non_null(strstr(cluster_ask(node, "ACL LOG"), "$5\r\nmulti\r\n"));
    cluster_destroy(cluster);
}

/* ---- logins -------------------------------------------------------------------------------------- */

TEST(test_a_node_that_is_behind_lets_new_users_in)
{
    struct cluster *cluster = cluster_create_led(3, 8);
    struct cluster_node *leader = cluster_find_leader(cluster), *follower = cluster_follower(cluster, 0);
    struct cluster_client *bob = cluster_connect(follower, 0);
    cluster_link(cluster, leader->id, follower->id)->held = true;
    make_bob(cluster, "+get");
    cluster_send(bob, "AUTH bob pw");
    cluster_expect_nothing(bob, 20);
    cluster_link(cluster, leader->id, follower->id)->held = false;
    cluster_expect(bob, OK);
    cluster_send(bob, "AUTH bob wrong");
    cluster_expect(bob, WRONGPASS);
    /* What nobody can confirm is not called wrong. */
    cluster_isolate(cluster, follower->id);
    cluster_send(bob, "AUTH alice pw");
    cluster_expect_prefix(bob, "-CLUSTERDOWN");
    cluster_send(bob, "AUTH bob pw");
    cluster_expect(bob, OK);
    cluster_destroy(cluster);
}

/* What comes behind AUTH is that user's, however it was sent. */
TEST(test_a_pipeline_goes_on_as_the_new_user)
{
    struct cluster *cluster = cluster_create_led(3, 9);
    struct cluster_node *leader = cluster_find_leader(cluster);
    make_bob(cluster, "+get +multi +exec ~*");
    struct cluster_client *client = cluster_connect(leader, 0);
    static const struct exchange TALK[] = {
        {"SET a 1", OK},
        {"AUTH bob pw", OK},
        {"SET a 2", NO_COMMAND("set")},
        {"GET a", "$1\r\n1\r\n"},
        {"MULTI", OK},
        {"GET a", "+QUEUED\r\n"},
        {"AUTH bob pw", "-ERR Command not allowed inside a transaction\r\n"},
        {"SET a 2", NO_COMMAND("set")},
        {"EXEC", "-EXECABORT Transaction discarded because of previous errors.\r\n"},
        {"RESET", "+RESET\r\n"},
        {"SET a 3", OK},
        {"AUTH bob x", WRONGPASS},
        {"GET a", "$1\r\n3\r\n"},
        {NULL, NULL},
    };
    char expected[1000] = "";
    for (const struct exchange *exchange = TALK; exchange->line != NULL; exchange++) {
        cluster_send(client, exchange->line);
        (void)strcat(expected, exchange->answer);
    }
    cluster_expect(client, expected);
    cluster_destroy(cluster);
}

TEST(test_a_password_of_the_node_counts_until_the_default_user_has_one)
{
    struct cluster *cluster = cluster_create(1, 10);
    struct cluster_node *node = cluster_node(cluster, 1);
    (void)snprintf(cluster->defaults.default_password, sizeof cluster->defaults.default_password, "%s",
                   "30c952fab122c3f9759f02a6d95c3758b246b4fee239957b2d4fee46e26170c4"); /* pw */
    assert_true(cluster_start_node(node));
    struct cluster_client *client = cluster_connect(node, 0);
    cluster_run(cluster, 3000);
    static const struct exchange TALK[] = {
        {"GET a", NO_LOGIN},
        {"MULTI", NO_LOGIN},
        {"AUTH wrong", WRONGPASS},
        {"AUTH default wrong", WRONGPASS},
        {"GET a", NO_LOGIN},
        {"AUTH pw", OK},
        {"GET a", NIL},
        {"RESET", "+RESET\r\n"},
        {"GET a", NO_LOGIN},
        {"AUTH default pw", OK},
        {"ACL SETUSER bob on >other +get", OK}, /* says nothing of the default user */
        {"RESET", "+RESET\r\n"},
        {"GET a", NO_LOGIN},
        {"AUTH pw", OK},
        {"ACL SETUSER default >other", OK},
        {"GET a", NIL}, /* whoever is logged in stays so */
        {"AUTH pw", WRONGPASS},
        {"AUTH other", OK},
        {NULL, NULL},
    };
    talk(client, TALK);
    cluster_destroy(cluster);
}

/* Whoever came before is not let stay in without a password, wherever he is; the one who closed the door is.
 */
TEST(test_a_password_for_the_default_user_shuts_out_only_those_who_come_later)
{
    struct cluster *cluster = cluster_create_led(3, 16);
    struct cluster_node *leader = cluster_find_leader(cluster), *follower = cluster_follower(cluster, 0);
    struct cluster_client *owner = cluster_connect(follower, CLUSTER_PLAIN_LISTENER),
                          *logged_in = cluster_connect(leader, 0),
                          *guests[] = {cluster_connect(leader, 0), cluster_connect(follower, 0),
                                       cluster_connect(follower, CLUSTER_PLAIN_LISTENER)};
    cluster_send(logged_in, "AUTH default any");
    cluster_expect(logged_in, OK);
    for (int i = 0; i < 3; i++) {
        cluster_send(guests[i], "PING");
        cluster_expect(guests[i], "+PONG\r\n");
    }
    cluster_run(cluster, 100);
    /* This one travels at the same time. */
    cluster_link(cluster, follower->id, leader->id)->held = true;
    cluster_send(guests[2], "EVAL \"return redis.call('SET', 'k', 1)\" 0");
    cluster_run(cluster, 1);
    cluster_send(logged_in, "ACL SETUSER default >pw");
    cluster_expect(logged_in, OK);
    cluster_link(cluster, follower->id, leader->id)->held = false;
    cluster_expect(guests[2], OK);
    cluster_run(cluster, 100);
    for (int i = 0; i < 3; i++) {
        struct cluster_client *late = cluster_connect(cluster_node(cluster, (uint64_t)i + 1), 0);
        cluster_send(late, "GET a");
        cluster_expect(late, NO_LOGIN);
        cluster_send(guests[i], "PING");
        cluster_expect(guests[i], "+PONG\r\n");
    }
    cluster_send(logged_in, "ACL SETUSER default nopass");
    cluster_expect(logged_in, OK);
    cluster_run(cluster, 100);
    cluster_send(owner, "RESET");
    cluster_send(owner, "ACL SETUSER default >pw");
    cluster_send(owner, "GET a");
    cluster_expect(owner, "+RESET\r\n" OK NIL);
    cluster_destroy(cluster);
}

TEST(test_who_removes_himself_gets_the_answer)
{
    struct cluster *cluster = cluster_create_led(3, 11);
    make_bob(cluster, "+acl");
    struct cluster_client *bob = log_in(cluster_follower(cluster, 0), "bob");
    cluster_send(bob, "ACL DELUSER bob");
    await_end(cluster, bob);
    assert_string_equal(cluster_received(bob), ":1\r\n");
    cluster_destroy(cluster);
}

/* ---- who is cut off ------------------------------------------------------------------------------ */

TEST(test_a_follower_that_hears_nothing_stops_to_answer)
{
    struct cluster *cluster = cluster_create(3, 12);
    cluster->defaults.follower_reads_stale = true;
    cluster_start_all(cluster);
    (void)cluster_await_leader(cluster);
    struct cluster_node *follower = cluster_follower(cluster, 0);
    make_bob(cluster, "+get +readonly ~*");
    cluster_tell_leader(cluster, "SET a 1", OK);
    cluster_run(cluster, 100);
    struct cluster_client *bob = cluster_connect(follower, 0);
    cluster_send(bob, "AUTH bob pw");
    cluster_send(bob, "READONLY");
    cluster_send(bob, "GET a");
    cluster_expect(bob, OK OK "$1\r\n1\r\n");
    cluster_isolate(cluster, follower->id);
    remove_bob(cluster);
    cluster_send(bob, "GET a");
    cluster_expect_prefix(bob, "-CLUSTERDOWN");
    cluster_heal(cluster);
    await_end(cluster, bob);
    cluster_destroy(cluster);
}

/* While all is well nobody waits for that. */
TEST(test_stale_reads_stay_quick)
{
    struct cluster *cluster = cluster_create(3, 13);
    cluster->defaults.follower_reads_stale = true;
    cluster_start_all(cluster);
    (void)cluster_await_leader(cluster);
    make_bob(cluster, "+get +readonly ~*");
    cluster_run(cluster, 100);
    struct cluster_node *follower = cluster_follower(cluster, 0);
    struct cluster_client *bob = cluster_connect(follower, 0);
    cluster_send(bob, "AUTH bob pw");
    cluster_send(bob, "READONLY");
    cluster_send(bob, "GET a");
    cluster_expect(bob, OK OK NIL);
    for (int i = 0; i < 20; i++) {
        cluster_run(cluster, 1000);
        const uint64_t before_ms = cluster->now_ms;
        cluster_send(bob, "GET a");
        cluster_expect(bob, NIL);
        assert_in_range(cluster->now_ms, before_ms, before_ms + 1);
    }
    cluster_destroy(cluster);
}

TEST(test_nobody_can_lock_the_administrator_out)
{
    struct cluster *cluster = cluster_create_led(3, 14);
    struct cluster_node *leader = cluster_find_leader(cluster), *follower = cluster_follower(cluster, 0);
    struct cluster_client *user = cluster_connect(leader, 0);
    cluster_send(user, "ACL SETUSER default off -@all resetkeys resetpass");
    cluster_expect(user, OK);
    cluster_send(user, "GET a");
    cluster_expect(user, NO_COMMAND("get"));
    assert_string_equal(cluster_ask(leader, "GET a"), NO_LOGIN);
    struct cluster_node *nodes[] = {leader, follower};
    for (int i = 0; i < 2; i++) {
        struct cluster_client *administrator = cluster_connect(nodes[i], CLUSTER_ADMIN_LISTENER);
        static const struct exchange TALK[] = {
            {"SET a 1", OK},
            {"EVAL \"return redis.call('GET', 'a')\" 0", "$1\r\n1\r\n"},
            {"ACL SETUSER bob on >pw +get ~*", OK},
            {"AUTH bob pw", OK},
            {"SET a 1", NO_COMMAND("set")},
            {"RESET", "+RESET\r\n"},
            {"ACL DELUSER bob", ":1\r\n"},
            {"ACL WHOAMI", "$15\r\n(administrator)\r\n"},
            {NULL, NULL},
        };
        talk(administrator, TALK);
    }
    cluster_crash(cluster_follower(cluster, 1));
    cluster_crash(leader);
    cluster_run(cluster, 5000);
    struct cluster_client *administrator = cluster_connect(follower, CLUSTER_ADMIN_LISTENER);
    cluster_send(administrator, "ACL LIST");
    cluster_expect(administrator, "*1\r\n$25\r\nuser default off &* -@all\r\n");
    cluster_destroy(cluster);
}
