/* sim_replay.c: see sim_replay.h. */
#include "sim_replay.h"

#include "sim_consumers.h"
#include "sim_entries.h"
#include "sim_job_lists.h"
#include "sim_queues.h"
#include "sim_waiters.h"

struct replay {
    struct sim_waiters waiters;
    struct sim_queue_history *queues;       /* NULL: the run has none */
    struct sim_consumer_history *consumers; /* the same */
    struct sim_job_lists lists;
};

static void replay_command(void *context, const struct sim_logged *logged)
{
    struct replay *replay = context;
    if (replay->consumers != NULL) {
        sim_consumer_history_go_to(replay->consumers, logged->place);
    }
    if (replay->queues != NULL) {
        sim_queue_history_go_to(replay->queues, logged->place);
    }
    sim_waiters_follow(&replay->waiters, logged);
    if (replay->consumers != NULL) {
        sim_consumer_history_follow(replay->consumers, logged);
    }
    if (replay->queues != NULL) {
        sim_queue_history_follow(replay->queues, logged);
    }
    sim_job_lists_follow(&replay->lists, logged);
    sim_waiters_serve(&replay->waiters, logged->term);
    if (replay->consumers != NULL) {
        sim_consumer_history_explain(replay->consumers);
    }
}

void sim_replay_check(struct sim *sim)
{
    struct replay replay = {.lists.waiters = &replay.waiters};
    replay.queues = sim_queues_begin_history(sim, &replay.waiters);
    replay.consumers = sim_consumers_begin_history(sim, &replay.waiters);
    if (replay.queues == NULL && replay.consumers == NULL) {
        return;
    }
    sim_entries_walk(sim, replay_command, &replay);
    if (replay.queues != NULL) {
        sim_queue_history_end(replay.queues);
    }
    if (replay.consumers != NULL) {
        sim_consumer_history_end(replay.consumers);
    }
    sim_job_lists_deinit(&replay.lists);
    sim_waiters_deinit(&replay.waiters);
}
