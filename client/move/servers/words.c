/* words.c: see words.h. */
#include "words.h"

#include "number_parse.h"

static void append_head(struct byte_buffer *to, char kind, uint64_t number)
{
    char head[NUMBER_TEXT_BYTES_MAX + 3] = {kind};
    size_t size = 1 + number_write_uint64(head + 1, number);
    head[size++] = '\r';
    head[size++] = '\n';
    byte_buffer_append(to, head, size);
}

void words_add(struct words *words, struct argument word)
{
    append_head(&words->bytes, '$', word.size);
    byte_buffer_append(&words->bytes, word.bytes, word.size);
    byte_buffer_append(&words->bytes, "\r\n", 2);
    words->count++;
}

void words_format_list(struct words *words, const char *format, va_list values)
{
    char digits[NUMBER_TEXT_BYTES_MAX];
    while (*format != '\0') {
        const size_t size = strcspn(format, " ");
        if (format[0] != '%') {
            words_add(words, (struct argument){(const uint8_t *)format, size});
        } else if (format[1] == 's') {
            words_add(words, argument_of_text(va_arg(values, const char *)));
        } else if (format[1] == 'p') {
            words_add(words, *va_arg(values, const struct argument *));
        } else {
            words_add(words, (struct argument){(const uint8_t *)digits,
                                               number_write_uint64(digits, va_arg(values, uint64_t))});
        }
        format += size + (format[size] == ' ');
    }
}

void words_format(struct words *words, const char *format, ...)
{
    va_list values;
    va_start(values, format);
    words_format_list(words, format, values);
    va_end(values);
}

void words_finish(struct words *words, struct byte_buffer *to)
{
    if (to != NULL) {
        append_head(to, '*', words->count);
        byte_buffer_append(to, byte_buffer_front(&words->bytes), byte_buffer_size(&words->bytes));
    }
    bytes_clear(&words->bytes);
    words->count = 0;
}
