/* sim_rejoin.c: see sim_rejoin.h. */
#include "sim_rejoin.h"

#include "sim_operator.h"
#include "sim_promise.h"
#include "sim_situation.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

enum { OWN_ADDRESS_PART = 1000 }; /* for sim_is_slow(): other numbers than those of disks and ways */

void sim_rejoin_start_newcomer(struct sim_node *node, uint64_t in_us)
{
    node->rejoin.is_newcomer = node->runs = true;
    sim_node_start_in(node, in_us);
}

const char *sim_rejoin_choose_directory(struct sim_node *node)
{
    struct sim_rejoin *rejoin = &node->rejoin;
    if (node->hits.log_is_unreadable && !rejoin->stands_in) {
        (void)snprintf(rejoin->directory, sizeof rejoin->directory, "%s-rejoin-%" PRIu64, node->directory,
                       node->incarnation);
    }
    rejoin->stands_in = node->hits.log_is_unreadable;
    return rejoin->stands_in ? rejoin->directory : node->directory;
}

void sim_rejoin_fill_options(struct sim_node *node, struct sim_start *start)
{
    struct replica_options *options = &start->options;
    const struct sim_rejoin *rejoin = &node->rejoin;
    if (rejoin->stands_in || rejoin->is_newcomer) {
        options->id_source = REPLICA_ID_WANTED;
    }
    options->has_old_files = rejoin->has_old_files;
    options->damaged_log = rejoin->stands_in ? "the simulated log cannot be opened" : NULL;
    options->joins_callers = rejoin->stands_in || rejoin->former != NULL;
    if (options->joins_callers &&
        sim_is_slow(node->sim, OWN_ADDRESS_PART + node->address_id)) { /* its settings name nobody else */
        start->joins[0] = start->members[0];
        options->joins_count = 1;
    }
}

/* ---- the number ---------------------------------------------------------------------------------- */

static bool is_committed_with(const struct sim *sim, uint64_t id, uint64_t disk_id)
{
    const struct sim_configuration *other;
    for (size_t i = 1; (other = sim_members_at(sim, i)) != NULL; i++) {
        if (other->disks[id - 1] == disk_id && sim_promise_is_on_majority(sim, other)) {
            return true;
        }
    }
    return false;
}

/* It has given up its log, and the members still count on its vote. */
static bool is_missed(const struct sim_node *node)
{
    return node->rejoin.stands_in && node->rejoin.number != 0 &&
           sim_members_is_voter(&sim_members_committed(node->sim)->membership, node->id);
}

static void check_giving_up(const struct sim_node *node, const struct log_identity *identity)
{
    struct sim *sim = node->sim;
    if (!is_committed_with(sim, identity->node_id, identity->disk_id)) {
        sim_fail(sim, SIM_CORRECTNESS,
                 "node %" PRIu64 " gives up its log, though no majority has added it as node %" PRIu64,
                 node->id, identity->node_id);
    }
    for (uint32_t i = 0; i < sim->nodes_count && is_missed(node); i++) {
        if (sim->nodes[i] != node && is_missed(sim->nodes[i])) {
            sim_fail(sim, SIM_CORRECTNESS,
                     "node %" PRIu64 " gives up its log, while node %u has given up its own and is not back",
                     node->id, i + 1);
        }
    }
}

void sim_rejoin_on_identity(struct sim_node *node, const struct log_identity *identity)
{
    struct sim *sim = node->sim;
    if (!node->rejoin.stands_in && !node->rejoin.is_newcomer) {
        return;
    }
    if (identity->node_id > sim->nodes_count || !sim->nodes[identity->node_id - 1]->is_new ||
        sim->nodes[identity->node_id - 1]->runs || sim->nodes[identity->node_id - 1]->rejoin.has_moved) {
        sim_fail(sim, SIM_CORRECTNESS,
                 "node %" PRIu64 " gets the id %" PRIu64 ", which is not the next free one", node->id,
                 identity->node_id);
    }
    node->rejoin.number = identity->node_id;
    if (node->rejoin.stands_in) {
        sim_trace(sim, node, SIM_TRACE_STORY, "gives up its log and its data");
        check_giving_up(node, identity);
        sim_promise_give_up(node);
    }
}

bool sim_rejoin_maybe_move(struct sim_node *node)
{
    struct sim *sim = node->sim;
    struct sim_rejoin *rejoin = &node->rejoin;
    if (rejoin->number == 0) {
        return false;
    }
    struct sim_node *next = sim->nodes[rejoin->number - 1];
    if (rename(rejoin->stands_in ? rejoin->directory : node->directory, next->directory) != 0) {
        sim_fail(sim, SIM_CRASH, "the directory of node %" PRIu64 " cannot be renamed", node->id);
    }
    sim_trace(sim, node, SIM_TRACE_STORY, "is node %" PRIu64 " from now on", next->id);
    rejoin->has_moved = node->is_new = next->runs = true;
    node->runs = node->counts = next->is_new = false;
    node->gone_us = sim->now_us;
    next->address_id = node->address_id;
    next->rejoin.former = rejoin->stands_in ? node : NULL;
    next->rejoin.has_old_files = rejoin->stands_in;
    sim_node_start_in(next, sim_around(sim, sim->knobs.disk_us));
    return true;
}

/* ---- afterwards ---------------------------------------------------------------------------------- */

bool sim_rejoin_is_under_way(const struct sim_node *node)
{
    const struct sim_rejoin *rejoin = &node->rejoin;
    return rejoin->stands_in || rejoin->is_newcomer || rejoin->has_old_files ||
           (rejoin->former != NULL && is_missed(rejoin->former));
}

static bool has_disk(const struct sim *sim, uint64_t disk_id)
{
    for (uint32_t i = 0; i < sim->nodes_count; i++) {
        if (sim->nodes[i]->disk_id == disk_id) {
            return true;
        }
    }
    return false;
}

void sim_rejoin_remove_abandoned(struct sim *sim)
{
    struct sim_situation situation;
    for (uint32_t i = 0; sim_situation_look(sim, &situation) && i < situation.members.count; i++) {
        const struct replica_member *member = &situation.members.list[i];
        if (member->goal == MEMBER_GOAL_VOTER && !has_disk(sim, member->disk_id)) {
            sim_operator_ask(sim, "RAFT REMOVE %" PRIu64, member->node_id);
        }
    }
}
