/* sim_status.c: see sim_status.h. */
#include "sim_status.h"

#include "sim_caller.h"

#include "minimum.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { LOOK_US = 200000, WAIT_US_MAX = 10 * 1000000, HANG_US = 14 * 1000000 };
enum { HEALTH_LOOK_US = 50000, HEALTH_US_MAX = 10 * 1000000 };

void sim_status_ask(struct sim_node *node, struct verdict *verdict)
{
    struct node_view view;

    sim_node_set_time(node);
    replica_fill_view(node->replica, 0, &view);
    verdict_make(verdict, &view);
}

/* ---- while a write waits ------------------------------------------------------------------------- */

struct writer {
    struct sim_caller caller;
    struct sim_random random;
    uint64_t read_us; /* 0: its node has not read the write yet */
};

static void check(struct writer *writer)
{
    const struct sim_connection *connection = writer->caller.connection;
    struct sim_node *node = connection->node;
    struct verdict verdict;

    if (node->state != SIM_NODE_RUNNING || connection->handle == NULL ||
        connection->to_client_us >= node->sim->now_us) {
        return;
    }
    sim_status_ask(node, &verdict);
    if (verdict.judgement.state == JUDGEMENT_OK) {
        sim_fail(node->sim, SIM_CORRECTNESS,
                 "a write has waited at node %" PRIu64 " for 10 s, and its status says: %s", node->id,
                 verdict.judgement.summary);
    }
}

static void look(void *target, uint64_t number)
{
    struct writer *writer = target;
    struct sim_caller *caller = &writer->caller;
    struct sim *sim = caller->sim;

    if (caller->connection != NULL && sim_caller_open_count(caller) > 0) {
        if (writer->read_us == 0) {
            writer->read_us = sim_caller_was_read(caller) ? sim->now_us : 0;
        } else if (sim->now_us - writer->read_us >= WAIT_US_MAX) {
            check(writer);
        }
    } else if (!sim->faults_may_begin) {
        sim_caller_hang_up(caller);
        return;
    } else if (sim_caller_connect(caller, true)) {
        writer->read_us = 0;
        sim_caller_send(caller, SIM_CALLER_IGNORED, "%s",
                        number % 2 == 0 ? "INCR status"
                                        : "EVAL \"return redis.call('incr', KEYS[1])\" 1 status");
    }
    sim_after(sim, LOOK_US, look, writer, number);
}

static void on_answer(void *owner, uint32_t request, const struct answer *answer, bool is_heard)
{
    (void)owner;
    (void)request;
    (void)answer;
    (void)is_heard;
}

static void hang_disks(void *target, uint64_t number)
{
    struct writer *writer = target;
    const struct sim *sim = writer->caller.sim;

    (void)number;
    for (uint32_t i = 0; i < sim->nodes_count && sim->faults_may_begin; i++) {
        if (sim_random_chance(&writer->random, 600)) {
            sim_disk_hang(sim->nodes[i], HANG_US);
        }
    }
}

void sim_status_start(struct sim *sim)
{
    static const struct sim_caller_functions functions = {on_answer, NULL};

    for (uint32_t i = 0; i < sim->knobs.status_writers; i++) {
        struct writer *writer = sim_keep(sim, sizeof *writer);

        writer->random = sim_random_for(sim, 2100 + i);
        writer->caller = (struct sim_caller){.sim = sim,
                                             .random = &writer->random,
                                             .functions = &functions,
                                             .wishes = {.way = SIM_WAY_DIRECT, .database = SIM_OWN_DATABASE},
                                             .owner = writer};
        sim_after(sim, LOOK_US, look, writer, i);
        if (i == 0) {
            sim_after(sim, sim->knobs.duration_ms * 1000 / 4, hang_disks, writer, 0);
        }
    }
}

/* ---- at rest ------------------------------------------------------------------------------------- */

