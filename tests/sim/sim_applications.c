/* sim_applications.c: see sim_applications.h. */
#include "sim_applications.h"

#include "answer_reader.h"
#include "sim_client.h"
#include "sim_gateway.h"
#include "sim_large.h"
#include "sim_workload.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum {
    GATEWAYS = 2,
    APPLICATIONS_MAX = 12,
    STEPS_MAX = 32,
    THINK_US = 30000,
    NUMBERS_MAX = 1 << 16,
    TEXT_BYTES = 160
};

/* In place of the number that a reply must end with. */
enum { NO_ERROR = -1, SHARED_COUNT = -2, JOB = -3, NIL = -4 };

struct application {
    struct sim_gateway *gateway;
    struct gateway_lane *lane; /* NULL: it has none */
    struct answer_reader reader;
    int key, count;
    struct step {
        char request[TEXT_BYTES];
        int wanted;
    } steps[STEPS_MAX];
    uint32_t steps_count, sent_count, answered_count;
};

/* From 1 to `made`, each of which is told once. */
struct numbers {
    int made, told;
    bool was_told[NUMBERS_MAX];
};

struct sim_applications {
    struct sim_gateway gateways[GATEWAYS];
    struct application list[APPLICATIONS_MAX];
    struct numbers shared, jobs;
    enum { WORKING, DRAINING, CHECKING, STOPPING } phase;
};

__attribute__((format(printf, 3, 4))) static void plan(struct application *it, int wanted, const char *format,
                                                       ...)
{
    struct step *step = &it->steps[it->steps_count++];
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(step->request, sizeof step->request, format, arguments);
    va_end(arguments);
    step->wanted = wanted;
}

static void plan_transaction(struct application *it, bool watches)
{
    if (watches && it->count > 0) {
        plan(it, NO_ERROR, "WATCH own%d", it->key);
    }
    plan(it, NO_ERROR, "MULTI");
    plan(it, NO_ERROR, "INCR own%d", it->key);
    plan(it, NO_ERROR, "PING");
    plan(it, NO_ERROR, "GET own%d", it->key);
    plan(it, ++it->count, "EXEC");
}

static void plan_any(struct application *it, struct sim *sim)
{
    static const char *const POPS[] = {"BLPOP queue 0.05", "BLMOVE queue queue-taken LEFT LEFT 0.3",
                                       "BRPOP queue 0.5"};
    struct sim_applications *all = sim->applications;
    const uint64_t kind = sim_random_below(&sim->random, 14);
    if (kind < 2) {
        plan(it, ++it->count, "INCR own%d", it->key);
    } else if (kind < 5) {
        plan(it, it->count == 0 ? NIL : it->count,
             kind == 2   ? "EVAL \"return redis.call('get', KEYS[1])\" 1 own%d"
             : kind == 3 ? "GET own%d"
                         : "MGET own%d",
             it->key);
    } else if (kind < 7) {
        plan_transaction(it, kind == 5);
    } else if (kind < 9) {
        all->shared.made++;
        plan(it, SHARED_COUNT, "EVAL \"return redis.call('incr', KEYS[1])\" 1 shared");
    } else if (kind == 9) {
        plan(it, 0, "SREM set%d 1", it->key);
        plan(it, 1, "SADD set%d 1", it->key);
        plan(it, 1, "DEL set%d", it->key);
    } else if (kind < 12) {
        plan(it, NO_ERROR, "RPUSH queue %d", ++all->jobs.made);
    } else {
        plan(it, JOB, "%s", POPS[sim_random_below(&sim->random, 3)]);
    }
}

static void hang_up(struct application *it)
{
    if (it->lane != NULL) {
        gateway_client_close(it->lane);
        it->lane = NULL;
    }
}

static bool all_are_idle(const struct sim *sim)
{
    for (uint64_t i = 0; i < sim->knobs.gateway_clients; i++) {
        if (sim->applications->list[i].answered_count < sim->applications->list[i].steps_count) {
            return false;
        }
    }
    return true;
}

static void plan_next(struct application *it, struct sim *sim)
{
    struct sim_applications *all = sim->applications;
    it->steps_count = it->sent_count = it->answered_count = 0;
    if (it->lane == NULL || (all->phase == WORKING && sim_random_below(&sim->random, 20) == 0)) {
        hang_up(it);
        it->lane = gateway_client_open(it->gateway->core, 0, it);
        plan(it, NO_ERROR, "SELECT %d", SIM_LARGE_DATABASE);
    }
    if (all->phase == WORKING) {
        for (uint64_t left = sim_random_between(&sim->random, 1, 5); left > 0; left--) {
            plan_any(it, sim);
        }
    } else if (all->jobs.told < all->jobs.made) {
        for (int i = 1; i < STEPS_MAX; i++) {
            plan(it, JOB, "LPOP queue");
        }
    } else if (all_are_idle(sim) && ++all->phase == CHECKING) {
        plan(it, NIL, "LPOP queue");
        plan(it, all->shared.made, "INCRBY shared 0");
    }
    for (size_t i = 0; i < GATEWAYS && all->phase == STOPPING; i++) {
        gateway_begin_stop(all->gateways[i].core);
    }
}

