/* sim_queues.c: see sim_queues.h. */
#include "sim_queues.h"

#include "sim_client.h"
#include "sim_queue_requests.h"
#include "sim_workload.h"

#include <inttypes.h>
#include <stdlib.h>

enum {
    PUSHERS = 2,
    REQUESTS_MAX = 2000, /* a longer run would show little more */
    PUSHES_OPEN_MAX = 6,
    TIMEOUT_MS_MAX = 2000,
    POLL_MS_MAX = 60,
    POLLS_MAX = 12,
    PATIENCE_US = 3000000,
    AGAIN_US = 40000,
    PUT_BACK_TIMEOUTS = 3, /* election time-outs */
    DOUBT_TIMEOUTS = 3,    /* two, by the slowest clock */
};

struct worker {
    struct sim_caller caller;
    struct sim_caller unblocker;
    uint32_t number;
    uint32_t request;    /* its last pop; 0: none */
    bool is_waiting;     /* that is not answered */
    bool has_token;      /* it stands under ONCE, and is asked again until items come */
    uint32_t unblocks;   /* on this connection: that were sent, and may still end a wait */
    uint64_t polls_left; /* so many times it repeats that pop after a timeout */
    uint64_t step;
};

struct sim_queues {
    struct worker *workers;
    struct sim_caller pushers[PUSHERS];
    bool has_killed;
};

static void on_worker_step(void *target, uint64_t step);
static void on_push_for(void *target, uint64_t pusher);

static uint64_t below(struct sim *sim, uint64_t limit)
{
    return sim_random_below(&sim->queue_requests->random, limit);
}

static bool percent(struct sim *sim, uint64_t chance)
{
    return below(sim, 100) < chance;
}

static uint64_t around(struct sim *sim, uint64_t mean_us)
{
    return 1 + below(sim, 2 * mean_us);
}

/* Up to about the time of two writes. */
static uint64_t soon(struct sim *sim)
{
    return 1 + below(sim, 6 * sim->knobs.delay_us + 2 * sim->knobs.disk_us);
}

static bool is_over(const struct sim *sim)
{
    return !sim->clients_may_begin;
}

static bool has_to_pause(const struct sim *sim)
{
    return (sim->queue_requests->count >= REQUESTS_MAX && !is_over(sim)) || sim_client_writers_wait(sim);
}

static bool connect_somewhere(struct sim_caller *caller)
{
    return sim_caller_connect(caller, percent(caller->sim, caller->sim->knobs.plain_workers_percent));
}

/* ---- workers ------------------------------------------------------------------------------------- */

static struct sim_queue_pop pop_of(const struct worker *worker)
{
    return worker->caller.sim->queue_requests->all[worker->request].pop;
}

static void step_in(struct worker *worker, uint64_t in_us)
{
    sim_after(worker->caller.sim, in_us, on_worker_step, worker, ++worker->step);
}

static void leave(void *owner)
{
    struct worker *worker = owner;
    sim_caller_hang_up(&worker->caller);
    sim_caller_hang_up(&worker->unblocker);
    worker->is_waiting = false;
    worker->unblocks = 0;
    step_in(worker, around(worker->caller.sim, AGAIN_US));
}

/* By the quickest clock. */
static bool time_is_over(const struct sim *sim, const struct sim_queue_request *request)
{
    const uint64_t waited_us =
        (sim->now_us - request->asked_us) * (100 + sim->knobs.clock_rate_percent) / 100;
    return request->timeout_ms > 0 && waited_us >= request->timeout_ms * 1000;
}

/* A plain client waits whoever leads, as long as its node is a member, is not stopped, and does not send it
 * away for want of a leader. Only a snapshot may hold its pop unseen. */
static void check_was_patient(const struct worker *worker, const struct sim_queue_request *request,
                              const struct answer *answer)
{
    struct sim *sim = worker->caller.sim;
    const struct sim_node *node = request->connection->node;
    const enum sim_told told = sim_workload_told(answer);
    const bool is_given_up = told == SIM_TOLD_DOWN || (told == SIM_TOLD_UNKNOWN && sim->knobs.snapshots == 0);
    const bool node_ends = node->asked_to_stop || node->incarnation != request->connection->incarnation ||
                           sim_node_may_be_refused(node);
    if (request->pop.keys_count > 0 && request->connection->is_plain && is_given_up && !node_ends &&
        !request->connection->is_sent_away && worker->unblocks == 0 && !time_is_over(sim, request)) {
        sim_queue_fail(sim, request, answer, "a plain client does not wait for as long as it asked");
    }
}

static void check_end_of_wait(struct worker *worker, const struct sim_queue_request *request,
                              const struct answer *answer)
{
    struct sim *sim = worker->caller.sim;
    if (answer->type == ANSWER_NIL && time_is_over(sim, request)) {
        return;
    }
    if (worker->unblocks == 0) {
        sim_queue_fail(sim, request, answer, "a wait ends before its time");
    }
    worker->unblocks--;
}

