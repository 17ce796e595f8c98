/* sim_forced.c: see sim_forced.h. */
#include "sim_forced.h"

#include "sim_faults.h"
#include "sim_network.h"
#include "sim_routine.h"
#include "sim_sites.h"
#include "sim_start.h"

#include <inttypes.h>
#include <string.h>

enum {
    WRITERS_AT_NODE = 2,
    WRITE_US = 20000,
    STEP_US = 10000,
    ROUND_US = 1500000,
    PATIENCE_US = 30000000,
    STOP_US_MAX = 6000000, /* a node may have to start first, and its clock may be slow */
};

struct writer {
    struct sim_routine routine;
    struct sim_node *node;
    uint64_t *acknowledged;
};

struct forced_run {
    struct sim *sim;
    struct sim_random random;
    struct sim_node *survivor;       /* the last one, so its number is the count of the others */
    uint64_t by_survivor, by_others; /* writes that were acknowledged */
    struct writer writers[SIM_NODES_MAX * WRITERS_AT_NODE];
};

static uint32_t draw(struct forced_run *run, uint32_t limit)
{
    return (uint32_t)sim_random_below(&run->random, limit);
}

void sim_forced_fit_knobs(struct sim_knobs *knobs)
{
    const struct sim_knobs drawn = *knobs;
    sim_sites_fit_knobs(knobs);
    knobs->sites = knobs->users = knobs->gateway_percent = knobs->resp3_percent = 0;
    knobs->forced = 1;
    knobs->nodes = drawn.nodes < 5 ? 3 : 5;
    knobs->delay_us = drawn.delay_us;
    knobs->disk_us = drawn.disk_us;
}

/* ---- the writers --------------------------------------------------------------------------------- */

/* Only the reply of INCR is an integer here. */
void sim_forced_check_replies(const struct sim_node *node, const struct byte_buffer *replies)
{
    const uint8_t *bytes = byte_buffer_front(replies);
    if (node->sim->knobs.forced != 0 && node->knows_of_takeover &&
        (bytes[0] == ':' || memmem(bytes, byte_buffer_size(replies), "\n:", 2) != NULL)) {
        sim_fail(node->sim, SIM_CORRECTNESS,
                 "node %" PRIu64 " has heard of the forced cluster, and acknowledges a write", node->id);
    }
}

static void send_write(void *owner)
{
    struct writer *writer = owner;
    struct sim_caller *caller = &writer->routine.caller;
    if (caller->connection->node != writer->node) {
        sim_caller_hang_up(caller);
        if (writer->node->state == SIM_NODE_DOWN) {
            return;
        }
        sim_caller_connect_to(caller, writer->node, true);
    }
    sim_caller_send(caller, 1, "INCR count");
}

static void on_answer(void *owner, uint32_t request, const struct answer *answer)
{
    const struct writer *writer = owner;
    (void)request;
    *writer->acknowledged += answer->type == ANSWER_INTEGER;
}

static void start_writers(struct forced_run *run)
{
    static const struct sim_routine_functions functions = {send_write, on_answer, NULL};
    const struct sim_caller caller = {.sim = run->sim, .random = &run->random, .wishes.way = SIM_WAY_DIRECT};
    for (uint32_t i = 0; i < run->sim->nodes_count * WRITERS_AT_NODE; i++) {
        struct writer *writer = &run->writers[i];
        struct sim_node *node = run->sim->nodes[i / WRITERS_AT_NODE];
        *writer = (struct writer){{&functions, writer, WRITE_US, .stays = true, .caller = caller},
                                  node,
                                  node == run->survivor ? &run->by_survivor : &run->by_others};
        sim_routine_start(&writer->routine);
    }
}

/* ---- the story ----------------------------------------------------------------------------------- */

static void await_write(struct sim *sim, const uint64_t *acknowledged, const char *whose)
{
    const uint64_t before = *acknowledged, end_us = sim->now_us + PATIENCE_US;
    while (*acknowledged <= before + WRITERS_AT_NODE * SIM_NODES_MAX) { /* so many may be on their way */
        if (sim->now_us > end_us) {
            sim_fail(sim, SIM_LIVENESS, "%s takes no writes", whose);
        }
        sim_run_until(sim, sim->now_us + STEP_US);
    }
}