static void on_timer(void *target, uint64_t number)
{
    struct application *it = target;
    struct sim *sim = it->gateway->sim;
    (void)number;
    sim_gateway_wake(it->gateway);
    if (sim->applications->phase == STOPPING) {
        hang_up(it);
        return;
    }
    if (it->answered_count == it->steps_count && !sim_client_somebody_lags(sim)) {
        plan_next(it, sim);
    }
    while (it->sent_count < it->steps_count && sim_random_below(&sim->random, 10) > 0) {
        const char *request = it->steps[it->sent_count++].request;
        sim_trace(sim, NULL, SIM_TRACE_COMMANDS, "application %d asks %s", it->key, request);
        gateway_client_input(it->lane, (const uint8_t *)request, strlen(request));
        gateway_client_input(it->lane, (const uint8_t *)"\r\n", 2);
        sim->counts.commands++;
    }
    sim_after(sim, 1 + sim_around(sim, THINK_US), on_timer, it, 0);
}

static bool is_new(struct numbers *numbers, int64_t number)
{
    if (number < 1 || number > numbers->made || number >= NUMBERS_MAX || numbers->was_told[number]) {
        return false;
    }
    numbers->told++;
    return numbers->was_told[number] = true;
}

static void check(struct application *it, const struct answer *answer)
{
    struct sim *sim = it->gateway->sim;
    const struct step *step = &it->steps[it->answered_count++ % STEPS_MAX];
    const struct answer *last = answer->count > 0 ? &answer->elements[answer->count - 1] : answer;
    const int64_t number = last->type == ANSWER_NIL ? NIL
                           : last->text != NULL     ? strtoll(last->text, NULL, 10)
                                                    : last->integer;
    const bool is_right = step->wanted == SHARED_COUNT ? is_new(&sim->applications->shared, number)
                          : step->wanted == JOB ? number == NIL || is_new(&sim->applications->jobs, number)
                                                : step->wanted == NO_ERROR || step->wanted == number;
    sim_trace(sim, NULL, SIM_TRACE_COMMANDS, "application %d gets %" PRId64 " for %s", it->key, number,
              step->request);
    /* The reply of a long read is not kept, and in some runs even MGET of one key counts as long. */
    const bool is_dropped =
        strncmp(step->request, "MGET", 4) == 0 && last->text != NULL && strncmp(last->text, "DONE", 4) == 0;
    if (((!is_right || last->type == ANSWER_ERROR) && !is_dropped) || it->answered_count > it->sent_count) {
        sim_fail(sim, SIM_HISTORY, "application %d gets %" PRId64 " (%s) for %s, and expects %d", it->key,
                 number, last->text == NULL ? "" : last->text, step->request, step->wanted);
    }
    sim->counts.acknowledged++;
}

static void take_replies(struct sim_gateway *gateway)
{
    struct sim_applications *all = gateway->sim->applications;
    for (struct application *it = all->list; it < all->list + APPLICATIONS_MAX; it++) {
        if (it->gateway != gateway || it->lane == NULL) {
            continue;
        }
        const struct argument output = gateway_client_output(it->lane);
        struct answer answer = {0};
        byte_buffer_append(&it->reader.input, output.bytes, output.size);
        gateway_client_sent(it->lane, output.size);
        while (answer_reader_next(&it->reader, &answer) == ANSWER_READER_ANSWER) {
            check(it, &answer);
            answer_deinit(&answer);
        }
        if (byte_buffer_size(&it->reader.input) > 0 ||
            (gateway_client_is_over(it->lane) && all->phase != STOPPING)) {
            sim_fail(gateway->sim, SIM_HISTORY, "application %d gets half a reply, or loses its connection",
                     it->key);
        }
    }
}

bool sim_applications_start(struct sim *sim)
{
    if (sim->knobs.gateway_clients == 0 || sim_knobs_have_old_rules(&sim->knobs) ||
        sim_workload_may_lack_room(sim)) {
        return false;
    }
    struct sim_applications *all = sim->applications = sim_allocate(sizeof *all);
    sim->knobs.caches = sim->knobs.workers = 0; /* they are not started */
    for (size_t i = 0; i < GATEWAYS; i++) {
        all->gateways[i] = (struct sim_gateway){.sim = sim, .after_turn = take_replies};
        sim_gateway_start(&all->gateways[i]);
    }
    for (uint64_t i = 0; i < sim->knobs.gateway_clients; i++) {
        all->list[i] = (struct application){.gateway = &all->gateways[i % GATEWAYS], .key = (int)i};
        answer_reader_init(&all->list[i].reader, &(struct answer_limits){1 << 20, 100});
        sim_after(sim, 1, on_timer, &all->list[i], 0);
    }
    return true;
}

void sim_applications_finish(struct sim *sim)
{
    if (sim->applications != NULL) {
        sim->applications->phase = DRAINING;
    }
}

bool sim_applications_are_done(struct sim *sim)
{
    return sim->applications == NULL || (gateway_has_stopped(sim->applications->gateways[0].core) &&
                                         gateway_has_stopped(sim->applications->gateways[1].core));
}

void sim_applications_destroy(struct sim *sim)
{
    if (sim->applications == NULL) {
        return;
    }
    for (uint64_t i = 0; i < sim->knobs.gateway_clients; i++) {
        hang_up(&sim->applications->list[i]);
        answer_reader_deinit(&sim->applications->list[i].reader);
    }
    for (size_t i = 0; i < GATEWAYS; i++) {
        sim_gateway_deinit(&sim->applications->gateways[i]);
    }
    free(sim->applications);
}
