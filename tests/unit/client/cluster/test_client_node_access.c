/* test_client_node_access.c: a connection begins with a login. */
#include "client_fake_server.h"
#include "command_line.h"
#include "node_access.h"
#include "unit_test.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* How a node that answers so to AUTH is found. The text of its denial, if any, is left in `words`. */
static enum node_connection_result open_at(const char *reply, enum fake_action action, const char *user,
                                           char words[256])
{
    struct fake_server *server = fake_server_start();
    struct endpoint peer = {.host = "127.0.0.1", .port = fake_server_port(server)};
    struct deadline deadline = deadline_in(20000, -1);
    struct node_access access = {0};
    struct node_connection connection;
    struct answer denial;
    fake_server_add(server, &(struct fake_rule){.command = "AUTH", .reply = reply, .action = action});
    node_access_set_user(&access, user, "secret");
    node_connection_init(&connection);
    enum node_connection_result result = node_access_open(&access, &connection, &peer, &deadline, &denial);
    snprintf(words, 256, "%s", denial.type == ANSWER_ERROR ? denial.text : "");
    assert_int_equal(fake_server_count(server, user == NULL ? "AUTH secret" : "AUTH me"), 1);
    assert_int_equal(result == NODE_CONNECTION_OK, connection.fd >= 0);
    answer_deinit(&denial);
    node_connection_deinit(&connection);
    node_access_deinit(&access);
    fake_server_stop(server);
    return result;
}

TEST(each_answer_to_a_login_is_understood)
{
    static const struct {
        const char *reply;
        enum fake_action action;
        enum node_connection_result result;
    } cases[] = {
        {"+OK\r\n", FAKE_REPLY, NODE_CONNECTION_OK},
        {"-ERR AUTH <password> called without any password configured for the default user. Are you "
         "sure?\r\n",
         FAKE_REPLY, NODE_CONNECTION_OK},
        {"-ERR unknown command 'AUTH'\r\n", FAKE_REPLY, NODE_CONNECTION_OK},
        {"-WRONGPASS invalid username-password pair or user is disabled.\r\n", FAKE_REPLY,
         NODE_CONNECTION_DENIED},
        {"-DENIED protected mode\r\n", FAKE_CLOSE, NODE_CONNECTION_DENIED},
        {"-ERR this port speaks TLS: use it\r\n", FAKE_CLOSE, NODE_CONNECTION_DENIED},
        {"-ERR max number of clients reached\r\n", FAKE_CLOSE, NODE_CONNECTION_FAILED},
        {NULL, FAKE_CLOSE, NODE_CONNECTION_FAILED},
    };
    char words[256];
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        assert_int_equal(open_at(cases[i].reply, cases[i].action, i % 2 == 0 ? NULL : "me", words),
                         cases[i].result);
        assert_int_equal(words[0] != '\0', cases[i].result == NODE_CONNECTION_DENIED);
    }
}

static void remember(struct node_access *access, const char *text)
{
    struct command_line line;
    assert_true(command_line_parse(&line, text, strlen(text)));
    assert_true(node_access_is_login(line.arguments, line.count));
    node_access_remember_login(access, line.arguments, line.count);
    command_line_deinit(&line);
}

TEST(a_typed_login_counts_from_then_on)
{
    struct node_access access = {0};
    remember(&access, "AUTH first");
    assert_null(access.user);
    assert_string_equal(access.password, "first");
    remember(&access, "auth me second");
    assert_string_equal(access.user, "me");
    assert_string_equal(access.password, "second");
    remember(&access, "HELLO 3 SETNAME x AUTH you third");
    assert_string_equal(access.user, "you");
    assert_string_equal(access.password, "third");
    node_access_deinit(&access);
}

TEST(other_commands_are_no_logins)
{
    static const char *const lines[] = {"GET auth x",      "AUTH",           "AUTH a b c", "HELLO 3",
                                        "HELLO 3 AUTH me", "HELLO AUTH me x"};
    for (size_t i = 0; i < sizeof lines / sizeof lines[0]; i++) {
        struct command_line line;
        assert_true(command_line_parse(&line, lines[i], strlen(lines[i])));
        assert_false(node_access_is_login(line.arguments, line.count));
        command_line_deinit(&line);
    }
}
