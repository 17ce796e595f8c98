/* data_hashes.c: the model's commands for hashes; see data_collections.h. */
#include "data_collections.h"

/* It keeps its expiry. */
static void put(const struct data_call *call, struct data_key *key, struct argument field,
                struct argument value)
{
    struct data_item *item = data_find_item(key, field);
    value = data_keep(call->model, value);
    if (item != NULL) {
        item->value = value;
        return;
    }
    data_insert_item(key, DATA_HASH, key->items_count,
                     (struct data_item){.name = data_keep(call->model, field), .value = value});
}

static void set_field(const struct data_call *call, struct data_key *key, uint32_t field,
                      struct data_expiry expiry)
{
    put(call, key, call->arguments[field], call->arguments[field + 1]);
    data_find_item(key, call->arguments[field])->expiry = expiry;
}

static void run_hset(const struct data_call *call, struct data_key *key)
{
    const size_t before = key->items_count;
    for (uint32_t i = 2; i < call->count; i += 2) {
        set_field(call, key, i, (struct data_expiry){0});
    }
    data_answer_integer(call, (int64_t)(key->items_count - before));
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
    put(call, key, call->arguments[2], (struct argument){(const uint8_t *)text.text, text.size});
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

static struct data_expiry expiry_at(const struct data_call *call, uint32_t argument)
{
    const uint64_t now_ms = call->model->log_time_ms;
    return (struct data_expiry){.at_ms = now_ms + (uint64_t)data_number_at(call, argument),
                                .log_time_ms = now_ms,
                                .set_by = call->asker};
}

/* HSETEX key PX milliseconds FIELDS count ... */
static void run_hsetex(const struct data_call *call, struct data_key *key)
{
    for (uint32_t i = 6; i < call->count; i += 2) {
        set_field(call, key, i, expiry_at(call, 3));
    }
    data_answer_integer(call, 1);
}

/* HPEXPIRE and HPERSIST. */
static void run_expire(const struct data_call *call, struct data_key *key)
{
    const bool persists = data_is_command(call, "hpersist");
    const bool needs_one = persists || data_has_option(call, 3, "xx"),
               needs_none = data_has_option(call, 3, "nx");
    data_answer_many(call, ANSWER_ARRAY);
    for (uint32_t i = persists ? 4 : needs_one || needs_none ? 6 : 5; i < call->count; i++) {
        struct data_item *item = data_find_item(key, call->arguments[i]);
        const bool changes = item != NULL && (item->expiry.at_ms != 0 ? !needs_none : !needs_one);
        if (changes) {
            item->expiry = persists ? (struct data_expiry){0} : expiry_at(call, 2);
        }
        data_answer_add(call, (struct answer){.type = ANSWER_INTEGER,
                                              .integer = changes        ? 1
                                                         : item == NULL ? -2
                                                         : persists     ? -1
                                                                        : 0});
    }
}

const struct data_command DATA_HASH_COMMANDS[] = {{"hset", run_hset},
                                                  {"hsetnx", run_hsetnx},
                                                  {"hincrby", run_hincrby},
                                                  {"hdel", data_run_remove},
                                                  {"hget", run_hget},
                                                  {"hmget", run_hmget},
                                                  {"hgetall", run_hgetall},
                                                  {"hlen", data_run_count},
                                                  {"hexists", data_run_has},
                                                  {"hsetex", run_hsetex},
                                                  {"hpexpire", run_expire},
                                                  {"hpersist", run_expire},
                                                  {NULL, NULL}};
