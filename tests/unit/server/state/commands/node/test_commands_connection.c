/* test_commands_connection.c */
#include "commands_testing.h"
#include "unit_test.h"

#define MODULE(head, name)                                                                                   \
    head "\r\n$4\r\nname\r\n" name "\r\n$3\r\nver\r\n:20800\r\n$4\r\npath\r\n$0\r\n\r\n$4\r\nargs\r\n*0\r\n"
#define MODULES(head) MODULE(head, "$6\r\nReJSON") MODULE(head, "$2\r\nbf")
#define HELLO_2                                                                                              \
    "*14\r\n$6\r\nserver\r\n$5\r\nredis\r\n$7\r\nversion\r\n$5\r\n7.4.0\r\n$5\r\nproto\r\n:2\r\n$"           \
    "2\r\nid\r\n:7\r\n"                                                                                      \
    "$4\r\nmode\r\n$7\r\ncluster\r\n$4\r\nrole\r\n$7\r\nreplica\r\n$7\r\nmodules\r\n*2\r\n" MODULES("*8")
#define HELLO_3                                                                                              \
    "%7\r\n$6\r\nserver\r\n$5\r\nredis\r\n$7\r\nversion\r\n$5\r\n7.4.0\r\n$5\r\nproto\r\n:3\r\n$"            \
    "2\r\nid\r\n:7\r\n"                                                                                      \
    "$4\r\nmode\r\n$7\r\ncluster\r\n$4\r\nrole\r\n$7\r\nreplica\r\n$7\r\nmodules\r\n*2\r\n" MODULES("%4")
#define NO_PASSWORD                                                                                          \
    "-ERR AUTH <password> called without any password configured for the default user. "                     \
    "Are you sure your configuration is correct?\r\n"

#define WRONG_PASSWORD "-WRONGPASS invalid username-password pair or user is disabled.\r\n"

COMMANDS_TEST(ping_and_echo_answer)
{
    expect(*state, "PING", "+PONG\r\n");
    expect(*state, "ping \"a b\"", "$3\r\na b\r\n");
    expect(*state, "PING a b", "-ERR wrong number of arguments for 'ping' command\r\n");
    expect(*state, "ECHO \"\\r\\n\"", "$2\r\n\r\n\r\n");
    expect(*state, "ECHO", "-ERR wrong number of arguments for 'echo' command\r\n");
}

COMMANDS_TEST(hello_changes_the_protocol)
{
    struct commands_testing *testing = *state;
    expect(testing, "HELLO", HELLO_2);
    expect(testing, "HELLO 3", HELLO_3);
    assert_int_equal(testing->client.protocol, 3);
    expect(testing, "HELLO", HELLO_3);
    expect(testing, "HELLO 2 SETNAME me", HELLO_2);
    assert_int_equal(testing->client.protocol, 2);
    assert_string_equal(testing->client.name, "me");
}

COMMANDS_TEST(hello_names_the_role)
{
    struct commands_testing *testing = *state;
    testing->node.leader_id = testing->node.node_id;
    assert_non_null(strstr(commands_run(testing, "HELLO"), "$4\r\nrole\r\n$6\r\nmaster\r\n"));
    testing->node.leader_id = 0;
    assert_non_null(strstr(commands_run(testing, "HELLO"), "$4\r\nrole\r\n$7\r\nreplica\r\n"));
}

