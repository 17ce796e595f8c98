/* stream.c: see stream.h. */
#include "stream.h"

#include "minimum.h"
#include "stream_items.h"

/* Each XADD changes the head. So a stream that is a tree keeps it in its root, which is written anyway. */
_Static_assert(COLLECTION_ROOT_BYTES + sizeof(struct stream_head) == COLLECTION_ROOT_WITH_HEAD_BYTES &&
                   __BYTE_ORDER__ == __ORDER_LITTLE_ENDIAN__,
               "the head is copied as it is");

void stream_open(struct stream *stream, struct collection *items)
{
    *stream = (struct stream){.items = items, .has_head = collection_count(items) > 0};
    if (items->root_has_head) {
        memcpy(&stream->head, items->root + COLLECTION_ROOT_BYTES, sizeof stream->head);
    } else if (stream->has_head) {
        struct stream_item item = {.kind = ITEM_HEAD};
        (void)stream_item_at(stream, 0, &item);
        memcpy(&stream->head, item.value, sizeof stream->head);
    }
    if (!collection_is_usable(items) ||
        (stream->has_head && stream->head.length >= collection_count(items))) {
        stream->head = (struct stream_head){0};
        (void)tree_nodes_damaged(&items->nodes);
    }
    stream->length_before = stream->head.length;
}

void stream_save_head(struct stream *stream)
{
    struct collection *items = stream->items;
    items->root_has_head = stream->has_head && items->nodes.has_id;
    if (items->root_has_head) {
        memcpy(items->root + COLLECTION_ROOT_BYTES, &stream->head, sizeof stream->head);
    } else {
        struct stream_item item = {.kind = ITEM_HEAD};
        memcpy(item.value, &stream->head, sizeof stream->head);
        stream_item_put(stream, &item);
        stream->has_head = true;
    }
}

void stream_copy_head(struct collection *from, struct collection *to)
{
    struct stream stream;
    stream_open(&stream, from);
    stream.items = to;
    stream_save_head(&stream);
    stream_close(&stream);
}

void stream_close(struct stream *stream)
{
    byte_buffer_deinit(&stream->room);
}

static struct stream_item item_of(struct stream_id id)
{
    return (struct stream_item){.kind = ITEM_ENTRY, .key = {id.ms, id.sequence}};
}

static struct stream_entry entry_of(const struct stream_item *item)
{
    return (struct stream_entry){{item->key[0], item->key[1]}, item->text};
}

struct stream_range stream_entries_behind(struct stream *stream, struct stream_id id)
{
    return stream_id_is_below(id, stream->head.last_id) && stream_id_increase(&id)
               ? stream_entries_between(stream, id, STREAM_ID_MAX)
               : (struct stream_range){collection_count(stream->items), 0};
}

struct stream_range stream_entries_between(struct stream *stream, struct stream_id from, struct stream_id to)
{
    const struct stream_item first = item_of(from), last = item_of(to);
    return stream_items_between(stream, &first, &last);
}

bool stream_find_entry(struct stream *stream, struct stream_id id, struct stream_entry *entry)
{
    struct stream_item item = item_of(id);
    const bool is_there = stream_item_find(stream, &item);
    *entry = entry_of(&item);
    return is_there;
}

bool stream_entry_at(struct stream *stream, uint64_t index, struct stream_entry *entry)
{
    struct stream_item item = {.kind = ITEM_ENTRY};
    const bool is_there =
        index < stream->head.length && stream_item_at(stream, stream_entries(stream).first + index, &item);
    *entry = entry_of(&item);
    return is_there;
}

struct stream_id stream_id_at(struct stream *stream, uint64_t index)
{
    struct stream_entry entry;
    return stream_entry_at(stream, index, &entry) ? entry.id : STREAM_ID_MIN;
}

bool stream_walk_next(struct collection_walk *walk, struct stream_entry *entry)
{
    struct stream_item item = {.kind = ITEM_ENTRY};
    const bool is_there = stream_item_next(walk, &item);
    *entry = entry_of(&item);
    return is_there;
}

bool stream_next_field(struct argument *fields, struct item *field)
{
    struct node_item read;
    if (fields->size == 0 || !node_read_item(fields->bytes, fields->bytes + fields->size, &read)) {
        return false;
    }
    *field = read.item;
    *fields = (struct argument){read.end, fields->size - (size_t)(read.end - fields->bytes)};
    return true;
}

uint64_t stream_count_fields(struct argument fields)
{
    uint64_t count = 0;
    for (struct item field; stream_next_field(&fields, &field);) {
        count++;
    }
    return count;
}

uint64_t stream_shift_time(uint64_t ms, int64_t offset_ms)
{
    const int64_t shifted = (int64_t)min_u64(ms, INT64_MAX / 2) + offset_ms;
    return ms == 0 ? 0 : shifted < 1 ? 1 : (uint64_t)shifted;
}

struct stream_id stream_next_id(const struct stream *stream, uint64_t wall_clock_ms)
{
    struct stream_id next = stream->head.last_id;
    (void)stream_id_increase(&next);
    return stream_id_higher(next, (struct stream_id){wall_clock_ms, 0});
}

void stream_append(struct stream *stream, const struct stream_entry *entry)
{
    struct stream_item item = item_of(entry->id);
    item.text = entry->fields;
    stream_item_append(stream, &item);
    stream->head.length++;
    stream->head.added_count++;
    stream->head.last_id = entry->id;
}

bool stream_delete(struct stream *stream, struct stream_id id)
{
    const struct stream_item item = item_of(id);
    if (!stream_item_remove(stream, &item)) {
        return false;
    }
    stream->head.length--;
    stream->head.deleted_id = stream_id_higher(stream->head.deleted_id, id);
    return true;
}

void stream_note_trimmed(struct stream *stream, uint64_t count, struct stream_id highest)
{
    stream->head.length -= count;
    stream->head.trimmed_id = stream_id_higher(stream->head.trimmed_id, highest);
}
