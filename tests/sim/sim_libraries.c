/* sim_libraries.c: see sim_libraries.h. */
#include "sim_libraries.h"

#include "sim_caller.h"
#include "sim_client.h"
#include "sim_gateway.h"
#include "sim_outage_rules.h"
#include "sim_workload.h"

#include "gateway.h"
#include "minimum.h"

#include <stdarg.h>
#include <string.h>

enum {
    PAUSE_US = 120000,
    PATIENCE_US_MIN = 55000,
    PATIENCE_US_MAX = 3000000,
    BLOCKS_MS_MIN = 20,
    BLOCKS_MS_MAX = 1000,
    STEP_CALLS_MAX = 6,
    JOBS_MAX = 24,
};

static const struct habit {
    enum { MIXES, READS, TRANSACTS, LEAVES, FORGETS, SUBSCRIBES, WORKS } work;
    uint32_t open_max; /* it sends nothing while so many calls are unanswered */
    const char *name;
    uint64_t timeout_ms; /* in the gateway's table */
    bool needs_proof;
} HABITS[] = {
    {MIXES, 6, "ioredis", 0, false},
    {READS, 3, NULL, 0, false},
    {TRANSACTS, 3, "node-redis", 0, false},
    {LEAVES, 1, "redis-py", 0, false},
    {LEAVES, 3, NULL, 0, false},
    {FORGETS, 1, NULL, 0, false},
    {MIXES, 10, "GlideJS", 250, false},
    {MIXES, 10, "redis-rs", 500, true},
    {MIXES, 1, "redis-rs", 500, true},
    {MIXES, 6, "SE.Redis", 5000, false},
    {SUBSCRIBES, 1, NULL, 0, false},
    {WORKS, 1, NULL, 0, false}, /* behind its subscriber */
};
enum { CLIENTS = sizeof HABITS / sizeof *HABITS };

struct client {
    struct sim_libraries *all;
    const struct habit *habit;
    struct sim_caller caller;
    struct sim_call_line *line;
    uint64_t patience_us;
    const struct sim_call *given_up; /* NULL: nothing is to be resent */
    enum { OUTSIDE, WATCHES, QUEUES, HAS_QUEUED } stage;
};

struct sim_libraries {
    struct sim_random random;
    struct sim_calls calls;
    struct client clients[CLIENTS];
    struct sim_call *jobs[JOBS_MAX]; /* acknowledged pushes that no pop has been sent for */
    uint32_t jobs_count;
    bool has_raised_timeouts, may_connect;
};

static uint64_t below(const struct client *it, uint64_t limit)
{
    return sim_random_below(&it->all->random, limit);
}

/* ---- calls ---- */

static uint32_t next_id(const struct client *it)
{
    return it->all->calls.last_id + 1;
}

__attribute__((format(printf, 3, 4))) static struct sim_call *
send_call(struct client *it, enum sim_call_kind kind, const char *format, ...)
{
    struct sim_call_line *line = it->line;
    const uint32_t id = ++it->all->calls.last_id;
    struct sim_call *call = &it->all->calls.list[id];
    *call = (struct sim_call){.line = line,
                              .kind = kind,
                              .id = id,
                              .number = line->connection->greetings_count + line->calls_count++,
                              .is_queued = it->stage == QUEUES,
                              .is_in_transaction = it->stage != OUTSIDE,
                              .effect = call};
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(call->text, sizeof call->text, format, arguments);
    va_end(arguments);
    sim_caller_send(&it->caller, id, "%s", call->text);
    call->arrived_us = line->connection->to_node_us;
    if (line->last != NULL) {
        line->last->next = call;
    }
    line->last = call;
    line->first_open = line->first_open != NULL ? line->first_open : call;
    it->caller.sim->counts.commands++;
    return call;
}

static void send_write(struct client *it, uint32_t key)
{
    const char *verb = it->stage == OUTSIDE && below(it, 4) == 0
                           ? "EVAL \"return redis.call('append', KEYS[1], ARGV[1])\" 1"
                           : "APPEND";
    send_call(it, CALL_WRITE, "%s written%u ~%u~", verb, key, next_id(it))->key = key;
}

/* A job's number decides the type of its key. */
enum job_type { OF_SET, OF_SORTED_SET, OF_LIST };

static enum job_type type_of(uint32_t job)
{
    return (enum job_type)min_u64(job % 6, OF_LIST);
}

static void send_push(struct client *it)
{
    static const char *const WORDS[][2] = {{"SADD", "job"}, {"ZADD", "1 job"}, {"RPUSH", "job"}};
    const char *const *words = WORDS[type_of(next_id(it))];
    (void)send_call(it, CALL_PUSH, "%s q~%u~ %s", words[0], next_id(it), words[1]);
}

