/* sim_learner.c: see sim_learner.h. */
#include "sim_learner.h"

#include "sim_members.h"
#include "sim_network.h"
#include "sim_operator.h"

#include <inttypes.h>

enum { MS = 1000, STEPS_MAX = 4000, ANNOUNCED_US = 1000000 };

static void cut_pair(struct sim_node *a, struct sim_node *b)
{
    sim_network_cut(a->sim, a->number, b->number, true);
    sim_network_cut(a->sim, b->number, a->number, true);
}

/* Its log has the entry that names its disk. */
static bool knows_itself(const struct sim_node *learner)
{
    const struct sim_configuration *now = sim_node_raft(learner) == NULL ? NULL : sim_members_of(learner);
    return now != NULL && now->disks[learner->number] == learner->disk_id;
}

void sim_learner_bind_alone(struct sim_node *learner)
{
    struct sim *sim = learner->sim;
    struct sim_node *leader = sim_find_leader(sim);
    if (leader == NULL) {
        return;
    }
    leader->was_cut_off = true;
    for (uint32_t i = 0; i < sim->knobs.nodes; i++) {
        if (i != leader->number) {
            cut_pair(leader, sim->nodes[i]);
        }
    }
    for (uint32_t i = 0; i < STEPS_MAX && !knows_itself(learner); i++) {
        sim_run_until(sim, sim->now_us + MS);
    }
    cut_pair(leader, learner);
}

static bool has_told_all(const struct sim_node *learner, const struct sim_node *leader)
{
    const struct raft *raft = sim_node_raft(learner);
    struct raft_status status;
    raft_get_status(sim_node_raft(leader), &status);
    return raft != NULL && raft_leader(raft) == leader->id && raft_get_durable(raft) >= status.last.index &&
           sim_members_of(leader)->disks[learner->number] == 0;
}

bool sim_learner_follow_other(struct sim_node *learner)
{
    struct sim *sim = learner->sim;
    const struct sim_node *first = sim_find_leader(sim);
    const struct sim_node *leader = first;
    for (uint32_t i = 0; i < STEPS_MAX * 5; i++) {
        leader = sim_find_leader(sim);
        if (leader != NULL && leader != first && has_told_all(learner, leader)) {
            sim_run_until(sim, sim->now_us + MS); /* its answer arrives */
            break;
        }
        sim_run_until(sim, sim->now_us + MS / 5);
    }
    return leader != NULL && leader != first && leader == sim_find_leader(sim) &&
           sim_members_of(leader)->disks[learner->number] == 0;
}

/* Members that joined later may have kept the leader in its role. Then it is the others who were cut off. */
static void note_cut_followers(struct sim *sim)
{
    const struct sim_node *leader = sim_find_leader(sim);
    for (uint32_t i = 0; leader != NULL && i < sim->nodes_count; i++) {
        sim->nodes[i]->was_cut_off |= sim_network_is_cut(sim, leader->number, i);
    }
}

void sim_learner_come_with_two_disks(struct sim *sim)
{
    struct sim_node *learner = sim_operator_find_spare(sim);
    if (learner == NULL || sim->knobs.nodes < 3 || sim_find_leader(sim) == NULL) {
        return;
    }
    sim_operator_ask(sim, "RAFT ADD %" PRIu64 " node%" PRIu64 ":%u", learner->id, learner->id,
                     (unsigned)learner->bus_port);
    sim_run_until(sim, sim->now_us + ANNOUNCED_US);
    sim_operator_start_joining(learner, 1);
    sim_learner_bind_alone(learner);
    if (sim_learner_follow_other(learner)) {
        learner->lost_disk_id = learner->disk_id;
        sim_node_kill(learner, "its disk is lost");
        sim_operator_start_joining(learner, ANNOUNCED_US / 10);
    }
    note_cut_followers(sim);
    sim_network_heal(sim);
}

bool sim_learner_is_known_by_lost_disk(const struct sim_node *learner)
{
    for (uint32_t i = 0; learner->lost_disk_id != 0 && i < learner->sim->nodes_count; i++) {
        const struct sim_node *node = learner->sim->nodes[i];
        const struct sim_configuration *now = sim_node_raft(node) == NULL ? NULL : sim_members_of(node);
        if (now != NULL && now->disks[learner->number] == learner->lost_disk_id) {
            return true;
        }
    }
    return false;
}
