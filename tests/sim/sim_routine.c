/* sim_routine.c: see sim_routine.h. */
#include "sim_routine.h"

#include <inttypes.h>
#include <stdarg.h>

enum {
    PATIENCE_US = 5000000,
    LONG_PATIENCE_US = 60000000, /* an upload passes a long queue several times */
    AGAIN_US = 40000,
    HOPS_ONE_IN = 50,
    TEXT_BYTES = 400
};

static void on_timer(void *target, uint64_t timer);

static void wake_in(struct sim_routine *routine, uint64_t in_us)
{
    sim_after(routine->caller.sim, 1 + in_us, on_timer, routine, ++routine->timer);
}

uint64_t sim_routine_draw(const struct sim_routine *routine, uint64_t limit)
{
    return sim_random_below(routine->caller.random, limit);
}

void sim_routine_leave(struct sim_routine *routine)
{
    sim_caller_hang_up(&routine->caller);
    if (routine->functions->on_leave != NULL) {
        routine->functions->on_leave(routine->owner);
    }
    wake_in(routine, AGAIN_US);
}

static void on_end(void *owner)
{
    sim_routine_leave(owner);
}

static void on_timer(void *target, uint64_t timer)
{
    struct sim_routine *routine = target;
    struct sim_caller *caller = &routine->caller;
    if (timer != routine->timer || routine->is_over) {
        return;
    }
    if (!routine->stays && !caller->sim->clients_may_begin) {
        sim_caller_hang_up(caller);
        return;
    }
    if (sim_caller_open_count(caller) > 0 ||
        (caller->connection != NULL && sim_routine_draw(routine, HOPS_ONE_IN) == 0)) {
        sim_routine_leave(routine);
        return;
    }
    routine->is_new |= caller->connection == NULL;
    if ((routine->has_to_wait == NULL || !routine->has_to_wait(caller->sim)) &&
        sim_caller_connect(caller, true)) {
        routine->functions->step(routine->owner);
    }
    const bool has_sent = sim_caller_open_count(caller) > 0;
    routine->is_new &= !has_sent;
    caller->sim->counts.commands += has_sent;
    wake_in(routine, !has_sent                          ? AGAIN_US
                     : caller->sim->clients_are_patient ? LONG_PATIENCE_US
                                                        : PATIENCE_US);
}

static void on_answer(void *owner, uint32_t request, const struct answer *answer, bool is_heard)
{
    struct sim_routine *routine = owner;
    if (!is_heard) {
        return;
    }
    routine->functions->on_answer(routine->owner, request, answer);
    if (request != SIM_CALLER_UNASKED && sim_caller_open_count(&routine->caller) == 0) {
        wake_in(routine, sim_routine_draw(routine, 2 * routine->pause_us));
    }
}

void sim_routine_start(struct sim_routine *routine)
{
    static const struct sim_caller_functions functions = {on_answer, on_end};
    routine->caller.functions = &functions;
    routine->caller.owner = routine;
    wake_in(routine, sim_routine_draw(routine, AGAIN_US));
}

void sim_routine_fail(const struct sim_routine *routine, const char *format, ...)
{
    const struct sim_connection *connection = routine->caller.connection;
    char text[TEXT_BYTES];
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(text, sizeof text, format, arguments);
    va_end(arguments);
    sim_fail(connection->sim, SIM_HISTORY, "%s: connection %" PRIu64 " with %snode %" PRIu64, text,
             connection->number, connection->gateway != NULL ? "a gateway at " : "", connection->node->id);
}