static void send_pop(struct client *it)
{
    static const char *const WORDS[][2] = {{"SPOP", ""},
                                           {"ZPOPMIN", ""},
                                           {"LPOP", ""},
                                           {"RPOP", " 2"},
                                           {"LMOVE", " taken LEFT LEFT"},
                                           {"LMPOP 1", " LEFT"},
                                           {"BLPOP", ""},
                                           {"BLMOVE", " taken LEFT LEFT"}};
    enum { FIRST_BLOCKING = 6, ROWS = sizeof WORDS / sizeof *WORDS };
    struct sim_libraries *all = it->all;
    const bool works = it->habit->work == WORKS;
    const bool has_job = all->jobs_count > 0 && below(it, 8) > 0 &&
                         (!works || type_of(all->jobs[all->jobs_count - 1]->id) == OF_LIST);
    struct sim_call *job = has_job ? all->jobs[--all->jobs_count] : NULL;
    const uint32_t tag = has_job ? job->id : next_id(it);
    const uint64_t row = works                                ? FIRST_BLOCKING
                         : has_job && type_of(tag) != OF_LIST ? type_of(tag)
                         : it->stage != OUTSIDE               ? OF_LIST
                                                              : OF_LIST + below(it, ROWS - OF_LIST);
    const uint64_t ms =
        row < FIRST_BLOCKING ? 0 : sim_random_scale(&all->random, BLOCKS_MS_MIN, BLOCKS_MS_MAX);
    struct sim_call *call = ms == 0 ? send_call(it, CALL_POP, "%s q~%u~%s", WORDS[row][0], tag, WORDS[row][1])
                                    : send_call(it, CALL_POP, "%s q~%u~%s %.3f", WORDS[row][0], tag,
                                                WORDS[row][1], (double)ms / 1000);
    call->blocks_us = ms * 1000;
    call->can_go_back = row == FIRST_BLOCKING;
    call->job = job;
    if (has_job) {
        job->taker = call;
    }
}

static void send_read(struct client *it)
{
    (void)send_call(it, CALL_READ, "STRLEN written%u", (uint32_t)below(it, SIM_CALL_KEYS));
}

static void go_on_with_transaction(struct client *it)
{
    if (it->stage == OUTSIDE && it->habit->work == TRANSACTS && below(it, 2) == 0) {
        (void)send_call(it, CALL_CONTROL, "WATCH unchanged");
        it->stage = WATCHES;
    } else if (it->stage == OUTSIDE || it->stage == WATCHES) {
        (void)send_call(it, CALL_CONTROL, "MULTI");
        it->stage = QUEUES;
    } else if (it->stage == QUEUES) {
        if (below(it, 2) == 0) {
            send_pop(it);
        } else {
            send_write(it, 0);
        }
        it->stage = HAS_QUEUED;
    } else {
        struct sim_call *queued = it->line->last;
        send_call(it, CALL_EXEC, "EXEC")->effect = queued;
        it->stage = OUTSIDE;
    }
}

static void send_any(struct client *it)
{
    const uint64_t choice = below(it, 12);
    if (choice < 4) {
        send_write(it, (uint32_t)below(it, SIM_CALL_KEYS));
    } else if (choice < 7 && it->all->jobs_count < JOBS_MAX / 2) {
        send_push(it);
    } else if (choice < 10) {
        send_pop(it);
    } else if (choice == 10 && it->habit->work == MIXES) {
        do {
            go_on_with_transaction(it);
        } while (it->stage != OUTSIDE);
    } else {
        send_read(it);
    }
}

/* The call gets a new tag, so that the data shows which of the two has run. */
static void resend(struct client *it)
{
    if (it->given_up->kind == CALL_WRITE) {
        send_write(it, it->given_up->key);
    } else {
        send_any(it);
    }
    it->given_up = NULL;
}

static void step(struct client *it)
{
    switch (it->habit->work) {
    case MIXES:
    case LEAVES:
        (it->given_up != NULL ? resend : send_any)(it);
        break;
    case READS:
        send_read(it);
        break;
    case TRANSACTS:
        if (it->stage == WATCHES && (below(it, 3) > 0 || sim_caller_open_count(&it->caller) > 0)) {
            (below(it, 2) == 0 ? send_read : send_push)(it);
        } else if (sim_caller_open_count(&it->caller) == 0) {
            go_on_with_transaction(it);
        }
        break;
    case FORGETS:
        send_write(it, 0);
        send_read(it);
        send_write(it, 1);
        sim_caller_hang_up(&it->caller);
        break;
    case SUBSCRIBES:
        (void)send_call(it, CALL_CONTROL, it->line->calls_count == 0 ? "SUBSCRIBE events" : "PING");
        break;
    case WORKS:
        send_pop(it);
        break;
    }
}

/* ---- connections ---- */

