/* test_commands_once.c: ONCE, as the first command of a transaction in the log. */
#include "command_codec.h"
#include "commands_testing.h"
#include "transaction_walk.h"
#include "unit_test.h"

#include <stdio.h>

enum { COMMANDS_MAX = 8 };

/* Applies these commands as one transaction. A blank at the end stands for an empty argument: ONCE has one if
 * it was sent without MULTI. */
static const char *apply(struct commands_testing *testing, const char *const *lines)
{
    struct byte_buffer encoded = {0};
    uint32_t count = 0;
    for (; lines[count] != NULL; count++) {
        struct argument words[COMMANDS_MAX];
        uint32_t words_count = 0;
        for (const char *at = lines[count]; *at != '\0';) {
            const size_t size = strcspn(at, " ");
            words[words_count++] = (struct argument){(const uint8_t *)at, size};
            at += size;
            if (*at == ' ' && *++at == '\0') {
                words[words_count++] = (struct argument){(const uint8_t *)at, 0};
            }
        }
        const struct command *command = command_find(words[0].bytes, words[0].size);
        const size_t size = command_codec_size(words + 1, words_count - 1);
        command_codec_write(byte_buffer_reserve(&encoded, size), command->opcode, words + 1, words_count - 1);
        byte_buffer_commit(&encoded, size);
    }
    const struct command *transaction = command_by_opcode(COMMAND_OPCODE_TRANSACTION);
    struct argument *arguments =
        transaction_arguments(transaction, (struct argument){0}, byte_buffer_front(&encoded), count);
    const char *reply =
        commands_run_command(testing, transaction, arguments, count + TRANSACTION_FIRST_COMMAND);
    free(arguments);
    byte_buffer_deinit(&encoded);
    return reply;
}

#define expect_applied(testing, reply, ...)                                                                  \
    assert_string_equal(apply(testing, (const char *const[]){__VA_ARGS__, NULL}), reply)

COMMANDS_TEST(pairs_and_null_arrays_suit_both_protocols)
{
    struct commands_testing *testing = *state;
    expect(testing, "ZADD z 1 a 2 b", ":2\r\n");
    for (int pass = 0; pass < 2; pass++) {
        expect_applied(testing, "*2\r\n$1\r\na\r\n$1\r\n1\r\n", "ONCE t 60 ", "ZPOPMIN z 1");
        expect_applied(testing, "*-1\r\n", "ONCE u 60 ", "ZMPOP 1 none MIN");
    }
    testing->client.protocol = 3;
    expect_applied(testing, "*1\r\n*2\r\n$1\r\na\r\n,1\r\n", "ONCE t 60 ", "ZPOPMIN z 1");
    expect_applied(testing, "_\r\n", "ONCE u 60 ", "ZMPOP 1 none MIN");
}

COMMANDS_TEST(a_command_runs_once_for_each_token)
{
    expect_applied(*state, ":1\r\n", "ONCE t 60 ", "INCR a");
    expect_applied(*state, ":1\r\n", "ONCE t 60 ", "INCR a");
    expect_applied(*state, ":2\r\n", "ONCE u 60 ", "INCR a");
    expect_applied(*state, ":1\r\n", "ONCE t 60 ", "INCR a");
    expect(*state, "GET a", "$1\r\n2\r\n");
    expect(*state, "TYPE t", "+answer\r\n");
    expect(*state, "TTL t", ":60\r\n");
}

COMMANDS_TEST(an_answer_lives_as_long_as_its_key)
{
    struct commands_testing *testing = *state;
    expect_applied(testing, ":1\r\n", "ONCE t 60 ", "INCR a");
    testing->log_time_ms += 59999;
    expect_applied(testing, ":1\r\n", "ONCE t 60 ", "INCR a");
    testing->log_time_ms += 1;
    expect_applied(testing, ":2\r\n", "ONCE t 60 ", "INCR a");
    expect(testing, "DEL t", ":1\r\n");
    expect_applied(testing, ":3\r\n", "ONCE t 60 ", "INCR a");
    expect(testing, "FLUSHALL", "+OK\r\n");
    expect_applied(testing, ":1\r\n", "ONCE t 60 ", "INCR a");
}

COMMANDS_TEST(a_transaction_runs_as_a_whole_or_not_at_all)
{
    struct commands_testing *testing = *state;
    for (int i = 0; i < 2; i++) {
        expect_applied(testing,
                       "*4\r\n+OK\r\n:1\r\n-ERR value is not an integer or out of range\r\n$1\r\n1\r\n",
                       "ONCE t 60", "INCR a", "INCRBY a x", "GET a");
    }
    expect(testing, "GET a", "$1\r\n1\r\n");
}

COMMANDS_TEST(what_failed_runs_again)
{
    struct commands_testing *testing = *state;
    expect(testing, "SET a text", "+OK\r\n");
    expect_applied(testing, "-ERR value is not an integer or out of range\r\n", "ONCE t 60 ", "INCR a");
    expect(testing, "EXISTS t", ":0\r\n");
    expect(testing, "SET a 5", "+OK\r\n");
    expect_applied(testing, ":6\r\n", "ONCE t 60 ", "INCR a");
    /* Nothing is an answer, too. */
    expect_applied(testing, "$-1\r\n", "ONCE u 60 ", "SET a 7 NX");
    expect(testing, "DEL a", ":1\r\n");
    expect_applied(testing, "$-1\r\n", "ONCE u 60 ", "SET a 7 NX");
}

