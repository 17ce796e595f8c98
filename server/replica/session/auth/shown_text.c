/* shown_text.c: see shown_text.h. */
#include "shown_text.h"

#include "storage_hash.h"

#include <stdbool.h>
#include <stdio.h>
#include <string.h>

enum { CHARACTER_BYTES_MAX = 4, ESCAPED_BYTES = 6 };

/* Characters that nobody sees, that break lines, or that turn the direction of what follows. */
static bool is_invisible(uint32_t character)
{
    static const struct {
        uint32_t first, last;
    } RANGES[] = {
        {0, ' '},           {0x7f, 0xa0},       {0xad, 0xad},          {0x034f, 0x034f}, {0x061c, 0x061c},
        {0x115f, 0x1160},   {0x1680, 0x1680},   {0x17b4, 0x17b5},      {0x180b, 0x180f}, {0x2000, 0x200f},
        {0x2028, 0x202f},   {0x205f, 0x206f},   {0x2800, 0x2800},      {0x3000, 0x3000}, {0x3164, 0x3164},
        {0xd800, 0xf8ff},   {0xfe00, 0xfe0f},   {0xfeff, 0xfeff},      {0xffa0, 0xffa0}, {0xfff0, 0xffff},
        {0x1bca0, 0x1bca3}, {0x1d173, 0x1d17a}, {0xe0000, UINT32_MAX},
    };
    size_t i = 0;
    while (i < sizeof RANGES / sizeof RANGES[0] && character > RANGES[i].last) {
        i++;
    }
    return i < sizeof RANGES / sizeof RANGES[0] && character >= RANGES[i].first;
}

/* The size of the visible character at the front; 0: there is none. */
static size_t visible_size(const uint8_t *from, size_t size)
{
    static const uint32_t SMALLEST[CHARACTER_BYTES_MAX + 1] = {0, 0, 0x80, 0x800, 0x10000};
    const uint8_t first = from[0];
    const size_t wanted = first < 0x80 ? 1 : first < 0xc0 ? 0 : first < 0xe0 ? 2 : first < 0xf0 ? 3 : 4;
    if (wanted == 0 || first >= 0xf8 || wanted > size) {
        return 0;
    }
    uint32_t character = wanted == 1 ? first : first & (0x7fU >> wanted);
    for (size_t i = 1; i < wanted; i++) {
        if ((from[i] & 0xc0) != 0x80) {
            return 0;
        }
        character = character << 6 | (from[i] & 0x3f);
    }
    const bool is_shown =
        character >= SMALLEST[wanted] && !is_invisible(character) && first != '"' && first != '\\';
    return is_shown ? wanted : 0;
}

static size_t add(char *to, size_t at, size_t to_bytes, const uint8_t *from, size_t size, bool keeps_blanks)
{
    while (size > 0) {
        char escaped[ESCAPED_BYTES + 1];
        const size_t visible = keeps_blanks && from[0] == ' ' ? 1 : visible_size(from, size);
        const size_t taken = visible == 0 ? 1 : visible;
        const size_t written = visible == 0 ? (size_t)ESCAPED_BYTES : visible;
        if (at + written >= to_bytes) {
            break;
        }
        (void)snprintf(escaped, sizeof escaped, "\\u%04x", from[0]);
        memcpy(to + at, visible == 0 ? escaped : (const char *)from, written);
        at += written;
        from += taken;
        size -= taken;
    }
    to[at] = '\0';
    return at;
}

size_t shown_text_add(char *to, size_t at, size_t to_bytes, const void *bytes, size_t size)
{
    return add(to, at, to_bytes, bytes, size, false);
}

void shown_text_sentence(char *to, size_t to_bytes, const void *bytes, size_t size)
{
    (void)add(to, 0, to_bytes, bytes, size, true);
}

void shown_text_name(char to[SHOWN_NAME_BYTES_MAX], const void *bytes, size_t size)
{
    enum { NUMBER_BYTES = 3 + 16 };
    char whole[SHOWN_NAME_BYTES_MAX * 2];
    if (shown_text_add(whole, 0, sizeof whole, bytes, size) < SHOWN_NAME_BYTES_MAX) {
        memcpy(to, whole, SHOWN_NAME_BYTES_MAX);
        return;
    }
    const size_t at = shown_text_add(to, 0, SHOWN_NAME_BYTES_MAX - NUMBER_BYTES, bytes, size);
    (void)snprintf(to + at, NUMBER_BYTES + 1, "...%016llx",
                   (unsigned long long)storage_hash_chain(0, bytes, size));
}
