/* test_client_database_choice.c: which database is chosen, and that a new connection selects it again. */
#include "client_fake_server.h"
#include "client_testing.h"
#include "cluster_client.h"
#include "command_line.h"
#include "unit_test.h"

#include <string.h>

struct fixture {
    struct fake_server *server, *other;
    struct cluster_client client;
};

static int set_up(void **state)
{
    static struct fixture fixture;
    const struct cluster_client_options options = {.timeout_ms = 20000,
                                                   .protocol = 2,
                                                   .database = 5,
                                                   .cancel_fd = -1,
                                                   .access = client_testing_access()};
    struct endpoint_list nodes = {.count = 1};
    fixture.server = fake_server_start();
    fixture.other = fake_server_start();
    nodes.items[0] = (struct endpoint){.host = "127.0.0.1", .port = fake_server_port(fixture.server)};
    cluster_client_init(&fixture.client, &nodes, &options);
    *state = &fixture;
    return 0;
}

static int tear_down(void **state)
{
    struct fixture *fixture = *state;
    cluster_client_deinit(&fixture->client);
    fake_server_stop(fixture->server);
    fake_server_stop(fixture->other);
    return 0;
}

static enum cluster_outcome execute(struct fixture *fixture, const char *words, char *error)
{
    struct command_line line;
    struct cluster_result result;
    assert_true(command_line_parse(&line, words, strlen(words)));
    cluster_client_execute(&fixture->client, line.arguments, line.count, &result);
    strcpy(error, result.error);
    cluster_result_deinit(&result);
    command_line_deinit(&line);
    return result.outcome;
}

static void assert_answered(struct fixture *fixture, const char *words)
{
    char error[CLUSTER_CLIENT_ERROR_BYTES_MAX];
    assert_int_equal(execute(fixture, words, error), CLUSTER_OUTCOME_ANSWERED);
}

#define CASE(name) TEST_WITH(name, set_up, tear_down)

CASE(it_is_selected_once_on_each_connection)
{
    struct fixture *fixture = *state;
    fake_server_add_format(fixture->server, "SET", 0, "-MOVED 7 127.0.0.1:%u\r\n",
                           (unsigned)fake_server_port(fixture->other));
    assert_answered(fixture, "GET a");
    assert_answered(fixture, "GET a");
    assert_int_equal(fake_server_count(fixture->server, "SELECT 5"), 1);
    assert_answered(fixture, "SET a 1");
    assert_answered(fixture, "SET a 1");
    assert_int_equal(fake_server_count(fixture->other, "SELECT 5"), 1);
}

CASE(nothing_runs_in_another_database)
{
    struct fixture *fixture = *state;
    char error[CLUSTER_CLIENT_ERROR_BYTES_MAX];
    fake_server_add(fixture->server,
                    &(struct fake_rule){.command = "SELECT 5", .reply = "-ERR node 3 is too old\r\n"});
    assert_int_equal(execute(fixture, "FLUSHDB", error), CLUSTER_OUTCOME_DENIED);
    assert_non_null(strstr(error, "SELECT 5: ERR node 3 is too old"));
    assert_int_equal(fake_server_count(fixture->server, "FLUSHDB"), 0);
    assert_answered(fixture, "SELECT 0"); /* the way out */
    assert_answered(fixture, "FLUSHDB");
    assert_int_equal(fake_server_count(fixture->server, "FLUSHDB"), 1);
}

CASE(a_node_that_cannot_select_now_is_asked_again)
{
    struct fixture *fixture = *state;
    fake_server_add(fixture->server,
                    &(struct fake_rule){.command = "SELECT 5", .reply = "-LOADING x\r\n", .times = 1});
    assert_answered(fixture, "SET a 1");
    assert_int_equal(fake_server_count(fixture->server, "SELECT 5"), 2);
    assert_int_equal(fake_server_count(fixture->server, "SET"), 1);
}

/* What a session does, and which database it has then. */
TEST(it_follows_what_the_server_answers)
{
    static const struct {
        const char *name, *value, *reply;
        unsigned database;
    } STEPS[] = {
        {"SELECT", "7", "+OK\r\n", 7},          {"SELECT", "8", "-ERR no\r\n", 7},
        {"select", "256", "+QUEUED\r\n", 7},    {"MULTI", NULL, "+OK\r\n", 7},
        {"SELECT", "9", "+QUEUED\r\n", 9},      {"EXEC", NULL, "*1\r\n+OK\r\n", 9},
        {"MULTI", NULL, "+OK\r\n", 9},          {"SELECT", "10", "+QUEUED\r\n", 10},
        {"MULTI", NULL, "-ERR nested\r\n", 10}, {"EXEC", NULL, "*-1\r\n", 9},
        {"MULTI", NULL, "+OK\r\n", 9},          {"SELECT", "11", "+QUEUED\r\n", 11},
        {"DISCARD", NULL, "+OK\r\n", 9},        {"EXEC", NULL, "-ERR EXEC without MULTI\r\n", 9},
        {"MULTI", NULL, "+OK\r\n", 9},          {"SELECT", "12", "+QUEUED\r\n", 12},
        {"EXEC", NULL, "-EXECABORT x\r\n", 9},  {"RESET", NULL, "+RESET\r\n", 0},
    };
    struct database_choice choice = {.wanted = 0};
    for (size_t i = 0; i < sizeof STEPS / sizeof STEPS[0]; i++) {
        struct command_line line = {0};
        struct answer answer = client_testing_answer(STEPS[i].reply);
        command_line_add(&line, STEPS[i].name, strlen(STEPS[i].name));
        if (STEPS[i].value != NULL) {
            command_line_add(&line, STEPS[i].value, strlen(STEPS[i].value));
        }
        database_choice_note_answer(&choice, line.arguments, line.count, &answer);
        if (choice.wanted != STEPS[i].database || choice.selected != choice.wanted) {
            fail_msg("step %zu: database %u, selected %u", i, choice.wanted, choice.selected);
        }
        answer_deinit(&answer);
        command_line_deinit(&line);
    }
}

CASE(a_lost_connection_takes_its_transaction_along)
{
    struct fixture *fixture = *state;
    fake_server_add(fixture->server, &(struct fake_rule){.command = "SET", .action = FAKE_CLOSE, .times = 1});
    assert_answered(fixture, "MULTI");
    assert_answered(fixture, "SELECT 6");
    char error[CLUSTER_CLIENT_ERROR_BYTES_MAX];
    assert_int_equal(execute(fixture, "SET a 1", error), CLUSTER_OUTCOME_UNKNOWN);
    assert_int_equal(fixture->client.choice.wanted, 5);
    assert_answered(fixture, "GET a");
    assert_int_equal(fake_server_count(fixture->server, "SELECT 5"), 2);
}

/* They would be carried out by EXEC, and their answers would be among its own. */
CASE(a_transaction_contains_no_questions_of_ours)
{
    struct fixture *fixture = *state;
    assert_answered(fixture, "MULTI");
    unsigned before = fake_server_count(fixture->server, "COMMAND INFO");
    assert_answered(fixture, "SET a 1");
    assert_answered(fixture, "EXEC");
    assert_int_equal(fake_server_count(fixture->server, "COMMAND INFO"), before);
}
