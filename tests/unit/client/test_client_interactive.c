/* test_client_interactive.c: kvcli with a person in front of it, on a terminal. */
#include "client_fake_server.h"
#include "client_terminal.h"
#include "client_testing.h"
#include "interactive.h"
#include "temp_directory.h"
#include "unit_test.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <locale.h>
#include <sys/stat.h>

static const char information[] = "*3\r\n*6\r\n$3\r\nget\r\n:2\r\n*1\r\n+readonly\r\n:1\r\n:1\r\n:1\r\n"
                                  "*6\r\n$6\r\nincrby\r\n:3\r\n*1\r\n+write\r\n:1\r\n:1\r\n:1\r\n"
                                  "*6\r\n$4\r\nincr\r\n:2\r\n*1\r\n+write\r\n:1\r\n:1\r\n:1\r\n";
static const char documentation[] =
    "*2\r\n$3\r\nget\r\n*4\r\n$7\r\nsummary\r\n$6\r\nGet it\r\n$6\r\nsyntax\r\n$3\r\nkey\r\n";

struct fixture {
    struct client_terminal terminal;
    struct fake_server *server;
    char *home;
};

static int run_interactive(uint16_t port)
{
    const struct cluster_client_options options = {
        .timeout_ms = 20000, .protocol = 2, .cancel_fd = -1, .access = client_testing_access()};
    struct endpoint_list nodes = {.count = 1};
    struct cluster_client client;
    struct runner runner = {
        .client = &client, .form = OUTPUT_HUMAN, .interactive = true, .out = stdout, .error = stderr};
    setlocale(LC_CTYPE, "C.UTF-8");
    nodes.items[0] = (struct endpoint){.host = "127.0.0.1", .port = port};
    cluster_client_init(&client, &nodes, &options);
    int exit_code = interactive_run(&runner, 20000);
    cluster_client_deinit(&client);
    return exit_code;
}

static int set_up(void **state)
{
    static struct fixture fixture;
    fixture.home = temp_directory_create();
    setenv("HOME", fixture.home, 1);
    client_terminal_begin(&fixture.terminal, run_interactive);
    fixture.server = fake_server_start();
    fake_server_add(fixture.server,
                    &(struct fake_rule){.command = "COMMAND", .reply = information, .times = 1});
    fake_server_add(fixture.server,
                    &(struct fake_rule){.command = "COMMAND", .reply = documentation, .times = 1});
    fake_server_add(fixture.server, &(struct fake_rule){.command = "GET", .reply = "$5\r\nvalue\r\n"});
    client_terminal_set_port(&fixture.terminal, fake_server_port(fixture.server));
    client_terminal_expect(&fixture.terminal, "> ");
    *state = &fixture;
    return 0;
}

static int tear_down(void **state)
{
    struct fixture *fixture = *state;
    fake_server_stop(fixture->server);
    temp_directory_remove(fixture->home);
    return 0;
}

static void end(struct fixture *fixture)
{
    client_terminal_type(&fixture->terminal, "\004");
    assert_int_equal(client_terminal_end(&fixture->terminal), EXIT_CODE_OK);
}

#define CASE(name) TEST_WITH(name, set_up, tear_down)

CASE(a_command_is_completed_hinted_and_executed)
{
    struct fixture *fixture = *state;
    client_terminal_type(&fixture->terminal, "ge");
    client_terminal_expect(&fixture->terminal, "e");
    client_terminal_type(&fixture->terminal, "\t");
    client_terminal_expect(&fixture->terminal, "\033[2mkey\033[0m");
    client_terminal_type(&fixture->terminal, "'a b'\r");
    client_terminal_expect(&fixture->terminal, "\"value\"");
    client_terminal_expect(&fixture->terminal, "> ");
    end(fixture);
    assert_int_equal(fake_server_count(fixture->server, "GET"), 1);
}

CASE(tab_lists_what_is_possible)
{
    struct fixture *fixture = *state;
    client_terminal_type(&fixture->terminal, "i\t");
    client_terminal_expect(&fixture->terminal, "ncr");
    client_terminal_type(&fixture->terminal, "\t");
    client_terminal_expect(&fixture->terminal, "incr    incrby");
    client_terminal_type(&fixture->terminal, "\025");
    end(fixture);
}

CASE(control_c_cancels_the_line)
{
    struct fixture *fixture = *state;
    client_terminal_type(&fixture->terminal, "incr n");
    client_terminal_expect(&fixture->terminal, "incr n");
    client_terminal_type(&fixture->terminal, "\003");
    client_terminal_expect(&fixture->terminal, "^C");
    client_terminal_expect(&fixture->terminal, "> ");
    client_terminal_type(&fixture->terminal, "get a\r");
    client_terminal_expect(&fixture->terminal, "\"value\"");
    client_terminal_expect(&fixture->terminal, "> ");
    end(fixture);
    assert_int_equal(fake_server_count(fixture->server, "INCR"), 0);
}

CASE(control_c_stops_waiting_for_a_write)
{
    struct fixture *fixture = *state;
    fake_server_add(fixture->server, &(struct fake_rule){.command = "INCR", .action = FAKE_SILENCE});
    client_terminal_type(&fixture->terminal, "incr n\r");
    while (fake_server_count(fixture->server, "INCR") == 0) {
        usleep(1000);
    }
    client_terminal_type(&fixture->terminal, "\003");
    client_terminal_expect(&fixture->terminal, "OUTCOME UNKNOWN");
    client_terminal_expect(&fixture->terminal, "interrupted");
    client_terminal_expect(&fixture->terminal, "> ");
    end(fixture);
}

