/* sorted_set_algebra.c: intersections, unions and differences of sorted sets. A set counts as a sorted set in
 * which every score is 1.
 *
 * Members are copied, so that one key is open at a time. Scores are added up from the smallest input to the
 * largest, as in Redis: another order may round to another sum.
 */
#include "sorted_set_rows.h"

#include "allocate.h"
#include "command_text.h"
#include "double_text.h"
#include "item_limits.h"
#include "item_replies.h"
#include "key_access.h"
#include "large_replies.h"
#include "number_parse.h"
#include "request_memory.h"
#include "sorted_set_members.h"

#include <math.h>
#include <stdlib.h>

enum operation { INTERSECTION, UNION, DIFFERENCE };
enum outcome { ANSWERED, STORED, COUNTED };
enum aggregate { AGGREGATE_SUM, AGGREGATE_MIN, AGGREGATE_MAX, AGGREGATES_COUNT };

struct input {
    const struct argument *key;
    enum collection_type type;
    uint64_t count;
    double weight;
};

struct algebra {
    struct command_context *context;
    enum operation operation;
    enum outcome outcome;
    struct input *inputs;
    uint32_t inputs_count;
    enum aggregate aggregate;
    bool with_scores;
    int64_t limit; /* 0: none */
    struct item_list copies;
    struct scored_list result; /* its members are among the copies */
};

/* ---- arguments ---- */

static const char *count_members(struct command_context *context, struct input *input)
{
    struct map_value value;
    struct open_key open;
    const uint64_t mark = map_mark(context->map);
    if (!key_find(context, input->key, &value)) {
        return NULL;
    }
    if (value.type != MAP_VALUE_SET && value.type != MAP_VALUE_SORTED_SET) {
        return ERROR_WRONG_TYPE;
    }
    open_key_begin_found(&open, context, input->key, &value);
    input->type = open.it.type;
    input->count = open_key_count(&open);
    open_key_end(&open);
    map_release(context->map, mark);
    return NULL;
}

static const char *read_weights(struct algebra *algebra, const struct argument *words)
{
    for (uint32_t i = 0; i < algebra->inputs_count; i++) {
        if (!double_text_read(words[i].bytes, words[i].size, &algebra->inputs[i].weight)) {
            return "ERR weight value is not a float";
        }
    }
    return NULL;
}

static const char *read_aggregate(struct algebra *algebra, const struct argument *word)
{
    static const char *const WORDS[AGGREGATES_COUNT] = {"sum", "min", "max"};
    for (unsigned i = 0; i < AGGREGATES_COUNT; i++) {
        if (command_word_is(word, WORDS[i])) {
            algebra->aggregate = (enum aggregate)i;
            return NULL;
        }
    }
    return ERROR_SYNTAX;
}

static const char *read_options(struct algebra *algebra, const struct argument *words, uint32_t count)
{
    const bool has_weights = algebra->operation != DIFFERENCE && algebra->outcome != COUNTED;
    const char *error = NULL;
    for (uint32_t i = 0; i < count && error == NULL; i++) {
        const uint32_t behind = count - i - 1;
        if (has_weights && behind >= algebra->inputs_count && command_word_is(&words[i], "weights")) {
            error = read_weights(algebra, &words[i + 1]);
            i += algebra->inputs_count;
        } else if (has_weights && behind > 0 && command_word_is(&words[i], "aggregate")) {
            error = read_aggregate(algebra, &words[++i]);
        } else if (algebra->outcome == ANSWERED && command_word_is(&words[i], "withscores")) {
            algebra->with_scores = true;
        } else if (algebra->outcome == COUNTED && behind > 0 && command_word_is(&words[i], "limit")) {
            i++;
            const bool is_number = number_parse_int64(words[i].bytes, words[i].size, &algebra->limit);
            error = is_number && algebra->limit >= 0 ? NULL : "ERR LIMIT can't be negative";
        } else {
            error = ERROR_SYNTAX;
        }
    }
    return error;
}

/* False: the command has ended with an error. */
static bool read_arguments(struct algebra *algebra)
{
    struct command_context *context = algebra->context;
    const uint32_t position = (uint32_t)context->command->keys_count_at;
    const struct argument *number = &context->arguments[position], *keys = number + 1;
    const uint32_t left = context->arguments_count - position - 1;
    int64_t count;
    const bool is_number = number_parse_int64(number->bytes, number->size, &count);
    if (!is_number || count > left) {
        context->refusal = is_number ? ERROR_SYNTAX : ERROR_NOT_AN_INTEGER;
        return false;
    }
    if (count < 1) {
        reply_error_format(context->reply, "ERR at least 1 input key is needed for '%s' command",
                           context->command->name);
        return false;
    }
    if (!request_memory_take(context, (uint64_t)count * sizeof *algebra->inputs)) {
        return false;
    }
    algebra->inputs_count = (uint32_t)count;
    algebra->inputs = allocate(algebra->inputs_count * sizeof *algebra->inputs);
    for (uint32_t i = 0; i < algebra->inputs_count && items_may_work(context, PACE_LOOKUP); i++) {
        algebra->inputs[i] = (struct input){.key = &keys[i], .weight = 1};
        context->refusal = count_members(context, &algebra->inputs[i]);
    }
    if (context->refusal == NULL) {
        context->refusal = read_options(algebra, keys + count, left - algebra->inputs_count);
    }
    return context->refusal == NULL;
}

