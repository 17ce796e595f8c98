/* document_print.c: see document_print.h. */
#include "document_print.h"

#include "text.h"

#include <string.h>
#include <strings.h>
#include <wchar.h>
#include <wctype.h>

/* What the terminal can show stays as it is. Returns the size of the character. */
static size_t append_character(struct byte_buffer *text, const char *at, size_t left)
{
    wchar_t character;
    mbstate_t state = {0};
    const size_t size = mbrtowc(&character, at, left, &state);
    if (size == 0 || size > left) {
        text_append_escaped(text, at, 1, false);
        return 1;
    }
    const bool turns_text =
        (character >= 0x202a && character <= 0x202e) || (character >= 0x2066 && character <= 0x2069);
    if ((iswprint((wint_t)character) && !turns_text) || character > 0xffff) {
        byte_buffer_append(text, at, size);
    } else {
        text_append_format(text, "\\u%04x", (unsigned)character);
    }
    return size;
}

static void append_line_start(struct byte_buffer *text, int indent)
{
    text_append_format(text, "\n%*s", indent, "");
}

static void append_document(struct byte_buffer *text, const struct answer *document, int indent)
{
    const char *end = document->text + document->size;
    bool is_in_string = false, is_escaped = false;
    for (const char *at = document->text; at < end;) {
        const char now = *at, before = at > document->text ? at[-1] : '\0',
                   next = at + 1 < end ? at[1] : '\0';
        const bool is_between = !is_in_string && now != '"';
        is_in_string ^= now == '"' && !is_escaped;
        is_escaped = is_in_string && now == '\\' && !is_escaped;
        if (is_between && (now == '}' || now == ']') && before != '{' && before != '[' && indent >= 2) {
            indent -= 2;
            append_line_start(text, indent);
        }
        at += append_character(text, at, (size_t)(end - at));
        if (is_between && (now == '{' || now == '[') && next != '}' && next != ']') {
            indent += 2;
            append_line_start(text, indent);
        } else if (is_between && now == ',') {
            append_line_start(text, indent);
        } else if (is_between && now == ':') {
            text_append(text, " ");
        }
    }
    text_append(text, "\n");
}

bool document_print_asks_for_layout(const struct command_argument *arguments, size_t count)
{
    bool asks = false;
    for (size_t i = 2; i < count && strcasecmp(arguments[0].bytes, "json.get") == 0; i++) {
        asks |= strcasecmp(arguments[i].bytes, "indent") == 0 ||
                strcasecmp(arguments[i].bytes, "newline") == 0 ||
                strcasecmp(arguments[i].bytes, "space") == 0;
    }
    return asks;
}

bool document_print_reply(struct byte_buffer *text, const struct answer *answer,
                          const struct command_argument *arguments, size_t count)
{
    if (strcasecmp(arguments[0].bytes, "json.get") == 0 && answer->type == ANSWER_STRING &&
        !document_print_asks_for_layout(arguments, count)) {
        append_document(text, answer, 0);
        return true;
    }
    if (strcasecmp(arguments[0].bytes, "json.mget") != 0 || answer->type != ANSWER_ARRAY) {
        return false;
    }
    for (size_t i = 0; i < answer->count; i++) {
        const size_t start = byte_buffer_size(text);
        text_append_format(text, "%zu) ", i + 1);
        if (answer->elements[i].type == ANSWER_STRING) {
            append_document(text, &answer->elements[i], (int)(byte_buffer_size(text) - start));
        } else {
            text_append(text, "(nil)\n");
        }
    }
    return true;
}
