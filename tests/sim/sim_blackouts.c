/* sim_blackouts.c: see sim_blackouts.h. */
#include "sim_blackouts.h"

#include "sim_gateway.h"
#include "sim_network.h"

#include <inttypes.h>

enum { BETWEEN_US = 1200000, SHORTEST_MS = 100, LONG_MS = 70000 };
enum kind { KILLS, FREEZES, CUTS_NODES, FREEZES_ITS_NODE, CUTS_GATEWAY, KINDS };

/* A bit for each node. All but one are a majority, whoever votes. */
static uint32_t choose_nodes(struct sim *sim, const struct sim_gateway *gateway, enum kind kind)
{
    const struct sim_node *leader = sim_find_leader(sim);
    const struct sim_connection *link = sim_gateway_link(gateway);
    const uint32_t of_leader = leader == NULL ? 0 : 1U << leader->number;
    if (kind == FREEZES_ITS_NODE || kind == CUTS_GATEWAY) {
        return kind == FREEZES_ITS_NODE && link != NULL ? 1U << link->node->number : 0;
    }
    return sim_random_chance(&sim->random, 500) ? ~of_leader
                                                : ~(1U << sim_random_below(&sim->random, sim->nodes_count));
}

static void cut(struct sim_node *node, bool is_cut)
{
    for (uint32_t i = 0; i < node->sim->nodes_count; i++) {
        if (i != node->number) {
            sim_network_cut(node->sim, i, node->number, is_cut);
            sim_network_cut(node->sim, node->number, i, is_cut);
        }
    }
}

static void play_one(struct sim *sim, struct sim_gateway *gateway, enum kind kind, uint64_t length_ms)
{
    static const char *const TEXTS[] = {"a majority is killed", "a majority freezes", "a majority is cut off",
                                        "the node of a gateway freezes", "a gateway is cut off"};
    const uint32_t nodes = choose_nodes(sim, gateway, kind);
    sim_trace(sim, NULL, SIM_TRACE_STORY, "%s for %" PRIu64 " ms", TEXTS[kind], length_ms);
    sim_gateway_cut(gateway, kind == CUTS_GATEWAY ? UINT32_MAX : 0);
    for (uint32_t i = 0; i < sim->nodes_count; i++) {
        if ((nodes >> i & 1) != 0 && kind == KILLS) {
            sim_node_kill(sim->nodes[i], "");
            sim_node_start_in(sim->nodes[i], length_ms * 1000);
        } else if ((nodes >> i & 1) != 0 && kind == CUTS_NODES) {
            cut(sim->nodes[i], true);
        } else if ((nodes >> i & 1) != 0) {
            sim_node_pause(sim->nodes[i]);
        }
    }
    sim_run_until(sim, sim->now_us + length_ms * 1000);
    sim_gateway_cut(gateway, 0);
    for (uint32_t i = 0; i < sim->nodes_count; i++) {
        if ((nodes >> i & 1) != 0 && kind == CUTS_NODES) {
            cut(sim->nodes[i], false);
        } else if ((nodes >> i & 1) != 0) {
            sim_node_resume(sim->nodes[i]);
        }
    }
}

void sim_blackouts_play(struct sim *sim, struct sim_gateway *gateway)
{
    const uint64_t end_us = sim->now_us + sim->knobs.duration_ms * 1000;
    const uint64_t longest_ms = sim->knobs.long_blackouts != 0 ? LONG_MS : sim->knobs.blackout_ms;
    while (gateway != NULL && longest_ms > 0 && sim->now_us + BETWEEN_US < end_us) {
        sim_run_until(sim, sim->now_us + sim_around(sim, BETWEEN_US));
        const enum kind kind = (enum kind)sim_random_below(&sim->random, KINDS);
        const bool is_longest = kind != FREEZES_ITS_NODE && sim_random_chance(&sim->random, 400);
        play_one(sim, gateway, kind,
                 is_longest ? longest_ms : sim_random_scale(&sim->random, SHORTEST_MS, BETWEEN_US / 1000));
    }
    if (sim->now_us <= end_us) {
        sim_run_until(sim, end_us);
    }
}
