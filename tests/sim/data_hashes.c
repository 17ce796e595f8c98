/* data_hashes.c: the model's commands for hashes; see data_collections.h. */
#include "data_collections.h"

/* True: the field is new. */
static bool put(const struct data_call *call, struct data_key *key, struct argument field,
                struct argument value)
{
    struct data_item *item = data_find_item(key, field);
    value = data_keep(call->model, value);
    if (item != NULL) {
        item->value = value;
        return false;
    }
    data_insert_item(key, DATA_HASH, key->items_count,
                     (struct data_item){.name = data_keep(call->model, field), .value = value});
    return true;
}

static void run_hset(const struct data_call *call, struct data_key *key)
{
    int64_t added = 0;
    for (uint32_t i = 2; i < call->count; i += 2) {
        added += put(call, key, call->arguments[i], call->arguments[i + 1]) ? 1 : 0;
    }
    data_answer_integer(call, added);
}

static void run_hsetnx(const struct data_call *call, struct data_key *key)
{
    if (data_find_item(key, call->arguments[2]) == NULL) {
        run_hset(call, key);
    } else {
        data_answer_integer(call, 0);
    }
}

static void run_hincrby(const struct data_call *call, struct data_key *key)
{
    const struct data_item *item = data_find_item(key, call->arguments[2]);
    int64_t number = 0;
    if (item != NULL && !data_parse_number(item->value.bytes, item->value.size, &number)) {
        data_answer_error(call, "ERR");
        return;
    }
    number += data_number_at(call, 3);
    struct answer text = data_number_string(number);
    (void)put(call, key, call->arguments[2], (struct argument){(const uint8_t *)text.text, text.size});
    answer_deinit(&text);
    data_answer_integer(call, number);
}

static struct answer value_of(const struct data_key *key, struct argument field)
{
    const struct data_item *item = data_find_item(key, field);
    return item == NULL ? (struct answer){.type = ANSWER_NIL} : data_string(item->value);
}

static void run_hget(const struct data_call *call, struct data_key *key)
{
    *call->answer = value_of(key, call->arguments[2]);
}

static void run_hmget(const struct data_call *call, struct data_key *key)
{
    data_answer_many(call, ANSWER_ARRAY);
    for (uint32_t i = 2; i < call->count; i++) {
        data_answer_add(call, value_of(key, call->arguments[i]));
    }
}

static void run_hgetall(const struct data_call *call, struct data_key *key)
{
    data_answer_many(call, ANSWER_MAP);
    for (size_t i = 0; i < key->items_count; i++) {
        data_answer_add(call, data_string(key->items[i].name));
        data_answer_add(call, data_string(key->items[i].value));
    }
}

const struct data_command DATA_HASH_COMMANDS[] = {{"hset", run_hset},        {"hsetnx", run_hsetnx},
                                                  {"hincrby", run_hincrby},  {"hdel", data_run_remove},
                                                  {"hget", run_hget},        {"hmget", run_hmget},
                                                  {"hgetall", run_hgetall},  {"hlen", data_run_count},
                                                  {"hexists", data_run_has}, {NULL, NULL}};
