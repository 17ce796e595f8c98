/* test_protocol_resp_parser.c: each case is parsed whole and in pieces cut at every byte; the error texts are
 * those of redis-server 7.0.15. */
#include "resp_parser.h"
#include "unit_test.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static const struct resp_limits LIMITS = {
    .inline_bytes_max = 64, .arguments_max = 100, .bulk_bytes_max = 1000, .request_bytes_max = 1500};

/* What a stream of requests means, as text: "[a][b c]!error". */
struct transcript {
    char text[8192];
    size_t size;
};

static void note(struct transcript *transcript, const char *bytes, size_t size)
{
    for (size_t i = 0; i < size; i++) {
        char byte = bytes[i];
        assert_true(transcript->size + 8 < sizeof transcript->text);
        bool plain = byte >= ' ' && byte <= '~';
        transcript->size += (size_t)sprintf(transcript->text + transcript->size, plain ? "%c" : "\\x%02x",
                                            (unsigned char)byte);
    }
}

static void note_request(struct transcript *transcript, const struct resp_parser *parser)
{
    note(transcript, "(", 1);
    for (uint32_t i = 0; i < parser->arguments_count; i++) {
        if (i > 0)
            note(transcript, ",", 1);
        note(transcript, (const char *)parser->arguments[i].bytes, parser->arguments[i].size);
    }
    note(transcript, ")", 1);
}

/* Feeds `size` bytes, which arrive in two pieces, in memory that ends exactly there. */
static void read_stream(const char *bytes, size_t size, size_t cut, struct transcript *transcript)
{
    struct resp_parser parser;
    resp_parser_init(&parser, &LIMITS);
    transcript->size = 0;
    size_t taken = 0;
    size_t arrived = cut;
    for (;;) {
        size_t consumed = 0;
        char *exact = malloc(arrived - taken + (arrived == taken ? 1 : 0));
        assert_non_null(exact);
        memcpy(exact, bytes + taken, arrived - taken);
        enum resp_parser_result result =
            resp_parser_feed(&parser, (const uint8_t *)exact, arrived - taken, &consumed);
        taken += consumed;
        if (result == RESP_PARSER_REQUEST) {
            note_request(transcript, &parser);
            assert_true(consumed > 0 && taken <= arrived);
        } else if (result == RESP_PARSER_ERROR && parser.skipping) {
            note(transcript, "?", 1);
            note(transcript, parser.error, strlen(parser.error));
        } else if (result == RESP_PARSER_ERROR) {
            note(transcript, "!", 1);
            note(transcript, parser.error, strlen(parser.error));
        } else if (result == RESP_PARSER_FORBIDDEN) {
            note(transcript, "FORBIDDEN", strlen("FORBIDDEN"));
        } else {
            assert_true(resp_parser_bytes_wanted(&parser) <= arrived - taken + LIMITS.bulk_bytes_max + 2);
            if (arrived == size && (taken < size || size == 0))
                note(transcript, "...", 3);
        }
        free(exact);
        if ((result == RESP_PARSER_ERROR && !parser.skipping) || result == RESP_PARSER_FORBIDDEN)
            break;
        if (result == RESP_PARSER_NEED_MORE) {
            if (arrived == size)
                break;
            arrived = size;
        }
    }
    transcript->text[transcript->size] = '\0';
    resp_parser_deinit(&parser);
}

static void expect_bytes(const char *bytes, size_t size, const char *expected)
{
    struct transcript transcript;
    for (size_t cut = 0; cut <= size; cut++) {
        read_stream(bytes, size, cut, &transcript);
        assert_string_equal(transcript.text, expected);
    }
}

static void expect_stream(const char *text, const char *expected)
{
    expect_bytes(text, strlen(text), expected);
}

TEST(arrays_of_bulks_are_requests)
{
    expect_stream("*1\r\n$4\r\nPING\r\n", "(PING)");
    expect_stream("*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$0\r\n\r\n", "(SET,k,)");
    expect_stream("*2\r\n$3\r\nGET\r\n$12\r\na\r\nb$1*2\r\n\\x\r\n", "(GET,a\\x0d\\x0ab$1*2\\x0d\\x0a\\x)");
    expect_bytes("*1\r\n$3\r\n\0\xff\n\r\n", 13, "(\\x00\\xff\\x0a)");
    expect_stream("*1\r\n$1\r\na\r\n*1\r\n$1\r\nb\r\nc\r\n*1\r\n$1\r\nd\r\n*1\r\n$1", "(a)(b)(c)(d)...");
}

