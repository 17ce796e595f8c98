/* list_ends.c: pushes, pops and moves. See list_ends.h. */
#include "list_ends.h"

#include "command_text.h"
#include "item_limits.h"
#include "item_replies.h"
#include "list_rows.h"
#include "number_parse.h"
#include "request_memory.h"

static const char *const PUSH_EVENTS[] = {[LIST_LEFT] = "lpush", [LIST_RIGHT] = "rpush"};
static const char *const POP_EVENTS[] = {[LIST_LEFT] = "lpop", [LIST_RIGHT] = "rpop"};

const char *list_end_parse(const struct argument *word, enum list_end *end)
{
    *end = command_word_is(word, "left") ? LIST_LEFT : LIST_RIGHT;
    return *end == LIST_LEFT || command_word_is(word, "right") ? NULL : ERROR_SYNTAX;
}

/* The position of the first of so many elements at this end. */
static uint64_t first_at(const struct open_key *open, enum list_end end, uint64_t count)
{
    return end == LIST_LEFT ? 0 : open_key_count(open) - count;
}

/* ---- pushes ---- */

static void push_arguments(struct open_key *open, enum list_end end)
{
    enum { FEW_ITEMS = 16 };
    const struct argument *elements = &open->context->arguments[2];
    const size_t count = open->context->arguments_count - 2;
    struct byte_buffer room = {0};
    struct item few[FEW_ITEMS], *items = few;
    if (!open_key_has_room(open, count)) {
        return;
    }
    if (count > FEW_ITEMS) {
        items = (struct item *)(void *)byte_buffer_reserve(&room, count * sizeof *items);
    }
    for (size_t i = 0; i < count; i++) {
        items[i] = (struct item){.a = elements[end == LIST_LEFT ? count - 1 - i : i]};
    }
    open_key_insert(open, first_at(open, end, 0), items, count);
    open_key_save_as(open, PUSH_EVENTS[end]);
    byte_buffer_deinit(&room);
}

static void push(struct command_context *context, enum list_end end, bool creates)
{
    struct open_key open;
    if (!open_key_begin(&open, context, &context->arguments[1], COLLECTION_LIST)) {
        return;
    }
    if (creates || open_key_count(&open) > 0) {
        push_arguments(&open, end);
    }
    reply_integer(context->reply, (int64_t)open_key_count(&open));
    open_key_end(&open);
}

void command_lpush(struct command_context *context)
{
    push(context, LIST_LEFT, true);
}

void command_rpush(struct command_context *context)
{
    push(context, LIST_RIGHT, true);
}

void command_lpushx(struct command_context *context)
{
    push(context, LIST_LEFT, false);
}

void command_rpushx(struct command_context *context)
{
    push(context, LIST_RIGHT, false);
}

/* ---- pops ---- */

static bool reply_popped(struct open_key *open, const struct list_pop *pop, uint64_t count)
{
    struct reply *reply = open->context->reply;
    const uint64_t outermost = first_at(open, pop->end, 1);
    struct collection_walk walk;
    struct item item;
    if (pop->reply == LIST_POP_KEY_AND_ELEMENT || pop->reply == LIST_POP_KEY_AND_ELEMENTS) {
        reply_array(reply, 2);
        reply_bulk(reply, open->key->bytes, open->key->size);
    }
    if (pop->reply == LIST_POP_ELEMENTS || pop->reply == LIST_POP_KEY_AND_ELEMENTS) {
        return item_reply_range(open, ITEM_FORM_NAMES, outermost, count, pop->end == LIST_RIGHT);
    }
    collection_walk_begin(&walk, &open->it, outermost, false);
    if (!collection_walk_next(&walk, &item)) {
        return false;
    }
    return items_may_read(open->context, item.a.size) && item_reply_value(open, item.a);
}

static void pop_from(struct open_key *open, const struct list_pop *pop)
{
    const uint64_t count = pop->count < open_key_count(open) ? pop->count : open_key_count(open);
    if (command_is_dry_run(open->context) && open->context->mode != COMMAND_AS_ESTIMATE && count > 0) {
        command_end_as(open->context, COMMAND_WOULD_CHANGE);
    } else if (reply_popped(open, pop, count) && count > 0 &&
               open_key_remove_range(open, first_at(open, pop->end, count), count)) {
        open_key_save_as(open, POP_EVENTS[pop->end]);
    }
}

bool list_pop(struct command_context *context, const struct list_pop *pop)
{
    bool has_elements = false;
    assert(pop->reply != LIST_POP_ELEMENT || pop->count == 1);
    for (uint32_t i = 0; i < pop->keys_count && !has_elements; i++) {
        struct open_key open;
        if (!open_key_begin(&open, context, &pop->keys[i], COLLECTION_LIST)) {
            return true;
        }
        has_elements = open_key_count(&open) > 0;
        if (has_elements) {
            pop_from(&open, pop);
        }
        open_key_end(&open);
    }
    return has_elements;
}

static void pop_one_key(struct command_context *context, enum list_end end)
{
    const bool has_count = context->arguments_count > 2;
    const struct argument *word = &context->arguments[has_count ? 2 : 0];
    int64_t count = 1;
    if (context->arguments_count > 3) {
        reply_error_format(context->reply, "ERR wrong number of arguments for '%s' command",
                           context->command->name);
        return;
    }
    if (has_count && (!number_parse_int64(word->bytes, word->size, &count) || count < 0)) {
        context->refusal = "ERR value is out of range, must be positive";
        return;
    }
    const struct list_pop pop = {&context->arguments[1], 1, end, (uint64_t)count,
                                 has_count ? LIST_POP_ELEMENTS : LIST_POP_ELEMENT};
    if (!list_pop(context, &pop)) {
        (has_count ? reply_null_array : reply_null)(context->reply);
    }
}

