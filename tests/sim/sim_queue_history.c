/* sim_queue_history.c: see sim_queue_history.h. */
#include "sim_queue_history.h"

#include "sim_check.h"
#include "sim_check_trees.h"
#include "sim_entries.h"
#include "sim_queue_model.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

enum { SCORES = 5, TEXT_BYTES = 200 };

struct item_fate {
    uint32_t taker;         /* the pop that has taken it out last; 0: it is not out */
    uint64_t put_back_step; /* the last one */
    bool may_come_again;    /* other nodes may have doubted a pop of it */
};

/* What the log says of a request. Of all that have one token, the first one has what they got. */
struct fate {
    uint64_t index; /* where it pushed, or got its items; 0: nowhere */
    uint64_t step;
    uint64_t waited_until; /* the last entry that has found this very request waiting */
    struct sim_queue_items got;
    struct item_fate items[SIM_QUEUE_ITEMS_MAX]; /* of a push */
    bool is_overtaken;                           /* what was sent behind it has happened */
    bool is_forgotten;                           /* its token has gone with its database: it may get more */
    bool is_returned;                            /* what it got was to go back, ... */
    bool is_back;                                /* ... and has. Else a gateway keeps the reply */
    bool is_heard;
};

struct sim_queue_history {
    struct sim *sim;
    const struct sim_queue_request *requests;
    struct fate *fates;
    size_t count;
    struct sim_queue_model model;
    uint64_t index, step;  /* steps count what happens to items */
    char text[TEXT_BYTES]; /* of the command */
};

uint32_t sim_queue_score(uint32_t item)
{
    return item % SCORES;
}

bool sim_queue_read_items(const struct answer *answer, struct sim_queue_items *items)
{
    if (answer->type == ANSWER_STRING && answer->text[0] == 'q') {
        (void)snprintf(items->key, sizeof items->key, "%s", answer->text);
    } else if (answer->type == ANSWER_STRING && answer->text[0] == 'i') {
        if (items->count == SIM_QUEUE_ITEMS_MAX) {
            return false;
        }
        items->numbers[items->count++] = (uint32_t)strtoul(answer->text + 1, NULL, 10);
    }
    bool fits = true;
    for (size_t i = 0; i < answer->count && fits; i++) {
        fits = sim_queue_read_items(&answer->elements[i], items);
    }
    return fits;
}

bool sim_queue_exists(struct sim *sim, const char *key)
{
    const struct sim_node *leader = sim_find_leader(sim);
    struct map_value value;
    return leader != NULL &&
           map_get(replica_map(leader->replica), 0, (const uint8_t *)key, strlen(key), &value);
}

static void __attribute__((noreturn, format(printf, 3, 4)))
blame(const struct sim_queue_history *replay, uint32_t number, const char *format, ...)
{
    const struct sim_queue_request *request = &replay->requests[number];
    char text[2 * TEXT_BYTES];
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(text, sizeof text, format, arguments);
    va_end(arguments);
    sim_fail(replay->sim, SIM_HISTORY, "%s: %s%s, of connection %" PRIu64 " with node %" PRIu64 " at %.6f s",
             text, request->pop.token != 0 ? "ONCE " : "", request->text, request->connection->number,
             request->connection->node->id, (double)request->asked_us / 1e6);
}

static void __attribute__((noreturn)) blame_nobody(const struct sim_queue_history *replay)
{
    sim_fail(replay->sim, SIM_HISTORY, "entry %" PRIu64 " has %s: nobody asked this", replay->index,
             replay->text);
}

/* ---- the log ------------------------------------------------------------------------------------- */

static struct fate *fate_of(const struct sim_queue_history *replay, uint32_t number)
{
    const uint32_t token = replay->requests[number].pop.token;
    return &replay->fates[token != 0 ? token : number];
}

