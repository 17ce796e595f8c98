/* data_model.c: commands for strings, and for keys of any type. One function for each group of commands; a
 * table names them. */
#include "data_model.h"

#include "data_call.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

/* ---- keys ---------------------------------------------------------------------------------------- */

static void store(struct data_key *key, const struct argument *value)
{
    data_clear_key(key);
    byte_buffer_append(&key->value, value->bytes, value->size);
    key->exists = true;
}

static void set_expiry(const struct data_call *call, struct data_key *key, const struct data_expiry *expiry)
{
    key->expiry = *expiry;
    key->alive_us = 0;
    key->gone_us = UINT64_MAX;
    if (data_is_due(call->model, key)) {
        data_remove_key(key);
    }
}

static void answer_value(const struct data_call *call, const struct data_key *key)
{
    if (key->exists) {
        *call->answer =
            data_text(ANSWER_STRING, byte_buffer_front(&key->value), byte_buffer_size(&key->value));
    }
}

/* ---- times --------------------------------------------------------------------------------------- */

/* `word`: PX, EX, PXAT or EXAT, or the name of a command that says the same. */
static bool read_expiry(const struct data_call *call, const struct argument *word, uint32_t number,
                        struct data_expiry *expiry)
{
    static const struct {
        const char *word;
        int64_t unit_ms;
        bool is_wall_clock;
    } forms[] = {{"px", 1, false},        {"ex", 1000, false},     {"pxat", 1, true},
                 {"exat", 1000, true},    {"psetex", 1, false},    {"setex", 1000, false},
                 {"pexpire", 1, false},   {"expire", 1000, false}, {"pexpireat", 1, true},
                 {"expireat", 1000, true}};
    for (size_t i = 0; i < sizeof forms / sizeof forms[0]; i++) {
        if (data_is_word(word, forms[i].word)) {
            const int64_t base_ms = forms[i].is_wall_clock ? 0 : (int64_t)call->model->log_time_ms;
            const int64_t at_ms = data_number_at(call, number) * forms[i].unit_ms + base_ms;
            *expiry = (struct data_expiry){.at_ms = at_ms < 1 ? 1 : (uint64_t)at_ms,
                                           .is_wall_clock = forms[i].is_wall_clock,
                                           .log_time_ms = call->model->log_time_ms,
                                           .set_by = call->asker};
            return true;
        }
    }
    return false;
}

/* ---- writes -------------------------------------------------------------------------------------- */

static void run_set(const struct data_call *call)
{
    struct data_key *key = data_touch(call, 1);
    struct data_expiry expiry = {0};
    bool is_refused = false, returns_old = false, keeps_expiry = false;
    for (uint32_t i = 3; i < call->count; i++) {
        const struct argument *word = &call->arguments[i];
        if (data_is_word(word, "keepttl")) {
            keeps_expiry = true;
        } else if (data_is_word(word, "get")) {
            returns_old = true;
        } else if (data_is_word(word, "nx") || data_is_word(word, "xx")) {
            is_refused = key->exists == data_is_word(word, "nx");
        } else if (read_expiry(call, word, i + 1, &expiry)) {
            i++;
        }
    }
    if (returns_old) {
        answer_value(call, key);
    } else if (!is_refused) {
        data_answer_ok(call);
    }
    if (!is_refused) {
        store(key, &call->arguments[2]);
        if (!keeps_expiry) {
            set_expiry(call, key, &expiry);
        }
    }
}

static void run_setex(const struct data_call *call)
{
    struct data_key *key = data_touch(call, 1);
    struct data_expiry expiry;
    (void)read_expiry(call, &call->arguments[0], 2, &expiry);
    store(key, &call->arguments[3]);
    set_expiry(call, key, &expiry);
    data_answer_ok(call);
}

static void run_getset(const struct data_call *call)
{
    struct data_key *key = data_touch(call, 1);
    answer_value(call, key);
    store(key, &call->arguments[2]);
    set_expiry(call, key, &(struct data_expiry){0});
}

static void run_getdel(const struct data_call *call)
{
    struct data_key *key = data_touch(call, 1);
    answer_value(call, key);
    data_remove_key(key);
}