static void run_with_faults(struct sim *sim, uint64_t time_us)
{
    sim_faults_begin(sim);
    sim_run_until(sim, sim->now_us + time_us);
    sim_faults_end(sim);
}

static void sever_survivor(struct forced_run *run)
{
    for (uint32_t i = 0; i < run->survivor->number; i++) {
        sim_network_sever(run->sim, i, run->survivor->number, true);
    }
}

static void force_survivor(struct forced_run *run)
{
    sim_node_kill(run->survivor, "for kvd force-new-cluster");
    run->survivor->is_successor = true;
    sim_start_force(run->survivor);
    sim_node_start(run->survivor);
}

/* `reaching` has a bit for each old node that can reach the survivor from now on. */
static void let_meet(struct forced_run *run, uint32_t reaching)
{
    for (uint32_t i = 0; i < run->survivor->number; i++) {
        run->sim->nodes[i]->is_dismissed = true;
        if ((reaching >> i & 1) != 0) {
            sim_trace(run->sim, run->sim->nodes[i], SIM_TRACE_STORY, "-- can reach the survivor");
            sim_network_sever(run->sim, i, run->survivor->number, false);
        }
    }
}

static void lose_majority_and_bring_it_back(struct forced_run *run)
{
    enum { LOSES_POWER, IS_CUT_OFF, RUNS_ON, FATES };
    static const char *const WORDS[] = {"loses its power", "is cut off", "runs on"};
    struct sim *sim = run->sim;
    const uint32_t fate = draw(run, FATES), old_count = run->survivor->number;
    sim_trace(sim, NULL, SIM_TRACE_STORY, "-- the majority %s, and the last node is forced", WORDS[fate]);
    for (uint32_t i = 0; i < old_count && fate == LOSES_POWER; i++) {
        sim_node_kill(sim->nodes[i], "with the power");
    }
    if (fate != RUNS_ON) {
        sever_survivor(run);
    }
    force_survivor(run);
    if (fate != RUNS_ON) {
        await_write(sim, &run->by_survivor, "the survivor");
    }
    for (uint32_t i = 0; i < old_count && fate == LOSES_POWER; i++) {
        sim_node_start_in(sim->nodes[i], draw(run, ROUND_US / 4));
    }
    if (fate != RUNS_ON && draw(run, 2) == 0) {
        await_write(sim, &run->by_others, "the old majority");
    }
    let_meet(run, 1 + draw(run, (1U << old_count) - 1));
}

static void await_fences(struct forced_run *run)
{
    struct sim *sim = run->sim;
    const uint64_t end_us = sim->now_us + STOP_US_MAX;
    for (uint32_t i = 0; i < run->survivor->number; i++) {
        while (!sim->nodes[i]->is_fenced || sim->nodes[i]->state != SIM_NODE_DOWN) {
            if (sim->now_us > end_us) {
                sim_fail(sim, SIM_LIVENESS, "node %u reaches the forced cluster, and is not fenced", i + 1);
            }
            sim_run_until(sim, sim->now_us + STEP_US);
        }
    }
}

void sim_forced_play(struct sim *sim)
{
    struct forced_run *run = sim_keep(sim, sizeof *run);
    *run = (struct forced_run){
        .sim = sim, .random = sim_random_for(sim, 440), .survivor = sim->nodes[sim->nodes_count - 1]};
    sim->clients_may_begin = true;
    sim_dial_start(sim);
    start_writers(run);
    run_with_faults(sim, draw(run, 2 * ROUND_US));
    await_write(sim, &run->by_survivor, "the first cluster");
    lose_majority_and_bring_it_back(run);
    run_with_faults(sim, draw(run, 4 * ROUND_US));
    let_meet(run, UINT32_MAX);
    await_fences(run);
    await_write(sim, &run->by_survivor, "the survivor");
}
