/* sort_commands.c: SORT and SORT_RO.
 *
 * The order is total, so it does not depend on how it is sorted: equal numbers go by the elements' bytes,
 * and what is equal still stays as it was in the collection.
 */
#include "sort_rows.h"

#include "allocate.h"
#include "command_text.h"
#include "double_text.h"
#include "item_limits.h"
#include "key_access.h"
#include "large_replies.h"
#include "map_pace.h"
#include "minimum.h"
#include "number_parse.h"
#include "open_key.h"
#include "open_string.h"
#include "request_memory.h"
#include "set_order.h"
#include "sort_options.h"

#include <stdlib.h>

struct sort {
    struct command_context *context;
    uint64_t mark; /* for map_release() */
    struct sort_options options;
    struct item_list elements;
    struct item *items;       /* those of `elements` */
    uint64_t first, count;    /* of the items that LIMIT leaves */
    struct byte_buffer key;   /* that a pattern names */
    struct byte_buffer value; /* of a hash's field */
};

/* ---- patterns: before*after->field ---- */

struct key_pattern {
    bool is_element, has_star;
    struct argument before, after;
    struct argument field; /* empty: the key holds a string */
};

static struct key_pattern read_pattern(const struct argument *word)
{
    const uint8_t *star = word->size == 0 ? NULL : memchr(word->bytes, '*', word->size);
    if (star == NULL) {
        return (struct key_pattern){.is_element = word->size == 1 && word->bytes[0] == '#'};
    }
    const size_t before = (size_t)(star - word->bytes), rest = word->size - before - 1;
    struct key_pattern pattern = {
        .has_star = true, .before = {word->bytes, before}, .after = {star + 1, rest}};
    for (size_t i = 0; i + 2 < rest; i++) {
        if (star[1 + i] == '-' && star[2 + i] == '>') {
            pattern.after.size = i;
            pattern.field = (struct argument){star + 3 + i, rest - i - 2};
            break;
        }
    }
    return pattern;
}

static bool find_field(struct sort *sort, const struct argument *key, const struct map_value *hash,
                       struct argument field)
{
    struct open_key open;
    struct item item;
    open_key_begin_found(&open, sort->context, key, hash);
    const bool is_there = collection_find(&open.it, field, &item);
    const struct pieces value = open_key_bytes(&open, is_there ? item.b : (struct argument){0});
    if (is_there && request_memory_has(sort->context, value.size)) {
        byte_buffer_consume(&sort->value, byte_buffer_size(&sort->value));
        pieces_append_to(&value, &sort->value);
    }
    open_key_end(&open);
    return is_there;
}

/* *value lives until the next call. False: there is none, or the command is refused. */
static bool look_up(struct sort *sort, const struct key_pattern *pattern, struct argument element,
                    struct argument *value)
{
    struct command_context *context = sort->context;
    const size_t key_size = pattern->before.size + element.size + pattern->after.size;
    const bool has_field = pattern->field.size > 0;
    struct map_value found;
    if (!pattern->has_star || key_size > COMMAND_KEY_BYTES_MAX) {
        *value = element;
        return items_may_look_at(context, 1) && pattern->is_element && items_may_read(context, element.size);
    }
    if (!items_may_look_up(context, 1) || !items_may_read(context, key_size + pattern->field.size)) {
        return false;
    }
    uint8_t *name = byte_buffer_reserve(&sort->key, key_size + 1);
    memcpy(name, pattern->before.bytes, pattern->before.size);
    memcpy(name + pattern->before.size, element.bytes, element.size);
    memcpy(name + key_size - pattern->after.size, pattern->after.bytes, pattern->after.size);
    const struct argument key = {name, key_size};
    map_release(context->map, sort->mark);
    if (!key_find(context, &key, &found)) {
        return false;
    }
    if (has_field && found.type == MAP_VALUE_HASH && find_field(sort, &key, &found, pattern->field)) {
        *value = (struct argument){byte_buffer_front(&sort->value), byte_buffer_size(&sort->value)};
        return items_may_read(context, value->size);
    }
    if (map_type_is_collection(found.type) || !items_may_read(context, string_size(&found)) || has_field ||
        found.type != MAP_VALUE_STRING || !request_memory_has(context, string_size(&found))) {
        return false;
    }
    *value = string_join(context, &found, &sort->value);
    return true;
}

/* ---- the order ---- */

struct entry {
    double score;
    struct argument text; /* decides between equal scores */
    uint32_t position;    /* among the items */
    bool is_descending;
};

static int compare_entries(const void *left_pointer, const void *right_pointer)
{
    const struct entry *left = left_pointer, *right = right_pointer;
    int order = (left->score > right->score) - (left->score < right->score);
    order = order != 0 ? order : argument_compare(left->text, right->text);
    if (order == 0) {
        return (left->position > right->position) - (left->position < right->position);
    }
    return (order < 0) == left->is_descending ? 1 : -1;
}

