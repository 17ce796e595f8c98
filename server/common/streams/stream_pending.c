/* stream_pending.c: pending entries. Each is three items, to find it by ID, by owner and by time. See
 * stream_groups.h. */
#include "allocate.h"
#include "minimum.h"
#include "stream_groups.h"
#include "stream_items.h"

#include <stdlib.h>

enum { OWNER, TIME, ORDER, DELIVERIES }; /* in the value of ITEM_PENDING */
#define ASIDE UINT64_MAX                 /* as its order; in the index also as its time */

static struct stream_item item_of(uint64_t group, uint64_t owner, struct stream_id id)
{
    return owner == STREAM_ANY_OWNER
               ? (struct stream_item){.kind = ITEM_PENDING, .key = {group, id.ms, id.sequence}}
               : (struct stream_item){.kind = ITEM_PENDING_BY_OWNER,
                                      .key = {group, owner, id.ms, id.sequence}};
}

static struct stream_pending pending_of(const struct stream_item *item)
{
    const uint64_t *value = item->value;
    return (struct stream_pending){
        {item->key[1], item->key[2]}, value[OWNER], value[TIME], value[DELIVERIES]};
}

static void make_indexes(const struct stream_item *item, struct stream_item indexes[2])
{
    const uint64_t *key = item->key, *value = item->value;
    indexes[0] = item_of(key[0], value[OWNER], pending_of(item).id);
    indexes[1] = (struct stream_item){
        .kind = ITEM_PENDING_BY_TIME,
        .key = {key[0], value[ORDER] == ASIDE ? ASIDE : value[TIME], value[ORDER], key[1], key[2]}};
}

/* False: there is no such pending entry. */
static bool remove_indexes(struct stream *stream, struct stream_item *item)
{
    struct stream_item indexes[2];
    if (!stream_item_find(stream, item)) {
        return false;
    }
    item->text = (struct argument){0}; /* it is borrowed */
    make_indexes(item, indexes);
    return (stream_item_remove(stream, &indexes[0]) && stream_item_remove(stream, &indexes[1])) ||
           tree_nodes_damaged(&stream->items->nodes);
}

uint64_t stream_pending_idle_ms(const struct stream_pending *pending, uint64_t now_ms)
{
    return stream_pending_has_consumer(pending) ? now_ms - min_u64(pending->delivered_ms, now_ms) : INT64_MAX;
}

bool stream_find_pending(struct stream *stream, const struct stream_group *group, struct stream_id id,
                         struct stream_pending *pending)
{
    struct stream_item item = item_of(group->number, STREAM_ANY_OWNER, id);
    const bool is_there = stream_item_find(stream, &item);
    *pending = pending_of(&item);
    return is_there;
}

static void put_with_indexes(struct stream *stream, const struct stream_item *item)
{
    struct stream_item indexes[2];
    make_indexes(item, indexes);
    stream_item_put(stream, item);
    stream_item_put(stream, &indexes[0]);
    stream_item_put(stream, &indexes[1]);
}

/* Only those without a consumer have the time 0. */
void stream_put_pending(struct stream *stream, const struct stream_group *group,
                        const struct stream_pending *pending)
{
    struct stream_item item = item_of(group->number, STREAM_ANY_OWNER, pending->id);
    const bool has_consumer = stream_pending_has_consumer(pending);
    (void)remove_indexes(stream, &item);
    item.value[OWNER] = pending->owner;
    item.value[TIME] = has_consumer ? max_u64(pending->delivered_ms, 1) : 0;
    item.value[ORDER] = has_consumer ? 0 : stream_new_number(stream);
    item.value[DELIVERIES] = min_u64(pending->deliveries_count, INT64_MAX);
    put_with_indexes(stream, &item);
}

bool stream_remove_pending(struct stream *stream, const struct stream_group *group, struct stream_id id)
{
    struct stream_item item = item_of(group->number, STREAM_ANY_OWNER, id);
    return remove_indexes(stream, &item) && stream_item_remove(stream, &item);
}

struct owned {
    uint64_t owner;
    struct stream_id *ids; /* ascending */
    size_t count;
};

static int compare_ids(const void *left, const void *right)
{
    const struct stream_id *one = left, *other = right;
    return stream_id_is_below(*other, *one) - stream_id_is_below(*one, *other);
}

static bool is_owned(const void *context, const struct stream_item *item)
{
    const struct owned *owned = context;
    if (item->kind != ITEM_PENDING_BY_TIME) {
        return item->kind == ITEM_PENDING_BY_OWNER || item->value[OWNER] == owned->owner;
    }
    const struct stream_id id = {item->key[3], item->key[4]};
    return bsearch(&id, owned->ids, owned->count, sizeof id, compare_ids) != NULL;
}

