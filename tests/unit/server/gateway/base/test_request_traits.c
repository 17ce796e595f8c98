/* test_request_traits.c: what a gateway may repeat at another node, and what it has to remember. */
#include "request_traits.h"

#include "request_sizes.h"
#include "unit_test.h"

#include <stdio.h>

enum {
    OF_WRITE = REQUEST_WRITES | REQUEST_MAY_BE_LOGGED,
    OF_ADMIN = REQUEST_IS_NOT_REPEATED | REQUEST_WRITES | REQUEST_CHANGES_STATE,
    OF_QUEUED = REQUEST_PREPARES | REQUEST_IS_QUEUED,
};

static unsigned traits_in(struct request_mode *mode, const char *line)
{
    char request[128];
    struct resp_parser parser;
    (void)snprintf(request, sizeof request, "%s\r\n", line);
    struct argument bytes = argument_of_text(request);
    resp_parser_init(&parser, &REQUEST_LIMITS);
    const struct command_call call = request_traits_parse(&parser, &bytes);
    const unsigned found = request_traits_find(mode, &call);
    resp_parser_deinit(&parser);
    return found;
}

static unsigned traits(const char *line)
{
    return traits_in(&(struct request_mode){0}, line);
}

TEST(what_may_write_counts_as_a_write)
{
    assert_int_equal(traits("GET k"), REQUEST_MAY_BE_LOGGED);
    assert_int_equal(traits("SET k v"), OF_WRITE);
    assert_int_equal(traits("EVAL x 0"), OF_WRITE | REQUEST_MAY_PUBLISH);
    assert_int_equal(traits("PUBLISH c m"), OF_WRITE | REQUEST_PUBLISHES | REQUEST_MAY_PUBLISH);
    assert_int_equal(traits("BLPOP k 0"), OF_WRITE | REQUEST_BLOCKS | REQUEST_TAKES_JOB);
    assert_int_equal(traits("BLMOVE a b LEFT LEFT 0"), OF_WRITE | REQUEST_BLOCKS);
    assert_int_equal(traits("OF-A-LATER-RELEASE"), REQUEST_WRITES);
    assert_int_equal(traits("SET k"), 0);
}

TEST(what_sets_up_a_connection_is_remembered)
{
    static const char *const LINES[] = {
        "SELECT 1",           "AUTH secret",        "HELLO 3",     "CLIENT SETNAME a",
        "CLIENT TRACKING on", "CLIENT NO-EVICT on", "SUBSCRIBE c", "RESET"};
    for (size_t i = 0; i < sizeof LINES / sizeof *LINES; i++) {
        assert_int_equal(traits(LINES[i]) & OF_ADMIN, REQUEST_CHANGES_STATE);
    }
    assert_int_equal(traits("CLIENT GETNAME"), 0);
    assert_int_equal(traits("CLIENT ID"), 0);
}

TEST(administration_is_repeated_only_if_it_asks)
{
    assert_int_equal(traits("CONFIG SET timeout 1"), OF_ADMIN);
    assert_int_equal(traits("CLIENT KILL ID 1"), OF_ADMIN);
    assert_int_equal(traits("SLOWLOG RESET"), OF_ADMIN);
    assert_int_equal(traits("CONFIG GET timeout"), 0);
    assert_int_equal(traits("CLIENT LIST"), 0);
}

TEST(exec_has_the_traits_of_what_was_queued)
{
    struct request_mode mode = {0};
    assert_int_equal(traits_in(&mode, "MULTI"), REQUEST_PREPARES);
    assert_int_equal(traits_in(&mode, "BLPOP k 0"), OF_QUEUED);
    assert_int_equal(traits_in(&mode, "WATCH k"), OF_QUEUED | REQUEST_IS_IGNORED);
    assert_int_equal(traits_in(&mode, "INFO"), OF_QUEUED);
    assert_int_equal(traits_in(&mode, "EXEC"), REQUEST_IS_EXEC | OF_WRITE | REQUEST_HAS_LOCALS);
    assert_int_equal(traits_in(&mode, "MULTI"), REQUEST_PREPARES);
    assert_int_equal(traits_in(&mode, "GET k"), OF_QUEUED);
    assert_int_equal(traits_in(&mode, "EXEC"), REQUEST_IS_EXEC);
}

TEST(reply_skip_silences_one_request)
{
    struct request_mode mode = {0};
    assert_int_equal(traits_in(&mode, "CLIENT REPLY SKIP"), REQUEST_PREPARES | REQUEST_IS_SILENT);
    assert_int_equal(traits_in(&mode, "SET k v"), OF_WRITE | REQUEST_IS_SILENT);
    assert_int_equal(traits_in(&mode, "SET k v"), OF_WRITE);
}