static void run_getex(const struct data_call *call)
{
    struct data_key *key = data_touch(call, 1);
    struct data_expiry expiry = {0};
    answer_value(call, key);
    if (key->exists && call->count > 2 &&
        (data_is_word(&call->arguments[2], "persist") ||
         read_expiry(call, &call->arguments[2], 3, &expiry))) {
        set_expiry(call, key, &expiry);
    }
}

/* MSET, MSETNX and SETNX. */
static void run_mset(const struct data_call *call)
{
    const bool is_mset = data_is_word(&call->arguments[0], "mset");
    bool is_refused = false;
    for (uint32_t i = 1; i < call->count && !is_mset; i += 2) {
        is_refused = data_touch(call, i)->exists || is_refused;
    }
    for (uint32_t i = 1; i < call->count && !is_refused; i += 2) {
        struct data_key *key = data_touch(call, i);
        store(key, &call->arguments[i + 1]);
        set_expiry(call, key, &(struct data_expiry){0});
    }
    if (is_mset) {
        data_answer_ok(call);
    } else {
        data_answer_integer(call, is_refused ? 0 : 1);
    }
}

static void run_del(const struct data_call *call)
{
    int64_t removed = 0;
    for (uint32_t i = 1; i < call->count; i++) {
        struct data_key *key = data_touch(call, i);
        removed += key->exists ? 1 : 0;
        data_remove_key(key);
    }
    data_answer_integer(call, removed);
}

static void run_flush(const struct data_call *call)
{
    const bool is_all = data_is_word(&call->arguments[0], "flushall");
    for (struct data_key *key = call->model->keys; key != NULL; key = key->next) {
        if (is_all || key->database == call->model->database) {
            data_remove_key(key);
        }
    }
    data_answer_ok(call);
}

/* A reader that missed the key meanwhile may have looked where it was before. */
static void move_key(const struct data_call *call, struct data_key *key, uint8_t database)
{
    key->database = database;
    key->gone_us = key->gone_us < call->asker.asked_us ? key->gone_us : UINT64_MAX;
}

/* It changes places with the one that is not there. */
static void run_move(const struct data_call *call)
{
    struct data_model *model = call->model;
    const uint8_t from = model->database, to = (uint8_t)data_number_at(call, 2);
    model->database = to;
    struct data_key *other = data_touch(call, 1);
    model->database = from;
    struct data_key *key = data_touch(call, 1);
    const bool moves = key->exists && !other->exists;
    if (moves) {
        move_key(call, key, to);
        other->database = from;
    }
    data_answer_integer(call, moves ? 1 : 0);
}

/* RENAME, RENAMENX and COPY, of two different keys. */
static void run_copy(const struct data_call *call)
{
    struct data_model *model = call->model;
    const bool is_rename = data_is_word(&call->arguments[0], "rename");
    const bool is_copy = data_is_word(&call->arguments[0], "copy");
    const uint8_t own_database = model->database;
    struct data_key *from = data_touch(call, 1);
    bool replaces = is_rename;
    for (uint32_t i = 3; i < call->count; i++) {
        if (data_is_word(&call->arguments[i], "db")) {
            model->database = (uint8_t)data_number_at(call, ++i);
        } else {
            replaces = true;
        }
    }
    struct data_key *to = data_touch(call, 2);
    model->database = own_database;
    const bool copies = from->exists && (replaces || !to->exists);
    if (!is_copy && !from->exists) {
        data_answer_error(call, "ERR");
    } else if (is_rename) {
        data_answer_ok(call);
    } else {
        data_answer_integer(call, copies ? 1 : 0);
    }
    if (copies) {
        data_copy_value(to, from);
        set_expiry(call, to, &from->expiry);
    }
    if (copies && !is_copy) {
        data_remove_key(from);
    }
}

static void run_swapdb(const struct data_call *call)
{
    const uint8_t left = (uint8_t)data_number_at(call, 1), right = (uint8_t)data_number_at(call, 2);
    for (struct data_key *key = call->model->keys; key != NULL; key = key->next) {
        if (key->database == left || key->database == right) {
            move_key(call, key, key->database == left ? right : left);
        }
    }
    data_answer_ok(call);
}

