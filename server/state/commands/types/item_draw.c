/* item_draw.c: see item_draw.h. */
#include "item_draw.h"

#include "allocate.h"
#include "command_text.h"
#include "item_limits.h"
#include "item_replies.h"
#include "key_access.h"
#include "number_parse.h"
#include "storage_hash.h"

#include <endian.h>
#include <stdlib.h>
#include <string.h>

struct draw {
    uint64_t seed, number;
};

/* Reads that ONCE keeps are counted apart, because the draft of a transaction does not run them. */
static uint64_t count_draw(const struct command_context *context)
{
    struct command_draws *draws = context->write.draws;
    if (draws == NULL) {
        return 0;
    }
    const bool is_write = (context->command->flags & COMMAND_WRITE) != 0;
    const uint64_t number = is_write ? 2 * draws->of_writes++ : 2 * draws->of_kept_reads++ + 1;
    return draws->are_counted ? storage_hash_key(draws->seed, (const uint8_t *)&number, sizeof number) : 0;
}

static struct draw begin_draw(const struct open_key *open)
{
    const struct command_context *context = open->context;
    const bool is_own = (context->command->flags & COMMAND_WRITE) == 0 && !context->write.keeps_reply;
    if (is_own) {
        return (struct draw){.seed = key_draw_for_read(context)};
    }
    const uint64_t facts[] = {storage_hash_key(open->home.hash_seed, open->key->bytes, open->key->size),
                              context->log_time_ms, open_key_count(open), open->it.items.bytes,
                              count_draw(context)};
    return (struct draw){.seed = storage_hash_key(0, (const uint8_t *)facts, sizeof facts)};
}

/* Below `end`, which is below 2^32. */
static uint64_t draw_below(struct draw *draw, uint64_t end)
{
    draw->number++;
    return storage_hash_key(draw->seed, (const uint8_t *)&draw->number, sizeof draw->number) % end;
}

static bool read_item(struct open_key *open, uint64_t position, struct item *item)
{
    struct collection_walk walk;
    collection_walk_begin(&walk, &open->it, position, false);
    return items_may_go_on(open->context) && items_may_work(open->context, PACE_LOOKUP) &&
           collection_walk_next(&walk, item) && items_may_read(open->context, item->a.size + item->b.size);
}

/* A table of twice as many places as positions are taken; each holds a position + 1. False: it was there. */
static bool take_position(uint32_t *taken, uint64_t places, uint64_t position)
{
    uint64_t place = position * UINT64_C(0x9e3779b97f4a7c15) >> 32;
    for (place %= places; taken[place] != 0; place = (place + 1) % places) {
        if (taken[place] == position + 1) {
            return false;
        }
    }
    taken[place] = (uint32_t)(position + 1);
    return true;
}

/* Floyd's way to sample: each subset is as likely as any other, and each item takes one draw. */
bool item_draw_different(struct open_key *open, uint64_t count, struct item_list *list)
{
    const uint64_t all = open_key_count(open);
    struct draw draw = begin_draw(open);
    struct item item;
    assert(count <= all);
    if (!items_may_look_up(open->context, count)) {
        return false;
    }
    uint32_t *taken = allocate_zeroed(1, (2 * count + 1) * sizeof *taken);
    const uint64_t mark = map_mark(open->context->map);
    for (uint64_t last = all - count; last < all; last++) {
        map_release(open->context->map, mark);
        uint64_t position = draw_below(&draw, last + 1);
        if (!take_position(taken, 2 * count, position)) {
            position = last;
            (void)take_position(taken, 2 * count, position);
        }
        if (!read_item(open, position, &item) || !open_key_keep(open, &item, list)) {
            break;
        }
    }
    free(taken);
    return open->context->refusal == NULL;
}

static void reply_different(struct open_key *open, enum item_form form, uint64_t count)
{
    struct item_list list = {0};
    if (count >= open_key_count(open)) {
        (void)item_reply_range(open, form, 0, open_key_count(open), false);
    } else if (item_draw_different(open, count, &list)) {
        item_reply_all(open->context, form, item_list_finish(&list), list.count);
    }
    item_list_deinit(&list);
}

