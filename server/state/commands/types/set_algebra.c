/* set_algebra.c: intersections, unions and differences of sets.
 *
 * The members of one set are copied, and then held against one set after the other. So one key is open at a
 * time, however many the command names.
 */
#include "set_rows.h"

#include "command_text.h"
#include "item_limits.h"
#include "item_replies.h"
#include "map_pace.h"
#include "number_parse.h"
#include "request_memory.h"
#include "set_order.h"

enum operation { INTERSECTION, UNION, DIFFERENCE };

struct sets {
    struct command_context *context;
    const struct argument *keys;
    uint32_t count;
    uint32_t smallest; /* among the keys */
    uint64_t smallest_count, members_count;
};

struct result {
    struct item_list list;
    struct item *members; /* the first `count` are left */
    size_t count;
};

/* False: one of the keys holds another type, or the task has stopped. */
static bool count_members(struct sets *sets)
{
    struct open_key open;
    sets->smallest_count = UINT64_MAX;
    for (uint32_t i = 0; i < sets->count; i++) {
        if (!items_may_work(sets->context, PACE_LOOKUP) ||
            !open_key_begin(&open, sets->context, &sets->keys[i], COLLECTION_SET)) {
            return false;
        }
        if (open_key_count(&open) < sets->smallest_count) {
            sets->smallest = i;
            sets->smallest_count = open_key_count(&open);
        }
        sets->members_count += open_key_count(&open);
        open_key_end(&open);
    }
    return true;
}

/* count_members() has seen its type, and has counted it for INFO. */
static void open_again(struct open_key *open, const struct sets *sets, uint32_t i)
{
    struct command_context *context = sets->context;
    const uint32_t found = context->counts.keys_found, missed = context->counts.keys_missed;
    const bool is_open = open_key_begin(open, context, &sets->keys[i], COLLECTION_SET);
    assert(is_open);
    context->counts.keys_found = found;
    context->counts.keys_missed = missed;
}

/* At most `count` members of a set, from a position on. */
static bool gather(const struct sets *sets, uint32_t i, uint64_t first, uint64_t count,
                   struct item_list *list)
{
    struct open_key open;
    open_again(&open, sets, i);
    const uint64_t left = open_key_count(&open) - first;
    const bool has_all = open_key_gather(&open, first, count < left ? count : left, false, list);
    open_key_end(&open);
    return has_all;
}

/* Leaves the members that the other sets have, or those that they have not. */
static bool filter(const struct sets *sets, uint32_t own, bool keeps_common, struct result *result)
{
    struct open_key open;
    struct item found;
    result->members = item_list_finish(&result->list);
    result->count = result->list.count;
    for (uint32_t i = 0; i < sets->count && result->count > 0 && sets->context->refusal == NULL; i++) {
        if (i == own) {
            continue;
        }
        open_again(&open, sets, i);
        if (open_key_count(&open) > 0) {
            size_t kept = 0;
            const uint64_t mark = map_mark(sets->context->map);
            for (size_t k = 0; k < result->count && items_may_read(sets->context, result->members[k].a.size);
                 k++) {
                map_release(sets->context->map, mark);
                result->members[kept] = result->members[k];
                kept += open_key_look_up(&open, result->members[k].a, &found) == keeps_common ? 1 : 0;
            }
            result->count = kept;
        }
        open_key_end(&open);
    }
    return sets->context->refusal == NULL;
}

static void drop_repeated(struct command_context *context, struct result *result)
{
    result->members = item_list_finish(&result->list);
    result->count = items_drop_repeated(result->members, result->list.count,
                                        map_get_meta(context->map)->hash_seed, map_pace(context->map));
}

/* So the memory follows the result, and not the number of sets. */
static void free_repeated(struct command_context *context, struct result *result)
{
    struct item_list different = {0};
    drop_repeated(context, result);
    for (size_t i = 0; i < result->count && items_may_work(context, PACE_STEP + result->members[i].a.size) &&
                       request_memory_take(context, result->members[i].a.size);
         i++) {
        item_list_add(&different, &result->members[i]);
    }
    item_list_deinit(&result->list);
    result->list = different;
    request_memory_release(context);
    (void)items_may_keep(context, different.count, byte_buffer_size(&different.bytes));
}

