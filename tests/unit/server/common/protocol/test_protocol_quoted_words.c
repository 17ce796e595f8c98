/* test_protocol_quoted_words.c: the words of a line. What is in quotes was compared with redis-server
 * 7.0.15. */
#include "quoted_words.h"
#include "unit_test.h"

#include <string.h>

/* The words, each in brackets, and "!" where a quote is wrong; valid until the next call. */
static const char *split(const char *line)
{
    static char told[256];
    uint8_t bytes[256];
    struct quoted_words words = {
        .at = (const uint8_t *)line, .end = (const uint8_t *)line + strlen(line), .to = bytes};
    char *to = told;
    for (const uint8_t *word = bytes;; word = words.to) {
        const enum quoted_words_result result = quoted_words_next(&words);
        if (result != QUOTED_WORDS_WORD) {
            strcpy(to, result == QUOTED_WORDS_END ? "" : "!");
            assert_true((size_t)(words.to - bytes) <= strlen(line));
            return told;
        }
        *to++ = '[';
        memcpy(to, word, (size_t)(words.to - word));
        to += words.to - word;
        *to++ = ']';
    }
}

TEST(blanks_separate_words)
{
    assert_string_equal(split(""), "");
    assert_string_equal(split(" \t\r\n\v\f"), "");
    assert_string_equal(split("  one two\tthree "), "[one][two][three]");
}

TEST(quotes_hold_blanks)
{
    assert_string_equal(split("\"a b\" 'c d' \"\""), "[a b][c d][]");
    assert_string_equal(split("~\"a b\" x"), "[~a b][x]");
    assert_string_equal(split("\"\\x41\\n\\\"\\q\" 'it\\'s \\n'"), "[A\n\"q][it's \\n]");
}

TEST(quotes_have_to_end_with_their_word)
{
    assert_string_equal(split("a \"b"), "[a]!");
    assert_string_equal(split("a \"b\"c"), "[a]!");
    assert_string_equal(split("'"), "!");
}
