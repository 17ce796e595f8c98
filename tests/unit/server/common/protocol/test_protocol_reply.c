/* test_protocol_reply.c */
#include "reply.h"
#include "unit_test.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>

static void expect_bytes(struct byte_buffer *out, const char *expected)
{
    byte_buffer_append(out, "", 1);
    assert_string_equal((const char *)byte_buffer_front(out), expected);
    byte_buffer_consume(out, byte_buffer_size(out));
}

/* Calls with RESP2 and RESP3 and compares what each wrote. */
#define expect_both(call, resp2, resp3)                                                                      \
    do {                                                                                                     \
        struct byte_buffer out = {0};                                                                        \
        struct reply reply_value = {.out = &out, .protocol = 2};                                             \
        struct reply *reply = &reply_value;                                                                  \
        call;                                                                                                \
        expect_bytes(&out, resp2);                                                                           \
        reply->protocol = 3;                                                                                 \
        call;                                                                                                \
        expect_bytes(&out, resp3);                                                                           \
        byte_buffer_deinit(&out);                                                                            \
    } while (0)

TEST(both_protocols_share_the_simple_types)
{
    expect_both(reply_simple(reply, "OK"), "+OK\r\n", "+OK\r\n");
    expect_both(reply_integer(reply, INT64_MIN), ":-9223372036854775808\r\n", ":-9223372036854775808\r\n");
    expect_both(reply_bulk(reply, "a\r\nb", 4), "$4\r\na\r\nb\r\n", "$4\r\na\r\nb\r\n");
    expect_both(reply_bulk(reply, NULL, 0), "$0\r\n\r\n", "$0\r\n\r\n");
    expect_both(reply_bulk_text(reply, "text"), "$4\r\ntext\r\n", "$4\r\ntext\r\n");
    expect_both(reply_array(reply, 12), "*12\r\n", "*12\r\n");
}

TEST(richer_types_have_a_form_in_the_old_protocol)
{
    expect_both(reply_null(reply), "$-1\r\n", "_\r\n");
    expect_both(reply_null_array(reply), "*-1\r\n", "_\r\n");
    expect_both(reply_map(reply, 2), "*4\r\n", "%2\r\n");
    expect_both(reply_set(reply, 2), "*2\r\n", "~2\r\n");
    expect_both(reply_boolean(reply, true), ":1\r\n", "#t\r\n");
    expect_both(reply_boolean(reply, false), ":0\r\n", "#f\r\n");
    expect_both(reply_verbatim_text(reply, "abc", 3), "$3\r\nabc\r\n", "=7\r\ntxt:abc\r\n");
    expect_both(reply_verbatim_text(reply, "", 0), "$0\r\n\r\n", "=4\r\ntxt:\r\n");
    expect_both(reply_double(reply, 0.5), "$3\r\n0.5\r\n", ",0.5\r\n");
    expect_both(reply_double_of_17_digits(reply, 0.1), "$19\r\n0.10000000000000001\r\n",
                ",0.10000000000000001\r\n");
    expect_both(reply_double(reply, -INFINITY), "$4\r\n-inf\r\n", ",-inf\r\n");
    expect_both(reply_double(reply, (double)NAN), "$3\r\nnan\r\n", ",nan\r\n");
}

TEST(an_error_is_one_line_whatever_is_in_it)
{
    expect_both(reply_error(reply, "ERR no"), "-ERR no\r\n", "-ERR no\r\n");
    expect_both(reply_error(reply, "\r\nERR a\r\nb\nc\r\n"), "-ERR a  b c\r\n", "-ERR a  b c\r\n");
    expect_both(reply_error_format(reply, "ERR %d '%s'", 5, "x\r\n+OK"), "-ERR 5 'x  +OK'\r\n",
                "-ERR 5 'x  +OK'\r\n");
}

TEST(a_long_error_is_cut)
{
    char text[5000];
    memset(text, 'x', sizeof text);
    text[sizeof text - 1] = '\0';
    struct byte_buffer out = {0};
    struct reply reply = {.out = &out, .protocol = 2};
    reply_error_format(&reply, "ERR %s", text);
    assert_true(byte_buffer_size(&out) < 1100);
    assert_memory_equal(byte_buffer_front(&out) + byte_buffer_size(&out) - 3, "x\r\n", 3);
    byte_buffer_deinit(&out);
}

