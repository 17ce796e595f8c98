/* sim_impatient.c: see sim_impatient.h. */
#include "sim_impatient.h"

#include "list_history.h"
#include "sim_caller.h"
#include "sim_check.h"
#include "sim_client.h"
#include "sim_entries.h"
#include "sim_gateway.h"
#include "sim_workload.h"

#include "command_text.h"
#include "minimum.h"
#include "number_parse.h"
#include "transaction_walk.h"

#include <inttypes.h>
#include <string.h>

#define PREFIX "impatient"

enum {
    LISTS_MAX = 200,
    PIPELINE_MAX = 2,
    UNKNOWN_MAX = 5, /* calls on one list: each makes the search several times as long */
    PAUSE_US = 40000,
    TURN_US = 150,
    PATIENCE_US_MIN = 100000,
    PATIENCE_US_MAX = 1500000,
    ORDER_MS_MAX = 500,
};

struct command_choice {
    enum list_verb verb;
    uint32_t item;
    bool is_script;
};

struct pipeline {
    struct command_choice commands[PIPELINE_MAX];
    uint32_t count;
};

/* What the world was like when a call was sent. */
struct sending {
    const struct sim_connection *connection;
    uint64_t sent_us, elections_count;
    uint64_t term;            /* of its node, which may not have heard of the last election */
    uint64_t frozen_at_us;    /* of its node; 0: that ran */
    struct list_call *behind; /* was sent on the other connection after this one had been read */
};

struct list {
    struct list_history history;
    struct sending sendings[LIST_CALLS_MAX];
};

/* The number of a request is that of its list, times LIST_CALLS_MAX, plus its place there. */
struct sim_impatient {
    struct sim_random random;
    struct list lists[LISTS_MAX]; /* [0] is not used */
    uint32_t last_list;
};

struct application {
    struct sim *sim;
    struct sim_caller first, second;
    uint32_t list;
    struct pipeline last, given_up;
    uint64_t timer;
};

static void on_timer(void *target, uint64_t timer);

static uint64_t below(struct sim *sim, uint64_t limit)
{
    return sim_random_below(&sim->impatient->random, limit);
}

static struct list_call *call_of(struct sim *sim, uint64_t request)
{
    return &sim->impatient->lists[request / LIST_CALLS_MAX].history.calls[request % LIST_CALLS_MAX];
}

static struct sending *sending_of(struct sim *sim, uint64_t request)
{
    return &sim->impatient->lists[request / LIST_CALLS_MAX].sendings[request % LIST_CALLS_MAX];
}

static void wake_in(struct application *it, uint64_t in_us)
{
    sim_after(it->sim, 1 + in_us, on_timer, it, ++it->timer);
}

static bool waits(const struct application *it)
{
    return sim_caller_open_count(&it->first) + sim_caller_open_count(&it->second) > 0;
}

static uint64_t term_of(const struct sim_connection *connection)
{
    const struct raft *raft = connection->node == NULL ? NULL : sim_node_raft(connection->node);
    return raft == NULL ? 0 : raft_get_term(raft);
}

/* ---- frozen nodes ---- */

static uint64_t frozen_at_us(const struct sim_connection *connection)
{
    const struct sim_node *node = connection->node;
    return connection->gateway == NULL && node->state == SIM_NODE_PAUSED ? node->paused_at_us : 0;
}

/* Until they have committed something without it, a frozen leader is as one frozen Redis. */
static bool others_went_on(const struct sim_node *node)
{
    struct raft_status status;
    if (sim_node_raft(node) == NULL) {
        return false;
    }
    raft_get_status(sim_node_raft(node), &status);
    const uint64_t committed = sim_check_committed(node->sim);
    return committed > status.last.index ||
           (committed > 0 && sim_check_committed_term(node->sim, committed) > status.term);
}

