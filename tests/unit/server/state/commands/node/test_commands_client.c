/* test_commands_client.c */
#include "commands_testing.h"
#include "unit_test.h"

#include <stdio.h>

#define OWN_LINE                                                                                             \
    "id=7 addr=127.0.0.1:50412 laddr=127.0.0.1:7001 fd=9 name= age=10 idle=2 flags=N db=0 sub=0 psub=0 "     \
    "ssub=0 "                                                                                                \
    "multi=-1 qbuf=0 qbuf-free=0 argv-mem=0 multi-mem=0 rbs=0 rbp=0 obl=0 oll=0 omem=0 tot-mem=0 events=r "  \
    "cmd=NULL "                                                                                              \
    "user=default redir=-1 resp=2 lib-name= lib-ver= watch=0 queued=0\n"

COMMANDS_TEST(a_connection_has_a_number_and_a_name)
{
    expect(*state, "CLIENT ID", ":7\r\n");
    expect(*state, "CLIENT GETNAME", "$-1\r\n");
    expect(*state, "CLIENT SETNAME me", "+OK\r\n");
    expect(*state, "client getname", "$2\r\nme\r\n");
    expect(*state, "CLIENT SETNAME \"\"", "+OK\r\n");
    expect(*state, "CLIENT GETNAME", "$-1\r\n");
}

COMMANDS_TEST(a_name_is_one_visible_word_that_fits)
{
    char line[300] = "CLIENT SETNAME ";
    expect(*state, "CLIENT SETNAME \"a b\"",
           "-ERR Client names cannot contain spaces, newlines or special characters.\r\n");
    expect(*state, "CLIENT SETNAME \"a\\n\"",
           "-ERR Client names cannot contain spaces, newlines or special characters.\r\n");
    memset(line + 15, 'x', 127);
    expect(*state, line, "+OK\r\n");
    memset(line + 15, 'x', 128);
    expect(*state, line, "-ERR Client names cannot be longer than 127 bytes.\r\n");
    assert_int_equal(strlen(((struct commands_testing *)*state)->client.name), 127);
}

COMMANDS_TEST(libraries_say_who_they_are)
{
    struct commands_testing *testing = *state;
    expect(testing, "CLIENT SETINFO LIB-NAME redis-py", "+OK\r\n");
    expect(testing, "CLIENT SETINFO lib-ver 5.0.1", "+OK\r\n");
    assert_string_equal(testing->client.library_name, "redis-py");
    assert_string_equal(testing->client.library_version, "5.0.1");
    expect(testing, "CLIENT SETINFO foo bar", "-ERR Unrecognized option 'foo'\r\n");
    expect(testing, "CLIENT SETINFO lib-name \"a b\"",
           "-ERR lib-name cannot contain spaces, newlines or special characters.\r\n");
    assert_string_equal(testing->client.library_name, "redis-py");
}

COMMANDS_TEST(info_is_one_line)
{
    char expected[600];
    snprintf(expected, sizeof expected, "$%zu\r\n%s\r\n", strlen(OWN_LINE), OWN_LINE);
    expect(*state, "CLIENT INFO", expected);
    expect(*state, "CLIENT LIST", expected);
    struct commands_testing *testing = *state;
    testing->client.protocol = 3;
    assert_memory_equal(commands_run(testing, "CLIENT LIST"), "=", 1);
    assert_non_null(strstr((const char *)byte_buffer_front(&testing->out), "\r\ntxt:id=7 "));
}

COMMANDS_TEST(list_selects)
{
    char expected[600];
    snprintf(expected, sizeof expected, "$%zu\r\n%s\r\n", strlen(OWN_LINE), OWN_LINE);
    expect(*state, "CLIENT LIST TYPE normal", expected);
    expect(*state, "CLIENT LIST ID 5 7", expected);
    expect(*state, "CLIENT LIST ID 5", "$0\r\n\r\n");
    expect(*state, "CLIENT LIST TYPE replica", "$0\r\n\r\n");
    expect(*state, "CLIENT LIST TYPE foo", "-ERR Unknown client type 'foo'\r\n");
    expect(*state, "CLIENT LIST TYPE", "-ERR syntax error\r\n");
    expect(*state, "CLIENT LIST ID", "-ERR syntax error\r\n");
    expect(*state, "CLIENT LIST ID x", "-ERR Invalid client ID\r\n");
    expect(*state, "CLIENT LIST ID 0 -7 7", expected);
    expect(*state, "CLIENT LIST ID -7", "$0\r\n\r\n");
    expect(*state, "CLIENT LIST foo", "-ERR syntax error\r\n");
}

