/* sim_queue_model.c: see sim_queue_model.h. */
#include "sim_queue_model.h"

#include "minimum.h"
#include "settlement.h"
#include "storage_bytes.h"

#include <inttypes.h>
#include <stdlib.h>

enum { WORDS_MAX = 5 };

struct model_waiter {
    uint32_t request;
    const struct sim_queue_pop *pop;
    struct ticket ticket;
    struct ticket_news news;
    enum pop_state state;
    uint64_t taken;
    struct sim_queue_items items;
    uint64_t seen, late; /* of its process: the same in all its waiters */
    bool is_flushed, is_chosen;
    uint8_t fate; /* for which it was chosen */
};

/* ---- the data ---- */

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

/* Its keys, then its token. False: there are no more. */
static bool key_of(const struct sim_queue_pop *pop, uint32_t i, char key[SIM_QUEUE_KEY_BYTES])
{
    if (i < pop->keys_count) {
        memcpy(key, pop->keys[i], SIM_QUEUE_KEY_BYTES);
    } else {
        (void)snprintf(key, SIM_QUEUE_KEY_BYTES, "qo%" PRIu32, pop->token);
    }
    return i < pop->keys_count + (pop->token != 0);
}

static bool has_token(struct sim_queue_model *model, const struct sim_queue_pop *pop)
{
    char token[SIM_QUEUE_KEY_BYTES];
    return key_of(pop, pop->keys_count, token) && has_items(model, token);
}

static bool is_only_in_reply(const struct sim_queue_pop *pop)
{
    return pop->token == 0 && pop->destination[0] == '\0';
}

static struct model_waiter *first_for(const struct sim_queue_model *model, const char *key,
                                      bool late_ones_too)
{
    char own[SIM_QUEUE_KEY_BYTES];
    for (size_t i = 0; i < model->count; i++) {
        struct model_waiter *waiter = &model->waiters[i];
        for (uint32_t k = 0; waiter->state == POP_WAITING && key_of(waiter->pop, k, own); k++) {
            if (strcmp(own, key) == 0 && (late_ones_too || waiter->seen >= waiter->late)) {
                return waiter;
            }
        }
    }
    return NULL;
}

static void add_ready(struct sim_queue_model *model, const char *key)
{
    model->ready = sim_grow(model->ready, model->ready_count, &model->ready_capacity, sizeof *model->ready);
    (void)snprintf(model->ready[model->ready_count++], SIM_QUEUE_KEY_BYTES, "%s", key);
}

