/* sim_applications.c: see sim_applications.h. */
#include "sim_applications.h"

#include "command_versions.h"
#include "sim_caller.h"
#include "sim_client.h"
#include "sim_node.h"
#include "sim_workload.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { APPLICATIONS_MAX = 12, STEPS_MAX = 32, THINK_US = 30000, NUMBERS_MAX = 1 << 16, TEXT_BYTES = 160 };

/* What a reply must end with. */
enum wanted {
    NO_ERROR,
    ZERO,
    NIL,
    OWN,
    OWN_RAISED,
    SHARED_RAISED,
    SHARED,
    ADDED,
    REMOVED,
    PUSHED,
    JOB,
    NAME
};

struct application {
    struct sim_caller caller;
    int key, count;
    int user; /* that it has logged in as; 0: none */
    bool has_set;
    struct step {
        char request[TEXT_BYTES];
        enum wanted wanted;
    } steps[STEPS_MAX];
    uint32_t steps_count, sent_count, answered_count;
};

/* From 1 to `made`, each of which is told once. */
struct numbers {
    int made, told;
    int64_t highest; /* that was told */
    bool was_told[NUMBERS_MAX];
};

struct sim_applications {
    struct sim_random random;
    struct application list[APPLICATIONS_MAX];
    struct numbers shared, jobs;
    int users_count;
    enum { WORKING, DRAINING, CHECKING, STOPPING } phase;
};

__attribute__((format(printf, 3, 4))) static void plan(struct application *it, enum wanted wanted,
                                                       const char *format, ...)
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
    plan(it, OWN_RAISED, "EXEC");
}

/* It logs in, and its password is changed. From then on no node would let it in again. */
static void plan_login(struct application *it)
{
    it->user = ++it->caller.sim->applications->users_count;
    plan(it, NO_ERROR, "ACL SETUSER %d on resetpass >old ~* &* +@all", it->user);
    plan(it, NO_ERROR, "AUTH %d old", it->user);
    plan(it, NO_ERROR, "ACL SETUSER %d resetpass >new", it->user);
}