TEST(an_unfinished_request_needs_more)
{
    expect_stream("", "...");
    expect_stream("*", "...");
    expect_stream("*2\r\n$1\r\na\r\n", "...");
    expect_stream("*1\r\n$5\r\nab\r\n", "...");
    expect_stream("PING", "...");
}

TEST(empty_requests_have_no_arguments)
{
    expect_stream("\r\n\n  \r\n*0\r\n*-1\r\n*-5\r\nPING\r\n", "()()()()()()(PING)");
}

TEST(counts_and_lengths_are_strict)
{
    expect_stream("*x\r\n", "!Protocol error: invalid multibulk length");
    expect_stream("*\r\n", "!Protocol error: invalid multibulk length");
    expect_stream("*01\r\n", "!Protocol error: invalid multibulk length");
    expect_stream("* 1\r\n", "!Protocol error: invalid multibulk length");
    expect_stream("*101\r\n",
                  "!Protocol error: invalid multibulk length: at most 100 arguments are possible");
    expect_stream("*9223372036854775808\r\n", "!Protocol error: invalid multibulk length");
    expect_stream("*1\r\n$-1\r\n", "!Protocol error: invalid bulk length");
    expect_stream("*1\r\n$abc\r\n", "!Protocol error: invalid bulk length");
    expect_stream("*1\r\n$+4\r\n", "!Protocol error: invalid bulk length");
    expect_stream("*1\r\n$4294967297\r\n",
                  "!Protocol error: invalid bulk length: at most 1000 bytes are possible");
    expect_stream("*1\r\n$\r\n", "!Protocol error: invalid bulk length");
}

TEST(a_bulk_must_begin_and_end_as_one)
{
    expect_stream("*1\r\nPING\r\n", "!Protocol error: expected '$', got 'P'");
    expect_stream("*1\r\n:4\r\n", "!Protocol error: expected '$', got ':'");
    expect_stream("*1\r\n\r\n", "!Protocol error: expected '$', got ' '");
    expect_stream("*2\r\n$1\r\na\r\n*", "...");
    expect_stream("*2\r\n$1\r\na\r\n*1\r\n", "!Protocol error: expected '$', got '*'");
}

/* As in Redis, which does not look at them either. */
TEST(what_stands_behind_a_bulk_or_a_number_is_not_looked_at)
{
    expect_stream("*2\r\n$4\r\nPINGxx$1\r\na\rx*1\r\n$1\r\nbx\n", "(PING,a)(b)");
    expect_stream("*1\rx$4\ryPING\r\nPING\r\n", "(PING)(PING)");
}

TEST(lines_without_an_end_are_refused)
{
    static const char too_big[] = "!Protocol error: too big inline request: at most 64 bytes are possible";
    char line[80];
    memset(line, '1', sizeof line);
    expect_bytes(line, 64, "...");
    expect_bytes(line, 65, too_big);
    line[0] = '*';
    expect_bytes(line, 65, "!Protocol error: too big mbulk count string");
    memcpy(line, "*1\r\n$", 5);
    expect_bytes(line, 68, "...");
    expect_bytes(line, 69, "!Protocol error: too big bulk count string");
}

/* It depends on how much is there when the limit is passed. */
TEST(a_long_line_is_taken_when_it_arrives_whole)
{
    char line[80];
    struct transcript transcript;
    memset(line, '1', sizeof line);
    line[79] = '\n';
    read_stream(line, 80, 80, &transcript);
    assert_int_equal(transcript.size, strlen("()") + 79);
    read_stream(line, 80, 64, &transcript);
    assert_int_equal(transcript.size, strlen("()") + 79);
    read_stream(line, 80, 65, &transcript);
    assert_string_equal(transcript.text,
                        "!Protocol error: too big inline request: at most 64 bytes are possible");
}

