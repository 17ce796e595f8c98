/* data_lists.c: the model's commands for lists; see data_collections.h. */
#include "data_collections.h"

#include <ctype.h>

/* LPUSH and RPUSH, and other such pairs. */
static bool is_left(const struct data_call *call)
{
    return tolower(call->arguments[0].bytes[0]) == 'l';
}

static void insert(const struct data_call *call, struct data_key *key, size_t position,
                   struct argument element)
{
    data_insert_item(key, DATA_LIST, position, (struct data_item){.name = data_keep(call->model, element)});
}

static struct argument pop(struct data_key *key, bool left)
{
    const size_t position = left ? 0 : key->items_count - 1;
    const struct argument element = key->items[position].name;
    data_remove_items(key, position, 1);
    return element;
}

/* That the second argument names. NULL: there is none. */
static struct data_item *item_at(const struct data_call *call, const struct data_key *key)
{
    const int64_t count = (int64_t)key->items_count, index = data_number_at(call, 2);
    return index >= count || index < -count ? NULL : &key->items[index < 0 ? index + count : index];
}

static void run_push(const struct data_call *call, struct data_key *key)
{
    const bool pushes = key->exists || data_is_command(call, "lpush") || data_is_command(call, "rpush");
    for (uint32_t i = 2; i < call->count && pushes; i++) {
        insert(call, key, is_left(call) ? 0 : key->items_count, call->arguments[i]);
    }
    data_run_count(call, key);
}

static void run_pop(const struct data_call *call, struct data_key *key)
{
    if (key->exists && call->count == 2) {
        *call->answer = data_string(pop(key, is_left(call)));
    } else if (key->exists) {
        data_answer_many(call, ANSWER_ARRAY);
        for (int64_t n = data_number_at(call, 2); n > 0 && key->exists; n--) {
            data_answer_add(call, data_string(pop(key, is_left(call))));
        }
    }
}

/* A list that is moved into itself is never empty meanwhile, so it keeps its expiry. */
static void run_lmove(const struct data_call *call, struct data_key *key)
{
    struct data_key *to = key->exists ? data_open(call, 2, DATA_LIST) : NULL;
    if (to == NULL) {
        return;
    }
    const bool from_left = data_is_word(&call->arguments[3], "left");
    const bool to_left = data_is_word(&call->arguments[4], "left");
    const size_t from = from_left ? 0 : key->items_count - 1;
    *call->answer = data_string(key->items[from].name);
    insert(call, to, to_left ? 0 : to->items_count, key->items[from].name);
    data_remove_items(key, to == key && to_left ? from + 1 : from, 1);
}

static void run_lset(const struct data_call *call, struct data_key *key)
{
    struct data_item *item = item_at(call, key);
    if (item == NULL) {
        data_answer_error(call, "ERR");
    } else {
        item->name = data_keep(call->model, call->arguments[3]);
        data_answer_ok(call);
    }
}

static void run_linsert(const struct data_call *call, struct data_key *key)
{
    const struct data_item *pivot = data_find_item(key, call->arguments[3]);
    if (pivot == NULL) {
        data_answer_integer(call, key->exists ? -1 : 0);
        return;
    }
    const size_t behind = data_is_word(&call->arguments[2], "after") ? 1 : 0;
    insert(call, key, (size_t)(pivot - key->items) + behind, call->arguments[4]);
    data_run_count(call, key);
}

static void run_lrem(const struct data_call *call, struct data_key *key)
{
    const int64_t wanted = data_number_at(call, 2);
    int64_t removed = 0;
    size_t passed = 0;
    while (passed < key->items_count && (wanted == 0 || removed < (wanted < 0 ? -wanted : wanted))) {
        const size_t position = wanted < 0 ? key->items_count - 1 - passed : passed;
        if (data_compare(key->items[position].name, call->arguments[3]) == 0) {
            data_remove_items(key, position, 1);
            removed++;
        } else {
            passed++;
        }
    }
    data_answer_integer(call, removed);
}

static void run_ltrim(const struct data_call *call, struct data_key *key)
{
    const struct data_range range = data_range_at(call, 2, key);
    const size_t end = range.first + range.count;
    data_remove_items(key, end, key->items_count - end);
    data_remove_items(key, 0, range.first);
    data_answer_ok(call);
}

static void run_lindex(const struct data_call *call, struct data_key *key)
{
    const struct data_item *item = item_at(call, key);
    if (item != NULL) {
        *call->answer = data_string(item->name);
    }
}

static void run_lpos(const struct data_call *call, struct data_key *key)
{
    const struct data_item *item = data_find_item(key, call->arguments[2]);
    if (item != NULL) {
        data_answer_integer(call, item - key->items);
    }
}

static void run_lrange(const struct data_call *call, struct data_key *key)
{
    const struct data_range range = data_range_at(call, 2, key);
    data_answer_many(call, ANSWER_ARRAY);
    for (size_t i = 0; i < range.count; i++) {
        data_answer_add(call, data_string(key->items[range.first + i].name));
    }
}

const struct data_command DATA_LIST_COMMANDS[] = {
    {"lpush", run_push},      {"rpush", run_push},    {"lpushx", run_push},     {"rpushx", run_push},
    {"lpop", run_pop},        {"rpop", run_pop},      {"lmove", run_lmove},     {"lset", run_lset},
    {"linsert", run_linsert}, {"lrem", run_lrem},     {"ltrim", run_ltrim},     {"lindex", run_lindex},
    {"lpos", run_lpos},       {"lrange", run_lrange}, {"llen", data_run_count}, {NULL, NULL}};