static void note_change(struct sim_queue_model *model, const char *key)
{
    if (first_for(model, key, true) != NULL && has_items(model, key)) {
        add_ready(model, key);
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
    const bool flushes = strcmp(call->command->name, "flushall") == 0 ||
                         (strcmp(call->command->name, "flushdb") == 0 && call->database == 0);
    for (size_t i = 0; i < model->count && flushes; i++) {
        model->waiters[i].is_flushed = model->waiters[i].state != POP_WAITING;
    }
    model->are_all_ready |= strcmp(call->command->name, "swapdb") == 0;
    for (uint32_t i = 1; i < call->count; i++) {
        char key[SIM_QUEUE_KEY_BYTES];
        (void)snprintf(key, sizeof key, "%.*s", (int)call->arguments[i].size,
                       (const char *)call->arguments[i].bytes);
        note_change(model, key);
    }
    return answer;
}

/* From the first key that has any. */
static struct sim_queue_items take_items(struct sim_queue_model *model, const struct sim_queue_pop *pop)
{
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
    return items;
}

/* False: they were flushed, or the item of a move has gone on. */
static bool return_items(struct sim_queue_model *model, const struct model_waiter *waiter)
{
    const struct sim_queue_pop *pop = waiter->pop;
    if (waiter->is_flushed) {
        return false;
    }
    for (uint32_t i = waiter->items.count; i-- > 0;) {
        char item[SIM_QUEUE_KEY_BYTES], score[SIM_QUEUE_KEY_BYTES];
        (void)snprintf(item, sizeof item, "i%" PRIu32, waiter->items.numbers[i]);
        (void)snprintf(score, sizeof score, "%" PRIu32, sim_queue_score(waiter->items.numbers[i]));
        if (pop->destination[0] != '\0' && RUN(model, "lrem", pop->destination, "-1", item).integer == 0) {
            return false;
        }
        note_change(model, pop->destination);
        (void)(pop->is_sorted ? RUN(model, "zadd", waiter->items.key, score, item)
                              : RUN(model, pop->is_left ? "lpush" : "rpush", waiter->items.key, item));
    }
    note_change(model, waiter->items.key);
    return true;
}

/* ---- waiters ---- */

/* With the number 0: any one of the process. */
static struct model_waiter *find(const struct sim_queue_model *model, uint64_t process_id, uint64_t number)
{
    for (size_t i = 0; i < model->count; i++) {
        const struct ticket *ticket = &model->waiters[i].ticket;
        if (ticket->process_id == process_id && (number == 0 || ticket->number == number)) {
            return &model->waiters[i];
        }
    }
    return NULL;
}

static void remove_in_state(struct sim_queue_model *model, struct model_waiter *waiter, enum pop_state state)
{
    if (waiter != NULL && waiter->state == state) {
        memmove(waiter, waiter + 1, (--model->count - (size_t)(waiter - model->waiters)) * sizeof *waiter);
    }
}

static void claim(struct sim_queue_model *model, struct model_waiter *waiter)
{
    char token[SIM_QUEUE_KEY_BYTES];
    waiter->state = POP_CLAIMED;
    if (has_token(model, waiter->pop)) {
        (void)return_items(model, waiter);
        return;
    }
    if (key_of(waiter->pop, waiter->pop->keys_count, token)) {
        (void)RUN(model, "rpush", token, "kept");
        note_change(model, token);
    }
    model->on_claimed(model->owner, waiter->request, &waiter->items);
}

static void note_seen(struct sim_queue_model *model, uint64_t process_id, uint64_t seen)
{
    for (size_t i = 0; i < model->count; i++) {
        struct model_waiter *waiter = &model->waiters[i];
        waiter->seen = waiter->ticket.process_id == process_id ? max_u64(waiter->seen, seen) : waiter->seen;
    }
}

/* NULL: it has none. */
static struct model_waiter *oldest_offer(const struct sim_queue_model *model, uint64_t process_id)
{
    struct model_waiter *oldest = NULL;
    for (size_t i = 0; i < model->count; i++) {
        struct model_waiter *waiter = &model->waiters[i];
        if (waiter->ticket.process_id == process_id && waiter->state == POP_OFFERED &&
            (oldest == NULL || waiter->taken < oldest->taken)) {
            oldest = waiter;
        }
    }
    return oldest;
}

void sim_queue_model_pop(struct sim_queue_model *model, uint32_t request, const struct pop_content *content)
{
    struct model_waiter waiter = {.request = request,
                                  .pop = &model->requests[request].pop,
                                  .ticket = content->ticket,
                                  .news = content->news};
    if (waiter.news.confirmed != 0) {
        remove_in_state(model, find(model, waiter.ticket.process_id, waiter.news.confirmed), POP_CLAIMED);
    }
    if (has_token(model, waiter.pop)) {
        return;
    }
    waiter.items = take_items(model, waiter.pop);
    if (waiter.items.count > 0) {
        claim(model, &waiter);
    }
    if (!waiter.news.is_v8 && (waiter.items.count == 0 || is_only_in_reply(waiter.pop))) {
        const struct model_waiter *sibling = find(model, waiter.ticket.process_id, 0);
        waiter.taken = ++model->sequence;
        waiter.seen = sibling == NULL ? model->sequence : sibling->seen;
        waiter.late = sibling == NULL ? 0 : sibling->late;
        model->waiters = sim_grow(model->waiters, model->count, &model->capacity, sizeof waiter);
        model->waiters[model->count++] = waiter;
    }
    struct model_waiter *offered = oldest_offer(model, waiter.ticket.process_id);
    if (waiter.items.count == 0 && offered != NULL && offered->seen >= offered->late &&
        offered->pop->token == 0) {
        note_seen(model, waiter.ticket.process_id, offered->taken);
        claim(model, offered);
    }
}

static void serve_key(struct sim_queue_model *model, const char *key, uint64_t term)
{
    while (first_for(model, key, true) != NULL && has_items(model, key)) {
        struct model_waiter *waiter = first_for(model, key, first_for(model, key, false) == NULL);
        waiter->taken = ++model->sequence;
        if (has_token(model, waiter->pop)) {
            waiter->state = POP_CLAIMED;
            continue;
        }
        waiter->items = take_items(model, waiter->pop);
        waiter->state = POP_OFFERED;
        if (waiter->news.led_term == term && waiter->pop->token == 0) {
            claim(model, waiter);
        }
    }
}

static void serve_ready(struct sim_queue_model *model, uint64_t term)
{
    char key[SIM_QUEUE_KEY_BYTES];
    for (size_t i = 0; i < model->ready_count; i++) {
        serve_key(model, memcpy(key, model->ready[i], sizeof key), term);
    }
    model->ready_count = 0;
}

void sim_queue_model_serve(struct sim_queue_model *model, uint64_t term)
{
    char key[SIM_QUEUE_KEY_BYTES];
    serve_ready(model, term);
    for (size_t i = 0; i < model->count && model->are_all_ready; i++) {
        for (uint32_t k = 0; key_of(model->waiters[i].pop, k, key); k++) {
            if (first_for(model, key, true) == &model->waiters[i]) {
                add_ready(model, key);
            }
        }
    }
    model->are_all_ready = false;
    serve_ready(model, term);
}

/* ---- settlements ---- */

/* The chosen one that got its items last, or first. NULL: none is left. */
static struct model_waiter *take_chosen(const struct sim_queue_model *model, bool takes_last)
{
    struct model_waiter *best = NULL;
    for (size_t i = 0; i < model->count; i++) {
        struct model_waiter *waiter = &model->waiters[i];
        best = waiter->is_chosen && (best == NULL || (waiter->taken > best->taken) == takes_last) ? waiter
                                                                                                  : best;
    }
    if (best != NULL) {
        best->is_chosen = false;
    }
    return best;
}

static void remove_chosen(struct sim_queue_model *model)
{
    struct model_waiter *waiter;
    while ((waiter = take_chosen(model, true)) != NULL) {
        const bool may_return = is_only_in_reply(waiter->pop)
                                    ? waiter->fate != TICKET_OPEN || waiter->news.puts_back
                                    : waiter->fate == TICKET_WITHDRAWN && waiter->pop->token == 0;
        const bool returns_claimed = waiter->state == POP_CLAIMED && may_return;
        if (returns_claimed || waiter->state == POP_OFFERED) {
            (void)return_items(model, waiter);
        }
        if (returns_claimed) {
            model->on_returned(model->owner, waiter->request, &waiter->items);
        }
        remove_in_state(model, waiter, waiter->state);
    }
}

static void follow_report(struct sim_queue_model *model, uint64_t process_id, uint64_t seen,
                          const struct argument *report)
{
    struct model_waiter *waiter;
    for (size_t at = SETTLEMENT_HEAD_BYTES; at < report->size; at += SETTLEMENT_TICKET_BYTES) {
        waiter = find(model, process_id, storage_get_u64(report->bytes + at + 1));
        if (report->bytes[at] < TICKET_ABANDONED) {
            remove_in_state(model, waiter, report->bytes[at] == TICKET_CONFIRMED ? POP_CLAIMED : POP_WAITING);
        } else if (waiter != NULL) {
            waiter->is_chosen = true;
            waiter->fate = report->bytes[at];
        }
    }
    remove_chosen(model);
    note_seen(model, process_id, seen);
    while ((waiter = oldest_offer(model, process_id)) != NULL && waiter->taken <= seen) {
        claim(model, waiter);
    }
}

static bool is_meant(const struct model_waiter *waiter, uint8_t verdict)
{
    if (verdict == SETTLEMENT_LATE) {
        return waiter->state == POP_OFFERED;
    }
    return waiter->state != POP_CLAIMED || verdict == SETTLEMENT_DEAD ||
           (verdict == SETTLEMENT_FAILED && waiter->news.puts_back && is_only_in_reply(waiter->pop));
}

static void follow_verdict(struct sim_queue_model *model, const struct model_waiter *any, uint8_t verdict,
                           uint64_t term)
{
    const uint64_t late = any->seen < any->late ? any->late : ++model->sequence;
    struct model_waiter *waiter;
    char key[SIM_QUEUE_KEY_BYTES];
    for (size_t i = 0; i < model->count; i++) {
        waiter = &model->waiters[i];
        if (waiter->ticket.process_id == any->ticket.process_id) {
            waiter->late = late;
            waiter->is_chosen = is_meant(waiter, verdict);
        }
    }
    if (verdict != SETTLEMENT_LATE) {
        remove_chosen(model);
    }
    while ((waiter = take_chosen(model, false)) != NULL) {
        if (first_for(model, waiter->items.key, false) != NULL && return_items(model, waiter)) {
            waiter->state = POP_WAITING;
            for (uint32_t k = 0; key_of(waiter->pop, k, key); k++) {
                add_ready(model, key);
            }
            serve_ready(model, term);
        }
    }
}

void sim_queue_model_settle(struct sim_queue_model *model, const struct argument *settlement, uint64_t term)
{
    const uint64_t process_id = storage_get_u64(settlement->bytes + 1),
                   sequence = storage_get_u64(settlement->bytes + 9);
    const struct model_waiter *any = find(model, process_id, 0);
    if (settlement->bytes[0] == SETTLEMENT_REPORT) {
        follow_report(model, process_id, sequence, settlement);
    } else if (any != NULL && any->seen < sequence) {
        follow_verdict(model, any, settlement->bytes[0], term);
    }
}

uint32_t sim_queue_model_find_offer(const struct sim_queue_model *model)
{
    for (size_t i = 0; i < model->count; i++) {
        if (model->waiters[i].state == POP_OFFERED) {
            return model->waiters[i].request;
        }
    }
    return 0;
}

void sim_queue_model_deinit(struct sim_queue_model *model)
{
    data_model_deinit(&model->data);
    free(model->waiters);
    free(model->ready);
}