/* Without their head. An item may come several times. */
static void reply_any(struct open_key *open, enum item_form form, uint64_t count)
{
    struct draw draw = begin_draw(open);
    struct item item;
    const uint64_t mark = map_mark(open->context->map);
    for (; count > 0 && read_item(open, draw_below(&draw, open_key_count(open)), &item); count--) {
        (void)item_reply(open, form, &item);
        map_release(open->context->map, mark);
    }
}

static const char *read_options(const struct command_context *context, enum collection_type type,
                                int64_t *count, enum item_form *form)
{
    const struct argument *arguments = context->arguments;
    if (type == COLLECTION_SET && context->arguments_count > 3) {
        return ERROR_SYNTAX;
    }
    if (!number_parse_int64(arguments[2].bytes, arguments[2].size, count)) {
        return ERROR_NOT_AN_INTEGER;
    }
    if (*count == INT64_MIN) {
        return "ERR value is out of range, value must between -9223372036854775807 and 9223372036854775807";
    }
    if (context->arguments_count == 3) {
        return NULL;
    }
    const bool is_hash = type == COLLECTION_HASH;
    if (context->arguments_count > 4 ||
        !command_word_is(&arguments[3], is_hash ? "withvalues" : "withscores")) {
        return ERROR_SYNTAX;
    }
    *form = is_hash ? ITEM_FORM_PAIRS : ITEM_FORM_SCORES;
    return *count < -INT64_MAX / 2 || *count > INT64_MAX / 2 ? "ERR value is out of range" : NULL;
}

/* Fields have expired that are still there, and have positions. Until they are removed, the others are taken
 * in their order, from a random one on. */
static void reply_among_due(struct open_key *open, enum item_form form, int64_t count, bool has_count)
{
    struct command_context *context = open->context;
    const uint64_t all = open_key_count(open);
    const uint64_t wanted = count < 0 ? (uint64_t)-count : (uint64_t)count < all ? (uint64_t)count : all;
    struct draw draw = begin_draw(open);
    struct collection_walk walk;
    struct item item;
    if (!open_key_may_walk(open, wanted)) {
        return;
    }
    if (has_count) {
        item_reply_head(context->reply, form, wanted);
    }
    collection_walk_begin(&walk, &open->it, draw_below(&draw, open->it.items.count), false);
    for (uint64_t done = 0; done < wanted && collection_is_usable(&open->it) && context->refusal == NULL;) {
        if (!collection_walk_next(&walk, &item)) {
            collection_walk_begin(&walk, &open->it, 0, false);
            (void)open_key_may_walk(open, 1);
        } else if (items_may_read(context, item.a.size + item.b.size)) {
            (void)item_reply(open, form, &item);
            done++;
        }
    }
}

void item_draw_command(struct command_context *context, enum collection_type type)
{
    const bool has_count = context->arguments_count > 2;
    enum item_form form = ITEM_FORM_NAMES;
    int64_t count = 1;
    struct open_key open;
    context->refusal = has_count ? read_options(context, type, &count, &form) : NULL;
    if (context->refusal != NULL || !open_key_begin(&open, context, &context->arguments[1], type)) {
        return;
    }
    if (!has_count && open_key_count(&open) == 0) {
        reply_null(context->reply);
    } else if (open.it.due_count > 0) {
        reply_among_due(&open, form, count, has_count);
    } else if (!has_count) {
        reply_any(&open, form, 1);
    } else if (count >= 0 || open_key_count(&open) == 0) {
        reply_different(&open, form, (uint64_t)count);
    } else if (items_may_look_up(context, (uint64_t)-count)) {
        item_reply_head(context->reply, form, (size_t)-count);
        reply_any(&open, form, (uint64_t)-count);
    }
    open_key_end(&open);
}

void item_draw_take_seed(struct command_context *context)
{
    uint64_t seed;
    if (context->arguments[1].size == sizeof seed) {
        memcpy(&seed, context->arguments[1].bytes, sizeof seed);
        struct command_draws *draws = context->write.draws;
        draws->are_counted = true;
        draws->seed = le64toh(seed);
        draws->of_writes = draws->of_kept_reads = 0;
    }
}
