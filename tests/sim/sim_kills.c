/* sim_kills.c: see sim_kills.h. */
#include "sim_kills.h"

#include "sim_routine.h"
#include "sim_workload.h"

#include <inttypes.h>

struct killer {
    struct sim_routine routine;
    struct sim_random random;
    struct sim_connection *victim;
};

/* That of a gateway is no client. */
static bool is_open(const struct sim_connection *connection)
{
    return connection->handle != NULL && !connection->is_from_gateway &&
           !replica_client_is_closing(connection->handle);
}

static void step(void *owner)
{
    struct killer *killer = owner;
    struct sim_caller *caller = &killer->routine.caller;
    const struct sim_node *node = caller->connection->node;
    uint64_t count = 0;
    for (struct sim_connection *one = NULL; (one = sim_connection_next_at(node, one)) != NULL;) {
        if (one != caller->connection && is_open(one) && sim_routine_draw(&killer->routine, ++count) == 0) {
            killer->victim = one;
        }
    }
    if (count > 0) {
        killer->victim->is_killed = true;
        sim_caller_send(caller, 1, "CLIENT KILL ID %" PRIu64, killer->victim->number);
    }
}

static void on_answer(void *owner, uint32_t request, const struct answer *answer)
{
    struct killer *killer = owner;
    (void)request;
    if (sim_workload_told(answer) == SIM_TOLD_DOWN) {
        return; /* its login could not be checked */
    }
    if (answer->type != ANSWER_INTEGER || answer->integer > 1 || is_open(killer->victim)) {
        sim_routine_fail(&killer->routine,
                         "CLIENT KILL ID %" PRIu64 " is told %" PRId64 " %s, and that is %s",
                         killer->victim->number, answer->integer, answer->text == NULL ? "" : answer->text,
                         is_open(killer->victim) ? "open" : "closed");
    }
    killer->routine.caller.sim->counts.work[SIM_FEATURE_KILLS] += (uint64_t)answer->integer;
    sim_caller_hang_up(&killer->routine.caller);
}

static bool faults_are_over(const struct sim *sim)
{
    return !sim->faults_may_begin;
}

void sim_kills_start(struct sim *sim)
{
    static const struct sim_routine_functions functions = {step, on_answer, NULL};
    if (sim->knobs.kills_per_minute > 0) {
        struct killer *killer = sim_keep(sim, sizeof *killer);
        killer->random = sim_random_for(sim, 59);
        killer->routine = (struct sim_routine){
            &functions, killer, 60000000 / sim->knobs.kills_per_minute, faults_are_over,
            .caller = {.sim = sim, .random = &killer->random, .wishes.way = SIM_WAY_DIRECT}};
        sim_routine_start(&killer->routine);
    }
}