/* It is far from those of half of the members. Nodes read each other's clocks late by a message's delay. */
static bool has_wrong_clock(const struct sim_node *node)
{
    const struct sim *sim = node->sim;
    const int64_t delay_ms = (int64_t)(sim->knobs.delay_us * (sim->knobs.delay_spread + 2) / 1000) + 2;
    uint32_t members = 0, far = 0;

    for (uint32_t i = 0; i < sim->nodes_count; i++) {
        const int64_t apart_ms = (int64_t)(sim_node_wall_ms(node) - sim_node_wall_ms(sim->nodes[i]));

        members += sim->nodes[i]->counts;
        far += sim->nodes[i]->counts && llabs(apart_ms) + delay_ms > JUDGEMENT_CLOCK_SKEW_MS_MAX;
    }
    return far * 2 >= members;
}

/* Its data, and twice its changes in memory, take more than a third of a small map. */
static bool has_full_map(const struct sim_node *node)
{
    struct map_usage usage;

    if (sim_node_raft(node) == NULL || !sim_has_small_map(node->sim)) {
        return false;
    }
    map_get_usage(replica_map(node->replica), &usage);
    return max_u64(usage.used_bytes, usage.stored_bytes) + 2 * usage.buffer_bytes > usage.map_bytes / 3;
}

static bool waits_for_operator(const struct sim_node *leader, const struct judgement_problem *problem)
{
    const struct sim_node *node = problem->node_id == 0 ? leader : leader->sim->nodes[problem->node_id - 1];

    return (strcmp(problem->code, "clock-skew") == 0 && has_wrong_clock(node)) ||
           (strcmp(problem->code, "no-room") == 0 && has_full_map(node));
}

/* False: `why` has the reason. */
static bool is_as_healthy_as_can_be(struct sim *sim, struct verdict *of_leader, char *why, size_t room)
{
    struct sim_node *leader = sim_find_leader(sim);
    struct verdict verdict;

    if (leader == NULL) {
        (void)snprintf(why, room, "no node leads");
        return false;
    }
    sim_status_ask(leader, of_leader);
    for (uint32_t i = 0; i < of_leader->judgement.troubles_count; i++) {
        const struct judgement_problem *problem = &of_leader->judgement.problems[i];

        if (!waits_for_operator(leader, problem)) {
            (void)snprintf(why, room, "the leader says %s: %s", problem->code, problem->text);
            return false;
        }
    }
    for (uint32_t i = 0; i < sim->nodes_count; i++) {
        struct sim_node *node = sim->nodes[i];

        if (!node->counts) {
            continue;
        }
        if (node->state != SIM_NODE_RUNNING) {
            (void)snprintf(why, room, "node %" PRIu64 " does not run", node->id);
            return false;
        }
        sim_status_ask(node, &verdict);
        if (verdict.judgement.state == JUDGEMENT_OK && has_full_map(node)) {
            (void)snprintf(why, room, "node %" PRIu64 " says \"healthy\", though its map is full", node->id);
            return false;
        }
        if (verdict.judgement.state != of_leader->judgement.state) {
            (void)snprintf(why, room, "node %" PRIu64 " says: %s", node->id, verdict.judgement.summary);
            return false;
        }
    }
    return true;
}

void sim_status_await_health(struct sim *sim)
{
    const uint64_t end_us = sim->now_us + HEALTH_US_MAX;
    struct verdict verdict;
    char why[2 * JUDGEMENT_TEXT_BYTES_MAX];

    while (!is_as_healthy_as_can_be(sim, &verdict, why, sizeof why)) {
        if (sim->now_us >= end_us) {
            sim_fail(sim, SIM_LIVENESS, "the status does not come right: %s", why);
        }
        sim_run_until(sim, sim->now_us + HEALTH_LOOK_US);
    }
    sim_trace(sim, NULL, SIM_TRACE_STORY, "the status of all members: %s", verdict.judgement.summary);
    sim->counts.healthy_rests += verdict.judgement.state == JUDGEMENT_OK;
    sim->counts.unhealthy_rests += verdict.judgement.state != JUDGEMENT_OK;
}