static void watch_frozen(void *target, uint64_t request)
{
    struct sim *sim = target;
    const struct sending *sending = sending_of(sim, request);
    const struct sim_node *node = sending->connection->node;
    if (frozen_at_us(sending->connection) != sending->frozen_at_us) {
        return;
    }
    if (sending->connection->fin_arrived && others_went_on(node) &&
        sim_node_clock_ms(node) >= sending->frozen_at_us / 1000 + 2 * sim->knobs.election_timeout_ms) {
        call_of(sim, request)->outcome = LIST_NOT_DONE;
    } else {
        sim_after(sim, PAUSE_US, watch_frozen, sim, request);
    }
}

/* ---- requests ---- */

static struct command_choice choose(struct sim *sim)
{
    static const struct command_choice CHOICES[] = {
        {LIST_PUSH, 1, false}, {LIST_PUSH, 2, false}, {LIST_PUSH, 1, true},  {LIST_POP, 0, false},
        {LIST_POP, 0, false},  {LIST_POP, 0, false},  {LIST_READ, 0, false}, {LIST_READ, 0, false}};
    return CHOICES[below(sim, sizeof CHOICES / sizeof *CHOICES)];
}

static uint32_t send_command(struct application *it, struct sim_caller *caller, struct command_choice command)
{
    struct sim *sim = it->sim;
    struct list *list = &sim->impatient->lists[it->list];
    const uint32_t place = list->history.count++, request = it->list * LIST_CALLS_MAX + place;
    struct list_call *call = &list->history.calls[place];
    *call = (struct list_call){.verb = command.verb, .item = command.item};
    list->sendings[place] = (struct sending){caller->connection,
                                             sim->now_us,
                                             sim->counts.elections,
                                             term_of(caller->connection),
                                             frozen_at_us(caller->connection),
                                             NULL};
    for (uint32_t i = 0; i < place; i++) {
        if (list->history.calls[i].outcome == LIST_DONE ||
            list->sendings[i].connection == caller->connection) {
            call->after |= 1U << i;
        }
    }
    if (command.verb == LIST_PUSH) {
        sim_caller_send(caller, request, "%s " PREFIX "%u %u",
                        command.is_script ? "EVAL \"return redis.call('rpush', KEYS[1], ARGV[1])\" 1"
                                          : "RPUSH",
                        it->list, command.item);
    } else {
        sim_caller_send(caller, request,
                        command.verb == LIST_POP ? "LPOP " PREFIX "%u" : "LRANGE " PREFIX "%u 0 -1",
                        it->list);
    }
    if (command.verb != LIST_READ && list->sendings[place].frozen_at_us != 0) {
        watch_frozen(sim, request);
    }
    sim->counts.commands++;
    return request;
}

static void send_behind(void *target, uint64_t timer)
{
    struct application *it = target;
    struct list *list = &it->sim->impatient->lists[it->list];
    if (timer == it->timer && it->second.connection != NULL && sim_caller_was_read(&it->first)) {
        struct sending *ahead = &list->sendings[list->history.count - 1];
        ahead->behind = call_of(it->sim, send_command(it, &it->second, choose(it->sim)));
    }
}

static void send_pipeline(struct application *it)
{
    struct sim *sim = it->sim;
    const struct sim_connection *connection = it->first.connection;
    if (it->given_up.count > 0 && below(sim, 3) == 0) {
        it->last = it->given_up;
        it->given_up.count = 0;
    } else {
        it->last.count = below(sim, 4) == 0 ? PIPELINE_MAX : 1;
        for (uint32_t i = 0; i < it->last.count; i++) {
            it->last.commands[i] = choose(sim);
        }
    }
    for (uint32_t i = 0; i < it->last.count; i++) {
        (void)send_command(it, &it->first, it->last.commands[i]);
    }
    wake_in(it,
            below(sim, 20) == 0 ? 0 : sim_random_scale(it->first.random, PATIENCE_US_MIN, PATIENCE_US_MAX));
    if (it->last.count == 1 && it->last.commands[0].verb != LIST_READ &&
        connection->answers_count >= connection->greetings_count && below(sim, 2) == 0) {
        sim_after(sim, connection->to_node_us - sim->now_us + TURN_US, send_behind, it, it->timer);
    }
}

