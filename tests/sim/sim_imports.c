/* sim_imports.c: see sim_imports.h. */
#include "sim_imports.h"

#include "sim_caller.h"
#include "sim_client.h"
#include "sim_workload.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

enum { IMPORTERS_MAX = 3, PATIENCE_US = 3000000, AGAIN_US = 40000 };

enum task { BEGIN = 1, READ, STEP, INTRUDE, END };

struct importer {
    struct sim_caller caller;
    enum task task;
    uint64_t position, least; /* the second one was acknowledged before READ was sent */
    uint64_t timer;
};

struct sim_imports {
    struct sim_random random;
    struct importer importers[IMPORTERS_MAX];
    uint64_t acknowledged, sent; /* the highest positions */
    bool has_begun, is_finishing, is_ending, is_done;
};

static void on_timer(void *target, uint64_t timer);

static void wake_in(struct importer *importer, uint64_t in_us)
{
    sim_after(importer->caller.sim, 1 + in_us, on_timer, importer, ++importer->timer);
}

static void leave(void *owner)
{
    struct importer *importer = owner;
    sim_caller_hang_up(&importer->caller);
    wake_in(importer, AGAIN_US);
}

static void send_step(struct importer *importer, struct sim_imports *imports)
{
    struct sim_caller *caller = &importer->caller;
    const uint64_t from = importer->position;
    sim_caller_send(caller, SIM_CALLER_IGNORED, "MULTI");
    sim_caller_send(caller, SIM_CALLER_IGNORED, "IMPORT STEP s \"%.0" PRIu64 "\" %" PRIu64, from, from + 1);
    sim_caller_send(caller, SIM_CALLER_IGNORED,
                    from % 3 == 1 ? "EVAL \"redis.call('incr', KEYS[1])\" 1 tally" : "INCR tally");
    sim_caller_send(caller, SIM_CALLER_IGNORED, "PEXPIREAT tally 1");
    sim_caller_send(caller, STEP, "EXEC");
    imports->sent = from < imports->sent ? imports->sent : from + 1;
}

static void on_timer(void *target, uint64_t timer)
{
    struct importer *importer = target;
    struct sim_caller *caller = &importer->caller;
    struct sim_imports *imports = caller->sim->imports;
    if (timer != importer->timer || imports->is_done) {
        return;
    }
    if (sim_caller_open_count(caller) > 0 || sim_client_somebody_lags(caller->sim) ||
        !sim_caller_connect(caller, true)) {
        leave(importer);
        return;
    }
    if (!imports->has_begun) {
        sim_caller_send(caller, BEGIN, "IMPORT BEGIN FOLLOW ENDED 0");
    } else if (imports->is_ending) {
        sim_caller_send(caller, END, "IMPORT END");
    } else if (importer->task == STEP) { /* also again, if its outcome is unknown */
        send_step(importer, imports);
    } else if (importer->task == INTRUDE && !imports->is_finishing) {
        sim_caller_send(caller, INTRUDE, "INCR tally");
    } else {
        importer->least = imports->acknowledged;
        sim_caller_send(caller, READ, "GET tally");
    }
    caller->sim->counts.commands++;
    wake_in(importer, PATIENCE_US);
}

static bool is_error(const struct answer *answer, const char *code)
{
    return answer->type == ANSWER_ERROR && strncmp(answer->text, code, strlen(code)) == 0;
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
    if (imports->is_ending || is_error(answer, task == STEP ? "STALE" : "READONLY")) {
        return true;
    }
    if (task == READ) {
        importer->position = answer->text == NULL ? 0 : strtoull(answer->text, NULL, 10);
        return importer->position >= importer->least && importer->position <= imports->sent;
    }
    imports->acknowledged =
        importer->position < imports->acknowledged ? imports->acknowledged : importer->position + 1;
    imports->is_ending = imports->is_finishing;
    return task == STEP && answer->type == ANSWER_INTEGER && answer->integer == 0;
}

static void on_answer(void *owner, uint32_t task, const struct answer *answer, bool is_heard)
{
    struct importer *importer = owner;
    struct sim *sim = importer->caller.sim;
    if (!is_heard) {
        return;
    }
    if (sim_workload_told(answer) != SIM_TOLD_DONE || is_error(answer, "EXECABORT")) {
        leave(importer);
        return;
    }
    if (!take(importer, sim->imports, (enum task)task, answer)) {
        sim_fail(sim, SIM_HISTORY,
                 "an importer's request %u gets %s (%" PRId64 "), with a position from %" PRIu64
                 " to %" PRIu64,
                 task, answer->text == NULL ? "no text" : answer->text, answer->integer, importer->least,
                 sim->imports->sent);
    }
    wake_in(importer, sim_random_below(&sim->imports->random, AGAIN_US));
}

bool sim_imports_start(struct sim *sim)
{
    static const struct sim_caller_functions functions = {on_answer, leave};
    if (sim->knobs.importers == 0 || sim_knobs_have_old_rules(&sim->knobs) ||
        sim_workload_may_lack_room(sim)) {
        return false;
    }
    struct sim_imports *imports = sim->imports = sim_allocate(sizeof *imports);
    sim->knobs.caches = 0; /* they are not started */
    imports->random.state = sim->seed * UINT64_C(0xC2B2AE3D27D4EB4F) + 31;
    for (struct importer *one = imports->importers; one < imports->importers + sim->knobs.importers; one++) {
        one->caller = (struct sim_caller){
            .sim = sim, .random = &imports->random, .functions = &functions, .owner = one};
        wake_in(one, 0);
    }
    return true;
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

void sim_imports_destroy(struct sim *sim)
{
    for (size_t i = 0; sim->imports != NULL && i < IMPORTERS_MAX; i++) {
        sim_caller_deinit(&sim->imports->importers[i].caller);
    }
    free(sim->imports);
}