/* ---- scores ---- */

static double weighted(const struct input *input, const struct item *item)
{
    return input->weight * (input->type == COLLECTION_SET ? 1 : score_read(item->b.bytes));
}

/* Infinity times 0, and the sum of both infinities, count as 0. */
static double or_zero(double score)
{
    return isnan(score) ? 0 : score;
}

static void aggregate(const struct algebra *algebra, double *score, double other)
{
    if (algebra->aggregate == AGGREGATE_SUM) {
        *score = or_zero(*score + other);
    } else if (algebra->aggregate == AGGREGATE_MIN ? other < *score : other > *score) {
        *score = other;
    }
}

static int compare_inputs(const void *left_pointer, const void *right_pointer)
{
    const struct input *left = left_pointer, *right = right_pointer;
    if (left->count != right->count) {
        return left->count < right->count ? -1 : 1;
    }
    return (left->key > right->key) - (left->key < right->key);
}

/* Sorting a million keys would hold the loop. Empty ones come first, and one of them stands for all. */
static void sort_inputs(struct algebra *algebra)
{
    uint32_t kept = 0;
    bool has_empty = false;
    for (uint32_t i = 0; i < algebra->inputs_count; i++) {
        const struct input input = algebra->inputs[i];
        if (input.count > 0 || !has_empty) {
            algebra->inputs[kept++] = input;
        }
        has_empty = has_empty || input.count == 0;
    }
    algebra->inputs_count = kept;
    qsort(algebra->inputs, kept, sizeof *algebra->inputs, compare_inputs);
}

/* ---- members ---- */

/* For one that has members. count_members() has counted it for INFO. */
static void open_input(struct open_key *open, struct command_context *context, const struct input *input)
{
    const uint32_t found = context->counts.keys_found;
    const bool is_open = open_key_begin(open, context, input->key, input->type);
    assert(is_open);
    context->counts.keys_found = found;
}

static bool gather(struct algebra *algebra, const struct input *input, uint64_t first, uint64_t count)
{
    struct open_key open;
    if (count == 0) {
        return true;
    }
    open_input(&open, algebra->context, input);
    const bool has_all = open_key_gather(&open, first, count, false, &algebra->copies);
    open_key_end(&open);
    return has_all;
}

/* Only new members are copied. */
static void add_member(struct algebra *algebra, const struct input *input, const struct item *item)
{
    enum { MEMBER_BYTES = 48 }; /* beside its own, at the most */
    const struct scored scored = {item->a, or_zero(weighted(input, item))};
    struct scored *earlier = scored_list_find_or_add(&algebra->result, scored);
    if (earlier != NULL) {
        aggregate(algebra, &earlier->score, scored.score);
    } else if (request_memory_take(algebra->context, MEMBER_BYTES + item->a.size)) {
        scored_list_keep_last(&algebra->result);
    }
}

static void add_input(struct algebra *algebra, const struct input *input)
{
    struct command_context *context = algebra->context;
    struct open_key open;
    struct collection_walk walk;
    struct item items[SCORED_LIST_AHEAD];
    open_input(&open, context, input);
    const uint64_t mark = map_mark(context->map);
    collection_walk_begin(&walk, &open.it, 0, false);
    collection_walk_expect(&walk, input->count);
    for (size_t count = SCORED_LIST_AHEAD; count == SCORED_LIST_AHEAD;) {
        for (count = 0; count < SCORED_LIST_AHEAD && collection_walk_next(&walk, &items[count]) &&
                        items_may_read(context, items[count].a.size + items[count].b.size);
             count++) {
        }
        scored_list_expect(&algebra->result, items, context->refusal == NULL ? count : 0);
        for (size_t i = 0; i < count && items_may_work(context, PACE_LOOKUP + items[i].a.size); i++) {
            add_member(algebra, input, &items[i]);
        }
    }
    map_release(context->map, mark);
    open_key_end(&open);
}

static bool unite(struct algebra *algebra)
{
    const struct input *input = algebra->inputs, *end = input + algebra->inputs_count;
    uint64_t all = 0;
    for (; input < end; input++) {
        all += input->count;
    }
    if (all > ITEMS_LOOKED_AT_MAX && items_are_limited(algebra->context)) { /* said before any work is done */
        return items_may_look_at(algebra->context, all);
    }
    if (!request_memory_take(algebra->context, 2 * all * sizeof *algebra->result.places)) {
        return false;
    }
    scored_list_init_with_table(&algebra->result, all, algebra->context->map);
    for (input = algebra->inputs; input < end && items_may_look_at(algebra->context, input->count); input++) {
        if (input->count > 0) {
            add_input(algebra, input);
        }
    }
    return algebra->context->refusal == NULL;
}

