/* import_row.c: see import_row.h. */
#include "import_row.h"

enum { ERRORS_AT = 1, ENDED_AT = 9, HEAD_BYTES = 17 };

static uint64_t number_at(const struct map *map, size_t at)
{
    const struct map_row row = import_row_get(map);
    return row.size < HEAD_BYTES ? 0 : storage_get_u64(row.bytes + at);
}

uint64_t import_row_ended_count(const struct map *map)
{
    return number_at(map, ENDED_AT);
}

uint64_t import_row_errors_count(const struct map *map)
{
    return number_at(map, ERRORS_AT);
}

bool import_row_next(const struct map *map, size_t *at, struct item *item)
{
    const struct map_row row = import_row_get(map);
    struct node_item read;
    if (row.size <= HEAD_BYTES ||
        !node_read_item(row.bytes + HEAD_BYTES + *at, row.bytes + row.size, &read)) {
        return false;
    }
    *item = read.item;
    *at = (size_t)(read.end - row.bytes) - HEAD_BYTES;
    return true;
}

size_t import_row_count(const struct map *map, bool of_errors)
{
    size_t count = 0;
    struct item item;
    for (size_t at = 0; import_row_next(map, &at, &item);) {
        count += (item.a.size == 0) == of_errors;
    }
    return count;
}

struct argument import_row_position(const struct map *map, struct argument source)
{
    struct item item;
    for (size_t at = 0; source.size > 0 && import_row_next(map, &at, &item);) {
        if (argument_compare(item.a, source) == 0) {
            return item.b;
        }
    }
    return (struct argument){0};
}

/* `changed` takes the place of the item with its source. Without a text it is left out. */
static void rewrite(struct map *map, enum import_state state, uint64_t errors_count, struct item changed)
{
    uint8_t head[HEAD_BYTES] = {(uint8_t)state};
    struct byte_buffer row = {0};
    struct item item;
    storage_put_u64(head + ERRORS_AT, errors_count);
    storage_put_u64(head + ENDED_AT, import_row_ended_count(map) + (state == IMPORT_CLOSED));
    byte_buffer_append(&row, head, sizeof head);
    for (size_t at = 0; import_row_next(map, &at, &item);) {
        if (item.a.size == 0 || argument_compare(item.a, changed.a) != 0) {
            node_append_item(&row, &item);
        }
    }
    if (changed.b.size > 0) {
        node_append_item(&row, &changed);
    }
    map_replace_row(map, MAP_ROW_IMPORT, byte_buffer_front(&row), byte_buffer_size(&row));
    byte_buffer_deinit(&row);
}

void import_row_set_state(struct map *map, enum import_state state)
{
    if (import_row_state(map) != IMPORT_CLOSED) {
        rewrite(map, state, import_row_errors_count(map), (struct item){0});
    } else if (state != IMPORT_CLOSED) {
        uint8_t head[HEAD_BYTES] = {(uint8_t)state};
        storage_put_u64(head + ENDED_AT, import_row_ended_count(map));
        map_replace_row(map, MAP_ROW_IMPORT, head, sizeof head);
    }
}

void import_row_set_position(struct map *map, struct argument source, struct argument position)
{
    rewrite(map, import_row_state(map), import_row_errors_count(map), (struct item){source, position});
}

void import_row_add_error(struct map *map, struct argument text)
{
    const uint64_t count = import_row_errors_count(map);
    text.size = count < IMPORT_KEPT_ERRORS_MAX ? text.size : 0;
    rewrite(map, import_row_state(map), count + 1, (struct item){.b = text});
}
