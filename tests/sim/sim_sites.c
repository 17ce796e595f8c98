/* sim_sites.c: see sim_sites.h. */
#include "sim_sites.h"

#include "sim_faults.h"
#include "sim_gateway.h"
#include "sim_network.h"
#include "sim_operator.h"
#include "sim_routine.h"
#include "sim_start.h"
#include "sim_users.h"
#include "sim_workload.h"

#include <inttypes.h>
#include <string.h>

/* Places in sim->nodes. */
enum { OLD_VOTERS = 3, STANDBY = 3, FIRST_NEW = 4, NEW_STANDBY = 7 };

enum {
    SITES = 2,
    OLD_NODES = (1 << OLD_VOTERS) - 1,
    STEP_US = 10000,
    COUNT_US = 50000,
    ROUND_US = 1500000,
    ROUNDS = 3,
    PATIENCE_US = 30000000,
    STOP_US_MAX = 4000000,
    TRY_US_MIN = 900000, /* a standby asks for a second, by a clock that may be fast or slow */
    TRY_US_MAX = 1400000,
    NEW_COUNT = 1000000, /* the new cluster adds so much to the counter */
};

/* An application that counts through the gateway of its site. */
struct site {
    struct sim_routine routine;
    struct sim_sites *sites;
    bool has_moved;
    int64_t count, least; /* its last reply; what the next one must exceed */
};

struct sim_sites {
    struct sim *sim;
    struct sim_random random;
    struct site list[SITES];
    int64_t count;                          /* the highest reply */
    uint64_t ran_us, awake_us, incarnation; /* of the standby: when it last ran, and since when */
    uint64_t apart_us, cut_off_us;
};

static uint32_t draw(struct sim_sites *sites, uint32_t limit)
{
    return (uint32_t)sim_random_below(&sites->random, limit);
}

void sim_sites_fit_knobs(struct sim_knobs *knobs)
{
    static const enum sim_knob_number KEPT[] = {SIM_KNOB_sites,
                                                SIM_KNOB_stale_reads,
                                                SIM_KNOB_duration_ms,
                                                SIM_KNOB_gateway_percent,
                                                SIM_KNOB_resp3_percent,
                                                SIM_KNOB_checkpoint_idle_ms,
                                                SIM_KNOB_short_tail_bytes,
                                                SIM_KNOB_partial_turns_per_mille,
                                                SIM_KNOB_journal_kib,
                                                SIM_KNOB_crashes_per_minute,
                                                SIM_KNOB_crashes_in_turns_percent,
                                                SIM_KNOB_down_ms,
                                                SIM_KNOB_crashes_of_all_per_minute,
                                                SIM_KNOB_shutdowns_per_minute,
                                                SIM_KNOB_transfers_per_minute,
                                                SIM_KNOB_pauses_per_minute,
                                                SIM_KNOB_pause_ms,
                                                SIM_KNOB_partitions_per_minute,
                                                SIM_KNOB_partition_ms,
                                                SIM_KNOB_breaks_per_minute,
                                                SIM_KNOB_disk_stalls_per_minute,
                                                SIM_KNOB_disk_stall_ms,
                                                SIM_KNOB_clock_rate_percent,
                                                SIM_KNOB_leases,
                                                SIM_KNOB_outages_per_minute,
                                                SIM_KNOB_outage_ms};
    const struct sim_knobs drawn = *knobs;
    sim_knobs_neutral(knobs);
    for (size_t i = 0; i < sizeof KEPT / sizeof *KEPT; i++) {
        sim_knob_set(knobs, KEPT[i], sim_knob_get(&drawn, KEPT[i]));
    }
    knobs->snapshots = 1;
    knobs->users = 2;
    knobs->think_ms = 300;
}

/* ---- whether the standby is cut off -------------------------------------------------------------- */

static bool is_in_touch(const struct sim_node *node, const struct sim_node *leader)
{
    return sim_node_listens(node) && sim_node_raft(node) != NULL &&
           raft_leader(sim_node_raft(node)) == leader->id &&
           !sim_network_is_cut(node->sim, node->number, leader->number) &&
           !sim_network_is_cut(node->sim, leader->number, node->number);
}