static struct item_fate *fate_of_item(const struct sim_queue_history *replay, uint32_t item)
{
    if (item / SIM_QUEUE_ITEMS_MAX >= replay->count) {
        blame_nobody(replay);
    }
    return &replay->fates[item / SIM_QUEUE_ITEMS_MAX].items[item % SIM_QUEUE_ITEMS_MAX];
}

/* The command is this request, word for word, and is in the log after it was asked. */
static const struct sim_queue_request *find_request(const struct sim_queue_history *replay, uint64_t number)
{
    if (number == 0 || number >= replay->count ||
        strcasecmp(replay->requests[number].text, replay->text) != 0 ||
        replay->index <= replay->requests[number].committed_before) {
        blame_nobody(replay);
    }
    return &replay->requests[number];
}

/* The time-out is the one word with a point or an exponent. */
static uint32_t number_of_pop(const struct sim_queue_history *replay)
{
    const char *zero = strstr(replay->text, " 0e"), *point = strchr(replay->text, '.');
    if (zero == NULL && point == NULL) {
        blame_nobody(replay);
    }
    return (uint32_t)strtoul(zero != NULL ? zero + strlen(" 0e") : point + strlen(".000"), NULL, 10);
}

static void replay_pop(struct sim_queue_history *replay, const struct sim_logged *logged)
{
    const uint32_t number = number_of_pop(replay);
    const struct sim_queue_request *request = find_request(replay, number);
    struct pop_content content;
    if (replay->fates[number].is_overtaken && request->told != SIM_QUEUE_UNKNOWN) {
        blame(replay, number, "what was sent behind a pop is before it, which is in entry %" PRIu64,
              replay->index);
    }
    if (pop_ticket_read(&content, &logged->call) == NULL) {
        sim_queue_model_pop(&replay->model, number, &content, logged);
    }
    pop_ticket_end(&content);
}

static void on_taken(void *owner, uint32_t number)
{
    const struct sim_queue_history *replay = owner;
    const struct sim_queue_request *request = &replay->requests[number];
    if ((request->told == SIM_QUEUE_NOTHING && replay->index > request->committed_after) ||
        (replay->index > request->pause_begin && replay->index <= request->pause_end)) {
        blame(replay, number, "a pop takes items in entry %" PRIu64 ", after its answer", replay->index);
    }
}

static void on_returned(void *owner, uint32_t number, const struct sim_queue_items *items, bool is_back)
{
    struct sim_queue_history *replay = owner;
    replay->fates[number].is_returned = true;
    replay->fates[number].is_back = is_back;
    replay->step++;
    for (uint32_t i = 0; i < items->count; i++) {
        fate_of_item(replay, items->numbers[i])->put_back_step = replay->step;
    }
}

static void on_claimed(void *owner, uint32_t number, const struct sim_queue_items *claimed, bool has_waited)
{
    struct sim_queue_history *replay = owner;
    const struct sim_queue_request *request = &replay->requests[number];
    const struct sim_queue_pop *pop = &request->pop;
    const struct sim_queue_items items = *claimed;
    struct fate *fate = fate_of(replay, number);
    const bool may_return = pop->token == 0;
    const bool is_undone = fate->is_returned && (fate->is_back || pop->destination[0] == '\0');
    if (fate->index != 0 && pop->token == 0 && !is_undone) {
        blame(replay, number, "one pop takes items in entry %" PRIu64 " and in entry %" PRIu64, fate->index,
              replay->index);
    }
    if (request->told == SIM_QUEUE_NOTHING && !may_return) {
        blame(replay, number, "a pop that was told of no item takes i%" PRIu32 " in entry %" PRIu64,
              items.numbers[0], replay->index);
    }
    replay->sim->counts.work[SIM_FEATURE_WAITERS] += has_waited;
    fate->is_forgotten = fate->index != 0 && pop->token != 0;
    fate->is_returned = false;
    fate->index = replay->index;
    fate->step = ++replay->step;
    fate->got = items;
    for (uint32_t i = 0; i < items.count; i++) {
        struct item_fate *item = fate_of_item(replay, items.numbers[i]);
        if (pop->destination[0] == '\0' ||
            !has_waited) { /* a move that waited may be claimed after the next pop */
            item->taker = number;
        }
        item->may_come_again = item->may_come_again ||
                               (request->may_be_doubted && pop->token == 0 && pop->destination[0] == '\0');
    }
}

