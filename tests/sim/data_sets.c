/* data_sets.c: the model's commands for sets; see data_collections.h. */
#include "data_collections.h"

/* True: it is new. */
static bool add(const struct data_call *call, struct data_key *key, struct argument member)
{
    const bool is_new = data_find_item(key, member) == NULL;
    if (is_new) {
        data_insert_item(key, DATA_SET, key->items_count,
                         (struct data_item){.name = data_keep(call->model, member)});
    }
    return is_new;
}

/* True: it was there. */
static bool take(struct data_key *key, struct argument member)
{
    const struct data_item *item = data_find_item(key, member);
    if (item != NULL) {
        data_remove_items(key, (size_t)(item - key->items), 1);
    }
    return item != NULL;
}

static void run_sadd(const struct data_call *call, struct data_key *key)
{
    int64_t added = 0;
    for (uint32_t i = 2; i < call->count; i++) {
        added += add(call, key, call->arguments[i]) ? 1 : 0;
    }
    data_answer_integer(call, added);
}

static void run_smove(const struct data_call *call, struct data_key *key)
{
    struct data_key *to = key->exists ? data_open(call, 2, DATA_SET) : key;
    if (to == key) {
        data_answer_integer(call, data_find_item(key, call->arguments[3]) != NULL ? 1 : 0);
    } else if (to != NULL) {
        const bool moves = take(key, call->arguments[3]);
        if (moves) {
            (void)add(call, to, call->arguments[3]);
        }
        data_answer_integer(call, moves ? 1 : 0);
    }
}

/* ---- members that kvd chooses -------------------------------------------------------------------- */

/* So many different members, or all if there are fewer: those that kvd has told, as far as the set has them.
 * They are taken from the set. */
static void take_told(const struct data_call *call, struct data_key *key, size_t count, bool is_array)
{
    const struct answer *told = call->model->told;
    const size_t there = key->items_count - key->popped_count;
    count = count < there ? count : there;
    if (told == NULL) {
        key->popped_count += count;
        data_remove_items(key, 0, 0);
        return;
    }
    if (is_array) {
        data_answer_many(call, ANSWER_SET);
    }
    for (size_t i = 0; i < count; i++) {
        const struct answer *one = is_array && i < told->count ? &told->elements[i] : told;
        struct argument member = {(const uint8_t *)one->text, one->size};
        if (!take(key, member)) {
            member = key->items[0].name;
            data_remove_items(key, 0, 1);
        }
        if (is_array) {
            data_answer_add(call, data_string(member));
        } else {
            *call->answer = data_string(member);
        }
    }
}

static void run_spop(const struct data_call *call, struct data_key *key)
{
    take_told(call, key, call->count > 2 ? (size_t)data_number_at(call, 2) : 1, call->count > 2);
}

/* With no count, or one that is not negative. */
static void run_srandmember(const struct data_call *call, struct data_key *key)
{
    struct data_key copy = {0};
    data_copy_value(&copy, key);
    run_spop(call, &copy);
    data_remove_key(&copy);
}

static void run_smembers(const struct data_call *call, struct data_key *key)
{
    struct data_key copy = {0};
    data_copy_value(&copy, key);
    take_told(call, &copy, SIZE_MAX, true);
    data_remove_key(&copy);
}

/* ---- two sets ------------------------------------------------------------------------------------ */

/* SUNIONSTORE, SINTERSTORE and SDIFFSTORE. */
static void run_store(const struct data_call *call, struct data_key *key)
{
    const struct data_key *left = data_open(call, 2, DATA_SET);
    const struct data_key *right = left == NULL ? NULL : data_open(call, 3, DATA_SET);
    const bool is_union = data_is_command(call, "sunionstore"),
               is_common = data_is_command(call, "sinterstore");
    struct data_key result = {0};
    if (right == NULL) {
        return;
    }
    for (size_t i = 0; i < left->items_count; i++) {
        if (is_union || (data_find_item(right, left->items[i].name) != NULL) == is_common) {
            (void)add(call, &result, left->items[i].name);
        }
    }
    for (size_t i = 0; i < right->items_count && is_union; i++) {
        (void)add(call, &result, right->items[i].name);
    }
    data_remove_key(key);
    data_copy_value(key, &result);
    data_remove_key(&result);
    data_run_count(call, key);
}

const struct data_command DATA_SET_COMMANDS[] = {
    {"sadd", run_sadd},        {"srem", data_run_remove},        {"smove", run_smove},
    {"spop", run_spop},        {"sunionstore", run_store},       {"sinterstore", run_store},
    {"sdiffstore", run_store}, {"srandmember", run_srandmember}, {"smembers", run_smembers},
    {"scard", data_run_count}, {"sismember", data_run_has},      {NULL, NULL}};
