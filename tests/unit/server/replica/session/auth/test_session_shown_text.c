/* test_session_shown_text.c: what clients sent stays text, within its quotes and its line. */
#include "shown_text.h"
#include "unit_test.h"

#include <string.h>

static void expect(const char *text, const char *shown)
{
    char to[200];
    assert_int_equal(shown_text_add(to, 0, sizeof to, text, strlen(text)), strlen(shown));
    assert_string_equal(to, shown);
}

TEST(visible_characters_stay)
{
    expect("user-1?%$", "user-1?%$");
    expect("M\u00fcller", "M\u00fcller");
    expect("\u4e2d\u6587", "\u4e2d\u6587");
    expect("\U0001f600", "\U0001f600");
}

TEST(what_could_end_a_field_or_a_line_is_escaped)
{
    expect("a\" b=\n", "a\\u0022\\u0020b=\\u000a");
    expect("\\u0020", "\\u005cu0020");
    expect("\x7f", "\\u007f");
    expect("\xc2\x85", "\\u00c2\\u0085");        /* the next line, as a control character */
    expect("\u2028", "\\u00e2\\u0080\\u00a8");   /* the line separator */
    expect("\u202ex", "\\u00e2\\u0080\\u00aex"); /* what follows would run from right to left */
}

TEST(blanks_of_a_sentence_stay)
{
    char to[40];
    shown_text_sentence(to, sizeof to, "two  words\" x=\nand more", 14);
    assert_string_equal(to, "two  words\\u0022 x=");
    shown_text_sentence(to, 4, "a b c", 5);
    assert_string_equal(to, "a b");
}

TEST(what_is_no_utf8_is_escaped)
{
    expect("\xff\xfe", "\\u00ff\\u00fe");
    expect("\xc3", "\\u00c3");
    expect("\xc0\xaf", "\\u00c0\\u00af");            /* longer than it has to be */
    expect("\xed\xa0\x80", "\\u00ed\\u00a0\\u0080"); /* half of a pair of UTF-16 */
    expect("\xf4\x90\x80\x80", "\\u00f4\\u0090\\u0080\\u0080");
}

TEST(characters_are_not_cut)
{
    char to[6];
    assert_int_equal(shown_text_add(to, 0, sizeof to, "abcd\u00fc", 6), 4);
    assert_string_equal(to, "abcd");
    assert_int_equal(shown_text_add(to, 0, sizeof to, "\n", 1), 0);
    assert_string_equal(to, "");
}

TEST(a_long_name_ends_with_a_number_of_its_own)
{
    char name[300], one[SHOWN_NAME_BYTES_MAX], other[SHOWN_NAME_BYTES_MAX];
    memset(name, 'x', sizeof name);
    shown_text_name(one, name, SHOWN_NAME_BYTES_MAX - 1);
    assert_int_equal(strspn(one, "x"), SHOWN_NAME_BYTES_MAX - 1);
    shown_text_name(one, name, sizeof name);
    shown_text_name(other, name, sizeof name - 1);
    assert_non_null(strstr(one, "xxx..."));
    assert_string_not_equal(one, other);
    assert_true(strlen(one) < sizeof one);
}