TEST(a_reply_without_a_listener_goes_nowhere)
{
    struct reply nobody = {.out = NULL, .protocol = 2};
    reply_simple(&nobody, "OK");
    reply_error(&nobody, "ERR");
    reply_error_format(&nobody, "%s", "ERR");
    reply_integer(&nobody, 1);
    reply_bulk(&nobody, "x", 1);
    reply_null(&nobody);
    reply_null_array(&nobody);
    reply_array(&nobody, 1);
    reply_map(&nobody, 1);
    reply_set(&nobody, 1);
    reply_double(&nobody, 1);
    reply_boolean(&nobody, true);
    reply_verbatim_text(&nobody, "x", 1);
    reply_translate(&nobody, (const uint8_t *)"_\r\n", 3);
}

TEST(a_reply_that_was_kept_suits_both_protocols)
{
    struct byte_buffer kept = {0};
    struct reply writer = {.out = &kept, .protocol = REPLY_PROTOCOL_KEPT};
    reply_array(&writer, 12);
    reply_simple(&writer, "OK");
    reply_error(&writer, "ERR no");
    reply_integer(&writer, -7);
    reply_bulk(&writer, "a\r\n_", 4);
    reply_bulk(&writer, "", 0);
    reply_null(&writer);
    reply_map(&writer, 1);
    reply_boolean(&writer, true);
    reply_boolean(&writer, false);
    reply_set(&writer, 1);
    reply_double(&writer, 0.5);
    reply_verbatim_text(&writer, "a\r\nb", 4);
    static const char IN_RESP3[] = "*12\r\n+OK\r\n-ERR no\r\n:-7\r\n$4\r\na\r\n_\r\n$0\r\n\r\n_\r\n"
                                   "%1\r\n#t\r\n#f\r\n~1\r\n,0.5\r\n=8\r\ntxt:a\r\nb\r\n";
    assert_memory_equal(byte_buffer_front(&kept), IN_RESP3, strlen(IN_RESP3));
    expect_both(reply_translate(reply, byte_buffer_front(&kept), byte_buffer_size(&kept)),
                "*12\r\n+OK\r\n-ERR no\r\n:-7\r\n$4\r\na\r\n_\r\n$0\r\n\r\n$-1\r\n"
                "*2\r\n:1\r\n:0\r\n*1\r\n$3\r\n0.5\r\n$4\r\na\r\nb\r\n",
                IN_RESP3);
    byte_buffer_deinit(&kept);
}

TEST(pairs_and_null_arrays_keep_their_forms)
{
    static const char KEPT[] = "*3\r\n&1\r\n^\r\n$1\r\n^\r\n,0.1\r\n*-1\r\n_\r\n"; /* on disk */
    struct byte_buffer kept = {0};
    struct reply writer = {.out = &kept, .protocol = REPLY_PROTOCOL_KEPT};
    reply_array(&writer, 3);
    reply_pairs(&writer, 1);
    reply_pair(&writer);
    reply_bulk_text(&writer, "^");
    reply_double(&writer, 0.1);
    reply_null_array(&writer);
    reply_null(&writer);
    assert_int_equal(byte_buffer_size(&kept), strlen(KEPT));
    assert_memory_equal(byte_buffer_front(&kept), KEPT, strlen(KEPT));
    expect_both(reply_translate(reply, byte_buffer_front(&kept), byte_buffer_size(&kept)),
                "*3\r\n*2\r\n$1\r\n^\r\n$3\r\n0.1\r\n*-1\r\n$-1\r\n",
                "*3\r\n*1\r\n*2\r\n$1\r\n^\r\n,0.1\r\n_\r\n_\r\n");
    byte_buffer_deinit(&kept);
}

TEST(what_is_no_reply_is_not_sent)
{
    static const char *const WRONG[] = {"+OK",       "$5\r\nabc\r\n", "$x\r\nabc\r\n", "=3\r\nabc\r\n",
                                        "$3\r\nabc", "\r\n",          "%9\r\n"};
    for (size_t i = 0; i < sizeof WRONG / sizeof WRONG[0]; i++) {
        const size_t size = strlen(WRONG[i]);
        uint8_t *bytes = malloc(size); /* without a byte behind it, for the address sanitizer */
        struct byte_buffer out = {0};
        struct reply reply = {.out = &out, .protocol = 2};
        assert_non_null(bytes);
        memcpy(bytes, WRONG[i], size);
        reply_simple(&reply, "before");
        reply_translate(&reply, bytes, size);
        byte_buffer_append(&out, "", 1);
        assert_string_equal((const char *)byte_buffer_front(&out),
                            "+before\r\n-ERR the answer that was kept is damaged\r\n");
        byte_buffer_deinit(&out);
        free(bytes);
    }
}