COMMANDS_TEST(a_wrong_hello_changes_nothing)
{
    struct commands_testing *testing = *state;
    expect(testing, "HELLO 4", "-NOPROTO unsupported protocol version\r\n");
    expect(testing, "HELLO 1", "-NOPROTO unsupported protocol version\r\n");
    expect(testing, "HELLO x", "-ERR Protocol version is not an integer or out of range\r\n");
    expect(testing, "HELLO 3 FOO", "-ERR Syntax error in HELLO option 'FOO'\r\n");
    expect(testing, "HELLO 3 SETNAME", "-ERR Syntax error in HELLO option 'SETNAME'\r\n");
    expect(testing, "HELLO 3 AUTH a", "-ERR Syntax error in HELLO option 'AUTH'\r\n");
    expect(testing, "HELLO 3 SETNAME a FOO", "-ERR Syntax error in HELLO option 'FOO'\r\n");
    expect(testing, "HELLO 3 SETNAME \"a b\"",
           "-ERR Client names cannot contain spaces, newlines or special characters.\r\n");
    expect(testing, "HELLO 3 AUTH foo bar SETNAME \"a b\"",
           "-ERR Client names cannot contain spaces, newlines or special characters.\r\n");
    assert_int_equal(testing->logins, 0);
    testing->login = COMMAND_LOGIN_WRONG;
    expect(testing, "HELLO 3 AUTH foo bar SETNAME x", WRONG_PASSWORD);
    assert_int_equal(testing->logins, 1);
    testing->login = COMMAND_LOGIN_LATER;
    expect(testing, "HELLO 3 AUTH foo bar SETNAME x", "");
    testing->client.is_stranger = true;
    assert_true(strncmp(commands_run(testing, "HELLO 3"), "-NOAUTH HELLO must be called with", 33) == 0);
    assert_int_equal(testing->client.protocol, 2);
    assert_string_equal(testing->client.name, "");
}

COMMANDS_TEST(clients_log_in)
{
    struct commands_testing *testing = *state;
    expect(testing, "AUTH secret", "+OK\r\n");
    assert_string_equal(testing->user, "");
    assert_string_equal(testing->password, "secret");
    expect(testing, "AUTH alice secret", "+OK\r\n");
    assert_string_equal(testing->user, "alice");
    expect(testing, "HELLO 3 SETNAME x AUTH bob pw", HELLO_3);
    assert_string_equal(testing->user, "bob");
    assert_string_equal(testing->password, "pw");
    assert_string_equal(testing->client.name, "x");
    expect(testing, "RESET", "+RESET\r\n");
    assert_string_equal(testing->user, "-");
}

COMMANDS_TEST(a_wrong_login_is_an_error)
{
    struct commands_testing *testing = *state;
    testing->login = COMMAND_LOGIN_NEEDLESS;
    expect(testing, "AUTH secret", NO_PASSWORD);
    testing->login = COMMAND_LOGIN_WRONG;
    expect(testing, "AUTH somebody secret", WRONG_PASSWORD);
    testing->login = COMMAND_LOGIN_LATER;
    expect(testing, "AUTH somebody secret", "");
    expect(testing, "AUTH a b c", "-ERR syntax error\r\n");
    expect(testing, "AUTH", "-ERR wrong number of arguments for 'auth' command\r\n");
}

COMMANDS_TEST(reset_makes_a_connection_new)
{
    struct commands_testing *testing = *state;
    commands_run(testing, "HELLO 3 SETNAME me");
    expect(testing, "READONLY", "+OK\r\n");
    expect(testing, "ASKING", "+OK\r\n");
    assert_true(testing->client.readonly);
    assert_true(testing->client.asking);
    expect(testing, "RESET", "+RESET\r\n");
    assert_int_equal(testing->client.protocol, 2);
    assert_string_equal(testing->client.name, "");
    assert_false(testing->client.readonly);
    assert_false(testing->client.asking);
    expect(testing, "CLIENT GETNAME", "$-1\r\n");
}

COMMANDS_TEST(readonly_is_undone_by_readwrite)
{
    struct commands_testing *testing = *state;
    expect(testing, "READONLY", "+OK\r\n");
    assert_true(testing->client.readonly);
    expect(testing, "READWRITE", "+OK\r\n");
    assert_false(testing->client.readonly);
}

COMMANDS_TEST(quit_closes)
{
    struct commands_testing *testing = *state;
    expect(testing, "PING", "+PONG\r\n");
    assert_false(testing->close_client);
    expect(testing, "QUIT", "+OK\r\n");
    assert_true(testing->close_client);
}