/* `before`, a bulk of so many bytes, `behind`. */
static void expect_with_bulk(const char *before, size_t bulk_bytes, const char *behind, const char *expected)
{
    char request[4000], bulk[2001];
    struct transcript transcript;
    assert_true(bulk_bytes < sizeof bulk);
    memset(bulk, 'x', bulk_bytes);
    bulk[bulk_bytes] = '\0';
    int size = snprintf(request, sizeof request, "%s$%zu\r\n%s\r\n%s", before, bulk_bytes, bulk, behind);
    for (int cut = 0; cut <= size; cut++) {
        read_stream(request, (size_t)size, (size_t)cut, &transcript);
        assert_string_equal(transcript.text, expected);
    }
}

TEST(a_request_that_is_too_large_is_refused_and_thrown_away)
{
    static const char too_long[] = "?value is too long: 1001 bytes, at most 1000 are possible()(PING)";
    expect_with_bulk("*3\r\n$3\r\nSET\r\n$1\r\nk\r\n", 1001, "PING\r\n", too_long);
    expect_with_bulk("*3\r\n", 1001, "$1\r\nk\r\n$2000\r\n",
                     "?value is too long: 1001 bytes, at most 1000 are possible");
    expect_with_bulk(
        "*2\r\n", 1001, "$-1\r\n",
        "?value is too long: 1001 bytes, at most 1000 are possible!Protocol error: invalid bulk length");
}

TEST(an_argument_may_exceed_the_limit_by_what_is_spare)
{
    struct resp_parser parser;
    struct resp_limits limits = LIMITS;
    size_t consumed;
    limits.bulk_bytes_max = 4;
    limits.bulk_bytes_spare = 2;
    resp_parser_init(&parser, &limits);
    const char *text = "*1\r\n$6\r\n123456\r\n";
    assert_int_equal(resp_parser_feed(&parser, (const uint8_t *)text, strlen(text), &consumed),
                     RESP_PARSER_REQUEST);
    text = "*1\r\n$7\r\n1234567\r\n";
    assert_int_equal(resp_parser_feed(&parser, (const uint8_t *)text, strlen(text), &consumed),
                     RESP_PARSER_ERROR);
    assert_string_equal(parser.error, "value is too long: 7 bytes, at most 4 are possible");
    resp_parser_deinit(&parser);
}

TEST(one_request_has_a_limit_for_all_its_arguments)
{
    char request[1600], part[700];
    memset(part, 'x', sizeof part);
    (void)snprintf(request, sizeof request, "*3\r\n$699\r\n%.699s\r\n$699\r\n%.699s\r\n", part, part);
    expect_with_bulk(request, 103, "PING\r\n",
                     "?request is too long: at most 1500 bytes are possible in all its arguments()(PING)");
}

TEST(a_request_can_be_given_up_while_it_arrives)
{
    static const char *const requests[] = {"*3\r\n$1\r\na\r\n$4\r\nbb", "*3\r\n$1\r\na\r\n$", "abc"};
    static const char *const rests[] = {"bb\r\n$2\r\ncc\r\n", "1\r\nb\r\n$2\r\ncc\r\n", "d e\r\n"};
    for (size_t i = 0; i < 3; i++) {
        struct resp_parser parser;
        struct byte_buffer bytes = {0};
        size_t consumed;
        resp_parser_init(&parser, &LIMITS);
        byte_buffer_append(&bytes, requests[i], strlen(requests[i]));
        assert_int_equal(
            resp_parser_feed(&parser, byte_buffer_front(&bytes), byte_buffer_size(&bytes), &consumed),
            RESP_PARSER_NEED_MORE);
        resp_parser_skip(&parser);
        assert_int_equal(resp_parser_memory_bytes(&parser), 0);
        assert_int_equal(
            resp_parser_feed(&parser, byte_buffer_front(&bytes), byte_buffer_size(&bytes), &consumed),
            RESP_PARSER_NEED_MORE);
        byte_buffer_consume(&bytes, consumed);
        assert_true(byte_buffer_size(&bytes) <= 1);
        byte_buffer_append(&bytes, rests[i], strlen(rests[i]));
        assert_int_equal(
            resp_parser_feed(&parser, byte_buffer_front(&bytes), byte_buffer_size(&bytes), &consumed),
            RESP_PARSER_REQUEST);
        assert_int_equal(parser.arguments_count, 0);
        assert_int_equal(consumed, byte_buffer_size(&bytes));
        byte_buffer_deinit(&bytes);
        resp_parser_deinit(&parser);
    }
}