/* Unlike a score, it may have blanks before it, ends at a zero byte, and is 0 if it is empty. */
static bool read_number(struct argument text, double *number)
{
    const uint8_t *zero = text.size == 0 ? NULL : memchr(text.bytes, 0, text.size);
    const size_t end = zero == NULL ? text.size : (size_t)(zero - text.bytes);
    size_t at = 0;
    while (at < end && (text.bytes[at] == ' ' || (text.bytes[at] >= '\t' && text.bytes[at] <= '\r'))) {
        at++;
    }
    *number = 0;
    return end == 0 || double_text_read(text.bytes + at, end - at, number);
}

/* With ALPHA and BY, the texts are added to `weights`, and the score tells whether there is one. */
static void weigh(struct sort *sort, struct entry *entries, struct item_list *weights)
{
    struct command_context *context = sort->context;
    const struct sort_options *options = &sort->options;
    const struct key_pattern pattern = options->by == 0 ? (struct key_pattern){.is_element = true}
                                                        : read_pattern(&context->arguments[options->by]);
    for (uint32_t i = 0; i < sort->elements.count && context->refusal == NULL; i++) {
        struct argument weight = sort->items[i].a;
        entries[i] = (struct entry){.text = weight, .position = i, .is_descending = options->is_descending};
        const bool has_weight = options->by == 0 ? items_may_look_at(context, 1) /* for the sorting */
                                                 : look_up(sort, &pattern, weight, &weight);
        if (!options->is_alpha && has_weight && !read_number(weight, &entries[i].score)) {
            context->refusal = "ERR One or more scores can't be converted into double";
        } else if (options->is_alpha && options->by != 0) {
            item_list_add(weights, &(struct item){.a = has_weight ? weight : (struct argument){0}});
            (void)items_may_keep(context, 1, has_weight ? weight.size : 0);
            entries[i].score = has_weight ? 1 : 0;
        }
    }
    const struct item *texts = item_list_finish(weights);
    for (size_t i = 0; i < weights->count; i++) {
        entries[i].text = texts[i].a;
    }
}

static void put_in_order(struct sort *sort)
{
    const size_t count = sort->elements.count;
    struct entry *entries = allocate(count * sizeof *entries);
    struct item_list weights = {0};
    weigh(sort, entries, &weights);
    if (sort->context->refusal == NULL) {
        (void)pace_sort(map_pace(sort->context->map), entries, count, sizeof *entries, compare_entries);
        for (size_t i = 0; i < count && items_may_work(sort->context, PACE_STEP); i++) {
            entries[i].text = sort->items[entries[i].position].a;
        }
        for (size_t i = 0; i < count && items_may_work(sort->context, PACE_STEP); i++) {
            sort->items[i].a = entries[i].text;
        }
    }
    item_list_deinit(&weights);
    free(entries);
}

/* ---- the elements ---- */

static bool are_integers(const struct item *items, size_t count)
{
    int64_t number;
    size_t i = 0;
    while (i < count && number_parse_int64(items[i].a.bytes, items[i].a.size, &number)) {
        i++;
    }
    return i == count;
}

/* A set has no order that could be kept. Redis goes by bytes for STORE and in scripts. */
static bool set_goes_by_bytes(const struct sort *sort)
{
    return sort->options.store != 0 || sort->context->read.is_in_script;
}

/* Elsewhere Redis has a small set of integers sorted. */
static void order_set(struct sort *sort)
{
    struct sort_options *options = &sort->options;
    set_order_sort(sort->items, sort->elements.count);
    if (options->keeps_order &&
        (set_goes_by_bytes(sort) || !are_integers(sort->items, sort->elements.count))) {
        options->keeps_order = false;
        options->is_alpha = true;
        options->by = 0;
    }
}

static void gather(struct sort *sort, struct open_key *open)
{
    const struct sort_options *options = &sort->options;
    const uint64_t all = open_key_count(open), offset = options->offset < 0 ? 0 : (uint64_t)options->offset;
    const bool is_set = open->it.type == COLLECTION_SET;
    const bool orders_set = is_set && (all <= SET_ORDER_MEMBERS_MAX || set_goes_by_bytes(sort));
    const uint64_t first = offset < all ? offset : all;
    sort->count =
        options->count < 0 || (uint64_t)options->count > all - first ? all - first : (uint64_t)options->count;
    if (options->keeps_order && !orders_set) {
        const bool backwards = options->is_descending && !is_set;
        (void)open_key_gather(open, backwards ? all - 1 - first : first, sort->count, backwards,
                              &sort->elements);
    } else {
        sort->first = first;
        (void)open_key_gather(open, 0, all, false, &sort->elements);
    }
    sort->items = item_list_finish(&sort->elements);
    if (sort->first + sort->count > sort->elements.count) { /* refused, or damaged */
        sort->count = 0;
    } else if (orders_set) {
        order_set(sort);
    }
}

