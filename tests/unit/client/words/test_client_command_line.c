/* test_client_command_line.c: typed lines cut into arguments. */
#include "command_line.h"
#include "unit_test.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static void assert_line(const char *text, size_t count, const char *const *words)
{
    struct command_line line;
    assert_true(command_line_parse(&line, text, strlen(text)));
    assert_int_equal(line.count, count);
    for (size_t i = 0; i < count; i++) {
        assert_string_equal(line.arguments[i].bytes, words[i]);
        assert_int_equal(line.arguments[i].size, strlen(words[i]));
    }
    command_line_deinit(&line);
}

TEST(words_are_separated_by_blanks)
{
    assert_line("  set\tk   v \r\n", 3, (const char *const[]){"set", "k", "v"});
    assert_line("", 0, NULL);
    assert_line(" \n", 0, NULL);
}

TEST(quotes_keep_blanks_and_know_escapes)
{
    assert_line("set \"a b\" 'c d'", 3, (const char *const[]){"set", "a b", "c d"});
    assert_line("\"\\n\\r\\t\\b\\a\\\\\\\"\\x41\\q\"", 1, (const char *const[]){"\n\r\t\b\a\\\"Aq"});
    assert_line("'it\\'s \\n'", 1, (const char *const[]){"it's \\n"});
    assert_line("\"\" ''", 2, (const char *const[]){"", ""});
    assert_line("ab\"c d\" e", 2, (const char *const[]){"abc d", "e"});
    assert_line("\"\\xzz\"", 1, (const char *const[]){"xzz"});
}

TEST(a_zero_byte_can_be_written)
{
    struct command_line line;
    assert_true(command_line_parse(&line, "\"a\\x00b\"", 8));
    assert_int_equal(line.arguments[0].size, 3);
    assert_memory_equal(line.arguments[0].bytes, "a\0b", 4);
    command_line_deinit(&line);
}

TEST(unbalanced_quotes_are_refused)
{
    static const char *const wrong[] = {"\"",   "'",       "\"a", "'a",        "\"a\"b",
                                        "'a'b", "\"a\\\"", "a\"", "set 'it\\'"};
    for (size_t i = 0; i < sizeof wrong / sizeof wrong[0]; i++) {
        struct command_line line;
        assert_false(command_line_parse(&line, wrong[i], strlen(wrong[i])));
        assert_int_equal(line.count, 0);
        command_line_deinit(&line);
    }
}

TEST(the_first_word_is_compared_in_any_case)
{
    struct command_line line = {0};
    assert_false(command_line_is(&line, "get"));
    command_line_add(&line, "GeT", 3);
    assert_true(command_line_is(&line, "get"));
    assert_false(command_line_is(&line, "gets"));
    command_line_deinit(&line);
}