TEST(inline_requests_are_split_and_unquoted_as_in_redis)
{
    expect_stream("SET k v\r\n", "(SET,k,v)");
    expect_stream("  set\tk   v  \n", "(set,k,v)");
    expect_stream("a \"b c\" 'd e'\n", "(a,b c,d e)");
    expect_stream("a \"\" ''\n", "(a,,)");
    expect_stream("a \"\\x00\\xfF\\n\\r\\t\\b\\a\\\\\\\"\\q\"\n",
                  "(a,\\x00\\xff\\x0a\\x0d\\x09\\x08\\x07\\\"q)");
    expect_stream("a \"\\xg1\"\n", "(a,xg1)");
    expect_stream("a 'it\\'s' 'no\\n'\n", "(a,it's,no\\n)");
    expect_stream("a foo\"bar\" b\\n\n", "(a,foobar,b\\n)");
    expect_stream("a {}$*\n", "(a,{}$*)");
    expect_stream("a \x0b"
                  "b\n",
                  "(a,b)");
}

/* telnet makes CR NUL CR LF of the CR LF in a file. */
TEST(lines_of_telnet_may_have_windows_ends)
{
    const struct {
        const char *bytes;
        size_t size;
        const char *requests;
    } cases[] = {
#define BYTES(text) text, sizeof(text) - 1
        {BYTES("SET k v\r\0\r\nPING\r\0\r\n"), "(SET,k,v)(PING)"},
        {BYTES("PING\r\0\n"), "(PING)"},
        {BYTES("PING\r\0\r\0\r\n"), "(PING)"},
        {BYTES("\r\0\r\nPING\n"), "()(PING)"},
        {BYTES("a \"b c\"\r\0\r\na 'd'\r\0\r\n"), "(a,b c)(a,d)"},
        {BYTES("a b\0\r\n"), "(a,b\\x00)"}, /* not behind CR: it is a byte as any other */
        {BYTES("a \"b\r\0\r\n"), "!Protocol error: unbalanced quotes in request"},
#undef BYTES
    };
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        expect_bytes(cases[i].bytes, cases[i].size, cases[i].requests);
    }
}

TEST(unbalanced_quotes_are_refused)
{
    expect_stream("a \"b\n", "!Protocol error: unbalanced quotes in request");
    expect_stream("a 'b\n", "!Protocol error: unbalanced quotes in request");
    expect_stream("a \"b\"c\n", "!Protocol error: unbalanced quotes in request");
    expect_stream("a 'b'c\n", "!Protocol error: unbalanced quotes in request");
    expect_stream("a \"b\\\n", "!Protocol error: unbalanced quotes in request");
    expect_stream("PING\r\na \"\r\n", "(PING)!Protocol error: unbalanced quotes in request");
}

TEST(browsers_are_turned_away)
{
    expect_stream("POST / HTTP/1.1\r\nHost: x\r\n\r\n", "FORBIDDEN");
    expect_stream("post\n", "FORBIDDEN");
    expect_stream("Host: 127.0.0.1\r\n", "FORBIDDEN");
    expect_stream("hOsT:x\r\n", "FORBIDDEN");
    expect_stream("POSTER\r\nhost\r\n", "(POSTER)(host)");
    expect_stream("*1\r\n$4\r\nPOST\r\n", "(POST)");
}

TEST(tls_is_no_request)
{
    expect_stream("\x16\x03\x01\x02", "!Protocol error: this port does not speak TLS");
    expect_stream("PING\r\n\x16\x03\x03", "(PING)!Protocol error: this port does not speak TLS");
    expect_stream("*2\r\n$1\r\n\x16\r\n$2\r\n\x16\x03\r\n", "(\\x16,\\x16\\x03)");
}