/* 0: it is no item. */
static uint32_t number_of(const struct argument *word, const char *prefix)
{
    char text[SIM_QUEUE_KEY_BYTES];
    (void)snprintf(text, sizeof text, "%.*s", (int)word->size, (const char *)word->bytes);
    return strncmp(text, prefix, strlen(prefix)) == 0 ? (uint32_t)strtoul(text + strlen(prefix), NULL, 10)
                                                      : 0;
}

/* Under rules version 8, and from a gateway, items go back by pushes. */
static void check_put_back(struct sim_queue_history *replay, const struct command_call *call,
                           uint32_t argument)
{
    const uint32_t item = number_of(&call->arguments[argument], "i");
    struct item_fate *of_item = fate_of_item(replay, item);
    const uint32_t taker = of_item->taker;
    of_item->taker = 0;
    of_item->put_back_step = replay->step;
    if (of_item->may_come_again) {
        return;
    }
    if (taker == 0) {
        sim_fail(replay->sim, SIM_HISTORY,
                 "i%" PRIu32 " is pushed again in entry %" PRIu64 ", but is not out: %s", item, replay->index,
                 replay->text);
    }
    const struct sim_queue_request *request = &replay->requests[taker];
    const struct sim_queue_pop *pop = &request->pop;
    const struct fate *fate = &replay->fates[taker];
    if (request->told == SIM_QUEUE_DONE || pop->token != 0 || pop->destination[0] != '\0') {
        blame(replay, taker, "i%" PRIu32 " is put back in entry %" PRIu64 ", though it has arrived", item,
              replay->index);
    }
    const struct argument key = {(const uint8_t *)fate->got.key, strlen(fate->got.key)};
    const char *name = pop->is_sorted ? "zadd" : pop->is_left ? "lpush" : "rpush";
    if (strcmp(call->command->name, name) != 0 || data_compare(call->arguments[1], key) != 0 ||
        (pop->is_sorted
             ? number_of(&call->arguments[argument - 1], "") != sim_queue_score(item)
             : call->count - 2 != fate->got.count || fate->got.numbers[call->count - 1 - argument] != item)) {
        blame(replay, taker, "entry %" PRIu64 " has %s, which is not how it was before", replay->index,
              replay->text);
    }
}

static void replay_push(struct sim_queue_history *replay, const struct command_call *call, bool is_of_gateway)
{
    const uint32_t number = number_of(&call->arguments[call->count - 1], "i") / SIM_QUEUE_ITEMS_MAX;
    const int64_t found = (int64_t)data_find_key(&replay->model.data, &call->arguments[1])->items_count;
    const int64_t length = sim_queue_model_write(&replay->model, call).integer;
    if (number < replay->count && replay->fates[number].index != 0) {
        if (!is_of_gateway) {
            blame(replay, number, "a push is in entry %" PRIu64 " again", replay->index);
        }
        for (uint32_t i = 2; i < call->count; i++) {
            if (number_of(&call->arguments[i], "i") != 0) {
                check_put_back(replay, call, i);
            }
        }
        return;
    }
    const struct sim_queue_request *request = find_request(replay, number);
    if (request->told == SIM_QUEUE_NOTHING) {
        blame(replay, number, "a push that was refused is in entry %" PRIu64, replay->index);
    }
    if (request->length != 0 && request->length != length) {
        blame(replay, number, "a push was told %" PRId64 " and not %" PRId64, request->length, length);
    }
    if (request->answers_before == 0 && request->watched_count >= 0 && request->watched_count != found) {
        blame(replay, number, "a push finds %" PRId64 " items in entry %" PRIu64 ", and has watched %" PRId64,
              found, replay->index, request->watched_count);
    }
    replay->fates[number].index = replay->index;
    replay->fates[request->behind].is_overtaken = true;
}

