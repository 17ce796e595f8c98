/* stream_items.c: see stream_items.h. */
#include "stream_items.h"

#include "collection_bulk.h"

#include "tree_change.h"

/* How many numbers each kind has. */
static const struct {
    uint8_t of_key, of_value;
} NUMBERS[ITEM_ENTRY + 1] = {
    [ITEM_HEAD] = {0, 14},           [ITEM_GROUP] = {0, 5},
    [ITEM_CONSUMER] = {1, 3},        [ITEM_CONSUMER_NAME] = {2, 0},
    [ITEM_PENDING] = {3, 4},         [ITEM_PENDING_BY_OWNER] = {4, 0},
    [ITEM_PENDING_BY_TIME] = {5, 0}, [ITEM_PRODUCER] = {0, 1},
    [ITEM_TOKEN] = {1, 4},           [ITEM_TOKEN_BY_PRODUCER] = {3, 0},
    [ITEM_TOKEN_BY_TIME] = {2, 1},   [ITEM_ENTRY] = {2, 0},
};
_Static_assert(sizeof(struct stream_head) == 14 * sizeof(uint64_t), "as the table says");

/* ---- bytes ---- */

static uint8_t *write_part(uint8_t *at, const uint64_t *numbers, size_t count, struct argument rest)
{
    for (size_t i = 0; i < count; i++) {
        const int size = numbers[i] == 0 ? 0 : 8 - __builtin_clzll(numbers[i]) / 8;
        *at++ = (uint8_t)size;
        for (int left = size; left > 0; left--) {
            *at++ = (uint8_t)(numbers[i] >> 8 * (left - 1));
        }
    }
    return rest.size == 0 ? at : mempcpy(at, rest.bytes, rest.size);
}

static bool read_part(struct argument part, uint64_t *numbers, size_t count, struct argument *rest)
{
    const uint8_t *at = part.bytes, *const end = at + part.size;
    for (size_t i = 0; i < count; i++) {
        if (at == end || *at > sizeof *numbers || *at >= end - at) {
            return false;
        }
        uint64_t number = 0;
        for (int left = *at++; left > 0; left--) {
            number = number << 8 | *at++;
        }
        numbers[i] = number;
    }
    *rest = (struct argument){at, (size_t)(end - at)};
    return true;
}

/* The result is borrowed until the next call. */
static struct item write_item(struct stream *stream, const struct stream_item *item)
{
    uint8_t *a = byte_buffer_reserve(&stream->room, sizeof *item + item->name.size + item->text.size);
    a[0] = (uint8_t)item->kind;
    uint8_t *b = write_part(a + 1, item->key, NUMBERS[item->kind].of_key, item->name);
    const uint8_t *end = write_part(b, item->value, NUMBERS[item->kind].of_value, item->text);
    return (struct item){{a, (size_t)(b - a)}, {b, (size_t)(end - b)}};
}

static bool read_value(struct collection *items, struct argument b, struct stream_item *item)
{
    return read_part(b, item->value, NUMBERS[item->kind].of_value, &item->text) ||
           tree_nodes_damaged(&items->nodes);
}

/* ---- one item ---- */

bool stream_item_find(struct stream *stream, struct stream_item *item)
{
    struct item found;
    return collection_find(stream->items, write_item(stream, item).a, &found) &&
           read_value(stream->items, found.b, item);
}

/* False: it is of another kind. */
static bool read_key(struct argument a, struct stream_item *item)
{
    return a.size > 0 && a.bytes[0] == item->kind &&
           read_part((struct argument){a.bytes + 1, a.size - 1}, item->key, NUMBERS[item->kind].of_key,
                     &item->name);
}

bool stream_item_next(struct collection_walk *walk, struct stream_item *item)
{
    struct item found;
    if (!collection_walk_next(walk, &found) || !read_key(found.a, item)) {
        return tree_nodes_damaged(&walk->it->nodes);
    }
    return read_value(walk->it, found.b, item);
}