TEST(the_wanted_size_is_that_of_the_bulk_that_is_arriving)
{
    struct resp_parser parser;
    size_t consumed;
    resp_parser_init(&parser, &LIMITS);
    const char *text = "*2\r\n$3\r\nGET\r\n$900\r\nxyz";
    assert_int_equal(resp_parser_feed(&parser, (const uint8_t *)text, strlen(text), &consumed),
                     RESP_PARSER_NEED_MORE);
    assert_int_equal(resp_parser_bytes_wanted(&parser), strlen("*2\r\n$3\r\nGET\r\n$900\r\n") + 902);
    resp_parser_deinit(&parser);
}

TEST(memory_grows_with_what_has_arrived_not_with_what_is_announced)
{
    struct resp_parser parser;
    size_t consumed;
    const struct resp_limits limits = {65536, 1024 * 1024, 1 << 20, 1 << 24, 0};
    resp_parser_init(&parser, &limits);
    const char *text = "*1000000\r\n$1\r\na\r\n";
    assert_int_equal(resp_parser_feed(&parser, (const uint8_t *)text, strlen(text), &consumed),
                     RESP_PARSER_NEED_MORE);
    assert_true(parser.arguments_capacity < 100);
    assert_true(resp_parser_bytes_wanted(&parser) < 100);
    resp_parser_deinit(&parser);
}

TEST(a_giant_request_does_not_keep_its_memory)
{
    struct resp_parser parser;
    size_t consumed;
    const struct resp_limits limits = {65536, 1024 * 1024, 1 << 20, 1 << 24, 0};
    resp_parser_init(&parser, &limits);
    struct byte_buffer bytes = {0};
    byte_buffer_append(&bytes, "*10000\r\n", 8);
    for (int i = 0; i < 10000; i++)
        byte_buffer_append(&bytes, "$1\r\nx\r\n", 7);
    assert_int_equal(
        resp_parser_feed(&parser, byte_buffer_front(&bytes), byte_buffer_size(&bytes), &consumed),
        RESP_PARSER_REQUEST);
    assert_int_equal(parser.arguments_count, 10000);
    assert_int_equal(consumed, byte_buffer_size(&bytes));
    assert_int_equal(parser.arguments[9999].bytes[0], 'x');
    assert_int_equal(resp_parser_feed(&parser, (const uint8_t *)"*1\r\n$1\r\nx\r\n", 11, &consumed),
                     RESP_PARSER_REQUEST);
    assert_true(parser.arguments_capacity < 5000);
    byte_buffer_deinit(&bytes);
    resp_parser_deinit(&parser);
}

/* Who has yet to log in may send what that takes, and no more: he gets no memory. */
TEST(strangers_have_to_be_brief)
{
    static const struct {
        const char *bytes, *error; /* NULL: it is a request, or may become one */
    } CASES[] = {
        {"*10\r\n", NULL},
        {"*11\r\n", "Protocol error: unauthenticated multibulk length"},
        {"*1\r\n$100\r\n", NULL},
        {"*1\r\n$16385\r\n", "Protocol error: unauthenticated bulk length"},
    };
    const struct resp_limits limits = {.inline_bytes_max = 64,
                                       .arguments_max = 100,
                                       .bulk_bytes_max = 1 << 20,
                                       .request_bytes_max = 1 << 21};
    for (size_t i = 0; i < sizeof CASES / sizeof CASES[0]; i++) {
        for (int is_stranger = 0; is_stranger <= 1; is_stranger++) {
            struct resp_parser parser;
            size_t consumed;
            resp_parser_init(&parser, &limits);
            parser.is_stranger = is_stranger != 0;
            const enum resp_parser_result result =
                resp_parser_feed(&parser, (const uint8_t *)CASES[i].bytes, strlen(CASES[i].bytes), &consumed);
            if (is_stranger && CASES[i].error != NULL) {
                assert_int_equal(result, RESP_PARSER_ERROR);
                assert_false(parser.skipping);
                assert_string_equal(parser.error, CASES[i].error);
            } else {
                assert_int_equal(result, RESP_PARSER_NEED_MORE);
            }
            resp_parser_deinit(&parser);
        }
    }
}