static void on_worker_answer(void *owner, uint32_t number, const struct answer *answer, bool is_heard)
{
    struct worker *worker = owner;
    struct sim *sim = worker->caller.sim;
    const struct sim_queue_request *request = sim_queue_record(sim, number, answer, is_heard);
    if (!is_heard) {
        return;
    }
    if (number == worker->request) {
        worker->is_waiting = false;
        worker->has_token = worker->has_token && request->told != SIM_QUEUE_DONE;
    }
    if (answer->type == ANSWER_NIL || sim_queue_is_unblocked(answer)) {
        sim->queue_requests->all[number].has_timed_out = worker->unblocks == 0;
        check_end_of_wait(worker, request, answer);
        if (request->pause_end != 0 && percent(sim, 20)) {
            sim_after(sim, 1, on_push_for, worker, below(sim, PUSHERS));
        }
    } else if (answer->type == ANSWER_ERROR) {
        check_was_patient(worker, request, answer);
        leave(worker);
        return;
    }
    if (sim_caller_open_count(&worker->caller) == 0) {
        step_in(worker, percent(sim, 50) ? 1 : around(sim, sim->knobs.push_ms * 1000));
    }
}

static void on_unblock_answer(void *owner, uint32_t number, const struct answer *answer, bool is_heard)
{
    struct worker *worker = owner;
    (void)number;
    if (!is_heard || answer->type != ANSWER_INTEGER || answer->integer != 0) {
        return;
    }
    if (worker->unblocks == 0) {
        sim_fail(worker->caller.sim, SIM_HISTORY,
                 "CLIENT UNBLOCK %" PRIu64 " was told 0, and has ended a wait",
                 worker->caller.connection->number);
    }
    worker->unblocks--;
}

/* It closes its connection, vanishes, or is unblocked; or its node dies. */
static void on_disturbance(void *target, uint64_t request)
{
    struct worker *worker = target;
    struct sim *sim = worker->caller.sim;
    if (worker->request != request || !worker->is_waiting || is_over(sim)) {
        return;
    }
    struct sim_node *node = worker->caller.connection->node;
    if (sim->knobs.doubts != 0 && sim->faults_may_begin && !sim->queues->has_killed &&
        sim_node_listens(node) && percent(sim, 20)) {
        sim->queues->has_killed = true; /* once, so that the others remember */
        node->calls_left = 1;
        node->start_again_in_us = around(sim, sim->knobs.down_ms * 1000);
        return;
    }
    const bool vanishes = percent(sim, worker->has_token ? 50 : 5);
    if (vanishes) {
        sim_caller_vanish(&worker->caller);
    }
    if (vanishes || percent(sim, 70) || worker->caller.connection->gateway != NULL ||
        node->state == SIM_NODE_DOWN || node->incarnation != worker->caller.connection->incarnation) {
        leave(worker);
        return;
    }
    if (worker->unblocker.connection == NULL) {
        sim_caller_connect_to(&worker->unblocker, node, true);
    }
    worker->unblocks++;
    sim_caller_send(&worker->unblocker, 1, "CLIENT UNBLOCK %" PRIu64 " %s", worker->caller.connection->number,
                    percent(sim, 50) ? "TIMEOUT" : "ERROR");
}

/* Pops in front of the one that it waits for. Some find what it has pushed itself, and all have a timeout. */
static void send_pipeline(struct worker *worker)
{
    struct sim *sim = worker->caller.sim;
    for (uint64_t left = 1 + below(sim, 4); left > 0; left--) {
        const struct sim_queue_pop pop = sim_queue_draw_pop(sim, worker->number);
        if (pop.keys[0][1] != 'w' && percent(sim, 70)) {
            sim_queue_push_plainly(&worker->caller, pop.keys[0]);
        }
        const uint64_t timeout_ms = 1 + below(sim, 100);
        (void)sim_queue_send_pop(&worker->caller, pop, timeout_ms, percent(sim, 50));
    }
}

/* False: it does not poll now. */
static bool try_poll(struct worker *worker)
{
    struct sim *sim = worker->caller.sim;
    const struct sim_queue_request *last = &sim->queue_requests->all[worker->request];
    if (worker->polls_left > 0 && last->has_timed_out && last->connection == worker->caller.connection) {
        worker->polls_left--;
        sim_queue_poll_again(&worker->caller, worker->request);
        return true;
    }
    worker->polls_left =
        !worker->has_token && worker->number % 2 == 0 && percent(sim, 50) ? 1 + below(sim, POLLS_MAX) : 0;
    if (worker->polls_left > 0) {
        const struct sim_queue_pop pop = sim_queue_draw_pop(sim, worker->number);
        worker->request = sim_queue_send_pop(
            &worker->caller, pop, sim_random_scale(&sim->queue_requests->random, 1, POLL_MS_MAX), false);
    }
    return worker->polls_left > 0;
}

