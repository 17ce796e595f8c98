/* stream_groups.c: groups and consumers. See stream_groups.h. */
#include "stream_groups.h"

#include "stream_items.h"

static bool take_first(struct stream *stream, struct stream_range *left, struct stream_item *item)
{
    if (left->count == 0) {
        return false;
    }
    left->count--;
    return stream_item_at(stream, left->first++, item);
}

/* ---- groups ---- */

static struct stream_group group_of(const struct stream_item *item)
{
    const uint64_t *value = item->value;
    return (struct stream_group){item->name, value[0], {value[1], value[2]}, value[3], value[4] != 0};
}

bool stream_find_group(struct stream *stream, struct argument name, struct stream_group *group)
{
    struct stream_item item = {.kind = ITEM_GROUP, .name = name};
    const bool is_there = stream_item_find(stream, &item);
    *group = group_of(&item);
    return is_there;
}

void stream_put_group(struct stream *stream, struct stream_group *group)
{
    group->number = group->number != 0 ? group->number : stream_new_number(stream);
    const struct stream_item item = {
        .kind = ITEM_GROUP,
        .name = group->name,
        .value = {group->number, group->last_id.ms, group->last_id.sequence, group->read_count,
                  group->has_returned},
    };
    stream_item_put(stream, &item);
}

struct stream_range stream_groups(struct stream *stream)
{
    return stream_items_of(stream, ITEM_GROUP, 0);
}

bool stream_next_group(struct stream *stream, struct stream_range *left, struct stream_group *group)
{
    struct stream_item item = {.kind = ITEM_GROUP};
    const bool is_there = take_first(stream, left, &item);
    *group = group_of(&item);
    return is_there;
}

uint64_t stream_group_lag(struct stream *stream, const struct stream_group *group)
{
    return stream_entries_behind(stream, group->last_id).count +
           (group->has_returned ? stream_pendings(stream, group, STREAM_RETURNED).count : 0);
}

/* Redis stops counting before a deleted entry, and finds the count again only at an end of the stream. */
void stream_group_advance(const struct stream *stream, struct stream_group *group, struct stream_id id,
                          bool is_first)
{
    const struct stream_head *head = &stream->head;
    const bool is_behind_holes = stream_id_is_below(head->deleted_id, id);
    group->last_id = id;
    if (is_behind_holes && group->read_count != STREAM_READ_COUNT_UNKNOWN) {
        group->read_count++;
    } else if (stream_id_is(id, head->last_id)) {
        group->read_count = head->added_count;
    } else if (is_behind_holes && is_first) {
        group->read_count = head->added_count - head->length + 1;
    } else {
        group->read_count = STREAM_READ_COUNT_UNKNOWN;
    }
}

struct stream_range stream_group_part(struct stream *stream, const struct stream_group *group, unsigned part)
{
    _Static_assert(ITEM_CONSUMER + STREAM_GROUP_PARTS == ITEM_PRODUCER, "the kinds that belong to a group");
    return stream_items_of(stream, ITEM_CONSUMER + part, group->number);
}

void stream_remove_group(struct stream *stream, const struct stream_group *group)
{
    (void)stream_item_remove(stream, &(struct stream_item){.kind = ITEM_GROUP, .name = group->name});
}

/* ---- consumers ---- */

static struct stream_consumer consumer_of(const struct stream_item *item)
{
    return (struct stream_consumer){item->name, item->value[0], item->value[1], item->value[2]};
}

static struct stream_item item_of(const struct stream_group *group, const struct stream_consumer *consumer)
{
    return (struct stream_item){.kind = ITEM_CONSUMER,
                                .key = {group->number},
                                .name = consumer->name,
                                .value = {consumer->number, consumer->seen_ms, consumer->active_ms}};
}

static struct stream_item name_item_of(const struct stream_group *group, uint64_t consumer)
{
    return (struct stream_item){.kind = ITEM_CONSUMER_NAME, .key = {group->number, consumer}};
}

bool stream_find_consumer(struct stream *stream, const struct stream_group *group, struct argument name,
                          struct stream_consumer *consumer)
{
    struct stream_item item = item_of(group, &(struct stream_consumer){.name = name});
    const bool is_there = stream_item_find(stream, &item);
    *consumer = consumer_of(&item);
    return is_there;
}

void stream_put_consumer(struct stream *stream, const struct stream_group *group,
                         struct stream_consumer *consumer)
{
    if (consumer->number == 0) {
        consumer->number = stream_new_number(stream);
        struct stream_item name = name_item_of(group, consumer->number);
        name.text = consumer->name;
        stream_item_put(stream, &name);
    }
    const struct stream_item item = item_of(group, consumer);
    stream_item_put(stream, &item);
}

void stream_remove_consumer(struct stream *stream, const struct stream_group *group,
                            const struct stream_consumer *consumer)
{
    const struct stream_item item = item_of(group, consumer), name = name_item_of(group, consumer->number);
    (void)stream_item_remove(stream, &item);
    (void)stream_item_remove(stream, &name);
}

struct stream_range stream_consumers(struct stream *stream, const struct stream_group *group)
{
    return stream_items_of(stream, ITEM_CONSUMER, group->number);
}

bool stream_next_consumer(struct stream *stream, struct stream_range *left, struct stream_consumer *consumer)
{
    struct stream_item item = {.kind = ITEM_CONSUMER};
    const bool is_there = take_first(stream, left, &item);
    *consumer = consumer_of(&item);
    return is_there;
}

struct argument stream_pending_consumer(struct stream *stream, const struct stream_group *group,
                                        const struct stream_pending *pending)
{
    struct stream_item name = name_item_of(group, pending->owner);
    return stream_item_find(stream, &name) ? name.text : argument_of_text("");
}
