/* sim_compactions.c: see sim_compactions.h. */
#include "sim_compactions.h"

#include "sim_check.h"
#include "sim_routine.h"

#include "replica_state.h"

enum { CANCELS_ONE_IN = 8 };

struct compactor {
    struct sim_routine routine;
    struct sim_random random;
};

static void step(void *owner)
{
    struct compactor *compactor = owner;
    sim_caller_send(&compactor->routine.caller, 1, "RAFT COMPACT%s",
                    sim_routine_draw(&compactor->routine, CANCELS_ONE_IN) == 0 ? " CANCEL" : "");
}

/* A node may refuse, and says why. The next order mostly goes to another one. */
static void on_answer(void *owner, uint32_t request, const struct answer *answer)
{
    struct compactor *compactor = owner;
    (void)request, (void)answer;
    if (sim_routine_draw(&compactor->routine, 4) > 0) {
        sim_caller_hang_up(&compactor->routine.caller);
    }
}

void sim_compactions_start(struct sim *sim)
{
    static const struct sim_routine_functions functions = {step, on_answer, NULL};
    if (sim->knobs.compactions_per_minute > 0) {
        struct compactor *compactor = sim_keep(sim, sizeof *compactor);
        compactor->random = sim_random_for(sim, 61);
        compactor->routine =
            (struct sim_routine){&functions, compactor, 60000000 / sim->knobs.compactions_per_minute,
                                 .caller = {.sim = sim, .random = &compactor->random}};
        sim_routine_start(&compactor->routine);
    }
}

void sim_compactions_watch(struct sim_node *node)
{
    if (node->has_new_file && sim_node_raft(node) != NULL) {
        node->has_new_file = false;
        node->sim->counts.work[SIM_FEATURE_COMPACTION]++;
        sim_check_content(node);
    }
}

bool sim_compactions_are_over(struct sim *sim)
{
    for (uint32_t i = 0; i < sim->nodes_count; i++) {
        if (sim->nodes[i]->counts && sim->nodes[i]->replica != NULL &&
            sim->nodes[i]->replica->is_compacting) {
            return false;
        }
    }
    return true;
}
