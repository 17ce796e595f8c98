/* sim_monitors.c: see sim_monitors.h. */
#include "sim_monitors.h"

#include "sim_client.h"
#include "sim_routine.h"

#include <stdlib.h>
#include <string.h>

#define PROBE "probe:"

enum { PROBES_MAX = 1 << 12 };

/* Its steps are those of the companion, which sends one probe at a time. */
struct monitor {
    struct sim_routine routine;
    struct sim_caller companion;
    struct sim_random random;
    uint32_t number;
    bool is_on;
    uint32_t sent, shown;     /* the last probes */
    uint32_t shown_again;     /* before its answer came */
    uint64_t elections_count; /* when the last one was sent */
    bool was_acknowledged[PROBES_MAX];
};

static void send_probe(struct monitor *monitor)
{
    struct sim_caller *companion = &monitor->companion;
    const uint64_t form = sim_routine_draw(&monitor->routine, 6);
    const uint32_t probe = ++monitor->sent;
    const bool is_queued = form >= 4;
    monitor->elections_count = companion->sim->counts.elections;
    if (is_queued) {
        sim_caller_send(companion, SIM_CALLER_IGNORED, "MULTI");
    }
    if (form == 3) {
        sim_caller_send(companion, probe,
                        "EVAL \"redis.call('set', KEYS[1], 'pro' .. ARGV[1])\" 1 probed be:%u:%u",
                        monitor->number, probe);
    } else {
        sim_caller_send(companion, is_queued ? SIM_CALLER_IGNORED : probe, "%s " PROBE "%u:%u",
                        form == 0       ? "ECHO"
                        : form % 2 == 1 ? "GET"
                                        : "SET probed",
                        monitor->number, probe);
    }
    if (is_queued) {
        sim_caller_send(companion, probe, "EXEC");
    }
}

static void step(void *owner)
{
    struct monitor *monitor = owner;
    if (monitor->routine.is_new) {
        sim_caller_send(&monitor->routine.caller, 1, "MONITOR");
    } else if (monitor->is_on && monitor->companion.connection != NULL &&
               sim_caller_open_count(&monitor->companion) == 0 && monitor->sent + 1 < PROBES_MAX &&
               !sim_client_writers_wait(monitor->companion.sim)) {
        send_probe(monitor);
    }
}

static void on_leave(void *owner)
{
    struct monitor *monitor = owner;
    monitor->is_on = false;
    sim_caller_hang_up(&monitor->companion);
}

static void take_line(struct monitor *monitor, const char *line)
{
    char own[32];
    const size_t size = (size_t)snprintf(own, sizeof own, "\"" PROBE "%u:", monitor->number);
    const char *found = strstr(line, own);
    if (strstr(line, SIM_DIAL_PASSWORD) != NULL) {
        sim_routine_fail(&monitor->routine, "a monitor shows a password");
    }
    const uint32_t probe = found == NULL ? 0 : (uint32_t)strtoul(found + size, NULL, 10);
    if (probe == monitor->shown && strstr(line, " lua] ") != NULL &&
        monitor->companion.sim->counts.elections > monitor->elections_count) {
        return; /* a leader shows a script while it runs. If its entry is lost, the next one runs it again */
    }
    if (probe == 0 || (probe <= monitor->shown && !monitor->was_acknowledged[probe])) {
        monitor->shown_again = probe == monitor->shown ? probe : monitor->shown_again;
        return; /* one of an earlier companion, or of unknown outcome, may be late */
    }
    if (probe <= monitor->shown) {
        sim_routine_fail(&monitor->routine, "a monitor shows command %u twice, or too late", probe);
    }
    while (++monitor->shown < probe) {
        if (monitor->was_acknowledged[monitor->shown]) {
            sim_routine_fail(&monitor->routine, "a monitor leaves out command %u", monitor->shown);
        }
    }
    monitor->companion.sim->counts.work[SIM_FEATURE_MONITORS]++;
}

static void on_answer(void *owner, uint32_t request, const struct answer *answer)
{
    struct monitor *monitor = owner;
    if (answer->type != ANSWER_STATUS) {
        sim_routine_leave(&monitor->routine);
    } else if (request == SIM_CALLER_UNASKED) {
        take_line(monitor, answer->text);
    } else {
        memset(monitor->was_acknowledged, 0, sizeof monitor->was_acknowledged);
        monitor->is_on = true;
        monitor->shown = monitor->sent;
        sim_caller_connect_beside(&monitor->companion, monitor->routine.caller.connection);
    }
}

static void on_companion_answer(void *owner, uint32_t probe, const struct answer *answer, bool is_heard)
{
    struct monitor *monitor = owner;
    monitor->was_acknowledged[probe] = is_heard && answer->type != ANSWER_ERROR;
    if (monitor->was_acknowledged[probe] && probe == monitor->shown_again) {
        sim_routine_fail(&monitor->routine, "a monitor shows command %u twice", probe);
    }
}

void sim_monitors_start(struct sim *sim)
{
    static const struct sim_routine_functions functions = {step, on_answer, on_leave};
    static const struct sim_caller_functions of_companion = {on_companion_answer, NULL};
    for (uint32_t i = 0; i < sim->knobs.monitors; i++) {
        struct monitor *monitor = sim_keep(sim, sizeof *monitor);
        monitor->number = i;
        monitor->random = sim_random_for(sim, 200 + i);
        monitor->routine =
            (struct sim_routine){&functions, monitor,
                                 .caller = {.sim = sim,
                                            .random = &monitor->random,
                                            .wishes = {.is_monitor = true, .database = SIM_OWN_DATABASE}}};
        monitor->companion = (struct sim_caller){
            .sim = sim, .functions = &of_companion, .wishes.database = SIM_OWN_DATABASE, .owner = monitor};
        sim_routine_start(&monitor->routine);
    }
}
