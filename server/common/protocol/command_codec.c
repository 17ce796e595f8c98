/* command_codec.c: see command_codec.h. What is read may come from another node or from a disk, so no length
 * is trusted.
 */
#include "command_codec.h"

#include "allocate.h"
#include "storage_bytes.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

enum { ARGUMENT_HEADER_BYTES = 4, LENGTH_BYTES = 4, DATABASE_AT = 6, MARK_SIZE_AT = 7 };

size_t command_codec_size(const struct argument *arguments, uint32_t count)
{
    size_t size = COMMAND_CODEC_HEADER_BYTES;
    for (uint32_t i = 0; i < count; i++) {
        size += ARGUMENT_HEADER_BYTES + arguments[i].size;
    }
    return size;
}

void command_codec_write(uint8_t *to, uint16_t opcode, const struct argument *arguments, uint32_t count)
{
    uint8_t *at = to + COMMAND_CODEC_HEADER_BYTES;
    for (uint32_t i = 0; i < count; i++) {
        size_t size = arguments[i].size;
        assert(size <= UINT32_MAX);
        storage_put_u32(at, (uint32_t)size);
        if (size > 0 && at + ARGUMENT_HEADER_BYTES != arguments[i].bytes) {
            memmove(at + ARGUMENT_HEADER_BYTES, arguments[i].bytes, size);
        }
        at += ARGUMENT_HEADER_BYTES + size;
    }
    size_t following = (size_t)(at - to) - LENGTH_BYTES;
    assert(following <= UINT32_MAX);
    storage_put_u32(to, (uint32_t)following);
    storage_put_u16(to + 4, opcode);
    to[DATABASE_AT] = 0;
    to[MARK_SIZE_AT] = 0;
    storage_put_u32(to + 8, count);
}

void command_codec_set_database(uint8_t *encoded, uint8_t database)
{
    encoded[DATABASE_AT] = database;
}

uint8_t command_codec_database(const uint8_t *encoded)
{
    return encoded[DATABASE_AT];
}

size_t command_codec_argument_size(const struct argument *argument)
{
    return ARGUMENT_HEADER_BYTES + argument->size;
}

void command_codec_add_argument(uint8_t *encoded, const struct argument *argument)
{
    const size_t size = command_codec_whole_size(encoded);
    uint8_t *at = encoded + size;
    assert(argument->size <= UINT32_MAX - size);
    storage_put_u32(at, (uint32_t)argument->size);
    memcpy(at + ARGUMENT_HEADER_BYTES, argument->bytes, argument->size);
    storage_put_u32(encoded, (uint32_t)(size + ARGUMENT_HEADER_BYTES + argument->size - LENGTH_BYTES));
    storage_put_u32(encoded + 8, storage_get_u32(encoded + 8) + 1);
}

void argument_list_deinit(struct argument_list *list)
{
    free(list->items);
    *list = (struct argument_list){0};
}

static struct argument *append(struct argument_list *list, uint32_t more)
{
    const uint32_t needed = list->count + more;
    if (needed > list->capacity) {
        const uint32_t doubled = list->capacity == 0 ? 64 : list->capacity * 2;
        list->capacity = needed > doubled ? needed : doubled;
        list->items = allocate_resized(list->items, list->capacity, sizeof *list->items);
    }
    list->count = needed;
    return &list->items[needed - more];
}

/* False: they do not fill the body exactly. */
static bool read_arguments(const uint8_t *body, size_t body_bytes, struct argument *arguments, uint32_t count)
{
    size_t at = 0;
    for (uint32_t i = 0; i < count; i++) {
        if (body_bytes - at < ARGUMENT_HEADER_BYTES) {
            return false;
        }
        const size_t size = storage_get_u32(body + at);
        at += ARGUMENT_HEADER_BYTES;
        if (body_bytes - at < size) {
            return false;
        }
        arguments[i] = (struct argument){.bytes = body + at, .size = size};
        at += size;
    }
    return at == body_bytes;
}

size_t command_codec_read(const uint8_t *bytes, size_t size, uint16_t *opcode,
                          struct argument_list *arguments)
{
    if (size < COMMAND_CODEC_HEADER_BYTES ||
        (bytes[MARK_SIZE_AT] != 0 && bytes[MARK_SIZE_AT] != sizeof(struct lane_mark))) {
        return 0;
    }
    const size_t whole_size = command_codec_whole_size(bytes);
    const uint32_t count = storage_get_u32(bytes + 8);
    const size_t frame_size = (size_t)COMMAND_CODEC_HEADER_BYTES + bytes[MARK_SIZE_AT];
    if (whole_size < frame_size || whole_size > size ||
        count > (whole_size - frame_size) / ARGUMENT_HEADER_BYTES) {
        return 0;
    }
    struct argument *added = append(arguments, count + 1);
    added[0] = (struct argument){0};
    if (!read_arguments(bytes + COMMAND_CODEC_HEADER_BYTES, whole_size - frame_size, added + 1, count)) {
        arguments->count -= count + 1;
        return 0;
    }
    *opcode = storage_get_u16(bytes + 4);
    return whole_size;
}

void command_codec_append(struct byte_buffer *to, uint16_t opcode, const struct argument *arguments,
                          uint32_t count)
{
    const size_t size = command_codec_size(arguments, count);
    command_codec_write(byte_buffer_reserve(to, size), opcode, arguments, count);
    byte_buffer_commit(to, size);
}

bool command_codec_visit_all(const uint8_t *bytes, size_t size, command_codec_visit *visit, void *context)
{
    struct argument_list arguments = {0};
    bool is_well = true;
    for (size_t at = 0, whole_size; at < size && is_well; at += whole_size) {
        uint16_t opcode;
        arguments.count = 0;
        whole_size = command_codec_read(bytes + at, size - at, &opcode, &arguments);
        is_well = whole_size > 0 && visit(context, opcode, arguments.items + 1, arguments.count - 1);
    }
    argument_list_deinit(&arguments);
    return is_well;
}

size_t command_codec_whole_size(const uint8_t *encoded)
{
    return (size_t)storage_get_u32(encoded) + LENGTH_BYTES;
}

struct argument command_codec_first_argument(const uint8_t *encoded)
{
    const uint8_t *first = encoded + COMMAND_CODEC_HEADER_BYTES;
    return storage_get_u32(encoded + 8) == 0
               ? (struct argument){first, 0}
               : (struct argument){first + ARGUMENT_HEADER_BYTES, storage_get_u32(first)};
}

void command_codec_add_mark(uint8_t *encoded, const struct lane_mark *mark)
{
    if (command_codec_mark_size(mark) > 0) {
        assert(encoded[MARK_SIZE_AT] == 0);
        memcpy(encoded + command_codec_whole_size(encoded), mark, sizeof *mark);
        storage_put_u32(encoded, storage_get_u32(encoded) + (uint32_t)sizeof *mark);
        encoded[MARK_SIZE_AT] = sizeof *mark;
    }
}

struct lane_mark command_codec_mark(const uint8_t *encoded)
{
    struct lane_mark mark = {0};
    if (encoded[MARK_SIZE_AT] != 0) {
        memcpy(&mark, encoded + command_codec_whole_size(encoded) - sizeof mark, sizeof mark);
    }
    return mark;
}

void command_codec_raise_flight(uint8_t *encoded, uint64_t flight)
{
    struct lane_mark mark = command_codec_mark(encoded);
    if (mark.gateway != 0 && mark.flight < flight) {
        mark.flight = flight;
        memcpy(encoded + command_codec_whole_size(encoded) - sizeof mark, &mark, sizeof mark);
    }
}