static void run_incrby(const struct data_call *call)
{
    struct data_key *key = data_touch(call, 1);
    const bool is_down = strncasecmp((const char *)call->arguments[0].bytes, "decr", 4) == 0;
    const int64_t by = call->count > 2 ? data_number_at(call, 2) : 1;
    int64_t number = 0;
    char text[DATA_NUMBER_BYTES];
    if ((key->exists &&
         !data_parse_number(byte_buffer_front(&key->value), byte_buffer_size(&key->value), &number)) ||
        __builtin_add_overflow(number, is_down ? -by : by, &number)) {
        data_answer_error(call, "ERR");
        return;
    }
    const int size = snprintf(text, sizeof text, "%" PRId64, number);
    store(key, &(struct argument){(const uint8_t *)text, (size_t)size});
    data_answer_integer(call, number);
}

static void run_append(const struct data_call *call)
{
    struct data_key *key = data_touch(call, 1);
    byte_buffer_append(&key->value, call->arguments[2].bytes, call->arguments[2].size);
    key->exists = true;
    data_answer_integer(call, (int64_t)byte_buffer_size(&key->value));
}

static void run_expire(const struct data_call *call)
{
    struct data_key *key = data_touch(call, 1);
    struct data_expiry expiry;
    (void)read_expiry(call, &call->arguments[0], 2, &expiry);
    const uint64_t now_ms = data_due_ms(call->model, &key->expiry),
                   then_ms = data_due_ms(call->model, &expiry);
    bool is_refused = !key->exists;
    for (uint32_t i = 3; i < call->count; i++) {
        const struct argument *word = &call->arguments[i];
        is_refused = is_refused || (data_is_word(word, "nx") && key->expiry.at_ms != 0) ||
                     (data_is_word(word, "xx") && key->expiry.at_ms == 0) ||
                     (data_is_word(word, "gt") && then_ms <= now_ms) ||
                     (data_is_word(word, "lt") && then_ms >= now_ms);
    }
    if (!is_refused) {
        set_expiry(call, key, &expiry);
    }
    data_answer_integer(call, is_refused ? 0 : 1);
}

static void run_persist(const struct data_call *call)
{
    struct data_key *key = data_touch(call, 1);
    data_answer_integer(call, key->expiry.at_ms != 0 ? 1 : 0);
    key->expiry = (struct data_expiry){0};
}

bool data_model_write(struct data_model *model, const struct argument *arguments, uint32_t count,
                      struct data_asker asker, struct answer *answer)
{
    static const struct {
        const char *name;
        void (*run)(const struct data_call *call);
    } writes[] = {{"set", run_set},          {"setex", run_setex},     {"psetex", run_setex},
                  {"getset", run_getset},    {"getdel", run_getdel},   {"getex", run_getex},
                  {"mset", run_mset},        {"msetnx", run_mset},     {"setnx", run_mset},
                  {"del", run_del},          {"unlink", run_del},      {"flushall", run_flush},
                  {"flushdb", run_flush},    {"incr", run_incrby},     {"decr", run_incrby},
                  {"incrby", run_incrby},    {"decrby", run_incrby},   {"append", run_append},
                  {"expire", run_expire},    {"pexpire", run_expire},  {"expireat", run_expire},
                  {"pexpireat", run_expire}, {"persist", run_persist}, {"move", run_move},
                  {"swapdb", run_swapdb},    {"rename", run_copy},     {"renamenx", run_copy},
                  {"copy", run_copy}};
    const struct data_call call = {model, arguments, count, asker, answer};
    *answer = (struct answer){.type = ANSWER_NIL};
    for (size_t i = 0; i < sizeof writes / sizeof writes[0]; i++) {
        if (data_is_word(&arguments[0], writes[i].name)) {
            writes[i].run(&call);
            return true;
        }
    }
    return data_run_collection(&call);
}

