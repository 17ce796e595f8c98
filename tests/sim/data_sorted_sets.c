/* data_sorted_sets.c: the model's commands for sorted sets; see data_collections.h. */
#include "data_collections.h"

#include <assert.h>
#include <stdlib.h>

static int compare_items(const void *left, const void *right)
{
    const struct data_item *a = left, *b = right;
    return a->score != b->score ? (a->score > b->score ? 1 : -1) : data_compare(a->name, b->name);
}

static void put(const struct data_call *call, struct data_key *key, struct argument member, int64_t score)
{
    struct data_item *item = data_find_item(key, member);
    if (item != NULL) {
        item->score = score;
    } else {
        data_insert_item(key, DATA_SORTED_SET, key->items_count,
                         (struct data_item){.name = data_keep(call->model, member), .score = score});
    }
    assert(key->items != NULL);
    qsort(key->items, key->items_count, sizeof *key->items, compare_items);
}

/* Of the scores from one argument to the next, both included. */
static struct data_range range_of_scores(const struct data_call *call, const struct data_key *key)
{
    const int64_t least = data_number_at(call, 2), most = data_number_at(call, 3);
    struct data_range range = {0};
    for (size_t i = 0; i < key->items_count; i++) {
        range.first += key->items[i].score < least ? 1 : 0;
        range.count += key->items[i].score >= least && key->items[i].score <= most ? 1 : 0;
    }
    return range;
}

static void answer_item(const struct data_call *call, const struct data_item *item, bool with_score)
{
    data_answer_add(call, data_string(item->name));
    if (with_score) {
        data_answer_add(call, data_number_string(item->score));
    }
}

/* ---- writes -------------------------------------------------------------------------------------- */

static bool is_refused(const struct data_call *call, const struct data_item *item, int64_t score)
{
    return item == NULL
               ? data_has_option(call, 2, "xx")
               : data_has_option(call, 2, "nx") || (data_has_option(call, 2, "gt") && score <= item->score) ||
                     (data_has_option(call, 2, "lt") && score >= item->score);
}

static void run_zadd(const struct data_call *call, struct data_key *key)
{
    const bool counts_changes = data_has_option(call, 2, "ch");
    int64_t counted = 0, score;
    uint32_t i = 2;
    while (!data_parse_number(call->arguments[i].bytes, call->arguments[i].size, &score)) {
        i++;
    }
    for (; i < call->count; i += 2) {
        const struct data_item *item = data_find_item(key, call->arguments[i + 1]);
        score = data_number_at(call, i);
        if (!is_refused(call, item, score)) {
            counted += item == NULL || (counts_changes && item->score != score) ? 1 : 0;
            put(call, key, call->arguments[i + 1], score);
        }
    }
    data_answer_integer(call, counted);
}

static void run_zincrby(const struct data_call *call, struct data_key *key)
{
    const struct data_item *item = data_find_item(key, call->arguments[3]);
    const int64_t score = (item == NULL ? 0 : item->score) + data_number_at(call, 2);
    put(call, key, call->arguments[3], score);
    *call->answer = data_number_string(score);
}

static void run_zpop(const struct data_call *call, struct data_key *key)
{
    data_answer_many(call, ANSWER_ARRAY);
    for (int64_t n = call->count > 2 ? data_number_at(call, 2) : 1; n > 0 && key->exists; n--) {
        const size_t position = data_is_command(call, "zpopmin") ? 0 : key->items_count - 1;
        answer_item(call, &key->items[position], true);
        data_remove_items(key, position, 1);
    }
}

static void run_zremrange(const struct data_call *call, struct data_key *key)
{
    const struct data_range range =
        data_is_command(call, "zremrangebyrank") ? data_range_at(call, 2, key) : range_of_scores(call, key);
    data_remove_items(key, range.first, range.count);
    data_answer_integer(call, (int64_t)range.count);
}

/* Members of a set have the score 1. NULL: the key has another type, and that is the answer. */
static const struct data_key *open_source(const struct data_call *call, uint32_t argument)
{
    return data_open(call, argument,
                     data_touch(call, argument)->type == DATA_SET ? DATA_SET : DATA_SORTED_SET);
}

/* ZUNIONSTORE and ZINTERSTORE of two keys, with AGGREGATE MIN or MAX. */
static void run_store(const struct data_call *call, struct data_key *key)
{
    const struct data_key *sources[2] = {open_source(call, 3), NULL};
    const bool is_union = data_is_command(call, "zunionstore"), takes_least = data_has_option(call, 5, "min");
    struct data_key result = {0};
    if (sources[0] == NULL || (sources[1] = open_source(call, 4)) == NULL) {
        return;
    }
    for (int side = 0; side < 2; side++) {
        for (size_t i = 0; i < sources[side]->items_count; i++) {
            const struct data_item *item = &sources[side]->items[i];
            const struct data_item *before = data_find_item(&result, item->name);
            const int64_t score = sources[side]->type == DATA_SET ? 1 : item->score;
            if (before != NULL ? (score < before->score) == takes_least
                               : is_union || data_find_item(sources[1 - side], item->name) != NULL) {
                put(call, &result, item->name, score);
            }
        }
    }
    data_remove_key(key);
    data_copy_value(key, &result);
    data_remove_key(&result);
    data_run_count(call, key);
}

/* ---- reads --------------------------------------------------------------------------------------- */

static void run_zscore(const struct data_call *call, struct data_key *key)
{
    const struct data_item *item = data_find_item(key, call->arguments[2]);
    if (item != NULL) {
        *call->answer = data_number_string(item->score);
    }
}

static void run_zrank(const struct data_call *call, struct data_key *key)
{
    const struct data_item *item = data_find_item(key, call->arguments[2]);
    if (item != NULL) {
        data_answer_integer(call, item - key->items);
    }
}

static void run_zcount(const struct data_call *call, struct data_key *key)
{
    data_answer_integer(call, (int64_t)range_of_scores(call, key).count);
}

/* By positions, also with REV; or BYSCORE. */
static void run_zrange(const struct data_call *call, struct data_key *key)
{
    const struct data_range range =
        data_has_option(call, 4, "byscore") ? range_of_scores(call, key) : data_range_at(call, 2, key);
    const bool is_reversed = data_has_option(call, 4, "rev"),
               with_scores = data_has_option(call, 4, "withscores");
    data_answer_many(call, ANSWER_ARRAY);
    for (size_t i = range.first; i < range.first + range.count; i++) {
        answer_item(call, &key->items[is_reversed ? key->items_count - 1 - i : i], with_scores);
    }
}

const struct data_command DATA_SORTED_SET_COMMANDS[] = {{"zadd", run_zadd},
                                                        {"zincrby", run_zincrby},
                                                        {"zrem", data_run_remove},
                                                        {"zpopmin", run_zpop},
                                                        {"zpopmax", run_zpop},
                                                        {"zremrangebyrank", run_zremrange},
                                                        {"zremrangebyscore", run_zremrange},
                                                        {"zunionstore", run_store},
                                                        {"zinterstore", run_store},
                                                        {"zscore", run_zscore},
                                                        {"zrank", run_zrank},
                                                        {"zcount", run_zcount},
                                                        {"zrange", run_zrange},
                                                        {"zcard", data_run_count},
                                                        {NULL, NULL}};
