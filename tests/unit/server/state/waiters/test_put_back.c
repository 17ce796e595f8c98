/* test_put_back.c: the reply of each pop, in both protocols, is enough to undo it. */
#include "put_back.h"

#include "commands_testing.h"
#include "request_sizes.h"
#include "unit_test.h"

#include <stdio.h>

static void run_push(void *testing, const struct command_call *call)
{
    assert_true(put_back_is_push(call));
    assert_int_equal(commands_run_arguments(testing, call->arguments, call->count)[0], ':');
}

/* Runs the pop and undoes it. Returns the number of items that went back. */
static uint64_t pop_and_undo(struct commands_testing *testing, const char *line)
{
    char request[128];
    struct resp_parser parser;
    struct blocking_pop pop;
    struct byte_buffer reply = {0};
    size_t size;
    (void)snprintf(request, sizeof request, "%s\r\n", line);
    resp_parser_init(&parser, &REQUEST_LIMITS);
    assert_int_equal(resp_parser_feed(&parser, (const uint8_t *)request, strlen(request), &size),
                     RESP_PARSER_REQUEST);
    const struct command *command = command_find(parser.arguments[0].bytes, parser.arguments[0].size);
    assert_null(blocking_pop_read(&pop, command, parser.arguments, parser.arguments_count));
    const char *text = commands_run(testing, line);
    byte_buffer_append(&reply, text, strlen(text));
    const uint64_t count = put_back_by_commands(0, &pop, &reply, run_push, testing);
    byte_buffer_deinit(&reply);
    resp_parser_deinit(&parser);
    return count;
}

static void expect_no_trace(struct commands_testing *testing, const char *pop, uint64_t items_count,
                            const char *read)
{
    for (int protocol = 2; protocol <= 3; protocol++) {
        testing->client.protocol = protocol;
        char *before = strdup(commands_run(testing, read));
        assert_int_equal(pop_and_undo(testing, pop), items_count);
        expect(testing, read, before);
        free(before);
    }
}

COMMANDS_TEST(elements_return_to_their_end_in_their_order)
{
    struct commands_testing *testing = *state;
    const char *read = "LRANGE jobs 0 -1";
    expect(testing, "RPUSH jobs \"$1\\r\\nx\" \"\" \",7\" *2 last", ":5\r\n");
    expect_no_trace(testing, "BLPOP none jobs 0", 1, read);
    expect_no_trace(testing, "BRPOP none jobs 0", 1, read);
    expect_no_trace(testing, "BLMPOP 0 2 none jobs LEFT COUNT 4", 4, read);
    expect_no_trace(testing, "BLMPOP 0 2 none jobs RIGHT COUNT 9", 5, read);
    expect_no_trace(testing, "BLMOVE jobs done LEFT RIGHT 0", 1, read);
    expect_no_trace(testing, "BRPOPLPUSH jobs done 0", 1, read);
}

COMMANDS_TEST(members_return_with_their_scores)
{
    struct commands_testing *testing = *state;
    const char *read = "ZRANGE jobs 0 -1 WITHSCORES";
    expect(testing, "ZADD jobs -inf a 0.1 \"\" 1e300 7 inf z", ":4\r\n");
    expect_no_trace(testing, "BZPOPMIN none jobs 0", 1, read);
    expect_no_trace(testing, "BZPOPMAX none jobs 0", 1, read);
    expect_no_trace(testing, "BZMPOP 0 2 none jobs MIN COUNT 3", 3, read);
    expect_no_trace(testing, "BZMPOP 0 2 none jobs MAX COUNT 9", 4, read);
}

COMMANDS_TEST(more_items_than_one_push_takes_all_return)
{
    struct commands_testing *testing = *state;
    for (int i = 0; i < 600; i++) {
        char line[32];
        (void)snprintf(line, sizeof line, "RPUSH list %d", i);
        (void)commands_run(testing, line);
        (void)snprintf(line, sizeof line, "ZADD set %d m%d", i, i);
        (void)commands_run(testing, line);
    }
    expect_no_trace(testing, "BLMPOP 0 1 list LEFT COUNT 599", 599, "LRANGE list 0 -1");
    expect_no_trace(testing, "BZMPOP 0 1 set MAX COUNT 599", 599, "ZRANGE set 0 -1 WITHSCORES");
}

COMMANDS_TEST(a_pop_that_found_nothing_gives_nothing_back)
{
    expect_no_trace(*state, "BLPOP none 1", 0, "DBSIZE");
    expect_no_trace(*state, "BLMOVE none done LEFT LEFT 1", 0, "DBSIZE");
    expect_no_trace(*state, "BZMPOP 1 1 none MIN", 0, "DBSIZE");
}
