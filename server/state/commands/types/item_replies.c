/* item_replies.c: see item_replies.h. */
#include "item_replies.h"

#include "item_limits.h"
#include "large_replies.h"

void item_reply_head(struct reply *reply, enum item_form form, size_t count)
{
    switch (form) {
    case ITEM_FORM_NAMES:
    case ITEM_FORM_VALUES:
        reply_array(reply, count);
        break;
    case ITEM_FORM_MEMBERS:
        reply_set(reply, count);
        break;
    case ITEM_FORM_MAP:
        reply_map(reply, count);
        break;
    case ITEM_FORM_PAIRS:
    case ITEM_FORM_SCORES:
        reply_pairs(reply, count);
        break;
    }
}

bool item_reply_value(struct open_key *open, struct argument value)
{
    const struct pieces bytes = open_key_bytes(open, value);
    return bytes.home == NULL ? large_reply_bulk(open->context, value)
                              : large_reply_maybe_defer(open->context, &bytes) ||
                                    (items_may_read(open->context, bytes.size) &&
                                     large_reply_range(open->context, &bytes, 0, bytes.size));
}

/* `open`: NULL for a copy. */
static bool reply_one(struct command_context *context, struct open_key *open, enum item_form form,
                      const struct item *item)
{
    const bool is_element = open != NULL && open->it.type == COLLECTION_LIST;
    if (form == ITEM_FORM_PAIRS || form == ITEM_FORM_SCORES) {
        reply_pair(context->reply);
    }
    if (form != ITEM_FORM_VALUES) {
        (void)(is_element ? item_reply_value(open, item->a) : large_reply_bulk(context, item->a));
    }
    if (form == ITEM_FORM_SCORES) {
        reply_double(context->reply, score_read(item->b.bytes));
    } else if (form != ITEM_FORM_NAMES && form != ITEM_FORM_MEMBERS) {
        (void)(open != NULL ? item_reply_value(open, item->b) : large_reply_bulk(context, item->b));
    }
    return context->refusal == NULL;
}

bool item_reply(struct open_key *open, enum item_form form, const struct item *item)
{
    return reply_one(open->context, open, form, item);
}

void item_reply_all(struct command_context *context, enum item_form form, const struct item *items,
                    size_t count)
{
    item_reply_head(context->reply, form, count);
    for (size_t i = 0; i < count && items_may_work(context, PACE_STEP + items[i].a.size + items[i].b.size);
         i++) {
        (void)reply_one(context, NULL, form, &items[i]);
    }
}

bool item_reply_range(struct open_key *open, enum item_form form, uint64_t first, uint64_t count,
                      bool backwards)
{
    struct command_context *context = open->context;
    struct collection_walk walk;
    struct item item;
    if (!open_key_may_walk(open, count)) {
        return false;
    }
    item_reply_head(context->reply, form, count);
    if (count > 0) {
        collection_walk_begin(&walk, &open->it, first, backwards);
        collection_walk_pass(&walk, count);
    }
    for (; count > 0 && collection_walk_next(&walk, &item); count--) {
        if (!items_may_read(context, item.a.size + item.b.size) || !item_reply(open, form, &item)) {
            return false;
        }
    }
    return true;
}

uint64_t item_range(int64_t start, int64_t stop, uint64_t all, uint64_t *first)
{
    const int64_t count = (int64_t)all;
    start = start >= 0 ? start : start < -count ? 0 : start + count;
    stop = stop < 0 ? stop + count : stop >= count ? count - 1 : stop;
    *first = start > stop ? 0 : (uint64_t)start;
    return start > stop ? 0 : (uint64_t)(stop - start + 1);
}
