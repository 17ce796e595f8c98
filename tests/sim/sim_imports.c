/* sim_imports.c: see sim_imports.h. */
#include "sim_imports.h"

#include "sim_client.h"
#include "sim_routine.h"
#include "sim_workload.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

enum { IMPORTERS_MAX = 3, PAUSE_US = 30000 };

enum task { BEGIN = 1, READ, STEP, INTRUDE, END };

struct importer {
    struct sim_routine routine;
    enum task task;
    uint64_t position, least; /* the second one was acknowledged before READ was sent */
};

struct sim_imports {
    struct sim_random random;
    struct importer importers[IMPORTERS_MAX];
    uint64_t acknowledged, sent; /* the highest positions */
    bool has_begun, is_finishing, is_ending, is_done;
};

static void send_step(struct importer *importer, struct sim_imports *imports)
{
    struct sim_caller *caller = &importer->routine.caller;
    const uint64_t from = importer->position;
    const bool has_script =
        from % 3 == 1 && !sim_workload_may_lack_room(caller->sim); /* or it may fail alone */
    sim_caller_send(caller, SIM_CALLER_IGNORED, "MULTI");
    sim_caller_send(caller, SIM_CALLER_IGNORED, "IMPORT STEP s \"%.0" PRIu64 "\" %" PRIu64, from, from + 1);
    sim_caller_send(caller, SIM_CALLER_IGNORED,
                    has_script ? "EVAL \"redis.call('incr', KEYS[1])\" 1 tally" : "INCR tally");
    if (caller->sim->knobs.import_follows != 0) {
        sim_caller_send(caller, SIM_CALLER_IGNORED, "PEXPIREAT tally 1");
    }
    sim_caller_send(caller, STEP, "EXEC");
    imports->sent = from < imports->sent ? imports->sent : from + 1;
}

static void step(void *owner)
{
    struct importer *importer = owner;
    struct sim_caller *caller = &importer->routine.caller;
    struct sim_imports *imports = caller->sim->imports;
    const bool follows = caller->sim->knobs.import_follows != 0;
    if (imports->is_done) {
        importer->routine.is_over = true;
    } else if (!imports->has_begun) {
        sim_caller_send(caller, BEGIN, "IMPORT BEGIN%s ENDED 0", follows ? " FOLLOW" : "");
    } else if (imports->is_ending) {
        sim_caller_send(caller, END, "IMPORT END");
    } else if (importer->task == STEP) { /* also again, if its outcome is unknown */
        send_step(importer, imports);
    } else if (importer->task == INTRUDE && follows && !imports->is_finishing) {
        sim_caller_send(caller, INTRUDE, "INCR tally");
    } else {
        importer->least = imports->acknowledged;
        sim_caller_send(caller, READ, "GET tally");
    }
}

/* The counter is the next `from`. So if it is not the position, no step succeeds, and the run never ends. */
static bool take(struct importer *importer, struct sim_imports *imports, enum task task,
                 const struct answer *answer)
{
    importer->task = task == READ ? STEP : sim_random_below(&imports->random, 4) == 0 ? INTRUDE : READ;
    if (task == BEGIN || task == END) {
        *(task == BEGIN ? &imports->has_begun : &imports->is_done) = true;
        return answer->type == ANSWER_STATUS || (task == BEGIN && imports->is_ending);
    }
    if (imports->is_ending || sim_workload_is_error(answer, task == STEP ? "STALE" : "READONLY")) {
        return true;
    }
    if (task == READ) {
        importer->position = answer->text == NULL ? 0 : strtoull(answer->text, NULL, 10);
        return importer->position >= importer->least && importer->position <= imports->sent;
    }
    imports->acknowledged =
        importer->position < imports->acknowledged ? imports->acknowledged : importer->position + 1;
    imports->is_ending = imports->is_finishing;
    importer->routine.caller.sim->counts.work[SIM_FEATURE_IMPORTS]++;
    return task == STEP && answer->type == ANSWER_INTEGER && answer->integer == 0;
}

static void on_answer(void *owner, uint32_t task, const struct answer *answer)
{
    struct importer *importer = owner;
    struct sim *sim = importer->routine.caller.sim;
    struct sim_imports *imports = sim->imports;
    const bool is_aborted = sim_workload_is_error(answer, "EXECABORT");
    if (sim_workload_told(answer) != SIM_TOLD_DONE || is_aborted) {
        if ((is_aborted || sim_workload_told(answer) == SIM_TOLD_FULL) && imports->is_finishing &&
            sim_workload_has_small_map(sim)) {
            imports->has_begun = imports->is_ending = true;
        }
        sim_routine_leave(&importer->routine);
        return;
    }
    if (!take(importer, sim->imports, (enum task)task, answer)) {
        sim_fail(sim, SIM_HISTORY,
                 "an importer's request %u gets %s (%" PRId64 "), with a position from %" PRIu64
                 " to %" PRIu64,
                 task, answer->text == NULL ? "no text" : answer->text, answer->integer, importer->least,
                 sim->imports->sent);
    }
}

static void on_half_time(void *target, uint64_t number)
{
    (void)number;
    sim_imports_finish(target);
}

void sim_imports_start(struct sim *sim)
{
    static const struct sim_routine_functions functions = {step, on_answer, NULL};
    if (sim->knobs.importers == 0) {
        return;
    }
    struct sim_imports *imports = sim->imports = sim_keep(sim, sizeof *imports);
    imports->random = sim_random_for(sim, 31);
    for (struct importer *one = imports->importers; one < imports->importers + sim->knobs.importers; one++) {
        one->routine = (struct sim_routine){
            &functions, one, PAUSE_US, sim_client_somebody_lags,
            .caller = {.sim = sim, .random = &imports->random, .wishes.database = SIM_OWN_DATABASE}};
        sim_routine_start(&one->routine);
    }
    if (sim->knobs.import_follows != 0) {
        sim_after(sim, sim->knobs.duration_ms * 1000 / 2, on_half_time, sim, 0);
    }
}

bool sim_imports_keep_others_out(const struct sim *sim)
{
    return sim->imports != NULL && sim->knobs.import_follows != 0 && !sim->imports->is_done;
}

void sim_imports_finish(struct sim *sim)
{
    if (sim->imports != NULL) {
        sim->imports->is_finishing = true;
    }
}

bool sim_imports_are_done(struct sim *sim)
{
    return sim->imports == NULL || sim->imports->is_done;
}