/* False: all lists are used up. */
static bool choose_list(struct application *it)
{
    struct sim_impatient *all = it->sim->impatient;
    const struct list_history *history = &all->lists[it->list].history;
    uint32_t unknown_count = 0;
    for (uint32_t i = 0; i < history->count; i++) {
        unknown_count += history->calls[i].outcome == LIST_UNKNOWN && history->calls[i].verb != LIST_READ;
    }
    /* Some room is kept for what follows a timeout. */
    const uint32_t limit = it->given_up.count > 0 ? LIST_CALLS_MAX - PIPELINE_MAX : LIST_CALLS_MAX / 2;
    if (it->list == 0 || history->count > limit || unknown_count > UNKNOWN_MAX) {
        it->list = all->last_list + 1 < LISTS_MAX ? ++all->last_list : 0;
        it->given_up.count = 0;
    }
    return it->list != 0;
}

/* Half of all connections are only half-closed, and their replies still count. */
static void hang_up(struct application *it)
{
    sim_caller_hang_up(&it->first);
    sim_caller_hang_up(&it->second);
}

static void on_timer(void *target, uint64_t timer)
{
    struct application *it = target;
    struct sim *sim = it->sim;
    if (timer != it->timer) {
        return;
    }
    if (waits(it) || it->first.connection == NULL) {
        it->given_up = it->given_up.count == 0 ? it->last : it->given_up;
        hang_up(it);
    }
    if (!sim->clients_may_begin || sim->clients_are_patient || !choose_list(it)) {
        hang_up(it);
    } else if (sim_client_writers_wait(sim) || !sim_caller_connect(&it->first, true)) {
        wake_in(it, PAUSE_US);
    } else {
        if (it->first.connection->to_client_us == 0) {
            sim_caller_connect_beside(&it->second, it->first.connection);
        }
        send_pipeline(it);
    }
}

/* ---- replies ---- */

static uint64_t number_of(const struct answer *answer)
{
    uint64_t number = answer->type == ANSWER_STRING ? (uint64_t)(answer->text[0] - '0') : 0;
    for (size_t i = 0; i < answer->count; i++) {
        number = number * 10 + number_of(&answer->elements[i]);
    }
    return answer->type == ANSWER_INTEGER ? (uint64_t)answer->integer : number;
}

/* Of a write that has just been answered. */
static bool keeps_others_behind(const struct sim *sim, const struct sending *sending)
{
    const struct sim_gateway *gateway = sending->connection->gateway;
    if (sim->knobs.pausers > 0 && sending->behind->verb == LIST_READ) {
        return false; /* as in Redis, reads go on during CLIENT PAUSE WRITE */
    }
    const uint64_t limit_ms = min_u64(ORDER_MS_MAX, sim->knobs.command_timeout_ms / 2);
    const uint64_t waited_us = (sim->now_us - sending->sent_us) * (100 + sim->knobs.clock_rate_percent) / 100;
    return waited_us < limit_ms * 1000 && sim->counts.elections == sending->elections_count &&
           term_of(sending->connection) == sending->term &&
           (gateway == NULL || sim_gateway_attached_us(gateway) < sending->sent_us);
}

static void on_answer(void *owner, uint32_t request, const struct answer *answer, bool is_heard)
{
    struct application *it = owner;
    struct sim *sim = it->sim;
    struct list_call *call = call_of(sim, request);
    const struct sending *sending = sending_of(sim, request);
    const enum sim_told told = sim_workload_told(answer);
    if (request == SIM_CALLER_UNASKED || (told == SIM_TOLD_DONE && answer->type == ANSWER_ERROR)) {
        sim_fail(sim, SIM_HISTORY, "an impatient client gets an answer that cannot be: %s",
                 answer_has_text(answer) ? answer->text : "no text");
    }
    if (told == SIM_TOLD_DONE) {
        if (call->outcome == LIST_NOT_DONE && answer->type != ANSWER_NIL) {
            sim_fail(sim, SIM_HISTORY,
                     "node %" PRIu64 " wakes up, and runs a write of connection %" PRIu64
                     ", which had closed",
                     sending->connection->node->id, sending->connection->number);
        }
        call->outcome = LIST_DONE;
        call->reply = number_of(answer);
        if (sending->behind != NULL && keeps_others_behind(sim, sending)) {
            sending->behind->after |= 1U << request % LIST_CALLS_MAX;
        }
        sim->counts.work[SIM_FEATURE_IMPATIENT] += it->given_up.count > 0;
    } else if (told != SIM_TOLD_UNKNOWN) {
        call->outcome = LIST_NOT_DONE;
    }
    if (is_heard && !waits(it)) {
        wake_in(it, below(sim, 2 * PAUSE_US));
    }
}