static bool unite(const struct sets *sets, struct result *result)
{
    enum { FEW_MEMBERS = 4096 };
    if (sets->members_count > ITEMS_LOOKED_AT_MAX &&
        items_are_limited(sets->context)) { /* said before any work is done */
        return items_may_look_at(sets->context, sets->members_count);
    }
    for (uint32_t i = 0; i < sets->count; i++) {
        if (i > 1 && result->list.count > 2 * result->count + FEW_MEMBERS) {
            free_repeated(sets->context, result);
        }
        if (!gather(sets, i, 0, UINT64_MAX, &result->list)) {
            return false;
        }
    }
    drop_repeated(sets->context, result);
    return items_may_work(sets->context, 0);
}

/* Of the keys from this position to the end. False: the command is refused. */
static bool compute(struct command_context *context, uint32_t position, enum operation operation,
                    struct result *result)
{
    struct sets sets = {.context = context,
                        .keys = context->arguments + position,
                        .count = context->arguments_count - position};
    if (!count_members(&sets)) {
        return false;
    }
    const uint32_t own = operation == INTERSECTION ? sets.smallest : 0;
    return operation == UNION ? unite(&sets, result)
                              : gather(&sets, own, 0, UINT64_MAX, &result->list) &&
                                    filter(&sets, own, operation == INTERSECTION, result);
}

static void answer(struct command_context *context, enum operation operation)
{
    struct result result = {0};
    if (compute(context, 1, operation, &result)) {
        set_order_sort(result.members, result.count);
        item_reply_all(context, ITEM_FORM_MEMBERS, result.members, result.count);
    }
    item_list_deinit(&result.list);
}

static void store(struct command_context *context, enum operation operation)
{
    struct result result = {0};
    uint64_t stored;
    if (compute(context, 2, operation, &result) &&
        open_key_replace(context, &context->arguments[1], COLLECTION_SET, result.members, result.count,
                         &stored)) {
        reply_integer(context->reply, (int64_t)stored);
    }
    item_list_deinit(&result.list);
}

void command_sinter(struct command_context *context)
{
    answer(context, INTERSECTION);
}

void command_sunion(struct command_context *context)
{
    answer(context, UNION);
}

void command_sdiff(struct command_context *context)
{
    answer(context, DIFFERENCE);
}

void command_sinterstore(struct command_context *context)
{
    store(context, INTERSECTION);
}

void command_sunionstore(struct command_context *context)
{
    store(context, UNION);
}

void command_sdiffstore(struct command_context *context)
{
    store(context, DIFFERENCE);
}

/* ---- SINTERCARD ---- */

static const char *read_intercard(struct sets *sets, int64_t *limit)
{
    const struct argument *arguments = sets->context->arguments;
    const uint32_t count = sets->context->arguments_count;
    int64_t keys_count;
    if (!number_parse_int64(arguments[1].bytes, arguments[1].size, &keys_count) || keys_count < 1) {
        return "ERR numkeys should be greater than 0";
    }
    if (keys_count > count - 2) {
        return "ERR Number of keys can't be greater than number of args";
    }
    sets->keys = arguments + 2;
    sets->count = (uint32_t)keys_count;
    for (uint32_t i = 2 + sets->count; i < count; i += 2) {
        if (!command_word_is(&arguments[i], "limit") || i + 1 == count) {
            return ERROR_SYNTAX;
        }
        if (!number_parse_int64(arguments[i + 1].bytes, arguments[i + 1].size, limit) || *limit < 0) {
            return "ERR LIMIT can't be negative";
        }
    }
    return NULL;
}

/* It goes piece by piece, and ends when it has found as many as its limit. */
void command_sintercard(struct command_context *context)
{
    enum { PIECE_MEMBERS = 1024 };
    struct sets sets = {.context = context};
    int64_t limit = 0;
    context->refusal = read_intercard(&sets, &limit);
    bool goes_on = context->refusal == NULL && count_members(&sets);
    const uint64_t most = limit == 0 ? UINT64_MAX : (uint64_t)limit;
    const uint64_t piece = limit == 0 && items_are_limited(context) ? sets.smallest_count : PIECE_MEMBERS;
    uint64_t found = 0;
    for (uint64_t first = 0; goes_on && first < sets.smallest_count && found < most; first += piece) {
        struct result result = {0};
        goes_on = gather(&sets, sets.smallest, first, piece, &result.list) &&
                  filter(&sets, sets.smallest, true, &result);
        found += result.count;
        request_memory_release(context);
        item_list_deinit(&result.list);
    }
    reply_integer(context->reply, (int64_t)(found < most ? found : most));
}