COMMANDS_TEST(each_client_gets_its_protocol)
{
    struct commands_testing *testing = *state;
    expect_applied(testing, "$-1\r\n", "ONCE t 60 ", "GETDEL a");
    expect(testing, "SET a text", "+OK\r\n");
    expect_applied(testing, "$4\r\ntext\r\n", "ONCE u 60 ", "GETDEL a");
    testing->client.protocol = 3;
    expect_applied(testing, "_\r\n", "ONCE t 60 ", "GETDEL a");
    expect_applied(testing, "$4\r\ntext\r\n", "ONCE u 60 ", "GETDEL a");
}

COMMANDS_TEST(a_key_of_another_type_is_no_token)
{
    struct commands_testing *testing = *state;
    expect(testing, "SET t x", "+OK\r\n");
    expect_applied(testing, "-WRONGTYPE Operation against a key holding the wrong kind of value\r\n",
                   "ONCE t 60 ", "INCR a");
    expect(testing, "EXISTS a", ":0\r\n");
    expect_applied(testing, ":1\r\n", "ONCE u 60 ", "INCR a");
    expect(testing, "INCR u", "-WRONGTYPE Operation against a key holding the wrong kind of value\r\n");
    expect(testing, "RENAME u t", "+OK\r\n");
    expect_applied(testing, ":1\r\n", "ONCE t 60 ", "INCR a");
}

COMMANDS_TEST(a_large_answer_is_told_once)
{
    struct commands_testing *testing = *state;
    expect(testing, "SETRANGE a 65520 x", ":65521\r\n");
    apply(testing, (const char *const[]){"ONCE t 60 ", "GETDEL a", NULL});
    const size_t size = byte_buffer_size(&testing->out);
    assert_int_equal(size, 65521 + 8 + 2); /* "$65521", and two line ends */
    apply(testing, (const char *const[]){"ONCE t 60 ", "GETDEL a", NULL});
    assert_int_equal(byte_buffer_size(&testing->out), size);
    expect(testing, "SETRANGE a 65530 x", ":65531\r\n");
    apply(testing, (const char *const[]){"ONCE u 60 ", "GETDEL a", NULL});
    assert_int_equal(byte_buffer_size(&testing->out), 65531 + 8 + 2);
    expect_applied(
        testing, "-DONE the command was carried out before. Its answer is gone: it had more than 64 KiB\r\n",
        "ONCE u 60 ", "GETDEL a");
}

COMMANDS_TEST(every_node_keeps_the_same_answer)
{
    struct commands_testing *testing = *state;
    testing->nobody_listens = true; /* as on a follower */
    apply(testing, (const char *const[]){"ONCE t 60", "INCR a", "SET b x", NULL});
    testing->nobody_listens = false;
    expect_applied(testing, "*3\r\n+OK\r\n:1\r\n+OK\r\n", "ONCE t 60", "INCR a", "SET b x");
}

/* Members of earlier versions keep the same bytes: DUMP has one version here, and an older one elsewhere. */
COMMANDS_TEST(a_dump_that_is_kept_is_that_of_earlier_versions)
{
    struct commands_testing *testing = *state;
    expect(testing, "SET k bar", "+OK\r\n");
    (void)apply(testing, (const char *const[]){"ONCE t 60", "DUMP k", NULL});
    const size_t size = byte_buffer_size(&testing->out);
    static const char TAIL[] = "bar\x0a\x00\xe6\xbe\x49\x60\xee\x66\xfd\x17\r\n";
    assert_true(size > sizeof TAIL);
    assert_memory_equal(byte_buffer_front(&testing->out) + size - (sizeof TAIL - 1), TAIL, sizeof TAIL - 1);
}

COMMANDS_TEST(a_wrong_form_is_refused)
{
    static const char *const WRONG[][2] = {
        {"ONCE t", "-ERR wrong number of arguments for 'once' command\r\n"},
        {"ONCE t x INCR a", "-ERR value is not an integer or out of range\r\n"},
        {"ONCE t 0 INCR a", "-ERR invalid expire time in 'once' command\r\n"},
        {"ONCE t 9223372036854775807 INCR a", "-ERR invalid expire time in 'once' command\r\n"},
        {"ONCE t 60", "-ERR ONCE needs a command behind the seconds, or MULTI before it\r\n"},
        {"ONCE t 60 INCRE a", "-ERR unknown command 'INCRE', with args beginning with: 'a' \r\n"},
        {"ONCE t 60 INCR", "-ERR wrong number of arguments for 'incr' command\r\n"},
        {"ONCE t 60 GET a",
         "-ERR ONCE is for writes and scripts: other commands can be sent again as they are\r\n"},
        {"ONCE t 60 PING",
         "-ERR ONCE is for writes and scripts: other commands can be sent again as they are\r\n"},
        {"ONCE t 60 ONCE u 60 INCR a",
         "-ERR ONCE stands right behind MULTI, without a command, and covers the whole transaction\r\n"},
    };
    for (size_t i = 0; i < sizeof WRONG / sizeof WRONG[0]; i++) {
        expect(*state, WRONG[i][0], WRONG[i][1]);
    }
}