/* ---- all of them ---- */

void sim_impatient_start(struct sim *sim)
{
    static const struct sim_caller_functions functions = {on_answer, NULL};
    if (sim->knobs.impatient_clients == 0) {
        return;
    }
    sim->impatient = sim_keep(sim, sizeof *sim->impatient);
    sim->impatient->random = sim_random_for(sim, 1100);
    for (uint32_t i = 0; i < sim->knobs.impatient_clients; i++) {
        struct application *it = sim_keep(sim, sizeof *it);
        it->sim = sim;
        it->first = it->second = (struct sim_caller){
            .sim = sim,
            .random = &sim->impatient->random,
            .functions = &functions,
            .wishes = {.way = i % 2 == 0 ? SIM_WAY_GATEWAY : SIM_WAY_DIRECT, .database = SIM_OWN_DATABASE},
            .owner = it};
        wake_in(it, below(sim, PAUSE_US));
    }
}

static void follow(void *context, const struct sim_logged *logged)
{
    struct sim_impatient *all = context;
    const size_t size = strlen(PREFIX);
    FOR_EACH_COMMAND (walk, &logged->call) {
        const struct argument *words = walk.call.arguments;
        const bool pushes = strcmp(walk.call.command->name, "rpush") == 0;
        int64_t list;
        if ((pushes || strcmp(walk.call.command->name, "lpop") == 0) && words[1].size > size &&
            memcmp(words[1].bytes, PREFIX, size) == 0 &&
            number_parse_int64(words[1].bytes + size, words[1].size - size, &list)) {
            (void)list_history_run(&all->lists[list].history.end, pushes ? LIST_PUSH : LIST_POP,
                                   pushes ? (uint32_t)(words[2].bytes[0] - '0') : 0);
        }
    }
}

static void fail_list(struct sim *sim, uint32_t number)
{
    static const char *const VERBS[] = {"RPUSH", "LPOP", "LRANGE"};
    const struct list_history *history = &sim->impatient->lists[number].history;
    struct byte_buffer text = {0};
    for (const struct list_call *call = history->calls; call < history->calls + history->count; call++) {
        command_text_append(&text, "%s%s%.0u -> ", VERBS[call->verb], call->item == 0 ? "" : " ", call->item);
        if (call->outcome == LIST_DONE) {
            command_text_append(&text, "%" PRIu64 ", ", call->reply);
        } else {
            command_text_append(&text, "%s, ", call->outcome == LIST_UNKNOWN ? "?" : "must not run");
        }
    }
    sim_fail(sim, SIM_HISTORY,
             "no order explains the list " PREFIX "%u: %.*sand the log leaves %" PRIu64 " of %" PRIu64
             " pushes",
             number, (int)byte_buffer_size(&text), (const char *)byte_buffer_front(&text), history->end.items,
             history->end.pushes_count);
}

void sim_impatient_check(struct sim *sim)
{
    if (sim->impatient == NULL) {
        return;
    }
    sim_entries_walk(sim, follow, sim->impatient);
    for (uint32_t number = 1; number <= sim->impatient->last_list; number++) {
        if (!list_history_has_order(&sim->impatient->lists[number].history)) {
            fail_list(sim, number);
        }
    }
}
