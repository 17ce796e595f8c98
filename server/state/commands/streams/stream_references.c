/* stream_references.c: see stream_references.h. */
#include "stream_references.h"

#include "item_limits.h"
#include "minimum.h"

bool stream_references_may_look(struct open_stream *open, uint64_t calls_count)
{
    return items_may_look_up(open->context, calls_count * stream_groups(&open->it).count);
}

uint64_t stream_references_delivered(struct open_stream *open)
{
    struct stream_id passed = STREAM_ID_MAX;
    struct stream_group group;
    for (struct stream_range left = stream_groups(&open->it); stream_next_group(&open->it, &left, &group);) {
        passed = stream_id_is_below(group.last_id, passed) ? group.last_id : passed;
    }
    return stream_entries_between(&open->it, STREAM_ID_MIN, passed).count;
}

uint64_t stream_references_distance(struct open_stream *open, struct stream_id from)
{
    struct stream_id to = STREAM_ID_MAX;
    struct stream_group group;
    struct stream_pending next;
    for (struct stream_range left = stream_groups(&open->it); stream_next_group(&open->it, &left, &group);) {
        if (stream_next_pending(&open->it, &group, STREAM_ANY_OWNER, from, &next) &&
            stream_id_decrease(&next.id) && stream_id_is_below(next.id, to)) {
            to = next.id;
        }
    }
    return stream_entries_between(&open->it, from, to).count;
}

uint64_t stream_references_leap(struct open_stream *open, uint64_t index)
{
    struct stream *stream = &open->it;
    const struct stream_id from = stream_id_at(stream, index);
    struct stream_group group;
    uint64_t count = 1;
    for (struct stream_range left = stream_groups(stream); stream_next_group(stream, &left, &group);) {
        while (stream_pendings_between(stream, &group, STREAM_ANY_OWNER, from,
                                       stream_id_at(stream, index + 2 * count - 1))
                   .count == 2 * count) {
            count *= 2;
        }
    }
    return count;
}

uint64_t stream_references_pass(struct open_stream *open, uint64_t index, uint64_t count)
{
    enum { IDS_MAX = 512 };
    struct stream *stream = &open->it;
    struct stream_id ids[IDS_MAX];
    bool are_pending[IDS_MAX] = {false};
    struct collection_walk walk;
    struct stream_entry entry;
    struct stream_group group;
    size_t found = 0, passed = 1;
    collection_walk_begin(&walk, stream->items, stream_entries(stream).first + index, false);
    collection_walk_pass(&walk, 0);
    while (found < min_u64(count, IDS_MAX) && stream_walk_next(&walk, &entry)) {
        ids[found++] = entry.id;
    }
    for (struct stream_range left = stream_groups(stream);
         found > 0 && stream_next_group(stream, &left, &group);) {
        stream_mark_pending(stream, &group, ids, found, are_pending);
    }
    while (passed < found && are_pending[passed]) {
        passed++;
    }
    return passed;
}

bool stream_references_need(struct open_stream *open, struct stream_id id)
{
    struct stream_group group;
    struct stream_pending pending;
    for (struct stream_range left = stream_groups(&open->it); stream_next_group(&open->it, &left, &group);) {
        if (stream_id_is_below(group.last_id, id) || stream_find_pending(&open->it, &group, id, &pending)) {
            return true;
        }
    }
    return false;
}

uint64_t stream_references_count(struct open_stream *open, struct stream_id from, struct stream_id to)
{
    uint64_t count = 0;
    struct stream_group group;
    for (struct stream_range left = stream_groups(&open->it); stream_next_group(&open->it, &left, &group);) {
        count += stream_pendings_between(&open->it, &group, STREAM_ANY_OWNER, from, to).count;
    }
    return count;
}

static void remove_of_group(struct open_stream *open, const struct stream_group *group, struct stream_id from,
                            struct stream_id to)
{
    struct stream_pending pending = {.id = from};
    for (uint64_t left = stream_pendings_between(&open->it, group, STREAM_ANY_OWNER, from, to).count;
         left > 0 && stream_next_pending(&open->it, group, STREAM_ANY_OWNER, pending.id, &pending); left--) {
        if (stream_id_is(from, to) || stream_find_entry(&open->it, pending.id, &(struct stream_entry){0})) {
            (void)stream_remove_pending(&open->it, group, pending.id);
        }
        (void)stream_id_increase(&pending.id);
        open_key_maybe_pause(&open->key);
    }
}

/* Groups sort before pending entries, so they keep their positions. */
void stream_references_remove(struct open_stream *open, struct stream_id from, struct stream_id to)
{
    struct stream_group group;
    for (struct stream_range left = stream_groups(&open->it); stream_next_group(&open->it, &left, &group);) {
        remove_of_group(open, &group, from, to);
    }
}