static bool is_among(const char *name, const char *const names[])
{
    while (*names != NULL && strcmp(*names, name) != 0) {
        names++;
    }
    return *names != NULL;
}

static void write_text(struct sim_queue_history *replay, const struct command_call *call)
{
    size_t used = 0;
    for (uint32_t i = 0; i < call->count && used < sizeof replay->text; i++) {
        used += (size_t)snprintf(replay->text + used, sizeof replay->text - used, "%s%.*s", i == 0 ? "" : " ",
                                 (int)call->arguments[i].size, (const char *)call->arguments[i].bytes);
    }
}

/* `call` is the logged command, or is inside it. */
static void replay_part(struct sim_queue_history *replay, const struct sim_logged *logged,
                        const struct command_call *call)
{
    static const char *const pushes[] = {"lpush", "rpush", "zadd", NULL};
    static const char *const of_databases[] = {"flushall", "flushdb", "swapdb", NULL};
    const char *name = call->command->name;
    const bool is_pop = name[0] == 'b' && call->database == 0; /* nobody else asks such a command there */
    const struct argument *key = &call->arguments[1];
    const bool is_of_queue = call->database == 0 && call->command->opcode < COMMAND_OPCODE_PURGE &&
                             (call->command->flags & COMMAND_WRITE) != 0 && call->count > 1 &&
                             key->size > 1 && key->bytes[0] == 'q' &&
                             key->bytes[1] != 's'; /* that is a stream */
    if (!is_pop && (!is_of_queue || strcmp(name, "once") == 0) && !is_among(name, of_databases)) {
        return;
    }
    replay->step++;
    write_text(replay, call);
    if (is_pop) {
        replay_pop(replay, logged);
    } else if (is_among(name, pushes)) {
        replay_push(replay, call, logged->mark.gateway != 0);
    } else {
        struct answer answer = sim_queue_model_write(&replay->model, call);
        answer_deinit(&answer);
    }
}

void sim_queue_history_go_to(struct sim_queue_history *replay, struct sim_place place)
{
    const struct sim_waiters *table = replay->model.waiters;
    replay->index = place.index;
    for (size_t i = 0; i < table->count; i++) {
        if (table->all[i].owner == &replay->model && table->all[i].state == POP_WAITING) {
            replay->fates[table->all[i].request].waited_until = place.index;
        }
    }
}

void sim_queue_history_follow(struct sim_queue_history *replay, const struct sim_logged *logged)
{
    FOR_EACH_COMMAND (walk, &logged->call) {
        replay_part(replay, logged, &walk.call);
    }
}

/* ---- the end ------------------------------------------------------------------------------------- */

static void check_answer(const struct sim_queue_history *replay, uint32_t number)
{
    const struct sim_queue_request *request = &replay->requests[number];
    const struct sim_queue_items *items = &request->items;
    struct fate *fate = fate_of(replay, number);
    fate->is_heard = fate->is_heard || request->is_heard;
    if (fate->is_forgotten) {
        return;
    }
    if (fate->index == 0 || fate->index > request->committed_after) {
        blame(replay, number, "nothing that was committed by then explains an answer");
    }
    if (fate->is_returned && (fate->is_back || request->connection->gateway == NULL) &&
        !request->may_be_doubted) {
        blame(replay, number, "i%" PRIu32 " is put back, though it has arrived", fate->got.numbers[0]);
    }
    if (items->count != fate->got.count ||
        memcmp(items->numbers, fate->got.numbers, sizeof items->numbers) != 0 ||
        (items->count > 0 && request->pop.destination[0] == '\0' && strcmp(items->key, fate->got.key) != 0)) {
        blame(replay, number,
              "a pop that takes i%" PRIu32 " of %s in entry %" PRIu64 " was told i%" PRIu32 " of %s",
              fate->got.numbers[0], fate->got.key, fate->index, items->numbers[0], items->key);
    }
}

