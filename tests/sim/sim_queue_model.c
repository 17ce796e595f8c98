/* sim_queue_model.c: see sim_queue_model.h. */
#include "sim_queue_model.h"

#include <inttypes.h>
#include <stdlib.h>

enum { WORDS_MAX = 5 };

/* The words end with NULL. */
static struct answer run_words(struct sim_queue_model *model, const char *const words[])
{
    struct argument arguments[WORDS_MAX];
    struct answer answer;
    uint32_t count = 0;
    for (; words[count] != NULL; count++) {
        arguments[count] = argument_of_text(words[count]);
    }
    const bool is_known = data_model_write(&model->data, arguments, count, (struct data_asker){0}, &answer);
    assert(is_known);
    return answer;
}

#define RUN(model, ...) run_words(model, (const char *const[]){__VA_ARGS__, NULL})

static bool has_items(struct sim_queue_model *model, const char *key)
{
    return RUN(model, key[1] == 'z' ? "zcard" : "llen", key).integer > 0;
}

static void note_change(struct sim_queue_model *model, const char *key)
{
    if (key[0] == 'q' && has_items(model, key)) {
        sim_waiters_note_change(model->waiters, key);
    }
}

struct answer sim_queue_model_write(struct sim_queue_model *model, const struct command_call *call)
{
    struct answer answer;
    model->data.database = call->database;
    const bool is_known =
        data_model_write(&model->data, call->arguments, call->count, (struct data_asker){0}, &answer);
    assert(is_known);
    model->data.database = 0;
    for (uint32_t i = 1; i < call->count; i++) {
        char key[SIM_QUEUE_KEY_BYTES];
        (void)snprintf(key, sizeof key, "%.*s", (int)call->arguments[i].size,
                       (const char *)call->arguments[i].bytes);
        note_change(model, key);
    }
    return answer;
}

/* From the first key that has any. */
static enum pop_state take_items(void *owner, struct sim_waiter *waiter)
{
    struct sim_queue_model *model = owner;
    const struct sim_queue_pop *pop = &model->requests[waiter->request].pop;
    static const char *const names[2][2] = {{"rpop", "lpop"}, {"zpopmax", "zpopmin"}};
    const char count[] = {(char)('0' + pop->items_max), '\0'};
    struct sim_queue_items items = {0};
    for (uint32_t i = 0; i < pop->keys_count && items.count == 0; i++) {
        const char *key = pop->keys[i];
        struct answer answer =
            pop->destination[0] != '\0'
                ? RUN(model, "lmove", key, pop->destination, pop->is_left ? "left" : "right", "right")
                : RUN(model, names[pop->is_sorted][pop->is_left], key, count);
        (void)sim_queue_read_items(&answer, &items);
        memcpy(items.key, key, sizeof items.key);
        answer_deinit(&answer);
    }
    note_change(model, pop->destination);
    note_change(model, items.key);
    model->taken = sim_grow(model->taken, model->taken_count, &model->taken_capacity, sizeof items);
    waiter->got = model->taken_count++;
    model->taken[waiter->got] = items;
    memcpy(waiter->got_key, items.key, sizeof items.key);
    if (items.count == 0) {
        return POP_WAITING;
    }
    model->on_taken(model->owner, waiter->request);
    return POP_OFFERED;
}

/* False: the item of a move has gone on. */
static bool return_items(void *owner, const struct sim_waiter *waiter)
{
    struct sim_queue_model *model = owner;
    const struct sim_queue_pop *pop = &model->requests[waiter->request].pop;
    const struct sim_queue_items *items = &model->taken[waiter->got];
    for (uint32_t i = items->count; i-- > 0;) {
        char item[SIM_QUEUE_KEY_BYTES], score[SIM_QUEUE_KEY_BYTES];
        (void)snprintf(item, sizeof item, "i%" PRIu32, items->numbers[i]);
        (void)snprintf(score, sizeof score, "%" PRIu32, sim_queue_score(items->numbers[i]));
        if (pop->destination[0] != '\0' && RUN(model, "lrem", pop->destination, "-1", item).integer == 0) {
            return false;
        }
        note_change(model, pop->destination);
        (void)(pop->is_sorted ? RUN(model, "zadd", items->key, score, item)
                              : RUN(model, pop->is_left ? "lpush" : "rpush", items->key, item));
    }
    note_change(model, items->key);
    return true;
}

static bool is_due(void *owner, const struct sim_waiter *waiter, const char *key)
{
    (void)waiter;
    return has_items(owner, key);
}

static void on_claimed(void *owner, const struct sim_waiter *waiter)
{
    struct sim_queue_model *model = owner;
    if (waiter->is_once) {
        (void)RUN(model, "rpush", waiter->keys[waiter->keys_count - 1], "kept");
    }
    model->on_claimed(model->owner, waiter->request, &model->taken[waiter->got], waiter->taken != 0);
}

static void on_returned(void *owner, const struct sim_waiter *waiter)
{
    struct sim_queue_model *model = owner;
    model->on_returned(model->owner, waiter->request, &model->taken[waiter->got], waiter->is_back);
}

void sim_queue_model_pop(struct sim_queue_model *model, uint32_t request, const struct pop_content *content,
                         const struct sim_logged *logged)
{
    static const struct sim_waiter_functions functions = {is_due, take_items, return_items, on_claimed,
                                                          on_returned};
    _Static_assert((int)SIM_QUEUE_KEY_BYTES == (int)SIM_WAITER_KEY_BYTES, "keys are copied");
    const struct sim_queue_pop *pop = &model->requests[request].pop;
    struct sim_waiter waiter = {.functions = &functions,
                                .owner = model,
                                .request = request,
                                .keys_count = pop->keys_count,
                                .is_once = pop->token != 0,
                                .is_move = pop->destination[0] != '\0'};
    waiter.is_only_in_reply = !waiter.is_once && !waiter.is_move;
    memcpy(waiter.keys, pop->keys, sizeof pop->keys);
    if (waiter.is_once) {
        (void)snprintf(waiter.keys[waiter.keys_count++], SIM_WAITER_KEY_BYTES, "qo%" PRIu32, pop->token);
    }
    sim_waiters_pop(model->waiters, waiter, content, logged);
}

void sim_queue_model_deinit(struct sim_queue_model *model)
{
    data_model_deinit(&model->data);
    free(model->taken);
}
