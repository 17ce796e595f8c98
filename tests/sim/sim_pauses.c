/* sim_pauses.c: see sim_pauses.h. */
#include "sim_pauses.h"

#include "sim_entries.h"
#include "sim_routine.h"

#include "skip_rule.h"
#include "storage_bytes.h"

#include <inttypes.h>

enum { BETWEEN_US = 400000, PAUSE_MS_MAX = 200 };

struct pauser {
    struct sim_routine routine;
    struct sim_random random;
};

static void step(void *owner)
{
    struct pauser *pauser = owner;
    struct sim_caller *caller = &pauser->routine.caller;
    const bool is_queued = sim_routine_draw(&pauser->routine, 3) == 0;
    const bool is_for_all = sim_routine_draw(&pauser->routine, 4) == 0;
    const uint64_t ms = 1 + sim_routine_draw(&pauser->routine, PAUSE_MS_MAX);
    if (is_queued) {
        sim_caller_send(caller, 1, "MULTI");
    }
    sim_caller_send(caller, 1, "CLIENT PAUSE %" PRIu64 " %s", ms, is_for_all ? "ALL" : "WRITE");
    if (is_queued) {
        sim_caller_send(caller, 1, "EXEC");
    }
    if (sim_routine_draw(&pauser->routine, 3) == 0) {
        sim_caller_send(caller, 1, "CLIENT UNPAUSE");
    }
}

static void on_answer(void *owner, uint32_t request, const struct answer *answer)
{
    (void)owner;
    (void)request;
    (void)answer;
}

static bool faults_are_over(const struct sim *sim)
{
    return !sim->faults_may_begin;
}

void sim_pauses_start(struct sim *sim)
{
    static const struct sim_routine_functions functions = {step, on_answer, NULL};
    for (uint64_t i = 0; i < sim->knobs.pausers; i++) {
        struct pauser *pauser = sim_keep(sim, sizeof *pauser);
        pauser->random = sim_random_for(sim, 500 + i);
        pauser->routine = (struct sim_routine){&functions, pauser, BETWEEN_US, faults_are_over,
                                               .caller = {.sim = sim, .random = &pauser->random}};
        sim_routine_start(&pauser->routine);
    }
}

struct reading {
    struct sim *sim;
    const struct sim_logged *logged;
    uint64_t index, until_ms; /* of the last pause */
};

/* A later leader may continue log time from a little earlier. So only the first half is looked at. */
static void read_command(void *context, const struct command_call *call)
{
    struct reading *reading = context;
    const struct sim_logged *logged = reading->logged;
    if (call->command->opcode == COMMAND_OPCODE_SHARE_PAUSE) {
        const uint64_t ms = storage_get_u64(call->arguments[1].bytes);
        reading->index = logged->place.index;
        reading->until_ms = logged->log_time_ms + ms / 2;
        reading->sim->counts.work[SIM_FEATURE_PAUSES] += ms > 0;
    } else if ((call->command->flags & (COMMAND_WRITE | COMMAND_INTERNAL)) == COMMAND_WRITE &&
               logged->log_time_ms != 0 && logged->log_time_ms < reading->until_ms &&
               sim_clocks_are_right(reading->sim)) {
        sim_fail(reading->sim, SIM_CORRECTNESS, "entry %" PRIu64 " has %s, in the pause of entry %" PRIu64,
                 logged->place.index, call->command->name, reading->index);
    }
}

static void read_logged(void *context, const struct sim_logged *logged)
{
    struct reading *reading = context;
    reading->logged = logged;
    skip_rule_visit(&logged->call, read_command, reading);
}

void sim_pauses_check(struct sim *sim)
{
    if (sim->knobs.pausers > 0) {
        sim_entries_walk(sim, read_logged, &(struct reading){.sim = sim});
    }
}