/* False: the command is refused. */
static bool find_elements(struct sort *sort)
{
    struct command_context *context = sort->context;
    const struct argument *key = &context->arguments[1];
    struct map_value value;
    struct open_key open;
    if (!key_find(context, key, &value)) {
        return true;
    }
    if (!value_type(value.type)->can_be_sorted) {
        context->refusal = ERROR_WRONG_TYPE;
        return false;
    }
    open_key_begin_found(&open, context, key, &value);
    gather(sort, &open);
    open_key_end(&open);
    if (context->refusal == NULL && !sort->options.keeps_order && sort->elements.count > 0) {
        put_in_order(sort);
    }
    return context->refusal == NULL;
}

/* ---- the result ---- */

/* `value` is NULL if there is none. */
static void add_result(struct sort *sort, struct item_list *stored, const struct argument *value)
{
    if (sort->options.store != 0) {
        item_list_add(stored, &(struct item){.a = value != NULL ? *value : (struct argument){0}});
        (void)items_may_keep(sort->context, 1, value != NULL ? value->size : 0);
    } else if (value != NULL) {
        (void)large_reply_bulk(sort->context, *value);
    } else {
        reply_null(sort->context->reply);
        large_reply_maybe_send(sort->context);
    }
}

static void give_result(struct sort *sort, const uint32_t *gets)
{
    struct command_context *context = sort->context;
    const uint32_t gets_count = sort->options.gets_count, store = sort->options.store;
    struct key_pattern *patterns = allocate((gets_count + 1) * sizeof *patterns);
    struct item_list stored = {.pace = map_pace(context->map)};
    uint64_t count = sort->count * (gets_count == 0 ? 1 : gets_count);
    for (uint32_t get = 0; get < gets_count; get++) {
        patterns[get] = read_pattern(&context->arguments[gets[get]]);
    }
    if (store == 0) {
        reply_array(context->reply, count);
    } else if (count > 0 && context->memory != NULL) {
        item_list_expect(&stored, count, min_u64(sort->items[sort->first].a.size, 2 * PACE_STEP),
                         context->memory->bytes_max);
    }
    for (uint64_t i = sort->first;
         i < sort->first + sort->count && items_may_work(context, PACE_LOOKUP + sort->items[i].a.size); i++) {
        struct argument value = sort->items[i].a;
        if (gets_count == 0) {
            add_result(sort, &stored, &value);
        }
        for (uint32_t get = 0; get < gets_count && context->refusal == NULL; get++) {
            add_result(sort, &stored,
                       look_up(sort, &patterns[get], sort->items[i].a, &value) ? &value : NULL);
        }
    }
    item_list_deinit(&sort->elements); /* not together with the result: it takes time */
    if (store != 0 && context->refusal == NULL &&
        open_key_replace(context, &context->arguments[store], COLLECTION_LIST, item_list_finish(&stored),
                         stored.count, &count)) {
        reply_integer(context->reply, (int64_t)count);
    }
    item_list_deinit(&stored);
    free(patterns);
}

static void run_sort(struct command_context *context, bool may_store)
{
    struct sort sort = {.context = context, .mark = map_mark(context->map)};
    uint32_t *gets = allocate(context->arguments_count / 2 * sizeof *gets);
    context->refusal =
        sort_options_parse(context->arguments, context->arguments_count, may_store, &sort.options, gets);
    if (context->refusal == NULL && find_elements(&sort)) {
        give_result(&sort, gets);
    }
    byte_buffer_deinit(&sort.value);
    byte_buffer_deinit(&sort.key);
    item_list_deinit(&sort.elements);
    free(gets);
}

void command_sort(struct command_context *context)
{
    run_sort(context, true);
}

void command_sort_ro(struct command_context *context)
{
    run_sort(context, false);
}

/* ---- its keys ---- */

uint32_t command_sort_stored_at(const struct argument *arguments, uint32_t count, uint32_t before)
{
    struct sort_options options;
    (void)sort_options_parse(arguments, count, true, &options, NULL);
    return before == 0 ? options.store : 0;
}

uint32_t command_reads_unnamed_keys(const struct command *command, const struct argument *arguments,
                                    uint32_t count)
{
    struct sort_options options = {0};
    if ((command->flags & COMMAND_READS_BY_PATTERN) != 0) {
        (void)sort_options_parse(arguments, count, (command->flags & COMMAND_MAY_STORE) != 0, &options, NULL);
    }
    return options.first_reader;
}