CASE(the_prompt_has_the_number_of_the_database)
{
    struct fixture *fixture = *state;
    char prompt[40];
    snprintf(prompt, sizeof prompt, "127.0.0.1:%u", (unsigned)fake_server_port(fixture->server));
    client_terminal_type(&fixture->terminal, "select 12\r");
    client_terminal_expect(&fixture->terminal, "OK");
    client_terminal_expect(&fixture->terminal, prompt);
    client_terminal_expect(&fixture->terminal, "[12]> ");
    client_terminal_type(&fixture->terminal, "reset\r");
    client_terminal_expect(&fixture->terminal, "OK");
    strcat(prompt, "> ");
    client_terminal_expect(&fixture->terminal, prompt);
    end(fixture);
}

CASE(words_of_its_own_and_quotes_are_understood)
{
    struct fixture *fixture = *state;
    client_terminal_type(&fixture->terminal, "help get\r");
    client_terminal_expect(&fixture->terminal, "get key\r\n  Get it");
    client_terminal_expect(&fixture->terminal, "> ");
    client_terminal_type(&fixture->terminal, "get \"a\r");
    client_terminal_expect(&fixture->terminal, "unbalanced quotes");
    client_terminal_type(&fixture->terminal, "status\r");
    client_terminal_expect(&fixture->terminal, "NODE  ADDRESS");
    client_terminal_expect(&fixture->terminal, "> ");
    client_terminal_type(&fixture->terminal, "verify /nowhere\r");
    client_terminal_expect(&fixture->terminal, "/nowhere is not a sound backup");
    client_terminal_expect(&fixture->terminal, "> ");
    client_terminal_type(&fixture->terminal, "remove\r");
    client_terminal_expect(&fixture->terminal, "remove needs: id");
    client_terminal_expect(&fixture->terminal, "> ");
    client_terminal_type(&fixture->terminal, "exit\r");
    assert_int_equal(client_terminal_end(&fixture->terminal), EXIT_CODE_OK);
}

CASE(history_is_kept_without_passwords)
{
    struct fixture *fixture = *state;
    char *file = temp_directory_join(fixture->home, ".kvcli_history");
    char content[1000] = "";
    struct stat information_of_file;
    client_terminal_type(&fixture->terminal, "get first\r");
    client_terminal_expect(&fixture->terminal, "value");
    client_terminal_expect(&fixture->terminal, "> ");
    client_terminal_type(&fixture->terminal, "auth secret\r");
    client_terminal_expect(&fixture->terminal, "OK");
    client_terminal_expect(&fixture->terminal, "> ");
    client_terminal_type(&fixture->terminal, "hello 3 auth me secret\r");
    client_terminal_expect(&fixture->terminal, "OK");
    client_terminal_expect(&fixture->terminal, "> ");
    client_terminal_type(&fixture->terminal, "\033[A");
    client_terminal_expect(&fixture->terminal, "get first");
    client_terminal_type(&fixture->terminal, "\025");
    end(fixture);
    FILE *stream = fopen(file, "r");
    assert_non_null(stream);
    assert_true(fread(content, 1, sizeof content - 1, stream) > 0);
    fclose(stream);
    assert_non_null(strstr(content, "first"));
    assert_null(strstr(content, "secret"));
    assert_int_equal(stat(file, &information_of_file), 0);
    assert_int_equal(information_of_file.st_mode & 077, 0);
    free(file);
}

CASE(a_mistyped_command_is_remembered_as_it_was_meant)
{
    struct fixture *fixture = *state;
    fake_server_add(fixture->server,
                    &(struct fake_rule){.command = "GTE", .reply = "-ERR unknown command 'gte'\r\n"});
    client_terminal_type(&fixture->terminal, "gte first\r");
    client_terminal_expect(&fixture->terminal, "Did you mean: get");
    client_terminal_expect(&fixture->terminal, "> ");
    client_terminal_type(&fixture->terminal, "\033[A");
    client_terminal_expect(&fixture->terminal, "get first");
    client_terminal_type(&fixture->terminal, "\025gt\t"); /* it is not completed either */
    client_terminal_type(&fixture->terminal, "\025");
    end(fixture);
}

CASE(what_is_near_to_a_command_that_changes_something_is_not_remembered)
{
    struct fixture *fixture = *state;
    fake_server_add(fixture->server,
                    &(struct fake_rule){.command = "REMVOE", .reply = "-ERR unknown command 'remvoe'\r\n"});
    client_terminal_type(&fixture->terminal, "get first\r");
    client_terminal_expect(&fixture->terminal, "> ");
    client_terminal_type(&fixture->terminal, "remvoe 2\r");
    client_terminal_expect(&fixture->terminal, "Did you mean: remove");
    client_terminal_expect(&fixture->terminal, "> ");
    client_terminal_type(&fixture->terminal, "\033[A");
    client_terminal_expect(&fixture->terminal, "get first");
    client_terminal_type(&fixture->terminal, "\025");
    end(fixture);
}
