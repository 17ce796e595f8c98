/* test_client_text.c: text in buffers. */
#include "text.h"
#include "unit_test.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

TEST(long_and_short_formats_are_appended)
{
    struct byte_buffer text = {0};
    char expected[1100];
    text_append(&text, "a");
    text_append_format(&text, "%d", 5);
    text_append_format(&text, "%01000d", 7);
    snprintf(expected, sizeof expected, "a5%01000d", 7);
    assert_string_equal(text_c_string(&text), expected);
    byte_buffer_deinit(&text);
}

TEST(escaped_bytes_are_printable_and_can_be_typed_back)
{
    struct byte_buffer text = {0};
    bool quoted = false;
    text_append_escaped(&text, "a\"\\\n\t\r\a\b\0\177\377", 11, !quoted);
    assert_string_equal(text_c_string(&text), "\"a\\\"\\\\\\n\\t\\r\\a\\b\\x00\\x7f\\xff\"");
    byte_buffer_consume(&text, byte_buffer_size(&text));
    text_append_escaped(&text, "a\"\033[2J", 6, quoted);
    assert_string_equal(text_c_string(&text), "a\"\\x1b[2J");
    byte_buffer_deinit(&text);
}