void data_model_purge(struct data_model *model, uint64_t until_ms)
{
    for (struct data_key *key = model->keys; key != NULL; key = key->next) {
        if (key->exists && data_is_due(model, key) && data_due_ms(model, &key->expiry) <= until_ms) {
            data_remove_key(key);
        }
    }
}

/* ---- reads --------------------------------------------------------------------------------------- */

/* What the command answers of a key that is there; NULL: of one that is not. */
static bool is_answer(const struct argument *command, const struct data_key *key, const struct answer *answer)
{
    if (data_is_word(command, "get") || data_is_word(command, "mget")) {
        return key == NULL ? answer->type == ANSWER_NIL
                           : answer->type == ANSWER_STRING && answer->size == byte_buffer_size(&key->value) &&
                                 (answer->size == 0 ||
                                  memcmp(answer->text, byte_buffer_front(&key->value), answer->size) == 0);
    }
    if (data_is_word(command, "type")) {
        static const char *const names[] = {"string", "hash", "list", "set", "zset"};
        return answer->type == ANSWER_STATUS &&
               strcmp(answer->text, key == NULL ? "none" : names[key->type]) == 0;
    }
    if (answer->type != ANSWER_INTEGER) {
        return false;
    }
    if (data_is_word(command, "strlen")) {
        return answer->integer == (key == NULL ? 0 : (int64_t)byte_buffer_size(&key->value));
    }
    if (data_is_word(command, "exists") || data_is_word(command, "touch")) {
        return answer->integer == (key == NULL ? 0 : 1);
    }
    /* TTL and its like: what is left is not looked at. */
    return key == NULL              ? answer->integer == -2
           : key->expiry.at_ms == 0 ? answer->integer == -1
                                    : answer->integer >= 0;
}

/* `notes`: that this is how it was. */
static bool explains_key(struct data_model *model, const struct argument *command,
                         const struct argument *name, struct data_asker asker, const struct answer *answer,
                         bool notes)
{
    struct data_key *key = data_find_key(model, name);
    const struct data_sight sight = data_look(model, key, asker);
    const struct data_sight fields = data_look_at_fields(model, key, asker);
    const bool is_alive = sight.alive && fields.alive && is_answer(command, key, answer);
    const bool is_gone = !is_alive && (sight.gone || fields.gone) && is_answer(command, NULL, answer);
    if (notes && is_alive && asker.asked_us > key->alive_us) {
        key->alive_us = asker.asked_us;
    }
    if (notes && is_gone && !fields.gone && asker.answered_us < key->gone_us) {
        key->gone_us = asker.answered_us;
    }
    return is_alive || is_gone;
}

/* EXISTS of several keys: how many, not which. */
static bool explains_count(struct data_model *model, const struct argument *keys, uint32_t count,
                           struct data_asker asker, const struct answer *answer)
{
    int64_t least = 0, most = 0;
    for (uint32_t i = 0; i < count; i++) {
        const struct data_sight sight = data_look(model, data_find_key(model, &keys[i]), asker);
        least += sight.gone ? 0 : 1;
        most += sight.alive ? 1 : 0;
    }
    return answer->type == ANSWER_INTEGER && answer->integer >= least && answer->integer <= most;
}

bool data_model_explains(struct data_model *model, const struct argument *arguments, uint32_t count,
                         struct data_asker asker, const struct answer *answer)
{
    const bool is_each = data_is_word(&arguments[0], "mget");
    if (data_model_is_of_collections(&arguments[0])) {
        return data_model_explains_all(model, &(struct data_step){arguments, count, answer}, 1, asker);
    }
    if (is_each && (answer->type != ANSWER_ARRAY || answer->count != count - 1)) {
        return false;
    }
    if (!is_each && count > 2) {
        return explains_count(model, arguments + 1, count - 1, asker, answer);
    }
    for (int notes = 0; notes < 2; notes++) {
        for (uint32_t i = 1; i < count; i++) {
            const struct answer *one = is_each ? &answer->elements[i - 1] : answer;
            if (!explains_key(model, &arguments[0], &arguments[i], asker, one, notes == 1)) {
                return false;
            }
        }
    }
    return true;
}
