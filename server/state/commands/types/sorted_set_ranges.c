/* sorted_set_ranges.c: the commands that answer, store, count or remove a range of a sorted set. */
#include "sorted_set_rows.h"

#include "command_text.h"
#include "item_limits.h"
#include "item_replies.h"
#include "number_parse.h"
#include "sorted_set_bounds.h"

struct range {
    bool has_order_options; /* BYSCORE, BYLEX and REV */
    bool stores;
    enum sorted_set_by by;
    bool backwards, with_scores;
    int64_t offset, limit; /* a negative limit is none */
    struct sorted_set_bounds bounds;
};

/* True: the word was an option without arguments. */
static bool read_word(struct range *range, const struct argument *word)
{
    const bool may_choose = range->has_order_options && range->by == SORTED_SET_BY_RANK;
    if (!range->stores && command_word_is(word, "withscores")) {
        range->with_scores = true;
    } else if (range->has_order_options && !range->backwards && command_word_is(word, "rev")) {
        range->backwards = true;
    } else if (may_choose && command_word_is(word, "byscore")) {
        range->by = SORTED_SET_BY_SCORE;
    } else if (may_choose && command_word_is(word, "bylex")) {
        range->by = SORTED_SET_BY_MEMBER;
    } else {
        return false;
    }
    return true;
}

/* `words`: the arguments behind the key. */
static const char *read_range(struct range *range, const struct argument *words, uint32_t count)
{
    range->limit = -1;
    for (uint32_t i = 2; i < count; i++) {
        if (read_word(range, &words[i])) {
            continue;
        }
        if (i + 2 >= count || !command_word_is(&words[i], "limit")) {
            return ERROR_SYNTAX;
        }
        if (!number_parse_int64(words[i + 1].bytes, words[i + 1].size, &range->offset) ||
            !number_parse_int64(words[i + 2].bytes, words[i + 2].size, &range->limit)) {
            return ERROR_NOT_AN_INTEGER;
        }
        i += 2;
    }
    if (range->by == SORTED_SET_BY_RANK && range->limit != -1) {
        return "ERR syntax error, LIMIT is only supported in combination with either BYSCORE or BYLEX";
    }
    if (range->by == SORTED_SET_BY_MEMBER && range->with_scores) {
        return "ERR syntax error, WITHSCORES not supported in combination with BYLEX";
    }
    const bool is_high_first = range->backwards && range->by != SORTED_SET_BY_RANK;
    return sorted_set_bounds_read(&range->bounds, range->by, words[is_high_first ? 1 : 0],
                                  words[is_high_first ? 0 : 1]);
}

/* Returns how many members there are to take. *first: the rank at which the walk begins. */
static uint64_t find_range(const struct range *range, struct open_key *open, uint64_t *first)
{
    uint64_t count = sorted_set_bounds_find(&range->bounds, &open->it, first);
    if (range->by == SORTED_SET_BY_RANK) {
        *first = range->backwards ? open_key_count(open) - 1 - *first : *first;
        return count;
    }
    const uint64_t offset = (uint64_t)range->offset; /* a negative one is beyond any range */
    if (offset >= count) {
        return 0;
    }
    *first += range->backwards ? count - 1 - offset : offset;
    count -= offset;
    return (uint64_t)range->limit < count ? (uint64_t)range->limit : count;
}

/* False: the command is refused. */
static bool open_range(struct open_key *open, struct command_context *context, struct range *range)
{
    const uint32_t key = range->stores ? 2 : 1;
    context->refusal = read_range(range, context->arguments + key + 1, context->arguments_count - key - 1);
    return context->refusal == NULL &&
           open_key_begin(open, context, &context->arguments[key], COLLECTION_SORTED_SET);
}

static void answer(struct command_context *context, struct range *range)
{
    struct open_key open;
    uint64_t first;
    if (open_range(&open, context, range)) {
        const uint64_t count = find_range(range, &open, &first);
        (void)item_reply_range(&open, range->with_scores ? ITEM_FORM_SCORES : ITEM_FORM_NAMES, first, count,
                               range->backwards);
        open_key_end(&open);
    }
}

void command_zrange(struct command_context *context)
{
    answer(context, &(struct range){.has_order_options = true, .by = SORTED_SET_BY_RANK});
}

void command_zrevrange(struct command_context *context)
{
    answer(context, &(struct range){.by = SORTED_SET_BY_RANK, .backwards = true});
}

void command_zrangebyscore(struct command_context *context)
{
    answer(context, &(struct range){.by = SORTED_SET_BY_SCORE});
}

void command_zrevrangebyscore(struct command_context *context)
{
    answer(context, &(struct range){.by = SORTED_SET_BY_SCORE, .backwards = true});
}

void command_zrangebylex(struct command_context *context)
{
    answer(context, &(struct range){.by = SORTED_SET_BY_MEMBER});
}

void command_zrevrangebylex(struct command_context *context)
{
    answer(context, &(struct range){.by = SORTED_SET_BY_MEMBER, .backwards = true});
}

void command_zrangestore(struct command_context *context)
{
    struct range range = {.has_order_options = true, .stores = true, .by = SORTED_SET_BY_RANK};
    struct item_list list = {0};
    struct open_key open;
    uint64_t first, stored;
    if (!open_range(&open, context, &range)) {
        return;
    }
    const uint64_t count = find_range(&range, &open, &first);
    const bool has_all = count > ITEMS_WRITTEN_MAX && items_are_limited(context)
                             ? items_may_write(context, count) /* said before any work */
                             : open_key_gather(&open, first, count, range.backwards, &list);
    open_key_end(&open);
    if (has_all && open_key_replace(context, &context->arguments[1], COLLECTION_SORTED_SET,
                                    item_list_finish(&list), list.count, &stored)) {
        reply_integer(context->reply, (int64_t)stored);
    }
    item_list_deinit(&list);
}

/* ---- key min max ---- */

static void count_range(struct command_context *context, enum sorted_set_by by, bool removes)
{
    struct sorted_set_bounds bounds;
    struct open_key open;
    uint64_t first;
    context->refusal = sorted_set_bounds_read(&bounds, by, context->arguments[2], context->arguments[3]);
    if (context->refusal != NULL ||
        !open_key_begin(&open, context, &context->arguments[1], COLLECTION_SORTED_SET)) {
        return;
    }
    const uint64_t count = sorted_set_bounds_find(&bounds, &open.it, &first);
    const bool knows_enough = command_is_dry_run(context) && context->mode != COMMAND_AS_ESTIMATE;
    if (removes && count > 0 && (knows_enough || open_key_remove_range(&open, first, count))) {
        open_key_save_as(&open, context->command->name);
    }
    reply_integer(context->reply, (int64_t)count);
    open_key_end(&open);
}

void command_zcount(struct command_context *context)
{
    count_range(context, SORTED_SET_BY_SCORE, false);
}

void command_zlexcount(struct command_context *context)
{
    count_range(context, SORTED_SET_BY_MEMBER, false);
}

void command_zremrangebyrank(struct command_context *context)
{
    count_range(context, SORTED_SET_BY_RANK, true);
}

void command_zremrangebyscore(struct command_context *context)
{
    count_range(context, SORTED_SET_BY_SCORE, true);
}

void command_zremrangebylex(struct command_context *context)
{
    count_range(context, SORTED_SET_BY_MEMBER, true);
}