static void ask(struct worker *worker)
{
    struct sim *sim = worker->caller.sim;
    struct sim_queue_pop pop = worker->has_token ? pop_of(worker) : sim_queue_draw_pop(sim, worker->number);
    if (!worker->has_token && sim_may_have_tokens(sim) && percent(sim, 15)) {
        worker->has_token = true;
        pop.token = SIM_QUEUE_NEW_TOKEN;
    }
    const uint64_t timeout_ms = !is_over(sim) && percent(sim, 60)
                                    ? sim_random_scale(&sim->queue_requests->random, 1, TIMEOUT_MS_MAX)
                                    : 0;
    if (!is_over(sim) && !worker->has_token && percent(sim, 15)) {
        send_pipeline(worker);
    }
    worker->request = sim_queue_send_pop(&worker->caller, pop, timeout_ms, !is_over(sim) && percent(sim, 15));
}

/* ---- pushers ------------------------------------------------------------------------------------- */

static bool token_is_kept(struct sim *sim, uint32_t token)
{
    char key[SIM_QUEUE_KEY_BYTES];
    (void)snprintf(key, sizeof key, "qo%" PRIu32, token);
    return sim_queue_exists(sim, key);
}

/* To a key of this worker's. At the end only if he has nothing else to wait for. */
static void push_for(struct sim_caller *pusher, struct worker *worker)
{
    struct sim *sim = pusher->sim;
    if (worker->request == 0 || has_to_pause(sim) || (is_over(sim) && !worker->is_waiting) ||
        sim_caller_open_count(pusher) >= (is_over(sim) ? 1 : PUSHES_OPEN_MAX)) {
        return;
    }
    const struct sim_queue_pop pop = pop_of(worker);
    const char *key = pop.keys[below(sim, pop.keys_count)];
    for (uint32_t i = 0; i < pop.keys_count; i++) {
        if ((is_over(sim) || pop.keys[i][1] == 'w') && sim_queue_exists(sim, pop.keys[i])) {
            return;
        }
    }
    if (((is_over(sim) || key[1] == 'w') && token_is_kept(sim, pop.token)) || !connect_somewhere(pusher)) {
        return;
    }
    sim_queue_push(pusher, key);
    if (percent(sim, sim->knobs.worker_breaks_percent)) {
        sim_after(sim, soon(sim), on_disturbance, worker, worker->request);
    }
}

static void on_push_for(void *target, uint64_t pusher)
{
    struct worker *worker = target;
    push_for(&worker->caller.sim->queues->pushers[pusher], worker);
}

static void on_pusher_answer(void *owner, uint32_t number, const struct answer *answer, bool is_heard)
{
    struct sim_caller *pusher = owner;
    struct sim *sim = pusher->sim;
    (void)sim_queue_record(sim, number, answer, is_heard);
    if (is_heard && answer->type == ANSWER_ERROR) {
        sim_caller_hang_up(pusher);
    }
}

static void on_pusher_step(void *target, uint64_t number)
{
    struct sim_caller *pusher = target;
    struct sim *sim = pusher->sim;
    (void)number;
    if (sim_caller_open_count(pusher) > 0 ? sim->now_us - pusher->moved_us > PATIENCE_US : percent(sim, 3)) {
        sim_caller_hang_up(pusher);
    }
    push_for(pusher, &sim->queues->workers[below(sim, sim->knobs.workers)]);
    if (!is_over(sim) || sim_queues_find_waiting(sim) != NULL) {
        sim_after(sim, around(sim, is_over(sim) ? AGAIN_US : sim->knobs.push_ms * 1000), on_pusher_step,
                  pusher, 0);
    }
}

/* ---- what a worker does -------------------------------------------------------------------------- */

/* It stays with a member whatever happens. At the end it leaves when no item can come: the map is full. */
static bool gives_up(const struct worker *worker)
{
    struct sim *sim = worker->caller.sim;
    const struct sim_queue_pop pop = pop_of(worker);
    bool is_in_vain = is_over(sim) && sim_workload_has_small_map(sim);
    for (uint32_t i = 0; i < pop.keys_count && is_in_vain; i++) {
        is_in_vain = !sim_queue_exists(sim, pop.keys[i]);
    }
    return is_in_vain || sim_connection_is_off_cluster(worker->caller.connection);
}

