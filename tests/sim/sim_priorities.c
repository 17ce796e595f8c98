/* sim_priorities.c: see sim_priorities.h. */
#include "sim_priorities.h"

#include "sim_node.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

enum {
    DELAY_MS = 2000,
    STEP_US = 100000,
    SETTLE_DELAYS = 200, /* an operator's choice holds for 60 */
    STAY_DELAYS = 5,
    LAG_ENTRIES = 100,
};

/* From numbers of its own, so that the knob changes nothing else that a seed draws. */
static uint64_t priority_of(const struct sim *sim, uint64_t id)
{
    struct sim_random random = {sim->seed ^ id * UINT64_C(0xC2B2AE3D27D4EB4F)};
    return sim_random_below(&random, sim->knobs.priorities + 1);
}

void sim_priorities_fill_options(struct sim_node *node, struct replica_options *options)
{
    options->leader_priority = priority_of(node->sim, node->id);
    options->leader_priority_delay_ms = DELAY_MS;
    node->handovers = (struct sim_handovers){0};
}

static bool is_alone_at_the_top(const struct sim *sim, uint64_t id)
{
    for (uint64_t other = 1; other <= sim->nodes_count; other++) {
        if (other != id && priority_of(sim, other) >= priority_of(sim, id)) {
            return false;
        }
    }
    return true;
}

static void check_handover(struct sim_node *node, uint64_t to)
{
    struct sim *sim = node->sim;
    struct sim_handovers *done = &node->handovers;
    uint64_t due_ms = DELAY_MS;
    if (priority_of(sim, to) <= priority_of(sim, node->id)) {
        sim_fail(sim, SIM_CORRECTNESS,
                 "node %" PRIu64 " hands over to node %" PRIu64 ", which is not preferred", node->id, to);
    }
    if (is_alone_at_the_top(sim, to)) {
        if (done->disk_id != sim->nodes[to - 1]->disk_id) {
            done->disk_id = sim->nodes[to - 1]->disk_id;
            done->count = 0;
        }
        due_ms <<= done->count++;
    }
    const uint64_t led_ms = sim_node_clock_ms(node) - done->led_since_ms;
    if (led_ms < due_ms) {
        sim_fail(sim, SIM_LIVENESS,
                 "the lead flaps: node %" PRIu64 " hands over to node %" PRIu64 " after %" PRIu64
                 " ms, not %" PRIu64,
                 node->id, to, led_ms, due_ms);
    }
    sim->counts.work[SIM_FEATURE_PRIORITIES]++;
    done->led_since_ms = sim_node_clock_ms(node); /* if the handover fails */
}

void sim_priorities_on_event(struct sim_node *node, const char *event, const char *fields)
{
    static const char reason[] = "reason=priority to=", role[] = "role=leader";
    if (strcmp(event, "role-changed") == 0 && strncmp(fields, role, strlen(role)) == 0) {
        node->handovers.led_since_ms = sim_node_clock_ms(node);
    } else if (strcmp(event, "handing-over") == 0 && strncmp(fields, reason, strlen(reason)) == 0) {
        check_handover(node, strtoull(fields + strlen(reason), NULL, 10));
    }
}

static bool is_led_by_the_highest(struct sim *sim)
{
    const struct sim_node *leader = sim_find_leader(sim);
    if (leader == NULL || raft_transferee(sim_node_raft(leader)) != RAFT_NODE_NONE) {
        return false;
    }
    const struct raft_membership *members = raft_get_membership(sim_node_raft(leader));
    for (uint32_t i = 0; i < members->voters_count; i++) {
        if (priority_of(sim, members->voters[i]) > priority_of(sim, leader->id)) {
            return false;
        }
    }
    return true;
}

/* Its disk may be too slow for what the clients write. Then it is right that it does not lead. */
static bool preferred_node_lags(struct sim *sim)
{
    const struct sim_node *leader = sim_find_leader(sim);
    for (uint32_t i = 0; leader != NULL && i < sim->nodes_count; i++) {
        const struct sim_node *node = sim->nodes[i];
        if (priority_of(sim, node->id) > priority_of(sim, leader->id) && sim_node_raft(node) != NULL) {
            struct raft_status status;
            raft_get_status(sim_node_raft(node), &status);
            if (status.applied + LAG_ENTRIES < raft_last_index(sim_node_raft(leader))) {
                return true;
            }
        }
    }
    return false;
}

void sim_priorities_settle(struct sim *sim)
{
    if (sim->knobs.priorities == 0) {
        return;
    }
    const uint64_t delay_us = DELAY_MS * UINT64_C(1000), end_us = sim->now_us + SETTLE_DELAYS * delay_us;
    while (!is_led_by_the_highest(sim)) {
        if (sim->now_us >= end_us) {
            sim_fail(sim, SIM_LIVENESS, "no voter of the highest priority comes to lead");
        }
        sim->clients_rest |= preferred_node_lags(sim);
        sim_run_until(sim, sim->now_us + STEP_US);
    }
    sim->clients_rest = false;
    const struct sim_node *leader = sim_find_leader(sim);
    const uint64_t term = raft_get_term(sim_node_raft(leader));
    sim_run_until(sim, sim->now_us + STAY_DELAYS * delay_us);
    if (sim_find_leader(sim) != leader || raft_get_term(sim_node_raft(leader)) != term) {
        sim_fail(sim, SIM_LIVENESS, "node %" PRIu64 " has the highest priority, and does not keep the lead",
                 leader->id);
    }
}