static bool reaches_majority(const struct sim_node *standby)
{
    const struct sim_node *leader = sim_find_leader(standby->sim);
    uint32_t count = 0;
    for (uint32_t i = 0; i < OLD_VOTERS && leader != NULL; i++) {
        count += is_in_touch(standby->sim->nodes[i], leader);
    }
    return count > OLD_VOTERS / 2 && sim_node_listens(leader) && is_in_touch(standby, leader);
}

static void watch_standby(void *target, uint64_t number)
{
    struct sim_sites *sites = target;
    const struct sim_node *standby = sites->sim->nodes[STANDBY];
    const uint64_t now_us = sites->sim->now_us;
    if (standby->incarnation != sites->incarnation || now_us > sites->ran_us + TRY_US_MIN) {
        sites->incarnation = standby->incarnation;
        sites->awake_us = now_us - STEP_US;
    }
    sites->ran_us = sim_node_listens(standby) ? now_us : sites->ran_us;
    sites->apart_us = reaches_majority(standby) ? sites->apart_us : now_us;
    if (now_us >= sites->awake_us + TRY_US_MIN && now_us < sites->apart_us + TRY_US_MAX) {
        sites->cut_off_us = now_us + STEP_US;
    }
    sim_after(sites->sim, STEP_US, watch_standby, sites, number);
}

bool sim_sites_was_cut_off(const struct sim_node *node, uint64_t since_us)
{
    const struct sim *sim = node->sim;
    return sim->sites != NULL && sim->knobs.stale_reads != 0 && node->number == STANDBY &&
           sim->sites->cut_off_us >= since_us;
}

/* ---- the applications ---------------------------------------------------------------------------- */

static void send_count(void *owner)
{
    struct site *site = owner;
    site->least = site->has_moved ? site->sites->count : 0;
    sim_caller_send(&site->routine.caller, 1, "INCR count");
}

static void on_count(void *owner, uint32_t request, const struct answer *answer)
{
    struct site *site = owner;
    (void)request;
    if (!site->has_moved && sim_workload_told(answer) == SIM_TOLD_UNKNOWN) {
        return; /* it was sent to the old cluster */
    }
    if (answer->type != ANSWER_INTEGER) {
        sim_routine_fail(&site->routine, "INCR gets %s", answer->text);
    }
    site->count = answer->integer;
    if (site->count <= site->least) {
        sim_routine_fail(&site->routine, "%s: the counter falls from %" PRId64 " to %" PRId64,
                         site->count < NEW_COUNT ? "a gateway has gone back to the old cluster"
                                                 : "the new cluster has lost a write",
                         site->least, site->count);
    }
    site->has_moved = site->count >= NEW_COUNT;
    site->sites->count = site->count > site->sites->count ? site->count : site->sites->count;
}

static void start_applications(struct sim_sites *sites)
{
    static const struct sim_routine_functions functions = {send_count, on_count, NULL};
    for (uint32_t i = 0; i < SITES; i++) {
        struct site *site = &sites->list[i];
        const struct sim_caller caller = {.sim = sites->sim,
                                          .random = &sites->random,
                                          .wishes.way = i == 0 ? SIM_WAY_GATEWAY : SIM_WAY_SECOND_GATEWAY};
        *site = (struct site){{&functions, site, COUNT_US, .stays = true, .caller = caller}, .sites = sites};
        sim_routine_start(&site->routine);
    }
}

/* ---- the operator -------------------------------------------------------------------------------- */

static void run_for(struct sim *sim, uint64_t time_us)
{
    sim_run_until(sim, sim->now_us + time_us);
}

/* One step of a loop that waits. */
static void wait_for(struct sim *sim, uint64_t end_us, const char *what)
{
    if (sim->now_us > end_us) {
        sim_fail(sim, SIM_LIVENESS, "the operator waits in vain for %s", what);
    }
    run_for(sim, STEP_US);
}

