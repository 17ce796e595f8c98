/* test_client_pipe_command.c: many commands without waiting for each reply. */
#include "client_fake_server.h"
#include "client_testing.h"
#include "pipe_command.h"
#include "unit_test.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

struct fixture {
    struct fake_server *server, *other;
    struct options options;
    char *out, *errors;
    size_t out_size, errors_size;
};

static int set_up(void **state)
{
    static struct fixture fixture;
    memset(&fixture, 0, sizeof fixture);
    fixture.server = fake_server_start();
    fixture.other = fake_server_start();
    fixture.options = (struct options){
        .timeout_ms = 5000, .protocol = 2, .nodes = {.count = 1}, .access = client_testing_access()};
    fixture.options.nodes.items[0] =
        (struct endpoint){.host = "127.0.0.1", .port = fake_server_port(fixture.server)};
    *state = &fixture;
    return 0;
}

static int tear_down(void **state)
{
    struct fixture *fixture = *state;
    fake_server_stop(fixture->server);
    fake_server_stop(fixture->other);
    free(fixture->out);
    free(fixture->errors);
    return 0;
}

static int run(struct fixture *fixture, const char *text)
{
    FILE *input = tmpfile();
    fputs(text, input);
    fflush(input);
    assert_int_equal(lseek(fileno(input), 0, SEEK_SET), 0);
    FILE *out = open_memstream(&fixture->out, &fixture->out_size);
    FILE *errors = open_memstream(&fixture->errors, &fixture->errors_size);
    int exit_code = pipe_command_run(&fixture->options, fileno(input), -1, out, errors);
    fclose(out);
    fclose(errors);
    fclose(input);
    return exit_code;
}

#define CASE(name) TEST_WITH(name, set_up, tear_down)

CASE(lines_and_resp_are_executed_in_one_input)
{
    struct fixture *fixture = *state;
    assert_int_equal(
        run(fixture, "SET a 1\n\nSET \"b c\" 2\r\n*3\r\n$3\r\nSET\r\n$1\r\nd\r\n$2\r\n\r\n\r\nGET a"), 0);
    assert_string_equal(fixture->out, "errors: 0, replies: 4\n");
    assert_int_equal(fake_server_count(fixture->server, "SET"), 3);
    assert_int_equal(fake_server_count(fixture->server, "GET"), 1);
}

CASE(byte_order_marks_are_skipped_also_between_two_reads)
{
    enum { FIRST_READ_BYTES = 64 * 1024 };
    struct fixture *fixture = *state;
    static char text[FIRST_READ_BYTES + 64];
    (void)snprintf(text, sizeof text, "%-*s\n\ufeff*3\r\n$3\r\nSET\r\n$1\r\nb\r\n$1\r\n2\r\n\ufeff",
                   FIRST_READ_BYTES - 2, "\ufeffSET a 1");
    assert_int_equal(run(fixture, text), 0);
    assert_string_equal(fixture->out, "errors: 0, replies: 2\n");
    assert_int_equal(fake_server_count(fixture->server, "SET"), 2);
}

CASE(utf16_is_refused_by_its_name)
{
    struct fixture *fixture = *state;
    assert_int_equal(run(fixture, "\xff\xfeS\nSET a 1\n"), EXIT_CODE_USAGE);
    assert_non_null(strstr(fixture->errors, "after command 0: this looks like UTF-16"));
    assert_int_equal(fake_server_count(fixture->server, "SET"), 0);
}

CASE(errors_are_shown_with_their_place_and_do_not_stop_the_rest)
{
    struct fixture *fixture = *state;
    fake_server_add(fixture->server, &(struct fake_rule){.command = "INCR", .reply = "-ERR no\x1b\r\n"});
    assert_int_equal(run(fixture, "SET a 1\nINCR a\nSET a 2\n"), EXIT_CODE_SERVER_ERROR);
    assert_string_equal(fixture->out, "errors: 1, replies: 3\n");
    assert_string_equal(fixture->errors, "command 2: ERR no\\x1b\n");
}

