/* blocking_pop.c: see blocking_pop.h. */
#include "blocking_pop.h"

#include "blocking_rows.h"
#include "double_text.h"
#include "key_access.h"
#include "list_ends.h"
#include "open_key.h"
#include "sorted_set_pop.h"

static const char *read_timeout(const struct argument *word, uint64_t *timeout_ms)
{
    double seconds;
    if (!double_text_read(word->bytes, word->size, &seconds)) {
        return "ERR timeout is not a float or out of range";
    }
    const double ms = seconds * 1000;
    if (ms <= -1) { /* Redis rounds up first */
        return "ERR timeout is negative";
    }
    if (ms >= 0x1p63) {
        return "ERR timeout is out of range";
    }
    *timeout_ms = ms <= 0 ? 0 : (uint64_t)ms + ((double)(uint64_t)ms < ms ? 1 : 0);
    return NULL;
}

static const char *read_move(struct blocking_pop *pop, const struct argument *arguments, bool names_ends)
{
    enum list_end from = LIST_RIGHT, to = LIST_LEFT;
    const char *error = names_ends ? list_end_parse(&arguments[3], &from) : NULL;
    if (names_ends && error == NULL) {
        error = list_end_parse(&arguments[4], &to);
    }
    pop->keys_count = 1;
    pop->takes_last = from == LIST_RIGHT;
    pop->reply = BLOCKING_REPLY_ELEMENT;
    pop->destination = &arguments[2];
    pop->adds_last = to == LIST_RIGHT;
    return error;
}

/* From the number of keys on. */
static const char *read_many(struct blocking_pop *pop, const struct argument *words, uint32_t count)
{
    struct list_pop list = {0};
    struct sorted_set_pop sorted = {0};
    const bool is_list = pop->type == MAP_VALUE_LIST;
    const char *error =
        is_list ? list_pop_parse(words, count, &list) : sorted_set_pop_read(&sorted, words, count);
    pop->keys = &words[1];
    pop->keys_count = is_list ? list.keys_count : sorted.keys_count;
    pop->takes_last = is_list ? list.end == LIST_RIGHT : sorted.takes_highest;
    pop->count = is_list ? list.count : sorted.count;
    pop->reply = BLOCKING_REPLY_MANY;
    return error;
}

const char *blocking_pop_read(struct blocking_pop *pop, const struct command *command,
                              const struct argument *arguments, uint32_t count)
{
    const bool takes_many = (command->variant & POP_MANY) != 0, moves = (command->variant & POP_MOVES) != 0;
    *pop = (struct blocking_pop){
        .keys = &arguments[1],
        .keys_count = count - 2,
        .type = command->group == GROUP_LIST ? MAP_VALUE_LIST : MAP_VALUE_SORTED_SET,
        .takes_last = (command->variant & POP_LAST) != 0,
        .count = 1,
    };
    const char *error = takes_many ? read_many(pop, &arguments[2], count - 2)
                        : moves    ? read_move(pop, arguments, (command->variant & POP_NAMES_ENDS) != 0)
                                   : NULL;
    return error != NULL ? error : read_timeout(&arguments[takes_many ? 1 : count - 1], &pop->timeout_ms);
}

/* False: there was nothing. */
static bool take(struct command_context *context, const struct blocking_pop *pop)
{
    const bool is_one = pop->reply == BLOCKING_REPLY_ONE;
    const enum list_end end = pop->takes_last ? LIST_RIGHT : LIST_LEFT;
    if (pop->destination != NULL) {
        return list_move(context, &(struct list_move){pop->keys, pop->destination, end,
                                                      pop->adds_last ? LIST_RIGHT : LIST_LEFT});
    }
    if (pop->type == MAP_VALUE_LIST) {
        return list_pop(context,
                        &(struct list_pop){pop->keys, pop->keys_count, end, pop->count,
                                           is_one ? LIST_POP_KEY_AND_ELEMENT : LIST_POP_KEY_AND_ELEMENTS});
    }
    return sorted_set_pop(
               context,
               &(struct sorted_set_pop){pop->keys, pop->keys_count, pop->takes_last, pop->count,
                                        is_one ? SORTED_SET_POP_KEY_ONE : SORTED_SET_POP_KEY_PAIRS}) ||
           context->refusal != NULL;
}

void command_blocking_pop(struct command_context *context)
{
    struct blocking_pop pop;
    context->refusal =
        blocking_pop_read(&pop, context->command, context->arguments, context->arguments_count);
    if (context->refusal == NULL && !take(context, &pop)) {
        command_end_as(context, context->write.may_block ? COMMAND_MUST_BLOCK : COMMAND_DONE);
        (pop.destination != NULL ? reply_null : reply_null_array)(context->reply);
    }
}