bool stream_item_at(struct stream *stream, uint64_t position, struct stream_item *item)
{
    struct collection_walk walk;
    collection_walk_begin(&walk, stream->items, position, false);
    return stream_item_next(&walk, item);
}

/* Heads, groups and consumers change all the time, and mostly keep their size. */
void stream_item_put(struct stream *stream, const struct stream_item *item)
{
    struct tree *tree = &stream->items->items;
    const struct item bytes = write_item(stream, item);
    struct tree_path path;
    struct tree_place place;
    if (!tree_find(tree, bytes.a, &path, &place) ||
        (place.is_there && argument_compare(place.item.b, bytes.b) == 0)) {
        return;
    }
    if (place.is_there && place.item.b.size == bytes.b.size && path.steps[0].number != 0) {
        tree_nodes_overwrite(tree->nodes, path.steps[0].number, place.to - bytes.b.size, bytes.b.bytes,
                             bytes.b.size);
    } else {
        tree_splice(tree, &path, &(struct tree_splice){place.from, place.to, place.is_there, &bytes, 1});
    }
}

bool stream_item_remove(struct stream *stream, const struct stream_item *item)
{
    struct tree *tree = &stream->items->items;
    struct tree_path path;
    struct tree_place place;
    if (!tree_find(tree, write_item(stream, item).a, &path, &place) || !place.is_there) {
        return false;
    }
    tree_splice(tree, &path, &(struct tree_splice){.from = place.from, .to = place.to, .removed = 1});
    return true;
}

void stream_item_append(struct stream *stream, const struct stream_item *item)
{
    const struct item bytes = write_item(stream, item);
    tree_append(&stream->items->items, &bytes);
}

/* ---- ranges ---- */

static struct stream_range range_until(struct stream *stream, const struct stream_item *first,
                                       const struct stream_item *end)
{
    uint64_t from, to = 0;
    const bool is_sound = tree_rank(&stream->items->items, write_item(stream, first).a, &from) &&
                          tree_rank(&stream->items->items, write_item(stream, end).a, &to);
    return (struct stream_range){from, is_sound && from < to ? to - from : 0};
}

struct stream_range stream_items_between(struct stream *stream, const struct stream_item *first,
                                         const struct stream_item *last)
{
    struct stream_item end = *last;
    end.name = argument_of_text("+"); /* with any name it sorts right behind */
    return range_until(stream, first, &end);
}

struct stream_range stream_items_of(struct stream *stream, enum stream_item_kind kind, uint64_t number)
{
    assert(kind < ITEM_ENTRY);
    const struct stream_item next_kind = {.kind = kind + 1},
                             next_number = {.kind = kind, .key = {number + 1}};
    return range_until(stream, &(struct stream_item){.kind = kind, .key = {number}},
                       number == 0 ? &next_kind : &next_number);
}

/* ---- many at a time ---- */

struct sifting {
    struct stream *stream;
    struct stream_item item; /* that is looked at */
    uint64_t left;           /* of the range */
    const struct stream_sieve *sieve;
};

static bool goes(void *context, const struct item *found)
{
    struct sifting *sifting = context;
    if (sifting->left == 0) {
        return false;
    }
    sifting->left--;
    if (!read_key(found->a, &sifting->item)) {
        return tree_nodes_damaged(&sifting->stream->items->nodes);
    }
    return read_value(sifting->stream->items, found->b, &sifting->item) &&
           sifting->sieve->goes(sifting->sieve->context, &sifting->item);
}

void stream_items_sift(struct stream *stream, enum stream_item_kind kind, struct stream_range range,
                       const struct stream_sieve *sieve)
{
    struct sifting sifting = {stream, {.kind = kind}, range.count, sieve};
    for (uint64_t at = range.first; sifting.left > 0 && collection_is_usable(stream->items);) {
        at = collection_sift(stream->items, COLLECTION_ITEMS, at, goes, &sifting);
        sieve->pause.maybe(sieve->pause.context);
    }
}
