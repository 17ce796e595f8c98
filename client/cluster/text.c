/* text.c: builds text in a byte_buffer. */
#include "text.h"

#include <assert.h>
#include <stdarg.h>
#include <string.h>

void text_append(struct byte_buffer *text, const char *words)
{
    byte_buffer_append(text, words, strlen(words));
}

void text_append_format(struct byte_buffer *text, const char *format, ...)
{
    char small[256];
    va_list arguments;
    va_start(arguments, format);
    int size = vsnprintf(small, sizeof small, format, arguments);
    va_end(arguments);
    assert(size >= 0);
    if ((size_t)size < sizeof small) {
        byte_buffer_append(text, small, (size_t)size);
        return;
    }
    char *place = (char *)byte_buffer_reserve(text, (size_t)size + 1);
    va_start(arguments, format);
    vsnprintf(place, (size_t)size + 1, format, arguments);
    va_end(arguments);
    byte_buffer_commit(text, (size_t)size);
}

void text_append_escaped(struct byte_buffer *text, const void *bytes, size_t size, bool quotes)
{
    static const char controls[] = "\n\r\t\a\b", letters[] = "nrtab";
    const uint8_t *from = bytes;
    text_append(text, quotes ? "\"" : "");
    for (size_t i = 0; i < size; i++) {
        const char c = (char)from[i];
        const char *control = memchr(controls, c, sizeof controls - 1);
        if (control != NULL) {
            text_append_format(text, "\\%c", letters[control - controls]);
        } else if (quotes && (c == '"' || c == '\\')) {
            text_append_format(text, "\\%c", c);
        } else if (c >= 0x20 && c < 0x7f) {
            byte_buffer_append(text, &c, 1);
        } else {
            text_append_format(text, "\\x%02x", from[i]);
        }
    }
    text_append(text, quotes ? "\"" : "");
}

void text_write(const struct byte_buffer *text, FILE *stream)
{
    if (byte_buffer_size(text) > 0) {
        (void)fwrite(byte_buffer_front(text), 1, byte_buffer_size(text), stream);
    }
}

const char *text_c_string(struct byte_buffer *text)
{
    *byte_buffer_reserve(text, 1) = '\0';
    return (const char *)byte_buffer_front(text);
}
