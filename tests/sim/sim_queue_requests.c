/* sim_queue_requests.c: see sim_queue_requests.h. */
#include "sim_queue_requests.h"

#include "sim_check.h"
#include "sim_client.h"
#include "sim_workload.h"

#include <inttypes.h>
#include <string.h>

enum { LISTS = 3, SORTED_SETS = 2, TOKEN_SECONDS = 86400 };

static uint64_t below(struct sim *sim, uint64_t limit)
{
    return sim_random_below(&sim->queue_requests->random, limit);
}

static bool percent(struct sim *sim, uint64_t chance)
{
    return below(sim, 100) < chance;
}

/* ---- requests ------------------------------------------------------------------------------------ */

/* Nodes may have been stopped, added or removed, and leaders may have handed over. */
static bool nothing_has_failed(const struct sim *sim)
{
    bool is_calm = sim->counts.crashes == 0;
    for (size_t i = SIM_KNOB_delay_us; i < SIM_KNOBS_COUNT; i++) {
        const bool is_planned = i == SIM_KNOB_shutdowns_per_minute || i == SIM_KNOB_transfers_per_minute ||
                                i == SIM_KNOB_snapshots || i == SIM_KNOB_short_tail_bytes ||
                                i == SIM_KNOB_changes_per_minute;
        is_calm = is_calm && (is_planned || sim_knob_get(&sim->knobs, i) == sim_knob_neutral(i));
    }
    return is_calm;
}

void sim_queue_note_lives(struct sim *sim)
{
    const bool is_calm = nothing_has_failed(sim);
    for (size_t number = 1; number < sim->queue_requests->count; number++) {
        struct sim_queue_request *request = &sim->queue_requests->all[number];
        const struct sim_node *own = request->connection->node;
        const struct sim_gateway *gateway = request->connection->gateway;
        const bool has_ended = sim_connection_has_lost_node(request->connection);
        if (gateway != NULL) {
            request->may_be_doubted = false;
            continue;
        }
        /* A removal may end after the last fault. */
        request->may_be_doubted = !is_calm && (request->may_be_doubted ||
                                               (sim->knobs.doubts != 0 && (own->was_cut_off || has_ended)));
        request->may_be_lost = has_ended && !is_calm && sim->knobs.doubts == 0;
    }
}

/* Pointers to others are not valid any more. */
static uint32_t add_request(struct sim_caller *caller)
{
    struct sim *sim = caller->sim;
    struct sim_queue_requests *requests = sim->queue_requests;
    requests->all = sim_grow(requests->all, requests->count, &requests->capacity, sizeof *requests->all);
    requests->all[requests->count] = (struct sim_queue_request){
        .connection = caller->connection,
        .asked_us = sim->now_us,
        .may_be_doubted =
            sim->knobs.doubts != 0 && (sim->faults_may_begin || !caller->connection->node->counts),
        .committed_before = sim_check_committed(sim),
        .watched_count = -1,
    };
    sim->counts.commands++;
    return (uint32_t)requests->count++;
}

void sim_queue_fail(struct sim *sim, const struct sim_queue_request *request, const struct answer *answer,
                    const char *what)
{
    sim_fail(sim, SIM_HISTORY,
             "%s: %s, of connection %" PRIu64 " with node %" PRIu64 ", after %" PRIu64 " us%s%s", what,
             request->text, request->connection->number, request->connection->node->id,
             sim->now_us - request->asked_us, answer->type == ANSWER_ERROR ? ": " : "",
             answer->type == ANSWER_ERROR ? answer->text : "");
}

bool sim_queue_is_unblocked(const struct answer *answer)
{
    return answer->type == ANSWER_ERROR && strncmp(answer->text, "UNBLOCKED ", strlen("UNBLOCKED ")) == 0;
}

static void check_error(struct sim *sim, const struct sim_queue_request *request, const struct answer *answer)
{
    const enum sim_told told = sim_workload_told_on(request->connection, answer);
    if (told == SIM_TOLD_DONE && !sim_queue_is_unblocked(answer)) {
        sim_queue_fail(sim, request, answer, "an error that cannot be");
    }
    const bool grows =
        request->pop.keys_count == 0 || request->pop.token != 0 || request->pop.destination[0] != '\0';
    if (told == SIM_TOLD_FULL && !(grows && sim_workload_may_lack_room(sim))) {
        sim_queue_fail(sim, request, answer, "refused for want of room");
    }
    const bool is_given_up = told == SIM_TOLD_DOWN || told == SIM_TOLD_UNKNOWN;
    if (request->connection->is_plain &&
        (told == SIM_TOLD_MOVED ||
         (is_given_up && request->pop.keys_count == 0 && !sim_client_has_waited(sim, request->asked_us)))) {
        sim_queue_fail(sim, request, answer, "a plain client does not wait for the leader");
    }
}

