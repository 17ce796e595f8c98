/* script_turns.c: scripts that take long run over many turns of the replica.
 *
 * A script cannot be cut into steps, so it runs as a task (task.h) and pauses when its part of a
 * turn is over: between two instructions of Lua, two commands of an EXEC, or two steps of a long write. Then
 * messages, disks and other clients have their turn. It also pauses for pages of the disk (page_reads.h).
 * A tenth of that time counts as its own: a reboot should not fail scripts, but writes wait for them.
 *
 * What holds between its parts: no entry leaves, so the map stays as the script saw it below its draft. Reads
 * see the map without the draft, and go on. Writes and other scripts wait, and that time does not count for
 * them. Whoever runs scripts in a loop lets writes through in between: after a long one, others have some
 * time.
 */
#include "scripting.h"
#include "scripting_internal.h"

#include "access.h"
#include "batch.h"
#include "map_pace.h"
#include "patience.h"
#include "remote_scripts.h"
#include "replica_state.h"
#include "sealing.h"
#include "statistics.h"

#include <assert.h>

enum {
    LONG_US = 20 * 1000,
    REST_MS_MAX = 100,
    DISK_WAIT_PARTS = 10,
    GIVE_TIME_PARTS = 4, /* of command-timeout: so often those who wait get more time */
};

/* What a script wrote may be a large entry, which takes its time, too (patience.c). */
static bool is_on_its_way(const struct replica *replica)
{
    return replica_leads(replica) && replica->batches->in_flight.first != NULL &&
           replica->now_ms < replica->batches->large_entries_until_ms;
}

/* Once in a turn. Often enough that nobody's time runs out because of scripts, be it one long one or many
 * short ones, or because of a slow disk. Time in which they hold up nobody does not count. */
static void maybe_give_time(struct replica *replica)
{
    struct scripting *scripting = replica->sessions->scripting;
    const bool hold_up =
        page_reads_hold_up_writes(replica) ||
        (replica->page_reads->locks_count == 0 && (scripting->task.is_paused || is_on_its_way(replica)));
    const uint64_t end_ms =
        hold_up || replica->now_ms < scripting->rest_until_ms ? replica->now_ms : scripting->rest_until_ms;
    if (end_ms > scripting->counted_ms) {
        scripting->others_wait_ns += (end_ms - scripting->counted_ms) * 1000000;
    }
    scripting->counted_ms = replica->now_ms;
    if (scripting->others_wait_ns / 1000000 >= replica->options.command_timeout_ms / GIVE_TIME_PARTS) {
        scripting->others_wait_ns = 0;
        patience_restart_all(replica);
        remote_scripts_tell_of_wait(replica);
    }
}

/* What scripts before this one did, and their answers, leave at once. What stands behind them waits: the job
 * has not seen it. */
static void seal_earlier(struct replica *replica)
{
    if (batch_has_scripts(replica)) {
        sealing_propose_first(replica);
    }
}

static void run_job(void *context)
{
    struct scripting *scripting = context;
    (void)map_set_task(scripting->replica->map, &scripting->task.map);
    scripting_run_job(scripting);
    (void)map_set_task(scripting->replica->map, NULL);
}

void script_turns_init(struct replica *replica)
{
    struct scripting *scripting = replica->sessions->scripting;
    task_init(&scripting->task, replica, run_job, script_time_is_turn_over, scripting);
}

/* A long script shows while it runs. */
static void note_part(const struct scripting *scripting, uint64_t ns)
{
    struct load_meter *meter = &scripting->replica->statistics->load;
    const struct running_script *running = &scripting->running;

    if (!scripting->task.is_paused) {
        load_meter_note_stage(meter, STAGE_SCRIPT, scripting->job.used_ns);
        meter->script_ns = 0;
    } else if (running->count > 0) {
        load_meter_note_script_part(
            meter, &(struct command_call){running->command, running->arguments, running->count, 0},
            &scripting->client->info, ns);
    }
}

/* The next part, or the first one. */
static void run_part(struct scripting *scripting)
{
    struct replica *replica = scripting->replica;
    struct script_job *job = &scripting->job;
    struct client_access *access = scripting->client->access;
    const bool has_client = scripting->client->open;
    const bool sees_draft = !job->is_lost || scripting->task.locks_map; /* else it only comes to its end */
    const bool is_first = !scripting->task.is_paused;
    if (!has_client) {
        access->account = job->account; /* it goes on with the rights of who has left */
    }
    if (sees_draft) {
        map_draft_on(replica->map);
    }
    script_time_begin_part(scripting, is_first);
    if (scripting->task.locks_map) {
        const uint64_t waited_ns = (job->resumed_ns - job->paused_ns) / DISK_WAIT_PARTS;
        job->used_ns += waited_ns;
        job->counted_ns += waited_ns;
    }
    if (job->is_lost || (scripting->task.locks_map && !script_time_is_left(scripting))) {
        task_abandon(&scripting->task);
    }
    (void)task_run(&scripting->task);

    const uint64_t ns = script_time_end_part(scripting, is_first);
    if (!has_client) {
        access->account = NULL;
    }
    if (sees_draft) {
        map_draft_off(replica->map);
    }
    map_add_work(replica->map, ns * MAP_WORK_BYTES_PER_US / 1000);
    job->used_ns += ns;
    job->paused_ns = job->resumed_ns + ns;
    note_part(scripting, ns);
    if (scripting->task.is_paused) {
        seal_earlier(replica);
    } else {
        /* One that has met damage runs again at a healthy node. */
        job->is_lost |= task_is_stopped(&scripting->task) && replica_is_repairing(replica);
        scripting->others_wait_ns += ns;
        const uint64_t used_ms = job->used_ns / 1000000;
        if (job->used_ns > (uint64_t)LONG_US * 1000) {
            scripting->rest_until_ms = replica->now_ms + script_time_part_ns(scripting) / 1000000 +
                                       (used_ms < REST_MS_MAX ? used_ms : REST_MS_MAX);
        }
        scripting_end_job(scripting);
    }
}

void script_turns_begin(struct scripting *scripting)
{
    struct script_job *job = &scripting->job;
    assert(!scripting->task.is_paused);
    job->used_ns = job->counted_ns = 0;
    job->term = raft_get_term(scripting->replica->raft);
    job->is_lost = job->is_killed = false;
    run_part(scripting);
}

bool scripting_is_busy(const struct replica *replica)
{
    return replica->sessions->scripting->task.is_paused;
}

bool scripting_can_go_on(const struct replica *replica)
{
    const struct scripting *scripting = replica->sessions->scripting;
    return scripting->task.is_paused && !replica->is_within_entry && task_can_go_on(&scripting->task);
}

void scripting_abandon(struct replica *replica)
{
    struct scripting *scripting = replica->sessions->scripting;
    if (scripting->task.is_paused) {
        scripting->job.is_lost = true;
        run_part(scripting);
        assert(!scripting->task.is_paused);
    }
}

void scripting_go_on(struct replica *replica)
{
    struct scripting *scripting = replica->sessions->scripting;
    maybe_give_time(replica);
    if (scripting->task.is_paused &&
        (!replica_leads(replica) || raft_get_term(replica->raft) != scripting->job.term)) {
        scripting_abandon(replica);
    } else if (scripting_can_go_on(replica)) { /* what earlier scripts did is applied, in parts, too */
        run_part(scripting);
    }
    remote_scripts_tell_of_busy(replica, running_script_find_busy(replica));
}
