/* stream_id.c: see stream_id.h. */
#include "stream_id.h"

#include <string.h>

enum { TEXT_BYTES_MAX = 127 }; /* as in Redis */

/* Redis allows blanks, a plus and zeros before the digits. */
static bool read_part(const uint8_t *at, const uint8_t *end, uint64_t *number)
{
    while (at < end && (*at == ' ' || (*at >= '\t' && *at <= '\r'))) {
        at++;
    }
    at += at < end && *at == '+';
    while (end - at > 1 && *at == '0') {
        at++;
    }
    return number_parse_uint64(at, (size_t)(end - at), number);
}

bool stream_id_read(struct argument text, uint64_t sequence, struct stream_id *id)
{
    if (text.size == 0 || text.size > TEXT_BYTES_MAX) {
        return false;
    }
    const uint8_t *end = text.bytes + text.size, *dash = memchr(text.bytes, '-', text.size);
    id->sequence = sequence;
    return dash == NULL ? read_part(text.bytes, end, &id->ms)
                        : read_part(text.bytes, dash, &id->ms) && read_part(dash + 1, end, &id->sequence);
}

struct argument stream_id_write(struct stream_id id, char room[STREAM_ID_TEXT_BYTES_MAX])
{
    size_t size = number_write_uint64(room, id.ms);
    room[size++] = '-';
    size += number_write_uint64(room + size, id.sequence);
    return (struct argument){(const uint8_t *)room, size};
}