static void plan_any(struct application *it, struct sim *sim)
{
    static const char *const POPS[] = {"BLPOP qjobs 0.05", "BLMOVE qjobs qtaken LEFT LEFT 0.3",
                                       "BRPOP qjobs 0.5"};
    struct sim_applications *all = sim->applications;
    const uint64_t kind = sim_random_below(&sim->random, 16);
    if (kind < 2) {
        plan(it, OWN_RAISED, "INCR own%d", it->key);
    } else if (kind < 5) {
        plan(it, OWN,
             kind == 2   ? "EVAL \"return redis.call('get', KEYS[1])\" 1 own%d"
             : kind == 3 ? "GET own%d"
                         : "MGET own%d",
             it->key);
    } else if (kind < 7) {
        plan_transaction(it, kind == 5);
    } else if (kind < 9) {
        all->shared.made++;
        plan(it, SHARED_RAISED, "EVAL \"return redis.call('incr', KEYS[1])\" 1 shared");
    } else if (kind == 9) {
        plan(it, ZERO, "SREM set%d 1", it->key);
        plan(it, ADDED, "SADD set%d 1", it->key);
        plan(it, REMOVED, "DEL set%d", it->key);
    } else if (kind < 12) {
        plan(it, PUSHED, "RPUSH qjobs %d", ++all->jobs.made);
    } else if (kind < 14) {
        plan(it, NO_ERROR, "SELECT %d", SIM_DATABASES); /* which nobody else uses */
        plan(it, ZERO, "DEL own%d", it->key);
        plan(it, NO_ERROR, "PING");
        plan(it, NO_ERROR, "SELECT %d", SIM_OWN_DATABASE);
        plan(it, OWN_RAISED, "INCR own%d", it->key);
    } else {
        plan(it, JOB, "%s", POPS[sim_random_below(&sim->random, 3)]);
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

static bool polls(const struct application *it)
{
    return it->key > 0 && (uint64_t)it->key <= it->caller.sim->knobs.pollers;
}

static void plan_next(struct application *it, struct sim *sim)
{
    struct sim_applications *all = sim->applications;
    it->steps_count = it->sent_count = it->answered_count = 0;
    if (all->phase == WORKING && sim_random_below(&sim->random, 20) == 0) {
        sim_caller_hang_up(&it->caller);
        it->user = 0;
    }
    if (!sim_caller_connect(&it->caller, true)) {
        return;
    }
    if (all->phase == WORKING && polls(it)) {
        /* Sidekiq shuffles its keys, too. sim_job_lists.c follows only the first. */
        const char *pop = sim->now_us % 2 == 0 ? "BLPOP qjobs qa qb 0.02" : "BLPOP qjobs qb qa 0.02";
        plan(it, JOB, "%s", it->key % 2 == 0 ? pop : "BLMOVE qjobs qtaken LEFT LEFT 0.05");
    } else if (all->phase == WORKING && it->key % 3 == 0 && it->user == 0 &&
               !sim_workload_may_lack_room(sim) && sim_has_rules(sim, COMMAND_RULES_VERSION_SERVED)) {
        plan_login(it);
    } else if (all->phase == WORKING) {
        if (it->user != 0) {
            plan(it, NAME, "ACL WHOAMI");
        }
        for (uint64_t left = sim_random_between(&sim->random, 1, 5); left > 0; left--) {
            plan_any(it, sim);
        }
    } else if (all->jobs.told < all->jobs.made) {
        for (int i = 1; i < STEPS_MAX; i++) {
            plan(it, JOB, "LPOP qjobs");
        }
    } else if (all_are_idle(sim) && ++all->phase == CHECKING) {
        plan(it, NIL, "LPOP qjobs");
        plan(it, SHARED, "GET shared");
    }
}

static void on_timer(void *target, uint64_t number)
{
    struct application *it = target;
    struct sim *sim = it->caller.sim;
    (void)number;
    if (sim->applications->phase == STOPPING) {
        sim_caller_hang_up(&it->caller);
        return;
    }
    if (it->answered_count == it->steps_count && !sim_client_writers_wait(sim)) {
        plan_next(it, sim);
    }
    while (it->sent_count < it->steps_count && sim_random_below(&sim->random, 10) > 0) {
        sim_caller_send(&it->caller, 1, "%s", it->steps[it->sent_count++].request);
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
    numbers->highest = number > numbers->highest ? number : numbers->highest;
    return numbers->was_told[number] = true;
}

static bool take(struct application *it, enum wanted wanted, int64_t number, bool is_nil)
{
    struct sim_applications *all = it->caller.sim->applications;
    switch (wanted) {
    case NO_ERROR:
    case PUSHED:
        return true;
    case ZERO:
        return !is_nil && number == 0;
    case NIL:
        return is_nil;
    case OWN:
        return number == it->count && is_nil == (number == 0);
    case OWN_RAISED:
        return number == ++it->count;
    case SHARED_RAISED:
        return is_new(&all->shared, number);
    case SHARED: /* so the values that were told are all up to this one */
        return number == all->shared.told && number >= all->shared.highest;
    case ADDED:
        it->has_set = true;
        return number == 1;
    case REMOVED:
        it->has_set = it->has_set != (number == 1);
        return !is_nil && !it->has_set;
    case NAME: /* "default" would count as 0 */
        return number == it->user;
    case JOB:
        return is_nil || is_new(&all->jobs, number);
    }
    return false;
}

static bool is_for_want_of_room(const struct sim *sim, const struct answer *answer)
{
    const enum sim_told told = sim_workload_told(answer);
    return sim_workload_may_lack_room(sim) &&
           (told == SIM_TOLD_FULL || told == SIM_TOLD_EARLY || sim_workload_is_error(answer, "EXECABORT"));
}

static void on_answer(void *owner, uint32_t request, const struct answer *answer, bool is_heard)
{
    struct application *it = owner;
    struct sim *sim = it->caller.sim;
    if (request == SIM_CALLER_UNASKED || !is_heard) {
        sim_fail(sim, SIM_HISTORY, "application %d gets a reply that it did not ask for", it->key);
    }
    const struct step *step = &it->steps[it->answered_count++];
    const struct answer *last = answer->count > 0 ? &answer->elements[answer->count - 1] : answer;
    const int64_t number = last->text != NULL ? strtoll(last->text, NULL, 10) : last->integer;
    /* The reply of a long read is not kept, and in some runs even MGET of one key counts as long. */
    bool is_right = strncmp(step->request, "MGET", 4) == 0 && sim_workload_is_dropped(last);
    if (is_for_want_of_room(sim, answer)) { /* a job that was not pushed must not come */
        is_right = step->wanted != PUSHED ||
                   is_new(&sim->applications->jobs, strtoll(strrchr(step->request, ' '), NULL, 10));
    } else if (last->type != ANSWER_ERROR) {
        is_right = take(it, step->wanted, number, last->type == ANSWER_NIL);
    }
    if (!is_right) {
        sim_fail(sim, SIM_HISTORY,
                 "application %d, connection %" PRIu64 ", gets %" PRId64 " (%s) for %s; its counter is %d",
                 it->key, it->caller.connection->number, number, last->text == NULL ? "" : last->text,
                 step->request, it->count);
    }
    sim->counts.acknowledged++;
}

/* A gateway does not repeat a change of users. */
static void on_end(void *owner)
{
    struct application *it = owner;
    if (it->answered_count < it->sent_count &&
        strncmp(it->steps[it->answered_count].request, "ACL SETUSER", strlen("ACL SETUSER")) == 0) {
        sim_caller_hang_up(&it->caller);
        it->steps_count = it->sent_count = it->answered_count = 0;
        it->user = 0;
    } else if (it->caller.sim->applications->phase != STOPPING) {
        sim_fail(it->caller.sim, SIM_HISTORY, "application %d loses its connection", it->key);
    }
}

void sim_applications_start(struct sim *sim)
{
    static const struct sim_caller_functions functions = {on_answer, on_end};
    /* On the host of a subscriber, a long outage would close them as its workers. */
    static const struct sim_wishes wishes = {
        .way = SIM_WAY_GATEWAY, .host = "10.0.0.3", .takes_any_gateway = true, .database = SIM_OWN_DATABASE};
    if (sim->knobs.gateway_clients == 0) {
        return;
    }
    struct sim_applications *all = sim->applications = sim_keep(sim, sizeof *all);
    all->random = sim_random_for(sim, 47);
    for (uint64_t i = 0; i < sim->knobs.gateway_clients; i++) {
        struct application *it = &all->list[i];
        it->key = (int)i;
        it->caller = (struct sim_caller){
            .sim = sim, .random = &all->random, .functions = &functions, .wishes = wishes, .owner = it};
        sim_after(sim, 1, on_timer, it, 0);
    }
}

void sim_applications_finish(struct sim *sim)
{
    if (sim->applications != NULL) {
        sim->applications->phase = DRAINING;
    }
}

bool sim_applications_are_done(struct sim *sim)
{
    return sim->applications == NULL || sim->applications->phase == STOPPING;
}
