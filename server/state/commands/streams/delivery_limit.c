/* delivery_limit.c: see delivery_limit.h. It passes the entries in the order of group_delivery.c. */
#include "delivery_limit.h"

#include "item_limits.h"
#include "item_list.h"
#include "minimum.h"
#include "stream_replies.h"
#include "stream_words.h"

/* The last entry may go beyond the bytes, so an entry of any size can be delivered. */
#define DELIVERY_LIMIT ((struct stream_budget){250000, 32 << 20})
#define ERROR_TOO_LARGE                                                                                      \
    "ERR XREADGROUP would deliver more than 250000 entries or 32 MiB, so it has delivered nothing: use a "   \
    "smaller COUNT"
#define ERROR_BEYOND_MEMORY                                                                                  \
    "ERR XREADGROUP would deliver more than request-memory allows (128 KiB or 1000 entries for each MiB; "   \
    "with BLOCK, 128 MiB at most), so it has delivered nothing: use a smaller COUNT"
enum { ENTRIES_PER_MIB = 1000 * ITEMS_MEMORY_PARTS }; /* of the reply's room */

struct measure {
    struct open_stream *open;
    struct stream_budget *budget;
    const char *refusal; /* when the budget is used up */
    struct stream_group group;
    uint64_t wanted; /* entries that COUNT still allows */
};

static bool wants_more(const struct measure *measure)
{
    open_key_maybe_pause(&measure->open->key);
    return measure->wanted > 0 && measure->open->context->refusal == NULL;
}

static void add(struct measure *measure, const struct stream_entry *entry)
{
    measure->wanted--;
    if (stream_budget_is_left(measure->budget) || stream_refuse(measure->open->context, measure->refusal)) {
        stream_budget_spend(measure->budget, entry);
    }
}

/* A consumer's history also tells of entries that are gone. */
static void add_pending(struct measure *measure, uint64_t owner, struct stream_id from)
{
    struct stream *stream = &measure->open->it;
    const struct stream_range range =
        stream_pendings_between(stream, &measure->group, owner, from, STREAM_ID_MAX);
    struct stream_pending pending;
    struct stream_entry entry;
    for (uint64_t i = 0; i < range.count && wants_more(measure) &&
                         stream_pending_at(stream, owner, range.first + i, &pending);
         i++) {
        if (stream_find_entry(stream, pending.id, &entry) || owner != STREAM_RETURNED) {
            add(measure, &entry);
        }
    }
}

static void add_history(struct measure measure, struct argument name, struct stream_id behind)
{
    struct stream_consumer consumer;
    if (stream_find_consumer(&measure.open->it, &measure.group, name, &consumer) &&
        stream_id_increase(&behind)) {
        add_pending(&measure, consumer.number, behind);
    }
}

/* They include those that have returned. */
static void add_idle(struct measure *measure, uint64_t idle_ms)
{
    struct stream *stream = &measure->open->it;
    const struct stream_range range =
        stream_idle_pendings(stream, &measure->group, idle_ms, measure->open->context->log_time_ms);
    struct stream_pending pending;
    struct stream_entry entry;
    for (uint64_t i = 0;
         i < range.count && wants_more(measure) && stream_idle_pending_at(stream, range.first + i, &pending);
         i++) {
        if (stream_find_entry(stream, pending.id, &entry)) {
            add(measure, &entry);
        }
    }
}

static void add_next(struct measure measure, uint64_t claim_idle_ms)
{
    if (claim_idle_ms != STREAM_CLAIMS_NOTHING) {
        add_idle(&measure, claim_idle_ms);
    } else if (measure.group.has_returned) {
        add_pending(&measure, STREAM_RETURNED, STREAM_ID_MIN);
    }
    const struct stream_range range = stream_entries_behind(&measure.open->it, measure.group.last_id);
    struct collection_walk walk;
    struct stream_entry entry;
    if (range.count == 0) {
        return;
    }
    collection_walk_begin(&walk, measure.open->it.items, range.first, false);
    collection_walk_pass(&walk, min_u64(range.count, measure.wanted));
    /* The walk holds a leaf, so it must not yield. */
    for (uint64_t i = 0; i < range.count && measure.wanted > 0 &&
                         items_may_work(measure.open->context, PACE_STEP) && stream_walk_next(&walk, &entry);
         i++) {
        add(&measure, &entry);
    }
}

static bool names_key_twice(const struct command_context *context, const struct stream_read *read)
{
    struct item_list list = {0};
    for (uint32_t i = 0; i < read->keys_count; i++) {
        item_list_add(&list, &(struct item){.a = read->keys[i]});
    }
    const size_t count = items_drop_repeated(item_list_finish(&list), read->keys_count,
                                             map_get_meta(context->map)->hash_seed, NULL);
    item_list_deinit(&list);
    return count < read->keys_count;
}

/* A key that is named again finds what its earlier places have left. So it counts with all that these may
 * have delivered. */
bool delivery_limit_check(struct command_context *context, const struct stream_read *read,
                          const struct stream_id *ids)
{
    const bool repeats = read->keys_count > 1 && names_key_twice(context, read);
    const uint64_t room = items_reply_room(context);
    const bool has_more = room > DELIVERY_LIMIT.bytes;
    struct stream_budget budget =
        has_more ? (struct stream_budget){room * ENTRIES_PER_MIB >> 20, room} : DELIVERY_LIMIT;
    bool has_delivered = false;
    for (uint32_t i = 0; i < read->keys_count && context->refusal == NULL; i++) {
        const bool wants_next = stream_id_is(ids[i], STREAM_ID_MAX);
        OPEN_STREAM(open);
        struct measure measure = {&open, &budget, has_more ? ERROR_BEYOND_MEMORY : ERROR_TOO_LARGE,
                                  .wanted = read->count};
        if (!open_stream_begin(&open, context, &read->keys[i]) ||
            !stream_find_group(&open.it, read->wish.group, &measure.group)) {
            continue; /* it is damaged */
        }
        if (!wants_next) {
            add_history(measure, read->consumer, ids[i]);
        }
        if (wants_next || (repeats && has_delivered)) {
            measure.wanted = min_u64(read->count, UINT32_MAX) * (repeats ? i + 1 : 1);
            add_next(measure, read->wish.claim_idle_ms);
            has_delivered = true;
        }
    }
    return context->refusal == NULL;
}
