/* sim_bystanders.c: see sim_bystanders.h. */
#include "sim_bystanders.h"

#include "sim_caller.h"
#include "sim_check.h"

#include "channels.h"
#include "replica_state.h"

#include <inttypes.h>
#include <stdlib.h>

enum {
    STEP_US = 100000,
    STALL_US = 3000000,  /* a node waits 5 s for an entry, by a clock that may be fast */
    EXCUSE_US = 1000000, /* by then the client has noticed that it was closed */
};

struct sim_bystander {
    struct sim_caller caller;
    const struct sim_connection *connection; /* the last one */
    uint64_t connected_us;
    uint64_t commit;           /* of its node */
    uint64_t progress_us;      /* when that last moved, or was up to date */
    uint64_t excused_until_us; /* because it has stalled */
};

static void on_answer(void *owner, uint32_t request, const struct answer *answer, bool is_heard)
{
    const struct sim_bystander *bystander = owner;
    (void)answer;
    (void)request;
    (void)is_heard;
    sim_fail(bystander->caller.sim, SIM_HISTORY, "a subscriber of quiet channels gets a message");
}

static void on_end(void *owner)
{
    const struct sim_bystander *bystander = owner;
    const struct sim_connection *connection = bystander->connection;
    const struct sim_node *node = connection->node;
    const bool node_ends =
        node->state == SIM_NODE_DOWN || node->incarnation != connection->incarnation || node->asked_to_stop;
    if (!node_ends && !connection->met_outage && !connection->is_killed &&
        node->snapshot_us < bystander->connected_us && node->sim->now_us > bystander->excused_until_us) {
        sim_fail(node->sim, SIM_HISTORY,
                 "node %" PRIu64 " closes a subscriber that has missed nothing: connection %" PRIu64,
                 node->id, connection->number);
    }
}

/* It has stalled for so long that it stopped waiting for some entries, and still lacks them. */
static bool lacks_given_up_entries(const struct sim_node *node)
{
    const struct channels *channels = node->replica->channels;
    return channels->delivery.applied_index < channels->relay.early.given_up_index;
}

static void watch_progress(struct sim_bystander *bystander, const struct sim_node *node)
{
    const struct sim *sim = node->sim;
    const uint64_t commit = node->replica->raft == NULL ? 0 : raft_get_commit(node->replica->raft);
    const uint64_t announced = node->replica->channels->relay.early.heard.index; /* its leader may be gone */
    if (commit != bystander->commit || (commit >= sim_check_committed(sim) && commit >= announced)) {
        bystander->commit = commit;
        bystander->progress_us = sim->now_us;
    }
    const bool stall_goes_on = sim->now_us <= bystander->excused_until_us && lacks_given_up_entries(node);
    if (sim->now_us - bystander->progress_us >= STALL_US || stall_goes_on) {
        bystander->excused_until_us = sim->now_us + EXCUSE_US;
    }
}

static void on_step(void *target, uint64_t number)
{
    struct sim *sim = target;
    struct sim_bystander *bystander = &sim->bystanders[number];
    struct sim_node *node = sim->nodes[number];
    sim_after(sim, STEP_US, on_step, sim, number);
    if (node->state == SIM_NODE_DOWN) {
        return;
    }
    watch_progress(bystander, node);
    if (bystander->caller.connection == NULL) {
        sim_caller_connect_to(&bystander->caller, node, true);
        bystander->connection = bystander->caller.connection;
        bystander->connected_us = sim->now_us;
        sim_caller_send(&bystander->caller, SIM_CALLER_IGNORED, "SUBSCRIBE quiet");
        sim_caller_send(&bystander->caller, SIM_CALLER_IGNORED, "PSUBSCRIBE quiet*");
    }
}

void sim_bystanders_start(struct sim *sim)
{
    static const struct sim_caller_functions functions = {on_answer, on_end};
    sim->bystanders = sim_keep(sim, SIM_NODES_MAX * sizeof *sim->bystanders);
    for (uint32_t i = 0; i < sim->nodes_count && sim->knobs.subscribers > 0; i++) {
        sim->bystanders[i].caller =
            (struct sim_caller){.sim = sim,
                                .functions = &functions,
                                .wishes = {.way = SIM_WAY_DIRECT, .never_tracks = true},
                                .owner = &sim->bystanders[i]};
        sim_after(sim, STEP_US, on_step, sim, i);
    }
}