CASE(what_a_node_refuses_goes_to_the_leader_in_its_order)
{
    struct fixture *fixture = *state;
    fake_server_add(fixture->server, &(struct fake_rule){.command = "SET", .reply = "+OK\r\n", .times = 2});
    fake_server_add_format(fixture->server, "SET", 0, "-MOVED 7 127.0.0.1:%u\r\n",
                           (unsigned)fake_server_port(fixture->other));
    assert_int_equal(run(fixture, "SET a 1\nSET a 2\nSET a 3\nSET a 4\nSET a 5\n"), 0);
    assert_string_equal(fixture->out, "errors: 0, replies: 5\n");
    assert_int_equal(fake_server_count(fixture->other, "SET"), 3);
}

/* Every node answers SELECT at once, also behind a write that it sends elsewhere. */
CASE(each_write_goes_to_its_own_database_at_the_next_leader)
{
    struct fixture *fixture = *state;
    fixture->options.database = 5;
    fake_server_add(fixture->server, &(struct fake_rule){.command = "SET", .reply = "+OK\r\n", .times = 1});
    fake_server_add_format(fixture->server, "SET", 0, "-MOVED 7 127.0.0.1:%u\r\n",
                           (unsigned)fake_server_port(fixture->other));
    /* There it is selected first, and 6 only behind the write that was refused. */
    fake_server_add(fixture->other, &(struct fake_rule){.command = "SELECT 6", .reply = "-ERR six\r\n"});
    assert_int_equal(run(fixture, "SET a 1\nSET a 2\nSELECT 6\nSET a 3\n"), EXIT_CODE_SERVER_ERROR);
    assert_string_equal(fixture->out, "errors: 1, replies: 4\n");
    assert_string_equal(fixture->errors, "command 3: ERR six\n");
    assert_int_equal(fake_server_count(fixture->other, "SELECT 5"), 1);
    assert_int_equal(fake_server_count(fixture->other, "SELECT 6"), 1);
    assert_int_equal(fake_server_count(fixture->other, "SET"), 2);
}

CASE(a_write_behind_a_refused_one_must_not_be_lost_in_the_count)
{
    struct fixture *fixture = *state;
    fake_server_add(fixture->server, &(struct fake_rule){.command = "SET", .reply = "+OK\r\n", .times = 1});
    fake_server_add(fixture->server,
                    &(struct fake_rule){.command = "SET", .reply = "-CLUSTERDOWN x\r\n", .times = 1});
    assert_int_equal(run(fixture, "SET a 1\nSET a 2\nSET a 3\n"), EXIT_CODE_NOT_EXECUTED);
    assert_non_null(strstr(fixture->errors, "command 2 was not executed"));
}

CASE(after_a_lost_connection_it_says_from_where_on_nothing_is_known)
{
    struct fixture *fixture = *state;
    fake_server_add(fixture->server, &(struct fake_rule){.command = "SET", .reply = "+OK\r\n", .times = 2});
    fake_server_add(fixture->server, &(struct fake_rule){.command = "SET", .action = FAKE_CLOSE});
    assert_int_equal(run(fixture, "SET a 1\nSET a 2\nSET a 3\nSET a 4\n"), EXIT_CODE_UNKNOWN);
    assert_non_null(strstr(fixture->errors, "OUTCOME UNKNOWN from command 3 on"));
    assert_string_equal(fixture->out, "errors: 0, replies: 2\n");
}

CASE(input_that_is_cut_short_is_named)
{
    struct fixture *fixture = *state;
    assert_int_equal(run(fixture, "SET a 1\n*2\r\n$4\r\nINCR\r\n$1\r\n"), EXIT_CODE_USAGE);
    assert_non_null(strstr(fixture->errors, "ends in the middle of command 2"));
}

CASE(what_stands_before_a_fault_of_the_input_is_executed)
{
    struct fixture *fixture = *state;
    assert_int_equal(run(fixture, "SET a 1\nSET a 2\nSET a 3\nSET \"a\nSET a 4\n"), EXIT_CODE_USAGE);
    assert_non_null(strstr(fixture->errors, "not understood after command 3"));
    assert_string_equal(fixture->out, "errors: 0, replies: 3\n");
    assert_int_equal(fake_server_count(fixture->server, "SET"), 3);
}

CASE(json_has_the_counts)
{
    struct fixture *fixture = *state;
    fixture->options.output = OUTPUT_JSON;
    assert_int_equal(run(fixture, "SET a 1\n"), 0);
    assert_string_equal(fixture->out, "{\"outcome\":\"ok\",\"replies\":1,\"errors\":0}\n");
}