const struct sim_queue_request *sim_queue_record(struct sim *sim, uint32_t number,
                                                 const struct answer *answer, bool is_heard)
{
    if (number == SIM_CALLER_UNASKED) {
        sim_fail(sim, SIM_HISTORY, "a client of a queue got an answer that it did not ask for");
    }
    struct sim_queue_request *request = &sim->queue_requests->all[number];
    if (request->answers_before > 0) {
        const bool is_watched = --request->answers_before == 1 || request->watched_count == 0;
        request->watched_count = is_watched && answer->type != ANSWER_ERROR ? answer->integer : -1;
        return request;
    }
    request->is_heard = is_heard;
    request->committed_after = sim_check_known_committed(sim);
    request->told = sim_workload_told(answer) == SIM_TOLD_UNKNOWN                ? SIM_QUEUE_UNKNOWN
                    : answer->type == ANSWER_ERROR || answer->type == ANSWER_NIL ? SIM_QUEUE_NOTHING
                                                                                 : SIM_QUEUE_DONE;
    request->length = answer->type == ANSWER_INTEGER ? answer->integer : 0;
    if (answer->type == ANSWER_ERROR && is_heard) {
        check_error(sim, request, answer);
    }
    if (!sim_queue_read_items(answer, &request->items)) {
        sim_queue_fail(sim, request, answer, "more items than were asked for");
    }
    return request;
}

/* ---- pushes -------------------------------------------------------------------------------------- */

static uint32_t add_push(struct sim_caller *caller, const char *key, uint32_t count)
{
    struct sim *sim = caller->sim;
    const uint32_t number = add_request(caller);
    char *text = sim->queue_requests->all[number].text;
    const bool is_sorted = key[1] == 'z';
    int used = snprintf(text, SIM_QUEUE_TEXT_BYTES, "%s %s",
                        is_sorted          ? "ZADD"
                        : percent(sim, 70) ? "RPUSH"
                                           : "LPUSH",
                        key);
    for (uint32_t item = number * SIM_QUEUE_ITEMS_MAX; count > 0; item++, count--) {
        if (is_sorted) {
            used += snprintf(text + used, SIM_QUEUE_TEXT_BYTES - (size_t)used, " %" PRIu32,
                             sim_queue_score(item));
        }
        used += snprintf(text + used, SIM_QUEUE_TEXT_BYTES - (size_t)used, " i%" PRIu32, item);
    }
    return number;
}

uint32_t sim_queue_push_plainly(struct sim_caller *caller, const char *key)
{
    const uint32_t number = add_push(caller, key, 1);
    sim_caller_send(caller, number, "%s", caller->sim->queue_requests->all[number].text);
    return number;
}

void sim_queue_push(struct sim_caller *caller, const char *key)
{
    struct sim *sim = caller->sim;
    const uint64_t form = below(sim, 10);
    const bool renames = form == 0 && key[1] != 'z';
    const uint32_t count = percent(sim, 75) ? 1 : 1 + (uint32_t)below(sim, SIM_QUEUE_ITEMS_MAX);
    const uint32_t number = add_push(caller, renames ? "qt" : key, count);
    const char *text = sim->queue_requests->all[number].text;
    if (form == 1 && percent(sim, 50)) {
        sim->queue_requests->all[number].answers_before = 2;
        sim_caller_send(caller, number, "WATCH %s", key);
        sim_caller_send(caller, number, "%s %s", key[1] == 'z' ? "ZCARD" : "LLEN", key);
    }
    if (form <= 1) {
        sim_caller_send(caller, SIM_CALLER_IGNORED, "MULTI");
        sim_caller_send(caller, SIM_CALLER_IGNORED, "%s", text);
        if (renames) {
            sim_caller_send(caller, SIM_CALLER_IGNORED, "RENAMENX qt %s", key);
        }
        sim_caller_send(caller, number, "EXEC");
    } else if (form == 2) {
        sim_caller_send(caller, number, "EVAL \"return redis.pcall(unpack(ARGV))\" 0 %s", text);
    } else {
        sim_caller_send(caller, number, "%s", text);
    }
}

/* ---- pops ---------------------------------------------------------------------------------------- */

