/* sim_restarts.c: see sim_restarts.h. */
#include "sim_restarts.h"

#include "map_notes.h"
#include "sim_wrong_data.h"

#include <inttypes.h>

enum { RESTART_US = 20000 };

static void note_map(void *context, enum map_note note)
{
    struct sim_node *node = context;
    struct sim_restarts *restarts = &node->restarts;
    if (node->silent) {
        return;
    }
    map_notes_put(&restarts->repairs, node->map_generation, note);
    if (note == MAP_NOTE_DIFFERS && !sim_wrong_data_was_in_memory(node)) {
        sim_fail(node->sim, SIM_CORRECTNESS,
                 "node %" PRIu64 " gives up its data for good, before it has a verified copy", node->id);
    }
    if (note == MAP_NOTE_REPLACED) {
        restarts->failure = (struct sim_restart_failure){0};
    }
}

static bool may_repair(void *context)
{
    (void)context;
    return true;
}

static bool was_hit(const struct sim_node *node, enum storage_part part)
{
    return part == STORAGE_PART_LOG ? node->hits.log_was_hit : node->hits.map_was_hit;
}

/* A node that has lost writes is the operator's to replace (sim_copy.h). False alarms are never the same
 * failure, so they do not add up. */
static void restart(void *context, enum storage_part part, enum restart_cause cause, const char *reason)
{
    struct sim_node *node = context;
    struct sim_restart_failure *failure = &node->restarts.failure;
    if (node->silent || (cause == RESTART_LOST_WRITES && (node->may_be_old || node->is_wiped))) {
        return;
    }
    sim_trace(node->sim, node, SIM_TRACE_STORY, "starts again by itself: %s", reason);
    if (cause != RESTART_SUSPECTED && (cause == RESTART_LOST_WRITES || !was_hit(node, part))) {
        sim_fail(node->sim, SIM_CORRECTNESS, "node %" PRIu64 " wants to run without its sound %s: %s",
                 node->id, part == STORAGE_PART_LOG ? "log" : "data", reason);
    }
    failure->part = part;
    failure->is_damage = cause != RESTART_SUSPECTED ||
                         (was_hit(node, part) && suspicion_confirm(&failure->suspicions[part],
                                                                   STORAGE_CORRUPT, sim_node_clock_ms(node)));
    node->hits.log_is_unreadable |= part == STORAGE_PART_LOG && failure->is_damage;
    node->restarts.is_restarting = node->silent = true;
    node->start_again_in_us = failure->is_damage ? RESTART_US : SUSPICION_PAUSE_MS * 1000;
    sim_node_wake(node);
}

static void remove_old_files(void *context)
{
    struct sim_node *node = context;
    node->rejoin.has_old_files &= node->silent;
}

void sim_restarts_fill_io(const struct sim_node *node, struct replica_io *io)
{
    const struct sim_knobs *knobs = &node->sim->knobs;
    io->note_map = note_map;
    io->may_repair = may_repair;
    io->restart = knobs->damage != 0 || knobs->repairs_per_minute != 0 ? restart : NULL;
    io->remove_old_files = remove_old_files;
}

void sim_restarts_fill_options(struct sim_node *node, struct replica_options *options)
{
    const struct sim_restarts *restarts = &node->restarts;
    options->map_note = map_notes_get(&restarts->repairs, log_store_map_generation(node->log));
    options->suspected_part = restarts->failure.is_damage ? STORAGE_PART_NONE : restarts->failure.part;
}

bool sim_restarts_lacks_map(const struct sim_node *node)
{
    const struct sim_restarts *restarts = &node->restarts;
    return restarts->repairs.bad_map == node->map_generation ||
           (restarts->failure.part == STORAGE_PART_MAP && restarts->failure.is_damage);
}

void sim_restarts_on_end(struct sim_node *node)
{
    if (!node->restarts.is_restarting) {
        node->restarts.failure = (struct sim_restart_failure){0};
    }
    node->restarts.is_restarting = false;
}