void stream_sift_pendings(struct stream *stream, const struct stream_group *group, uint64_t owner,
                          struct stream_pause pause)
{
    enum { WALK_STEP = 256 };
    const struct stream_range range = stream_pendings(stream, group, owner);
    struct owned owned = {owner, allocate(range.count * sizeof *owned.ids), 0};
    const struct stream_sieve sieve = {is_owned, &owned, pause};
    struct stream_item item = {.kind = ITEM_PENDING_BY_OWNER};
    struct collection_walk walk;
    while (owned.count < range.count && collection_is_usable(stream->items)) {
        if (owned.count % WALK_STEP == 0) {
            pause.maybe(pause.context);
            collection_walk_begin(&walk, stream->items, range.first + owned.count, false);
        }
        (void)stream_item_next(&walk, &item);
        owned.ids[owned.count++] = (struct stream_id){item.key[2], item.key[3]};
    }
    stream_items_sift(stream, ITEM_PENDING_BY_OWNER, range, &sieve);
    stream_items_sift(stream, ITEM_PENDING, stream_pendings(stream, group, STREAM_ANY_OWNER), &sieve);
    stream_items_sift(stream, ITEM_PENDING_BY_TIME,
                      stream_items_of(stream, ITEM_PENDING_BY_TIME, group->number), &sieve);
    free(owned.ids);
}

struct stream_range stream_pendings_between(struct stream *stream, const struct stream_group *group,
                                            uint64_t owner, struct stream_id from, struct stream_id to)
{
    const struct stream_item first = item_of(group->number, owner, from),
                             last = item_of(group->number, owner, to);
    return stream_items_between(stream, &first, &last);
}

struct stream_range stream_pendings(struct stream *stream, const struct stream_group *group, uint64_t owner)
{
    return stream_pendings_between(stream, group, owner, STREAM_ID_MIN, STREAM_ID_MAX);
}

/* The key of each kind begins with the group. `id_at`: where it has the ID. */
static bool read_at(struct stream *stream, uint64_t position, enum stream_item_kind kind, size_t id_at,
                    struct stream_pending *pending)
{
    struct stream_item item = {.kind = kind};
    bool is_there = stream_item_at(stream, position, &item);
    if (is_there && kind != ITEM_PENDING) {
        item =
            item_of(item.key[0], STREAM_ANY_OWNER, (struct stream_id){item.key[id_at], item.key[id_at + 1]});
        is_there = stream_item_find(stream, &item) || tree_nodes_damaged(&stream->items->nodes);
    }
    *pending = pending_of(&item);
    return is_there;
}

bool stream_pending_at(struct stream *stream, uint64_t owner, uint64_t position,
                       struct stream_pending *pending)
{
    return owner == STREAM_ANY_OWNER ? read_at(stream, position, ITEM_PENDING, 1, pending)
                                     : read_at(stream, position, ITEM_PENDING_BY_OWNER, 2, pending);
}

void stream_mark_pending(struct stream *stream, const struct stream_group *group, const struct stream_id *ids,
                         size_t count, bool *are_pending)
{
    const struct stream_range range =
        stream_pendings_between(stream, group, STREAM_ANY_OWNER, ids[0], ids[count - 1]);
    struct stream_item item = {.kind = ITEM_PENDING};
    struct collection_walk walk;
    if (range.count == 0) {
        return;
    }
    collection_walk_begin(&walk, stream->items, range.first, false);
    for (uint64_t left = range.count, at = 0; left > 0 && stream_item_next(&walk, &item); left--) {
        const struct stream_id id = pending_of(&item).id;
        while (at + 1 < count && stream_id_is_below(ids[at], id)) {
            at++;
        }
        are_pending[at] |= stream_id_is(ids[at], id);
    }
}

bool stream_next_pending(struct stream *stream, const struct stream_group *group, uint64_t owner,
                         struct stream_id from, struct stream_pending *pending)
{
    const struct stream_range range = stream_pendings_between(stream, group, owner, from, STREAM_ID_MAX);
    return range.count > 0 && stream_pending_at(stream, owner, range.first, pending);
}

struct stream_range stream_idle_pendings(struct stream *stream, const struct stream_group *group,
                                         uint64_t idle_ms, uint64_t now_ms)
{
    const uint64_t until_ms = now_ms - min_u64(idle_ms, now_ms);
    const struct stream_item first = {.kind = ITEM_PENDING_BY_TIME, .key = {group->number}};
    const struct stream_item last = {.kind = ITEM_PENDING_BY_TIME,
                                     .key = {group->number, until_ms, UINT64_MAX}};
    return stream_items_between(stream, &first, &last);
}

bool stream_idle_pending_at(struct stream *stream, uint64_t position, struct stream_pending *pending)
{
    return read_at(stream, position, ITEM_PENDING_BY_TIME, 3, pending);
}

void stream_set_pending_aside(struct stream *stream, const struct stream_group *group, struct stream_id id)
{
    struct stream_item item = item_of(group->number, STREAM_ANY_OWNER, id);
    if (remove_indexes(stream, &item)) {
        item.value[ORDER] = ASIDE;
        put_with_indexes(stream, &item);
    }
}

uint64_t stream_count_aside(struct stream *stream, const struct stream_group *group)
{
    return stream_items_between(
               stream, &(struct stream_item){.kind = ITEM_PENDING_BY_TIME, .key = {group->number, ASIDE}},
               &(struct stream_item){.kind = ITEM_PENDING_BY_TIME, .key = {group->number + 1}})
        .count;
}

uint64_t stream_idle_rank(struct stream *stream, const struct stream_group *group, struct stream_id id)
{
    const struct stream_item first = {.kind = ITEM_PENDING_BY_TIME, .key = {group->number}};
    struct stream_item item = item_of(group->number, STREAM_ANY_OWNER, id), indexes[2];
    (void)stream_item_find(stream, &item);
    make_indexes(&item, indexes);
    return stream_items_between(stream, &first, &indexes[1]).count;
}
