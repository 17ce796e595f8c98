/* gateway_frames.c: see gateway_frames.h. */
#include "gateway_frames.h"

#include "reply.h"

#include <ctype.h>
#include <string.h>

void frame_write_two(struct byte_buffer *to, enum frame_kind kind, uint16_t lane, struct argument first,
                     struct argument rest)
{
    const struct frame_head head = {(uint32_t)(first.size + rest.size), lane, (uint16_t)kind};
    byte_buffer_append(to, &head, sizeof head);
    byte_buffer_append(to, first.bytes, first.size);
    byte_buffer_append(to, rest.bytes, rest.size);
}

void frame_write(struct byte_buffer *to, enum frame_kind kind, uint16_t lane, const void *body, size_t size)
{
    frame_write_two(to, kind, lane, (struct argument){body, size}, (struct argument){0});
}

void frame_write_note(struct byte_buffer *to, char note, const struct byte_buffer *content)
{
    const size_t at = byte_buffer_size(to);
    reply_bulk(&(struct reply){to, 2}, byte_buffer_front(content), byte_buffer_size(content));
    to->bytes[to->start + at] = (uint8_t)note;
}

static struct argument take(struct argument *bytes, size_t size)
{
    const struct argument taken = {bytes->bytes, size};
    bytes->bytes += size;
    bytes->size -= size;
    return taken;
}

bool frame_take_fixed(struct argument *bytes, void *to, size_t size)
{
    if (bytes->size < size) {
        return false;
    }
    memcpy(to, take(bytes, size).bytes, size);
    return true;
}

void frame_write_place(struct byte_buffer *to, struct place_note note)
{
    byte_buffer_append(to, &(char){NOTE_PLACE}, 1);
    byte_buffer_append(to, &note, sizeof note);
}

bool frame_take(struct argument *bytes, struct frame *frame)
{
    struct argument rest = *bytes;
    struct frame_head head;
    if (!frame_take_fixed(&rest, &head, sizeof head) || head.size > rest.size) {
        return false;
    }
    *frame = (struct frame){head.lane, head.kind, take(&rest, head.size)};
    *bytes = rest;
    return true;
}

bool frame_take_kept(struct argument *bytes, uint32_t *place, struct argument *reply)
{
    struct argument rest = *bytes;
    struct kept_reply head;
    if (!frame_take_fixed(&rest, &head, sizeof head) || head.size > rest.size) {
        return false;
    }
    *place = head.place;
    *reply = take(&rest, head.size);
    *bytes = rest;
    return true;
}

bool gateway_name_is_valid(struct argument name)
{
    size_t at = 0;
    while (at < name.size &&
           (isalnum(name.bytes[at]) || (name.bytes[at] != 0 && strchr(".-_:/", name.bytes[at]) != NULL))) {
        at++;
    }
    return at == name.size && at > 0 && at < GATEWAY_NAME_BYTES_MAX;
}