static void check_nothing_is_lost(const struct sim_queue_history *replay, uint32_t number)
{
    const struct sim_queue_request *request = &replay->requests[number];
    const struct fate *fate = &replay->fates[number];
    const bool may_be_lost =
        request->told == SIM_QUEUE_DONE || (request->may_be_lost && request->told != SIM_QUEUE_NOTHING);
    const bool is_move = request->pop.destination[0] != '\0';
    const bool stays_moved = is_move && request->told != SIM_QUEUE_NOTHING;
    for (uint32_t i = 0; i < fate->got.count; i++) {
        const bool is_back = fate_of_item(replay, fate->got.numbers[i])->put_back_step > fate->step &&
                             (!is_move || fate->is_back);
        if (request->pop.token != 0 ? !fate->is_heard : !is_back && !may_be_lost && !stays_moved) {
            blame(replay, number, "i%" PRIu32 " is lost, which entry %" PRIu64 " takes out",
                  fate->got.numbers[i], fate->index);
        }
    }
}

static void check_what_is_left(const struct sim_queue_history *replay)
{
    struct sim_node *leader = sim_find_leader(replay->sim);
    struct map *map = replica_map(leader->replica);
    for (const struct data_key *key = replay->model.data.keys; key != NULL; key = key->next) {
        const uint8_t *name = byte_buffer_front(&key->name);
        const size_t size = byte_buffer_size(&key->name);
        struct map_value value;
        uint64_t count = map_get(map, key->database, name, size, &value) ? 1 : 0; /* a token counts as one */
        if (count > 0 && map_type_is_collection(value.type)) {
            count = sim_check_trees_of_key(leader, key->database, name, size, &value);
        }
        if (count != key->items_count) {
            sim_fail(replay->sim, SIM_HISTORY, "%.*s has %" PRIu64 " items at the end, and not %zu",
                     (int)size, (const char *)name, count, key->items_count);
        }
    }
}

struct sim_queue_history *sim_queue_history_begin(struct sim *sim, struct sim_waiters *waiters,
                                                  const struct sim_queue_request *requests, size_t count)
{
    struct sim_queue_history *replay = sim_allocate(sizeof *replay);
    *replay = (struct sim_queue_history){.sim = sim,
                                         .requests = requests,
                                         .count = count,
                                         .fates = sim_allocate(count * sizeof *replay->fates),
                                         .model = {.requests = requests,
                                                   .owner = replay,
                                                   .on_taken = on_taken,
                                                   .on_claimed = on_claimed,
                                                   .on_returned = on_returned,
                                                   .waiters = waiters}};
    return replay;
}

void sim_queue_history_end(struct sim_queue_history *replay)
{
    const uint32_t offered = sim_waiters_find_offer(replay->model.waiters, &replay->model);
    if (offered != 0) {
        blame(replay, offered, "items are held for ever");
    }
    sim_queue_history_go_to(replay, (struct sim_place){.index = UINT64_MAX});
    for (uint32_t number = 1; number < replay->count; number++) {
        const struct sim_queue_request *request = &replay->requests[number];
        if (request->has_timed_out && replay->fates[number].waited_until <= request->pause_end) {
            blame(replay, number, "a pop times out, and has not found its keys empty");
        }
        if (request->told == SIM_QUEUE_DONE) {
            check_answer(replay, number);
        }
    }
    for (uint32_t number = 1; number < replay->count; number++) {
        check_nothing_is_lost(replay, number);
    }
    check_what_is_left(replay);
    sim_queue_model_deinit(&replay->model);
    free(replay->fates);
    free(replay);
}
