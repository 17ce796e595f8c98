/* sim_status.c: see sim_status.h. */
#include "sim_status.h"

#include "sim_caller.h"

#include "judgement.h"

#include <inttypes.h>

enum { LOOK_US = 200000, WAIT_US_MAX = 10 * 1000000, HANG_US = 14 * 1000000 };

struct writer {
    struct sim_caller caller;
    struct sim_random random;
    uint64_t read_us; /* 0: its node has not read the write yet */
    struct node_view view;
    struct judgement judgement;
};

static void check(struct writer *writer)
{
    const struct sim_connection *connection = writer->caller.connection;
    const struct sim_node *node = connection->node;

    if (node->state != SIM_NODE_RUNNING || connection->handle == NULL ||
        connection->to_client_us >= node->sim->now_us) {
        return;
    }
    replica_fill_view(node->replica, 0, &writer->view);
    judgement_make(&writer->judgement, &writer->view);
    if (writer->judgement.state == JUDGEMENT_OK) {
        sim_fail(node->sim, SIM_CORRECTNESS,
                 "a write has waited at node %" PRIu64 " for 10 s, and its status says: %s", node->id,
                 writer->judgement.summary);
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
