/* test_commands_text.c: command_text.c. */
#include "command_text.h"
#include "unit_test.h"

#include <stdlib.h>
#include <string.h>

TEST(words_are_compared_in_any_case)
{
    const struct argument word = {(const uint8_t *)"KeepTTL", 7};
    assert_true(command_word_is(&word, "keepttl"));
    assert_false(command_word_is(&word, "keepttl2"));
    assert_false(command_word_is(&word, "keep"));
    const struct argument empty = {(const uint8_t *)"", 0};
    assert_false(command_word_is(&empty, "a"));
    const struct argument zero = {(const uint8_t *)"ex\0", 3};
    assert_false(command_word_is(&zero, "ex"));
}

TEST(texts_grow)
{
    struct byte_buffer text = {0};
    char word[2001];
    memset(word, 'x', 2000);
    word[2000] = '\0';
    command_text_append(&text, "%d-", 1);
    command_text_append(&text, "%s-%s", word, "end");
    assert_int_equal(byte_buffer_size(&text), 2 + 2000 + 4);
    assert_memory_equal(byte_buffer_front(&text), "1-x", 3);
    assert_memory_equal(byte_buffer_front(&text) + 2001, "x-end", 5);
    byte_buffer_deinit(&text);
}