COMMANDS_TEST(eviction_never_happens)
{
    expect(*state, "CLIENT NO-EVICT on", "+OK\r\n");
    expect(*state, "CLIENT NO-EVICT OFF", "+OK\r\n");
    expect(*state, "CLIENT NO-EVICT x", "-ERR syntax error\r\n");
}

COMMANDS_TEST(sizes_are_true)
{
    struct commands_testing *testing = *state;
    testing->client.query_bytes = 10;
    testing->client.query_room_bytes = 20;
    testing->client.pending_bytes = 30;
    testing->client.output_bytes = 40;
    testing->client.output_room_bytes = 64;
    testing->client.memory_bytes = 500;
    assert_non_null(strstr(
        commands_run(testing, "CLIENT LIST"),
        " qbuf=10 qbuf-free=20 argv-mem=30 multi-mem=0 rbs=64 rbp=64 obl=40 oll=0 omem=0 tot-mem=530 "));
}

COMMANDS_TEST(info_tells_the_last_command_and_the_transaction)
{
    struct commands_testing *testing = *state;
    const struct argument name = {(const uint8_t *)"client|list", 11};
    testing->client.last_command = command_find_full(&name, &testing->client.last_subcommand);
    testing->client.transaction_commands = 2;
    testing->client.transaction_bytes = 50;
    const char *line = commands_run(testing, "CLIENT INFO");
    assert_non_null(strstr(line, " flags=x "));
    assert_non_null(strstr(line, " multi=2 "));
    assert_non_null(strstr(line, " multi-mem=50 "));
    assert_non_null(strstr(line, " cmd=client|list "));
}

COMMANDS_TEST(kill_closes_those_that_are_meant)
{
    struct commands_testing *testing = *state;
    testing->others = 3;
    expect(testing, "CLIENT KILL ID 8", ":1\r\n");
    assert_int_equal(testing->closed_id, 8);
    expect(testing, "CLIENT KILL ID 99", ":0\r\n");
    expect(testing, "CLIENT KILL 10.0.0.9:2", "+OK\r\n");
    assert_int_equal(testing->closed_id, 9);
    expect(testing, "CLIENT KILL 10.0.0.9:4", "-ERR No such client\r\n");
    expect(testing, "CLIENT KILL ADDR 10.0.0.9:3 LADDR 127.0.0.1:7001 USER default TYPE normal", ":1\r\n");
    assert_int_equal(testing->closed_id, 10);
    expect(testing, "CLIENT KILL ADDR 10.0.0.9:3 ID 8", ":0\r\n");
    expect(testing, "CLIENT KILL LADDR 127.0.0.1:7001 TYPE pubsub", ":0\r\n");
    assert_int_equal(testing->closed_count, 3);
    expect(testing, "CLIENT KILL TYPE normal", ":3\r\n");
    assert_int_equal(testing->closed_count, 6);
    expect(testing, "CLIENT KILL USER alice", ":0\r\n");
    testing->client.user = "alice";
    expect(testing, "CLIENT KILL USER default", ":0\r\n");
    expect(testing, "CLIENT KILL USER alice", ":3\r\n");
    assert_non_null(strstr(commands_run(testing, "CLIENT LIST"), " user=alice "));
    assert_false(testing->close_client);
}

COMMANDS_TEST(kill_answers_before_it_closes_its_own_connection)
{
    struct commands_testing *testing = *state;
    expect(testing, "CLIENT KILL ID 7", ":0\r\n");
    assert_false(testing->close_client);
    expect(testing, "CLIENT KILL ID 7 SKIPME no", ":1\r\n");
    assert_true(testing->close_client);
    expect(testing, "CLIENT KILL 127.0.0.1:50412", "+OK\r\n");
    assert_true(testing->close_client);
    assert_int_equal(testing->closed_count, 0);
}

COMMANDS_TEST(kill_is_as_strict_as_redis)
{
    expect(*state, "CLIENT KILL", "-ERR wrong number of arguments for 'client|kill' command\r\n");
    expect(*state, "CLIENT KILL ID x", "-ERR client-id should be greater than 0\r\n");
    expect(*state, "CLIENT KILL ID 0", "-ERR client-id should be greater than 0\r\n");
    expect(*state, "CLIENT KILL TYPE foo", "-ERR Unknown client type 'foo'\r\n");
    expect(*state, "CLIENT KILL USER foo", "-ERR No such user 'foo'\r\n");
    expect(*state, "CLIENT KILL SKIPME maybe", "-ERR syntax error\r\n");
    expect(*state, "CLIENT KILL FOO bar", "-ERR syntax error\r\n");
    expect(*state, "CLIENT KILL ID 7 SKIPME", "-ERR syntax error\r\n");
}
