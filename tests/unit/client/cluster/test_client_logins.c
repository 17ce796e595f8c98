/* test_client_logins.c: cluster_client and nodes that want to know who asks. */
#include "client_fake_server.h"
#include "cluster_client.h"
#include "command_line.h"
#include "unit_test.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static const char wrong_password[] = "-WRONGPASS invalid username-password pair or user is disabled.\r\n";
static const char no_login[] = "-NOAUTH Authentication required.\r\n";

struct fixture {
    struct fake_server *a, *b;
    struct node_access access;
    struct cluster_client client;
    struct cluster_result result;
};

static int set_up(void **state)
{
    static struct fixture fixture;
    memset(&fixture, 0, sizeof fixture);
    const struct cluster_client_options options = {
        .timeout_ms = 20000, .protocol = 2, .cancel_fd = -1, .access = &fixture.access};
    struct endpoint_list nodes = {.count = 2};
    fixture.a = fake_server_start();
    fixture.b = fake_server_start();
    nodes.items[0] = (struct endpoint){.host = "127.0.0.1", .port = fake_server_port(fixture.a)};
    nodes.items[1] = (struct endpoint){.host = "127.0.0.1", .port = fake_server_port(fixture.b)};
    cluster_client_init(&fixture.client, &nodes, &options);
    *state = &fixture;
    return 0;
}

static int tear_down(void **state)
{
    struct fixture *fixture = *state;
    cluster_result_deinit(&fixture->result);
    cluster_client_deinit(&fixture->client);
    node_access_deinit(&fixture->access);
    fake_server_stop(fixture->a);
    fake_server_stop(fixture->b);
    return 0;
}

static enum cluster_outcome execute(struct fixture *fixture, const char *words)
{
    struct command_line line;
    assert_true(command_line_parse(&line, words, strlen(words)));
    cluster_result_deinit(&fixture->result);
    cluster_client_execute(&fixture->client, line.arguments, line.count, &fixture->result);
    command_line_deinit(&line);
    return fixture->result.outcome;
}

static void answer(struct fake_server *server, const char *command, const char *reply, int times)
{
    fake_server_add(server, &(struct fake_rule){.command = command, .reply = reply, .times = times});
}

static void lead_from_a_to_b(struct fixture *fixture)
{
    fake_server_add_format(fixture->a, "SET", 0, "-MOVED 1 127.0.0.1:%u\r\n", fake_server_port(fixture->b));
}

#define CASE(name) TEST_WITH(name, set_up, tear_down)

CASE(every_connection_logs_in)
{
    struct fixture *fixture = *state;
    node_access_set_user(&fixture->access, "me", "secret");
    lead_from_a_to_b(fixture);
    fake_server_add(fixture->b, &(struct fake_rule){.command = "GET", .action = FAKE_CLOSE, .times = 1});
    assert_int_equal(execute(fixture, "set k v"), CLUSTER_OUTCOME_ANSWERED);
    assert_int_equal(fake_server_count(fixture->a, "AUTH me"), 1);
    assert_int_equal(fake_server_count(fixture->b, "AUTH me"), 1);
    assert_int_equal(execute(fixture, "get k"), CLUSTER_OUTCOME_ANSWERED);
    assert_int_equal(fake_server_count(fixture->a, "AUTH me"), 2);
}

CASE(a_wrong_password_is_tried_once_at_each_node)
{
    struct fixture *fixture = *state;
    node_access_set_user(&fixture->access, NULL, "secret");
    answer(fixture->a, "AUTH", wrong_password, 0);
    answer(fixture->b, "AUTH", wrong_password, 0);
    assert_int_equal(execute(fixture, "set k v"), CLUSTER_OUTCOME_DENIED);
    assert_int_equal(fixture->result.answer.type, ANSWER_ERROR);
    assert_non_null(strstr(fixture->result.error, "WRONGPASS"));
    assert_int_equal(fake_server_count(fixture->a, "AUTH"), 1);
    assert_int_equal(fake_server_count(fixture->b, "AUTH"), 1);
    assert_int_equal(fake_server_count(fixture->a, "SET") + fake_server_count(fixture->b, "SET"), 0);
}

CASE(a_node_that_is_behind_may_be_wrong)
{
    struct fixture *fixture = *state;
    node_access_set_user(&fixture->access, NULL, "new");
    answer(fixture->a, "AUTH", wrong_password, 0);
    assert_int_equal(execute(fixture, "set k v"), CLUSTER_OUTCOME_ANSWERED);
    assert_int_equal(fake_server_count(fixture->b, "SET"), 1);
}

CASE(what_the_leader_refuses_is_asked_of_nobody_else)
{
    struct fixture *fixture = *state;
    node_access_set_user(&fixture->access, NULL, "old");
    lead_from_a_to_b(fixture);
    answer(fixture->b, "AUTH", wrong_password, 0);
    assert_int_equal(execute(fixture, "set k v"), CLUSTER_OUTCOME_DENIED);
    assert_int_equal(fake_server_count(fixture->b, "AUTH"), 1);
    assert_int_equal(fake_server_count(fixture->a, "SET"), 1);
}

CASE(nobody_is_told_to_log_in)
{
    struct fixture *fixture = *state;
    answer(fixture->a, "CLUSTER", no_login, 0);
    answer(fixture->b, "CLUSTER", no_login, 0);
    assert_int_equal(execute(fixture, "set k v"), CLUSTER_OUTCOME_DENIED);
    assert_non_null(strstr(fixture->result.error, "NOAUTH"));
    assert_int_equal(fake_server_count(fixture->a, "SET") + fake_server_count(fixture->b, "SET"), 0);
}

CASE(a_typed_login_opens_the_door_for_all_that_follows)
{
    struct fixture *fixture = *state;
    answer(fixture->a, "CLUSTER", no_login, 1);
    answer(fixture->a, "COMMAND", no_login, 1);
    lead_from_a_to_b(fixture);
    assert_int_equal(execute(fixture, "auth me secret"), CLUSTER_OUTCOME_ANSWERED);
    assert_int_equal(fake_server_count(fixture->a, "CLUSTER"), 2); /* who else is there: asked again */
    assert_int_equal(execute(fixture, "set k v"), CLUSTER_OUTCOME_ANSWERED);
    assert_int_equal(fake_server_count(fixture->b, "AUTH me"), 1);
}

CASE(a_typed_login_that_fails_changes_nothing)
{
    struct fixture *fixture = *state;
    node_access_set_user(&fixture->access, "me", "secret");
    answer(fixture->a, "AUTH you", wrong_password, 0);
    assert_int_equal(execute(fixture, "auth you typo"), CLUSTER_OUTCOME_ANSWERED);
    assert_int_equal(fixture->result.answer.type, ANSWER_ERROR);
    assert_int_equal(fake_server_count(fixture->a, "AUTH me"), 0);
    assert_int_equal(execute(fixture, "get k"), CLUSTER_OUTCOME_ANSWERED);
    assert_int_equal(fake_server_count(fixture->a, "AUTH me"), 1);
}