static void on_worker_step(void *target, uint64_t step)
{
    struct worker *worker = target;
    struct sim *sim = worker->caller.sim;
    if (step != worker->step) {
        return;
    }
    if (sim_caller_open_count(&worker->caller) > 0) {
        if (gives_up(worker)) {
            leave(worker);
        } else {
            step_in(worker, PATIENCE_US);
        }
        return;
    }
    if (is_over(sim) && !worker->has_token) {
        return;
    }
    if (has_to_pause(sim) || !connect_somewhere(&worker->caller)) {
        step_in(worker, around(sim, AGAIN_US));
        return;
    }
    if (!try_poll(worker)) {
        ask(worker);
    }
    worker->is_waiting = true;
    step_in(worker, PATIENCE_US);
    if (percent(sim, 20)) {
        const uint64_t pusher = below(sim, PUSHERS); /* by itself: compilers order arguments as they like */
        sim_after(sim, soon(sim) / 4, on_push_for, worker, pusher);
    }
    if (percent(sim, sim->knobs.worker_breaks_percent / 2)) {
        sim_after(sim, percent(sim, 50) ? soon(sim) : around(sim, PATIENCE_US / 4), on_disturbance, worker,
                  worker->request);
    }
}

/* ---- all of them --------------------------------------------------------------------------------- */

void sim_queues_create(struct sim *sim)
{
    static const struct sim_caller_functions of_worker = {on_worker_answer, leave};
    static const struct sim_caller_functions of_unblocker = {on_unblock_answer, NULL};
    static const struct sim_caller_functions of_pusher = {on_pusher_answer, NULL};
    struct sim_queues *queues = sim_allocate(sizeof *queues);
    struct sim_queue_requests *requests = sim_allocate(sizeof *requests);
    struct sim_caller caller = {.sim = sim, .random = &requests->random};
    sim->queue_requests = requests;
    sim->queues = queues;
    requests->random.state = sim->seed * UINT64_C(0xC2B2AE3D27D4EB4F) + 11;
    requests->all = sim_grow(NULL, 0, &requests->capacity, sizeof *requests->all);
    requests->count = 1;
    queues->workers = sim_allocate(sim->knobs.workers * sizeof *queues->workers);
    for (uint32_t i = 0; i < sim->knobs.workers; i++) {
        struct worker *worker = &queues->workers[i];
        caller.owner = worker;
        *worker = (struct worker){.caller = caller, .unblocker = caller, .number = i};
        worker->caller.functions = &of_worker;
        worker->caller.wishes.is_slow = i % 3 == 2;
        worker->unblocker.wishes.way = SIM_WAY_DIRECT;
        worker->unblocker.functions = &of_unblocker;
    }
    caller.functions = &of_pusher;
    for (uint32_t i = 0; i < PUSHERS; i++) {
        caller.owner = &queues->pushers[i];
        queues->pushers[i] = caller;
    }
}

void sim_queues_destroy(struct sim *sim)
{
    struct sim_queues *queues = sim->queues;
    free(queues->workers);
    free(sim->queue_requests->all);
    free(sim->queue_requests);
    free(queues);
}

void sim_queues_start(struct sim *sim)
{
    for (uint32_t i = 0; i < sim->knobs.workers; i++) {
        step_in(&sim->queues->workers[i], around(sim, AGAIN_US));
    }
    for (uint32_t i = 0; i < PUSHERS && sim->knobs.workers > 0; i++) {
        sim_after(sim, around(sim, AGAIN_US), on_pusher_step, &sim->queues->pushers[i], 0);
    }
}

const char *sim_queues_find_waiting(const struct sim *sim)
{
    const struct sim_queues *queues = sim->queues;
    for (uint32_t i = 0; i < sim->knobs.workers; i++) {
        const struct worker *worker = &queues->workers[i];
        if (worker->has_token || sim_caller_open_count(&worker->caller) > 0) {
            return sim->queue_requests->all[worker->request].text;
        }
    }
    for (uint32_t i = 0; i < PUSHERS; i++) {
        if (sim_caller_open_count(&queues->pushers[i]) > 0) {
            return "a push";
        }
    }
    return NULL;
}

void sim_queues_end(struct sim *sim)
{
    if (sim->knobs.workers == 0) {
        return;
    }
    const uint64_t doubts_ms = sim->knobs.doubts * DOUBT_TIMEOUTS *
                               (sim_knobs_command_timeout_ms(&sim->knobs) + sim->knobs.election_timeout_ms);
    sim_run_until(sim, sim->now_us + (PUT_BACK_TIMEOUTS * sim->knobs.election_timeout_ms + doubts_ms) * 1000);
    sim_queue_note_lives(sim);
}

struct sim_queue_history *sim_queues_begin_history(struct sim *sim, struct sim_waiters *waiters)
{
    return sim->knobs.workers == 0
               ? NULL
               : sim_queue_history_begin(sim, waiters, sim->queue_requests->all, sim->queue_requests->count);
}