/* Leaves the members that the input has, or for a difference those that it has not. */
static bool filter(struct algebra *algebra, const struct input *input)
{
    struct command_context *context = algebra->context;
    struct scored_list *result = &algebra->result;
    struct open_key open;
    struct item found;
    size_t kept = 0;
    open_input(&open, context, input);
    const uint64_t mark = map_mark(context->map);
    for (size_t i = 0; i < result->count && items_may_read(context, result->members[i].member.size); i++) {
        map_release(context->map, mark);
        struct scored scored = result->members[i];
        const bool is_there = open_key_look_up(&open, scored.member, &found);
        if (is_there) {
            aggregate(algebra, &scored.score, weighted(input, &found));
        }
        result->members[kept] = scored;
        kept += is_there == (algebra->operation == INTERSECTION) ? 1 : 0;
    }
    result->count = kept;
    open_key_end(&open);
    return context->refusal == NULL;
}

/* Holds so many members of the first input against all others. */
static bool sift(struct algebra *algebra, uint64_t first, uint64_t count)
{
    struct scored_list *result = &algebra->result;
    if (!gather(algebra, &algebra->inputs[0], first, count)) {
        return false;
    }
    const struct item *items = item_list_finish(&algebra->copies);
    scored_list_init(result, algebra->copies.count);
    for (; result->count < algebra->copies.count && items_may_work(algebra->context, PACE_STEP);
         result->count++) {
        const struct item *item = &items[result->count];
        result->members[result->count] =
            (struct scored){item->a, or_zero(weighted(&algebra->inputs[0], item))};
    }
    for (uint32_t i = 1; i < algebra->inputs_count && result->count > 0; i++) {
        if (algebra->inputs[i].count > 0 && !filter(algebra, &algebra->inputs[i])) {
            return false;
        }
    }
    return true;
}

static void forget_result(struct algebra *algebra)
{
    scored_list_deinit(&algebra->result);
    item_list_deinit(&algebra->copies);
}

/* ---- outcomes ---- */

static void answer(struct algebra *algebra)
{
    struct reply *reply = algebra->context->reply;
    struct scored_list *result = &algebra->result;
    if (!items_may_look_at(algebra->context, result->count) || !scored_list_sort(result, algebra->context)) {
        return;
    }
    item_reply_head(reply, algebra->with_scores ? ITEM_FORM_SCORES : ITEM_FORM_NAMES, result->count);
    for (const struct scored *at = result->members;
         at < result->members + result->count && items_may_work(algebra->context, PACE_LOOKUP); at++) {
        if (algebra->with_scores) {
            reply_pair(reply);
        }
        (void)large_reply_bulk(algebra->context, at->member);
        if (algebra->with_scores) {
            reply_double(reply, at->score);
        }
    }
}

/* It goes piece by piece, and ends when it has found as many as its limit. */
static void count_common(struct algebra *algebra)
{
    enum { PIECE_MEMBERS = 1024 };
    const uint64_t all = algebra->inputs[0].count;
    const uint64_t most = algebra->limit == 0 ? UINT64_MAX : (uint64_t)algebra->limit;
    const uint64_t piece = algebra->limit == 0 && items_are_limited(algebra->context) ? all : PIECE_MEMBERS;
    uint64_t found = 0;
    for (uint64_t first = 0;
         first < all && found < most && sift(algebra, first, piece < all - first ? piece : all - first);
         first += piece) {
        found += algebra->result.count;
        request_memory_release(algebra->context);
        forget_result(algebra);
    }
    reply_integer(algebra->context->reply, (int64_t)(found < most ? found : most));
}

static void compute(struct algebra *algebra)
{
    if (algebra->operation != DIFFERENCE) {
        sort_inputs(algebra);
    }
    if (algebra->outcome == COUNTED) {
        count_common(algebra);
    } else if (!(algebra->operation == UNION ? unite(algebra) : sift(algebra, 0, algebra->inputs[0].count))) {
        return;
    } else if (algebra->outcome == STORED) {
        scored_list_store(&algebra->result, algebra->context, &algebra->context->arguments[1]);
    } else {
        answer(algebra);
    }
}

static void run(struct command_context *context, enum operation operation, enum outcome outcome)
{
    struct algebra algebra = {.context = context, .operation = operation, .outcome = outcome};
    if (read_arguments(&algebra)) {
        compute(&algebra);
    }
    forget_result(&algebra);
    free(algebra.inputs);
}

void command_zinter(struct command_context *context)
{
    run(context, INTERSECTION, ANSWERED);
}

void command_zunion(struct command_context *context)
{
    run(context, UNION, ANSWERED);
}

void command_zdiff(struct command_context *context)
{
    run(context, DIFFERENCE, ANSWERED);
}

void command_zinterstore(struct command_context *context)
{
    run(context, INTERSECTION, STORED);
}

void command_zunionstore(struct command_context *context)
{
    run(context, UNION, STORED);
}

void command_zdiffstore(struct command_context *context)
{
    run(context, DIFFERENCE, STORED);
}

void command_zintercard(struct command_context *context)
{
    run(context, INTERSECTION, COUNTED);
}
