/* command_text.c: see command_text.h. */
#include "command_text.h"

#include <assert.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

static uint8_t lower_case(uint8_t byte)
{
    return byte >= 'A' && byte <= 'Z' ? (uint8_t)(byte + ('a' - 'A')) : byte;
}

bool command_word_is(const struct argument *word, const char *lower)
{
    for (size_t i = 0; i < word->size; i++) {
        if (lower[i] == '\0' || lower_case(word->bytes[i]) != (uint8_t)lower[i]) {
            return false;
        }
    }
    return lower[word->size] == '\0';
}

uint32_t command_capitals(const struct argument *name)
{
    uint32_t capitals = 0;
    for (size_t i = 0; i < name->size && i < COMMAND_SPELLED_BYTES_MAX; i++) {
        capitals |= (uint32_t)(name->bytes[i] >= 'A' && name->bytes[i] <= 'Z') << i;
    }
    return capitals;
}

struct argument command_spell(const char *name, uint32_t capitals, char spelled[COMMAND_SPELLED_BYTES_MAX])
{
    size_t size = 0;
    for (; name[size] != '\0' && size < COMMAND_SPELLED_BYTES_MAX; size++) {
        const bool is_capital = name[size] >= 'a' && name[size] <= 'z' && (capitals >> size & 1) != 0;
        spelled[size] = (char)(is_capital ? name[size] - 'a' + 'A' : name[size]);
    }
    return (struct argument){.bytes = (const uint8_t *)spelled, .size = size};
}

void command_text_append(struct byte_buffer *text, const char *format, ...)
{
    enum { FIRST_TRY_BYTES = 256 };
    size_t room = FIRST_TRY_BYTES;
    for (;;) {
        char *to = (char *)byte_buffer_reserve(text, room);
        va_list values;
        va_start(values, format);
        int written = vsnprintf(to, room, format, values);
        va_end(values);
        assert(written >= 0);
        if ((size_t)written < room) {
            byte_buffer_commit(text, (size_t)written);
            return;
        }
        room = (size_t)written + 1;
    }
}

bool command_has_word(const struct argument *arguments, uint32_t first, uint32_t count, const char *word)
{
    while (first < count && !command_word_is(&arguments[first], word)) {
        first++;
    }
    return first < count;
}

void command_reply_wrong_options(struct reply *reply, const struct argument *word, const char *container)
{
    reply_error_format(reply, "ERR unknown subcommand or wrong number of arguments for '%.*s'. Try %s HELP.",
                       (int)word->size, (const char *)word->bytes, container);
}