void command_lpop(struct command_context *context)
{
    pop_one_key(context, LIST_LEFT);
}

void command_rpop(struct command_context *context)
{
    pop_one_key(context, LIST_RIGHT);
}

const char *list_pop_parse(const struct argument *words, uint32_t count, struct list_pop *pop)
{
    int64_t number;
    assert(count >= 3);
    if (!number_parse_int64(words[0].bytes, words[0].size, &number) || number < 1) {
        return "ERR numkeys should be greater than 0";
    }
    if (number > count - 2) {
        return ERROR_SYNTAX;
    }
    *pop = (struct list_pop){
        .keys = &words[1], .keys_count = (uint32_t)number, .count = 1, .reply = LIST_POP_KEY_AND_ELEMENTS};
    const struct argument *rest = &words[1 + pop->keys_count];
    const uint32_t rest_count = count - 1 - pop->keys_count;
    const char *error = list_end_parse(&rest[0], &pop->end);
    if (error != NULL || rest_count == 1) {
        return error;
    }
    if (rest_count < 3 || !command_word_is(&rest[1], "count")) {
        return ERROR_SYNTAX;
    }
    if (!number_parse_int64(rest[2].bytes, rest[2].size, &number) || number < 1) {
        return "ERR count should be greater than 0";
    }
    pop->count = (uint64_t)number;
    return rest_count == 3 ? NULL : ERROR_SYNTAX;
}

void command_lmpop(struct command_context *context)
{
    struct list_pop pop;
    context->refusal = list_pop_parse(&context->arguments[1], context->arguments_count - 1, &pop);
    if (context->refusal == NULL && !list_pop(context, &pop)) {
        reply_null_array(context->reply);
    }
}

/* ---- moves ---- */

/* Its pieces change their owner. False: it is not such a large element. */
static bool move_large(struct open_key *source, struct open_key *destination, const struct list_move *move)
{
    struct collection_walk walk;
    struct item item;
    collection_walk_begin(&walk, &source->it, first_at(source, move->from, 1), false);
    const struct pieces element =
        open_key_bytes(source, collection_walk_next(&walk, &item) ? item.a : (struct argument){0});
    if (element.home != NULL && item_reply_value(source, item.a)) {
        /* First it is replaced: a list that is removed as a whole takes its subtrees with it. */
        collection_replace(&source->it, first_at(source, move->from, 1), &(struct item){0});
        collection_remove_range(&source->it, first_at(source, move->from, 1), 1);
        collection_insert_one(&destination->it, first_at(destination, move->to, 0), &element);
    }
    return element.home != NULL;
}

static void move_copy(struct open_key *source, struct open_key *destination, const struct list_move *move)
{
    const uint64_t position = first_at(source, move->from, 1);
    struct item_list copy = {0};
    if (open_key_gather(source, position, 1, false, &copy) && copy.count == 1 &&
        open_key_remove_range(source, position, 1)) {
        const struct item *element = item_list_finish(&copy);
        open_key_insert(destination, first_at(destination, move->to, 0), element, 1);
        reply_bulk(source->context->reply, element->a.bytes, element->a.size);
    }
    item_list_deinit(&copy);
}

/* The two may be the same. */
static void move_element(struct open_key *source, struct open_key *destination, const struct list_move *move)
{
    if (open_key_has_room(destination, destination == source ? 0 : 1) &&
        !(source->it.nodes.has_large_items && move_large(source, destination, move))) {
        move_copy(source, destination, move);
    }
    if (source->context->refusal == NULL) {
        open_key_save_as(destination, PUSH_EVENTS[move->to]);
        if (destination != source) {
            open_key_save_as(source, POP_EVENTS[move->from]);
        } else {
            key_event(source->context, KEY_EVENTS_LIST, POP_EVENTS[move->from], source->key);
        }
    }
}

bool list_move(struct command_context *context, const struct list_move *move)
{
    struct open_key source, destination;
    if (!open_key_begin(&source, context, move->source, COLLECTION_LIST)) {
        return true;
    }
    const bool has_elements = open_key_count(&source) > 0;
    if (has_elements && command_is_dry_run(context)) {
        command_end_as(context, COMMAND_WOULD_CHANGE);
    } else if (has_elements && argument_compare(*move->source, *move->destination) == 0) {
        move_element(&source, &source, move);
    } else if (has_elements && open_key_begin(&destination, context, move->destination, COLLECTION_LIST)) {
        move_element(&source, &destination, move);
        open_key_end(&destination);
    }
    open_key_end(&source);
    return has_elements;
}

void command_lmove(struct command_context *context)
{
    struct list_move move = {.source = &context->arguments[1], .destination = &context->arguments[2]};
    context->refusal = list_end_parse(&context->arguments[3], &move.from);
    if (context->refusal == NULL) {
        context->refusal = list_end_parse(&context->arguments[4], &move.to);
    }
    if (context->refusal == NULL && !list_move(context, &move)) {
        reply_null(context->reply);
    }
}

void command_rpoplpush(struct command_context *context)
{
    const struct list_move move = {&context->arguments[1], &context->arguments[2], LIST_RIGHT, LIST_LEFT};
    if (!list_move(context, &move)) {
        reply_null(context->reply);
    }
}