/* By the log of each running node of the newest cluster, and committed. */
static bool has_kind(struct sim *sim, uint32_t place, enum raft_member_kind kind)
{
    for (uint32_t i = 0; i < sim->nodes_count; i++) {
        const struct raft *raft = sim_node_raft(sim->nodes[i]);
        if (sim->nodes[i]->runs && sim_node_is_of_newest_cluster(sim->nodes[i]) &&
            (raft == NULL || raft_membership_find(raft_get_membership(raft), place + 1) != kind ||
             raft_get_commit(raft) < raft_get_configuration(raft)->id.index)) {
            return false;
        }
    }
    return true;
}

static void await_kind(struct sim *sim, uint32_t place, enum raft_member_kind kind)
{
    for (const uint64_t end_us = sim->now_us + PATIENCE_US; !has_kind(sim, place, kind);) {
        wait_for(sim, end_us, "a new member");
    }
}

static void add_standby(struct sim *sim, uint32_t place)
{
    for (const uint64_t end_us = sim->now_us + PATIENCE_US; !has_kind(sim, place, RAFT_MEMBER_LEARNER);) {
        sim_operator_ask(sim, "RAFT ADD %u node%u:17000 STANDBY", place + 1, place + 1);
        wait_for(sim, end_us, "RAFT ADD");
    }
    sim_operator_start_joining(sim->nodes[place], 1);
    await_kind(sim, place, RAFT_MEMBER_LEARNER);
    run_for(sim, ROUND_US);
}

static void await_count(struct site *site)
{
    struct sim *sim = site->sites->sim;
    const int64_t count = site->count;
    for (const uint64_t end_us = sim->now_us + PATIENCE_US; !site->has_moved || site->count == count;) {
        wait_for(sim, end_us, "a gateway to serve the new cluster");
    }
}

static void take_over(struct sim_sites *sites)
{
    struct sim *sim = sites->sim;
    const bool dies = draw(sites, 2) == 0;
    sim_trace(sim, NULL, SIM_TRACE_STORY, "-- the first site %s, and the standby takes over",
              dies ? "dies" : "is cut off");
    sim_gateway_cut(sim_gateway_get(sim, true), OLD_NODES);
    sim_gateway_cut(sim_gateway_get(sim, false), dies ? 0 : ~(uint32_t)OLD_NODES);
    for (uint32_t i = 0; i < OLD_VOTERS; i++) {
        for (uint32_t k = STANDBY; k < sim->nodes_count; k++) {
            sim_network_sever(sim, i, k, true);
        }
        if (dies) {
            sim_node_kill(sim->nodes[i], "with its site");
            sim_node_start_in(sim->nodes[i], sim_around(sim, ROUND_US));
        }
    }
    sim_node_kill(sim->nodes[STANDBY], "for kvd force-new-cluster");
    for (uint32_t i = STANDBY; i < sim->nodes_count; i++) {
        sim->nodes[i]->is_successor = true;
    }
    sim_start_force(sim->nodes[STANDBY]);
    sim_node_start(sim->nodes[STANDBY]);
    for (const uint64_t end_us = sim->now_us + PATIENCE_US; sites->count < NEW_COUNT;) {
        sim_operator_ask(sim, "INCRBY count %d", NEW_COUNT);
        wait_for(sim, end_us, "the new cluster");
    }
    await_count(&sites->list[1]);
}

/* Gateways lose their node, and at times reach only the old cluster. */
static void tempt_gateways(struct sim_sites *sites)
{
    struct sim *sim = sites->sim;
    sim_faults_begin(sim);
    for (uint32_t round = 0; round < ROUNDS; round++) {
        for (uint32_t i = 0; i < SITES; i++) {
            const uint32_t cuts[] = {0, OLD_NODES, ~(uint32_t)OLD_NODES};
            sim_gateway_cut(sim_gateway_get(sim, i == 1), round + 1 == ROUNDS ? 0 : cuts[draw(sites, 3)]);
        }
        run_for(sim, draw(sites, ROUND_US));
    }
    sim_faults_end(sim);
}

