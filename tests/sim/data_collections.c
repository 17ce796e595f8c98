/* data_collections.c: see data_collections.h. Also reads of collections: they run on a copy of the keys that
 * they name. */
#include "data_collections.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

struct data_key *data_open(const struct data_call *call, uint32_t argument, enum data_type type)
{
    struct data_key *key = data_touch(call, argument);
    if (key->exists && key->type != type) {
        data_answer_error(call, "WRONGTYPE");
        return NULL;
    }
    return key;
}

bool data_is_command(const struct data_call *call, const char *name)
{
    return data_is_word(&call->arguments[0], name);
}

bool data_has_option(const struct data_call *call, uint32_t first, const char *word)
{
    while (first < call->count && !data_is_word(&call->arguments[first], word)) {
        first++;
    }
    return first < call->count;
}

/* ---- items --------------------------------------------------------------------------------------- */

struct data_item *data_find_item(const struct data_key *key, struct argument name)
{
    for (size_t i = 0; i < key->items_count; i++) {
        if (key->items[i].name.size == name.size && data_compare(key->items[i].name, name) == 0) {
            return &key->items[i];
        }
    }
    return NULL;
}

void data_insert_item(struct data_key *key, enum data_type type, size_t position, struct data_item item)
{
    key->items = data_resize(key->items, key->items_count + 1, sizeof item);
    memmove(key->items + position + 1, key->items + position, (key->items_count++ - position) * sizeof item);
    key->items[position] = item;
    key->exists = true;
    key->type = type;
}

void data_remove_items(struct data_key *key, size_t first, size_t count)
{
    if (count > 0) {
        key->items_count -= count;
        memmove(key->items + first, key->items + first + count,
                (key->items_count - first) * sizeof *key->items);
    }
    if (key->items_count == key->popped_count) {
        data_remove_key(key);
    }
}

struct data_range data_range_at(const struct data_call *call, uint32_t argument, const struct data_key *key)
{
    const int64_t count = (int64_t)key->items_count;
    int64_t first = data_number_at(call, argument), last = data_number_at(call, argument + 1);
    first = first >= 0 ? first : first + count < 0 ? 0 : first + count;
    last = last < 0 ? last + count : last >= count ? count - 1 : last;
    return first > last ? (struct data_range){0}
                        : (struct data_range){(size_t)first, (size_t)(last - first + 1)};
}

/* ---- answers ------------------------------------------------------------------------------------- */

struct answer data_string(struct argument bytes)
{
    return data_text(ANSWER_STRING, bytes.bytes, bytes.size);
}

struct answer data_number_string(int64_t number)
{
    char text[DATA_NUMBER_BYTES];
    return data_text(ANSWER_STRING, text, (size_t)snprintf(text, sizeof text, "%" PRId64, number));
}

void data_answer_many(const struct data_call *call, enum answer_type type)
{
    *call->answer = (struct answer){.type = type};
}

void data_answer_add(const struct data_call *call, struct answer element)
{
    struct answer *answer = call->answer;
    if ((answer->count & (answer->count - 1)) == 0) {
        answer->elements = data_resize(answer->elements, 2 * answer->count, sizeof element);
    }
    answer->elements[answer->count++] = element;
}

/* ---- commands that several types have ------------------------------------------------------------ */

void data_run_count(const struct data_call *call, struct data_key *key)
{
    data_answer_integer(call, (int64_t)(key->items_count - key->popped_count));
}

void data_run_has(const struct data_call *call, struct data_key *key)
{
    data_answer_integer(call, data_find_item(key, call->arguments[2]) != NULL ? 1 : 0);
}

void data_run_remove(const struct data_call *call, struct data_key *key)
{
    int64_t removed = 0;
    for (uint32_t i = 2; i < call->count; i++) {
        const struct data_item *item = data_find_item(key, call->arguments[i]);
        if (item != NULL) {
            data_remove_items(key, (size_t)(item - key->items), 1);
            removed++;
        }
    }
    data_answer_integer(call, removed);
}

/* ---- any of them --------------------------------------------------------------------------------- */

static const struct data_command *find_command(const struct argument *name, enum data_type *type)
{
    static const struct data_command *const tables[] = {[DATA_HASH] = DATA_HASH_COMMANDS,
                                                        [DATA_LIST] = DATA_LIST_COMMANDS,
                                                        [DATA_SET] = DATA_SET_COMMANDS,
                                                        [DATA_SORTED_SET] = DATA_SORTED_SET_COMMANDS};
    for (int i = DATA_HASH; i <= DATA_SORTED_SET; i++) {
        for (const struct data_command *command = tables[i]; command->name != NULL; command++) {
            if (data_is_word(name, command->name)) {
                *type = (enum data_type)i;
                return command;
            }
        }
    }
    return NULL;
}

bool data_model_is_of_collections(const struct argument *name)
{
    enum data_type type;
    return find_command(name, &type) != NULL;
}

bool data_run_collection(const struct data_call *call)
{
    enum data_type type;
    const struct data_command *command = find_command(&call->arguments[0], &type);
    if (command == NULL) {
        return false;
    }
    const bool replaces = strstr(command->name, "store") != NULL; /* whatever type the key has */
    struct data_key *key = replaces ? data_touch(call, 1) : data_open(call, 1, type);
    if (key != NULL) {
        command->run(call, key);
    }
    return true;
}

/* ---- reads --------------------------------------------------------------------------------------- */

static bool is_same_value(const struct data_key *key, const struct data_key *other)
{
    bool is_same = key->exists == other->exists && key->type == other->type &&
                   key->items_count == other->items_count && key->popped_count == other->popped_count;
    for (size_t i = 0; is_same && i < key->items_count; i++) {
        const struct data_item *a = &key->items[i], *b = &other->items[i];
        is_same = a->score == b->score && a->expiry.at_ms == b->expiry.at_ms &&
                  data_compare(a->name, b->name) == 0 && data_compare(a->value, b->value) == 0;
    }
    return is_same;
}

/* Names the keys to another copy, in the order in which they were named to this one. */
static bool is_unchanged(const struct data_key *key, struct data_model *fresh)
{
    return key == NULL ||
           (is_unchanged(key->next, fresh) &&
            is_same_value(key, data_find_key(fresh, &(struct argument){byte_buffer_front(&key->name),
                                                                       byte_buffer_size(&key->name)})));
}

static bool view_explains(struct data_view *view, const struct data_step *steps, size_t count)
{
    struct data_view same_view = *view;
    struct data_model copy = {.database = view->base->database, .view = view};
    struct data_model fresh = {.database = view->base->database, .view = &same_view};
    bool explains = true;
    for (size_t i = 0; i < count && explains; i++) {
        struct answer answer = {0};
        copy.told = steps[i].answer;
        explains = data_run_collection(&(struct data_call){&copy, steps[i].arguments, steps[i].count,
                                                           view->asker, &answer}) &&
                   data_model_is_same(&answer, steps[i].answer);
        answer_deinit(&answer);
    }
    explains = explains && is_unchanged(copy.keys, &fresh);
    data_model_deinit(&copy);
    data_model_deinit(&fresh);
    return explains;
}

bool data_model_explains_all(struct data_model *model, const struct data_step *steps, size_t count,
                             struct data_asker asker)
{
    unsigned doubtful_count = 0;
    for (uint32_t gone = 0; gone < 1U << doubtful_count; gone++) {
        struct data_view view = {.base = model, .asker = asker, .gone = gone};
        if (view_explains(&view, steps, count)) {
            return true;
        }
        doubtful_count = view.doubtful_count > doubtful_count ? view.doubtful_count : doubtful_count;
    }
    return false;
}