struct sim_queue_pop sim_queue_draw_pop(struct sim *sim, uint32_t worker)
{
    struct sim_queue_pop pop = {.keys_count = 1, .items_max = 1, .is_left = percent(sim, 70)};
    pop.is_sorted = percent(sim, 20);
    const uint64_t all = pop.is_sorted ? SORTED_SETS : LISTS, first = below(sim, all);
    if (!pop.is_sorted && percent(sim, 15)) {
        (void)snprintf(pop.destination, sizeof pop.destination, "q%" PRIu64, below(sim, LISTS));
    } else {
        pop.keys_count = percent(sim, 60) ? 1 : 1 + (uint32_t)below(sim, all);
        pop.items_max = percent(sim, 80) ? 1 : 1 + (uint32_t)below(sim, SIM_QUEUE_ITEMS_MAX);
    }
    for (uint32_t i = 0; i < pop.keys_count; i++) {
        (void)snprintf(pop.keys[i], sizeof pop.keys[i], "q%s%u", pop.is_sorted ? "z" : "",
                       (unsigned)((first + i) % all));
    }
    if (!pop.is_sorted && percent(sim, 30)) {
        (void)snprintf(pop.keys[0], sizeof pop.keys[0], "qw%" PRIu32, worker);
    }
    return pop;
}

static void write_pop(struct sim *sim, uint32_t number)
{
    static const char *const names[2][2] = {{"BRPOP", "BLPOP"}, {"BZPOPMAX", "BZPOPMIN"}};
    static const char *const ends[2][2] = {{"RIGHT", "LEFT"}, {"MAX", "MIN"}};
    struct sim_queue_request *request = &sim->queue_requests->all[number];
    const struct sim_queue_pop *pop = &request->pop;
    const char *end = ends[pop->is_sorted][pop->is_left];
    const unsigned timeout_ms = (unsigned)request->timeout_ms;
    char timeout[24], keys[SIM_QUEUE_KEYS_MAX * SIM_QUEUE_KEY_BYTES];
    if (timeout_ms == 0) {
        (void)snprintf(timeout, sizeof timeout, "0e%" PRIu32, number);
    } else {
        (void)snprintf(timeout, sizeof timeout, "%u.%03u%06" PRIu32, timeout_ms / 1000 % 10,
                       timeout_ms % 1000, number);
    }
    for (size_t i = 0, used = 0; i < pop->keys_count; i++) {
        used += (size_t)snprintf(keys + used, sizeof keys - used, " %s", pop->keys[i]);
    }
    if (pop->destination[0] != '\0') {
        (void)snprintf(request->text, sizeof request->text, "BLMOVE%s %s %s RIGHT %s", keys, pop->destination,
                       end, timeout);
    } else if (pop->items_max > 1 || percent(sim, 10)) {
        (void)snprintf(request->text, sizeof request->text, "%s %s %" PRIu32 "%s %s COUNT %" PRIu32,
                       pop->is_sorted ? "BZMPOP" : "BLMPOP", timeout, pop->keys_count, keys, end,
                       pop->items_max);
    } else {
        (void)snprintf(request->text, sizeof request->text, "%s%s %s", names[pop->is_sorted][pop->is_left],
                       keys, timeout);
    }
}

uint32_t sim_queue_send_pop(struct sim_caller *caller, struct sim_queue_pop pop, uint64_t timeout_ms,
                            bool has_push)
{
    struct sim *sim = caller->sim;
    const uint32_t number = add_request(caller);
    struct sim_queue_request *request = &sim->queue_requests->all[number];
    pop.token = pop.token == SIM_QUEUE_NEW_TOKEN ? number : pop.token;
    request->pop = pop;
    request->timeout_ms = timeout_ms;
    write_pop(sim, number);
    if (pop.token != 0) {
        sim_caller_send(caller, number, "ONCE qo%" PRIu32 " %d %s", pop.token, TOKEN_SECONDS, request->text);
    } else {
        sim_caller_send(caller, number, "%s", request->text);
    }
    if (has_push) {
        const uint32_t behind = sim_queue_push_plainly(caller, "q2");
        sim->queue_requests->all[behind].behind = number;
    }
    return number;
}

void sim_queue_poll_again(struct sim_caller *caller, uint32_t number)
{
    struct sim *sim = caller->sim;
    struct sim_queue_request *request = &sim->queue_requests->all[number];
    assert(request->has_timed_out && request->pop.token == 0 && request->connection == caller->connection);
    request->pause_begin = request->committed_after;
    request->pause_end = sim_check_committed(sim);
    request->asked_us = sim->now_us;
    request->told = SIM_QUEUE_UNANSWERED;
    request->is_heard = request->has_timed_out = false;
    sim->counts.commands++;
    sim_caller_send(caller, number, "%s", request->text);
}