static void join_at_first_site(struct sim_sites *sites)
{
    sim_trace(sites->sim, NULL, SIM_TRACE_STORY, "-- three new nodes join at the first site");
    for (uint32_t i = FIRST_NEW; i < NEW_STANDBY; i++) {
        sim_operator_start_joining(sites->sim->nodes[i], 1);
    }
    tempt_gateways(sites);
    for (uint32_t i = FIRST_NEW; i < NEW_STANDBY; i++) {
        await_kind(sites->sim, i, RAFT_MEMBER_VOTER);
    }
}

static void leave_second_site(struct sim_sites *sites)
{
    struct sim *sim = sites->sim;
    sim_trace(sim, NULL, SIM_TRACE_STORY, "-- the former standby is removed, and a new one is added");
    sim_operator_ask(sim, "RAFT TRANSFER %d", FIRST_NEW + 1);
    sim->nodes[STANDBY]->is_dismissed = true;
    for (const uint64_t end_us = sim->now_us + PATIENCE_US; sim->nodes[STANDBY]->runs;) {
        sim_operator_ask(sim, "RAFT REMOVE %d", STANDBY + 1);
        wait_for(sim, end_us, "RAFT REMOVE");
    }
    add_standby(sim, NEW_STANDBY);
    tempt_gateways(sites);
}

/* Old nodes dial only old addresses. So a new member has that of the standby, or of a voter that is gone. */
static void meet_old_site(struct sim_sites *sites)
{
    struct sim *sim = sites->sim;
    struct sim_node *member;
    do {
        member = sim->nodes[STANDBY + draw(sites, SIM_SITES_NODES - STANDBY)];
    } while (!member->runs);
    const uint32_t old = draw(sites, OLD_VOTERS);
    const bool is_far = member->number == STANDBY || member->number == NEW_STANDBY;
    struct sim_node *place = sim->nodes[is_far ? STANDBY : (old + 1) % OLD_VOTERS];
    run_for(sim, 2 * (uint64_t)ROUND_US); /* the old nodes are connected with each other */
    sim_trace(sim, sim->nodes[old], SIM_TRACE_STORY,
              "-- finds node %" PRIu64 " at the address of node %" PRIu64, member->id, place->id);
    if (place != member) {
        sim_node_retire(place);
        place->heir = member;
    }
    sim_network_sever(sim, old, place->number, false);
    for (uint32_t i = 0; i < OLD_VOTERS; i++) {
        sim->nodes[i]->is_dismissed = true;
    }
    const uint64_t end_us = sim->now_us + STOP_US_MAX;
    for (uint32_t i = 0; i < OLD_VOTERS; i++) {
        while (sim->nodes[i] != place && strstr(sim->nodes[i]->exit_reason, "has taken over") == NULL) {
            wait_for(sim, end_us, "the old site to stop");
        }
    }
}

void sim_sites_play(struct sim *sim)
{
    struct sim_sites *sites = sim->sites = sim_keep(sim, sizeof *sites);
    *sites = (struct sim_sites){.sim = sim, .random = sim_random_for(sim, 88)};
    sim->clients_may_begin = true;
    sim_dial_start(sim);
    start_applications(sites);
    add_standby(sim, STANDBY);
    watch_standby(sites, 0);
    sim_users_start(sim);
    sim_faults_begin(sim);
    run_for(sim, sim->knobs.duration_ms * 1000);
    sim_faults_end(sim);
    sim->clients_may_begin = false;
    run_for(sim, ROUND_US);
    sim_users_end(sim);
    take_over(sites);
    tempt_gateways(sites);
    const uint32_t steps_back = draw(sites, 4);
    if (steps_back > 0) {
        join_at_first_site(sites);
    }
    if (steps_back > 1) {
        leave_second_site(sites);
    }
    meet_old_site(sites);
    await_count(&sites->list[0]);
    await_count(&sites->list[1]);
}