/* Once a node knows the database, they come to the gateway even while all nodes are down. */
static bool connect_client(struct client *it)
{
    struct sim_libraries *all = it->all;
    struct sim *sim = it->caller.sim;
    if (all->may_connect) {
        sim_caller_connect_to(&it->caller, sim->nodes[0], true);
    } else if (!sim_caller_connect(&it->caller, true)) {
        return false;
    }
    all->may_connect = true;
    it->stage = OUTSIDE;
    it->patience_us = sim_random_scale(&all->random, PATIENCE_US_MIN, PATIENCE_US_MAX);
    it->line = sim_keep(sim, sizeof *it->line);
    *it->line =
        (struct sim_call_line){.next = all->calls.lines,
                               .connection = it->caller.connection,
                               .opened_us = sim->now_us,
                               .idle_us = sim->now_us,
                               .timeout_us = all->has_raised_timeouts ? 0 : it->habit->timeout_ms * 1000,
                               .needs_proof = it->habit->needs_proof,
                               .is_subscriber = it->habit->work == SUBSCRIBES,
                               .subscriber = it->habit->work == WORKS ? it[-1].line : NULL};
    all->calls.lines = it->line;
    if (it->line->is_subscriber && it[1].line != NULL) {
        it[1].line->subscriber = it->line;
    }
    if (it->habit->name != NULL) {
        (void)send_call(it, CALL_CONTROL, "CLIENT SETINFO LIB-NAME %s", it->habit->name);
    }
    return true;
}

/* A library that names itself awaits the replies to its greeting. */
static bool may_send(struct client *it)
{
    const struct sim_connection *connection = it->caller.connection;
    const uint64_t one_in = it->habit->work == FORGETS || it->habit->work == SUBSCRIBES ? 6 : 1;
    if (sim_client_writers_wait(it->caller.sim) || below(it, one_in) > 0 ||
        (connection == NULL && !connect_client(it))) {
        return false;
    }
    connection = it->caller.connection;
    return sim_caller_open_count(&it->caller) < it->habit->open_max &&
           (it->habit->name == NULL || connection->answers_count > connection->greetings_count);
}

static void on_timer(void *target, uint64_t number)
{
    struct client *it = target;
    struct sim *sim = it->caller.sim;
    const bool waits = sim_caller_open_count(&it->caller) > 0;
    (void)number;
    if (waits && it->habit->work == LEAVES && sim->now_us - it->caller.moved_us >= it->patience_us) {
        it->given_up = it->line->last;
        sim_caller_hang_up(&it->caller);
    }
    if (!sim->faults_may_begin || next_id(it) + STEP_CALLS_MAX > SIM_CALLS_MAX) {
        if (!waits) {
            sim_caller_hang_up(&it->caller);
            return;
        }
    } else if (may_send(it)) {
        step(it);
    }
    uint64_t pause_us = 1 + below(it, 2 * PAUSE_US);
    if (it->habit->work == LEAVES && sim_caller_open_count(&it->caller) > 0) {
        pause_us = min_u64(pause_us, it->caller.moved_us + it->patience_us - sim->now_us);
    }
    sim_after(sim, pause_us, on_timer, it, 0);
}

/* ---- replies ---- */

static bool is_empty(const struct answer *answer)
{
    return answer->type == ANSWER_NIL || (answer->type == ANSWER_ARRAY && answer->count == 0);
}

/* It is no error. False: the call has done nothing. */
static bool has_run(const struct sim_calls *calls, const struct sim_call *call, const struct answer *answer)
{
    if (call->kind == CALL_POP && is_empty(answer) && call->left_us == 0) {
        sim_outage_rules_check_refusal(calls, call);
    }
    if (call->kind == CALL_POP && is_empty(answer) && call->job != NULL && call->blocks_us == 0) {
        sim_outage_rules_fail(call, SIM_HISTORY, "a pop does not find its job");
    }
    return !is_empty(answer);
}

static void check_error(const struct sim_calls *calls, const struct sim_call *call,
                        const struct answer *answer)
{
    const enum sim_told told = sim_workload_told_on(call->line->connection, answer);
    if (sim_workload_is_error(answer, "TRYAGAIN ") && call->blocks_us == 0) {
        sim_outage_rules_check_refusal(calls, call);
    } else if (told == SIM_TOLD_DOWN || told == SIM_TOLD_UNKNOWN) {
        if (!call->has_timed_out && !call->line->may_have_given_up) {
            sim_outage_rules_fail(call, SIM_HISTORY, "a call that has to wait gets the error of an outage");
        }
    } else if (sim_workload_is_error(answer, "EXECABORT ") && calls->close_after_us == 0) {
        return; /* its queued call has got an error */
    } else if (!sim_workload_may_lack_room(calls->sim) || (told != SIM_TOLD_FULL && told != SIM_TOLD_EARLY)) {
        sim_outage_rules_fail(call, SIM_HISTORY, answer->text);
    }
}

