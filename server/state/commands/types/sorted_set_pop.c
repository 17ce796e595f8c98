/* sorted_set_pop.c: see sorted_set_pop.h. */
#include "sorted_set_pop.h"

#include "command_text.h"
#include "item_limits.h"
#include "item_replies.h"
#include "number_parse.h"
#include "sorted_set_rows.h"

static bool reply_popped(struct open_key *open, const struct sorted_set_pop *pop, uint64_t count)
{
    struct command_context *context = open->context;
    const uint64_t first = pop->takes_highest ? open_key_count(open) - 1 : 0;
    struct collection_walk walk;
    struct item item;
    if (pop->form == SORTED_SET_POP_PAIRS) {
        return item_reply_range(open, ITEM_FORM_SCORES, first, count, pop->takes_highest);
    }
    if (!items_may_look_at(context, count)) {
        return false;
    }
    if (pop->form == SORTED_SET_POP_KEY_PAIRS) {
        reply_array(context->reply, 2);
        reply_bulk(context->reply, open->key->bytes, open->key->size);
        reply_array(context->reply, count);
    }
    collection_walk_begin(&walk, &open->it, first, pop->takes_highest);
    collection_walk_pass(&walk, 0);
    for (; count > 0 && collection_walk_next(&walk, &item); count--) {
        if (!items_may_read(context, item.a.size + item.b.size)) {
            return false;
        }
        reply_array(context->reply, pop->form == SORTED_SET_POP_KEY_ONE ? 3 : 2);
        if (pop->form == SORTED_SET_POP_KEY_ONE) {
            reply_bulk(context->reply, open->key->bytes, open->key->size);
        }
        reply_bulk(context->reply, item.a.bytes, item.a.size);
        reply_double(context->reply, score_read(item.b.bytes));
    }
    return true;
}

bool sorted_set_pop(struct command_context *context, const struct sorted_set_pop *pop)
{
    struct open_key open;
    uint64_t count = 0;
    for (uint32_t i = 0; i < pop->keys_count && count == 0; i++) {
        if (!open_key_begin(&open, context, &pop->keys[i], COLLECTION_SORTED_SET)) {
            return false;
        }
        const uint64_t all = open_key_count(&open);
        count = pop->count < all ? pop->count : all;
        if (count > 0 && reply_popped(&open, pop, count) &&
            open_key_remove_range(&open, pop->takes_highest ? all - count : 0, count)) {
            open_key_save_as(&open, pop->takes_highest ? "zpopmax" : "zpopmin");
        }
        open_key_end(&open);
    }
    return count > 0 && context->refusal == NULL;
}

static void pop_from_key(struct command_context *context, bool takes_highest)
{
    const bool has_count = context->arguments_count > 2;
    const struct argument *word = &context->arguments[has_count ? 2 : 0];
    int64_t count = 1;
    if (context->arguments_count > 3) {
        context->refusal = ERROR_SYNTAX;
    } else if (has_count && (!number_parse_int64(word->bytes, word->size, &count) || count < 0)) {
        context->refusal = "ERR value is out of range, must be positive";
    }
    const struct sorted_set_pop pop = {.keys = &context->arguments[1],
                                       .keys_count = 1,
                                       .takes_highest = takes_highest,
                                       .count = (uint64_t)count,
                                       .form = has_count ? SORTED_SET_POP_PAIRS : SORTED_SET_POP_ONE};
    if (context->refusal == NULL && !sorted_set_pop(context, &pop)) {
        reply_array(context->reply, 0);
    }
}

void command_zpopmin(struct command_context *context)
{
    pop_from_key(context, false);
}

void command_zpopmax(struct command_context *context)
{
    pop_from_key(context, true);
}

const char *sorted_set_pop_read(struct sorted_set_pop *pop, const struct argument *arguments, uint32_t count)
{
    int64_t keys_count, most = 1;
    if (!number_parse_int64(arguments[0].bytes, arguments[0].size, &keys_count) || keys_count < 1) {
        return "ERR numkeys should be greater than 0";
    }
    if (keys_count >= count - 1) {
        return ERROR_SYNTAX;
    }
    const struct argument *words = arguments + 1 + keys_count;
    const int64_t words_count = count - 1 - keys_count;
    const bool takes_highest = command_word_is(&words[0], "max");
    const bool has_count = words_count >= 3 && command_word_is(&words[1], "count");
    if (!takes_highest && !command_word_is(&words[0], "min")) {
        return ERROR_SYNTAX;
    }
    if (has_count && (!number_parse_int64(words[2].bytes, words[2].size, &most) || most < 1)) {
        return "ERR count should be greater than 0";
    }
    *pop = (struct sorted_set_pop){.keys = arguments + 1,
                                   .keys_count = (uint32_t)keys_count,
                                   .takes_highest = takes_highest,
                                   .count = (uint64_t)most,
                                   .form = SORTED_SET_POP_KEY_PAIRS};
    return words_count == (has_count ? 3 : 1) ? NULL : ERROR_SYNTAX;
}

void command_zmpop(struct command_context *context)
{
    struct sorted_set_pop pop;
    context->refusal = sorted_set_pop_read(&pop, context->arguments + 1, context->arguments_count - 1);
    if (context->refusal == NULL && !sorted_set_pop(context, &pop)) {
        reply_null_array(context->reply);
    }
}