static void on_answer(void *owner, uint32_t request, const struct answer *answer, bool is_heard)
{
    struct client *it = owner;
    struct sim_libraries *all = it->all;
    struct sim_call *call = &all->calls.list[request];
    if (request == SIM_CALLER_UNASKED) {
        sim_fail(it->caller.sim, SIM_HISTORY, "a library gets a reply that it did not ask for");
    }
    if (sim_workload_is_dropped(answer) || (call->is_queued && answer_is(answer, "QUEUED"))) {
        return;
    }
    if (answer->type == ANSWER_ERROR) {
        check_error(&all->calls, call, answer);
    }
    if (sim_workload_told(answer) == SIM_TOLD_UNKNOWN) {
        return;
    }
    call->line->has_subscribed |= call->line->is_subscriber && answer->type != ANSWER_ERROR;
    if (call->kind == CALL_EXEC && answer->count == 1) {
        answer = &answer->elements[0];
    }
    if (answer->type == ANSWER_ERROR || !has_run(&all->calls, call, answer)) {
        call->effect->fate = CALL_MUST_NOT_RUN;
        call->effect->why = "its reply said that it had not";
    } else if (call->effect->fate != CALL_MUST_NOT_RUN) {
        call->effect->fate = CALL_MUST_RUN;
        call->effect->why = "it was acknowledged";
    }
    if (is_heard && call->kind == CALL_PUSH && call->fate == CALL_MUST_RUN && all->jobs_count < JOBS_MAX) {
        all->jobs[all->jobs_count++] = call;
    }
}

/* ---- all of them ---- */

/* Short times let a run of a few seconds reach the limits. */
static void start_gateway(struct sim *sim)
{
    struct sim_libraries *all = sim->libraries;
    const bool is_hasty = sim->knobs.long_blackouts == 0 && sim_random_chance(&all->random, 600);
    const uint64_t outage_ms =
        is_hasty ? sim_random_between(&all->random, 600, 1000) : GATEWAY_LEAVE_AFTER_MS;
    const bool gives_errors = is_hasty && sim_random_chance(&all->random, 200);
    const uint64_t close_after_ms = gives_errors ? 0 : is_hasty ? outage_ms * 3 / 2 : GATEWAY_CLOSE_AFTER_MS;
    all->has_raised_timeouts = sim_random_chance(&all->random, 100);
    const struct sim_gateway_watcher watcher = {&all->calls, sim_outage_rules_on_output,
                                                sim_outage_rules_on_turn};
    all->calls.sim = sim;
    all->calls.error_after_us = gives_errors ? outage_ms * 1000 : 0;
    all->calls.close_after_us = close_after_ms * 1000;
    const struct sim_gateway_settings settings = {outage_ms, gives_errors ? outage_ms : 0, close_after_ms,
                                                  all->has_raised_timeouts};
    all->calls.gateway = sim_gateway_start_third(sim, &settings, &watcher);
}

void sim_libraries_start(struct sim *sim)
{
    static const struct sim_caller_functions functions = {on_answer, NULL};
    if (sim->knobs.impatient_clients == 0) {
        return;
    }
    struct sim_libraries *all = sim->libraries = sim_keep(sim, sizeof *all);
    all->random = sim_random_for(sim, 1300);
    start_gateway(sim);
    for (uint32_t i = 0; i < CLIENTS; i++) {
        struct client *it = &all->clients[i];
        const bool is_of_pair = HABITS[i].work == SUBSCRIBES || HABITS[i].work == WORKS;
        const struct sim_wishes wishes = {.gateway = all->calls.gateway,
                                          .host = is_of_pair ? "10.0.0.2" : NULL,
                                          .has_own_login = is_of_pair,
                                          .has_own_protocol = is_of_pair,
                                          .never_tracks = true,
                                          .database = SIM_OWN_DATABASE};
        *it = (struct client){
            .all = all,
            .habit = &HABITS[i],
            .caller = {
                .sim = sim, .random = &all->random, .functions = &functions, .wishes = wishes, .owner = it}};
        sim_after(sim, 1 + below(it, PAUSE_US), on_timer, it, 0);
    }
}

struct sim_gateway *sim_libraries_gateway(const struct sim *sim)
{
    return sim->libraries == NULL ? NULL : sim->libraries->calls.gateway;
}

bool sim_libraries_are_done(struct sim *sim)
{
    for (uint32_t i = 0; i < CLIENTS && sim->libraries != NULL; i++) {
        if (sim->libraries->clients[i].caller.connection != NULL) {
            return false;
        }
    }
    return true;
}

void sim_libraries_check(struct sim *sim)
{
    if (sim->libraries != NULL) {
        sim_outage_rules_check_fates(&sim->libraries->calls);
    }
}
