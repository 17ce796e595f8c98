/* apply.c: runs the commands of committed entries on the map.
 *
 * The result depends on the entries only (pitfall 30). Time is log time, as the entry's stamp says, and never
 * goes back (clocks.c). A value's version is {index of the entry, number of the command in it}.
 */
#include "apply.h"

#include "apply_command.h"
#include "apply_prefetch.h"
#include "batch.h"
#include "caches.h"
#include "channels.h"
#include "checkpoint.h"
#include "disk_space.h"
#include "disk_steps.h"
#include "feeding.h"
#include "forwarding.h"
#include "gateway_table.h"
#include "look_ahead.h"
#include "membership.h"
#include "minimum.h"
#include "modules.h"
#include "notifications.h"
#include "replica_state.h"
#include "report.h"
#include "rules.h"
#include "skips.h"
#include "statistics.h"
#include "transaction_walk.h"
#include "users_mark.h"
#include "versions.h"
#include "waiters.h"

#include <endian.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* ---- one entry ----------------------------------------------------------------------------------- */

/* While clients wait for their answers, the first ones get them before the rest is applied. So they read and
 * send again meanwhile. */
static uint64_t find_work_end(const struct replica *replica)
{
    const uint64_t work = apply_turn_work(replica);
    const bool is_awaited = replica->batches->in_flight.first != NULL;
    return map_work_bytes(replica->map) +
           (is_awaited && work > APPLY_WORK_PER_ANSWERS ? APPLY_WORK_PER_ANSWERS : work);
}

static const uint8_t *riding_read(const struct application *application, uint32_t waiter)
{
    const struct batch *batch = application->batch;
    return byte_buffer_front(&batch->reads) + batch->waiters[waiter].offset;
}

/* A command has met damage. So this node can answer neither it, nor any that follows in the log. */
static void give_up(struct replica *replica, struct requester requester, bool is_read, const uint8_t *encoded)
{
    replica->is_within_command = replica->is_stuck = true;
    application_put_batch_back(replica);
    forwarding_forget(replica);
    batch_give_up_waiters(replica, UINT64_MAX);
    if (requester.client != NULL) {
        replica->requesters->leave_unknown(replica, requester, is_read, encoded);
    }
}

static void run_read(struct replica *replica, struct requester requester, const uint8_t *encoded)
{
    const struct command_call call = command_call_read_own(encoded, &replica->application->read_arguments);
    if (!apply_command(replica, &call, requester, 0, true)) {
        give_up(replica, requester, true, encoded);
    }
}

/* Takes the client that waits at the next place of the entry. It gets its answer now. */
static struct requester take_requester(struct application *application)
{
    struct waiter *waiter = &application->batch->waiters[application->next_waiter++];
    const struct requester requester = waiter->requester;
    waiter->requester.client = NULL;
    return requester;
}

/* Runs the reads that stand before the next command. False: the turn's work is used up before all have
 * run. */
static bool run_riding_reads(struct replica *replica)
{
    struct application *application = replica->application;
    const struct batch *batch = application->batch;
    while (batch != NULL && application->next_waiter < batch->waiters_count &&
           batch->waiters[application->next_waiter].is_read) {
        if (replica->is_stuck || !apply_has_time(replica)) {
            return false;
        }
        const uint32_t waiter = application->next_waiter;
        const struct requester requester = take_requester(application);
        if (requester.client != NULL) {
            run_read(replica, requester, riding_read(application, waiter));
        }
    }
    return !replica->is_stuck;
}

/* The entry was written by a newer kvd, or is damaged although its checksum is right. If this node went on,
 * its data would differ from that of the others. */
static void stop_on_bad_entry(struct replica *replica, const struct raft_entry *entry, enum replica_exit code,
                              const char *what)
{
    char reason[256];
    (void)snprintf(reason, sizeof reason,
                   "entry %llu of term %llu cannot be applied by this version: %s; upgrade this node",
                   (unsigned long long)entry->id.index, (unsigned long long)entry->id.term, what);
    replica_stop(replica, code, reason);
}

/* Rules are never lowered: a new leader that has not applied the raise yet still writes the older number. */
static void raise_rules(struct replica *replica, const struct raft_entry *entry, uint32_t version)
{
    uint32_t before = map_get_meta(replica->map)->rules_version;
    if (version > before) {
        modules_note_rules(replica->map, version);
        map_set_rules_version(replica->map, version);
        replica_wake(replica);
        replica_log(replica, REPLICA_LOG_INFO, "rules-in-force", "version=%u before=%u index=%llu",
                    (unsigned)version, (unsigned)before, (unsigned long long)entry->id.index);
    }
}

/* The stamp is wall clock time if the leader did not know log time. */
static uint64_t log_time_of(const struct replica *replica, const struct entry_header *header)
{
    if ((header->clock_ms & ENTRY_CLOCK_IS_LOG_TIME) != 0) {
        return header->clock_ms & ~ENTRY_CLOCK_IS_LOG_TIME;
    }
    return map_expiry_due_ms(header->clock_ms | MAP_EXPIRY_IS_WALL_CLOCK,
                             map_get_meta(replica->map)->clock_offset_ms);
}

/* False: the replica stops, and no client gets an answer. */
static bool begin_commands(struct replica *replica, const struct raft_entry *entry, struct batch *batch)
{
    struct application *application = replica->application;
    const struct entry_header *header = &application->commands.header;
    const char *problem =
        entry_commands_read(&application->commands, entry->payload, rules_known(replica), replica->map);
    if (problem != NULL) {
        bool is_newer = problem == ENTRY_COMMANDS_NEWER;
        if (batch != NULL) {
            batch_put_back(replica, batch);
        }
        stop_on_bad_entry(replica, entry, is_newer ? REPLICA_EXIT_START : REPLICA_EXIT_CORRUPT, problem);
        return false;
    }
    if (!skips_check_entry(replica, &application->commands)) {
        return false;
    }
    const uint64_t log_time_ms = log_time_of(replica, header);
    checkpoint_note_commands(replica, log_time_ms);
    application->draws = versions_begin_draws(replica, header->rules_version);
    early_news_follow_log(replica, &replica->channels->relay);
    replica->channels->relay.early.of_entry = batch == NULL ? 0 : batch->early_news;
    map_begin_entry(replica->map, entry->id.index, entry->id.term, log_time_ms);
    raise_rules(replica, entry, header->rules_version);
    skips_begin_entry(replica, &application->commands, entry->id.index);
    notifications_begin_entry(replica, entry->id, &application->events, &application->mark);
    application->events.listener = replica;
    feeding_follow(&application->events, replica->map);
    raft_payload_ref(entry->payload);
    replica->is_within_entry = true;
    application->entry = *entry;
    application->batch = batch;
    application->next_waiter = application->next_command = 0;
    application->own.left = 0;
    application->chain.is_broken = true;
    application->log_time_ms = map_get_meta(replica->map)->log_time_ms;
    return true;
}

static void note_origin(struct replica *replica, const struct argument *argument)
{
    uint64_t numbers[2];
    uint32_t count;
    replica->application->chain.is_broken = true;
    if (argument->size == COMMAND_ORIGIN_BYTES) {
        memcpy(numbers, argument->bytes, sizeof numbers);
        memcpy(&count, argument->bytes + sizeof numbers, sizeof count);
        replica->application->own.next = le64toh(numbers[1]);
        replica->application->own.left = le64toh(numbers[0]) == replica->process_id ? le32toh(count) : 0;
    }
}

/* NULL: none runs. */
static void note_running(const struct replica *replica, const struct command *command)
{
    const struct application *application = replica->application;
    application_note_running(
        replica, (struct skip_place){application->entry.id.index, application->next_command - 1}, command);
}

static void apply_next_command(struct replica *replica)
{
    struct application *application = replica->application;
    const uint32_t number = application->next_command;
    const struct command_call call = entry_commands_call(&application->commands, number);
    if (number % APPLY_PREFETCH_STEP == 0) {
        apply_prefetch(replica->map, &application->commands, number);
    }
    if (call.command->opcode == COMMAND_OPCODE_END_SESSION) {
        relay_end_abandoned(replica, &replica->channels->relay, call.arguments[1]);
    }
    if (call.command->opcode == COMMAND_OPCODE_EVICT) {
        caches_note_eviction(replica);
    }
    const bool is_purge = call.command->opcode == COMMAND_OPCODE_PURGE;
    const uint64_t wanted_bytes = is_purge ? disk_steps_find_wanted_bytes(replica) : 0;
    struct requester requester = {0};
    if (application->batch != NULL && application->batch->waiters_count > 0) {
        requester = take_requester(application);
    }
    struct forwarded own = {.encoded = NULL};
    if (call.command->opcode == COMMAND_OPCODE_ORIGIN && call.arguments[1].size > 0) {
        note_origin(replica, &call.arguments[1]);
    } else if (application->own.left > 0) {
        application->own.left--;
        own = forwarding_take(replica, application->own.next++);
        requester = own.requester;
    }
    application->next_command++;
    const uint8_t *encoded = application->commands.list[number].encoded;
    application->mark = command_codec_mark(encoded);
    if (!gateway_table_admits(replica->gateways, &application->mark)) {
        if (requester.client != NULL) {
            replica->requesters->refuse(replica, requester);
        }
    } else if (apply_chains_skip(&application->chain, &application->mark)) {
        assert(requester.client == NULL);
    } else if (!own.is_read) {
        application->running = call.command;
        note_running(replica, application->running);
        application->is_skipped =
            replica->skips->are_in_force &&
            skips_cover(replica, (struct skip_place){application->entry.id.index, number}, &call);
        const bool is_read = (call.command->flags & (COMMAND_WRITE | COMMAND_PUBLISHES)) == 0;
        if (!apply_command(replica, &call, requester, number, is_read)) {
            give_up(replica, requester, false, encoded);
        }
        application->running = NULL;
        note_running(replica, NULL);
    } else if (requester.client != NULL) {
        run_read(replica, requester, own.encoded);
    }
    if (is_purge) {
        replica->batches->purge_in_flight = false;
        disk_steps_note_purge(replica, wanted_bytes);
    }
    application->mark.gateway = 0;
    free(own.encoded);
}

static void end_commands(struct replica *replica)
{
    struct application *application = replica->application;
    if (application->batch != NULL) {
        assert(application->next_waiter == application->batch->waiters_count);
        batch_release(replica, application->batch);
    }
    map_end_entry(replica->map, application->entry.payload->size);
    enum { BUSY_COMMANDS = 8 }; /* then the next entry brings the news, or a heartbeat in 13 ms */
    if (application->events.has_stream_entries && application->commands.count < BUSY_COMMANDS &&
        replica_leads(replica)) {
        raft_await_commit(replica->raft, application->entry.id.index); /* XREAD may wait at any node */
    }
    application->events.has_stream_entries = false;
    entry_commands_clear(&application->commands);
    raft_payload_unref(application->entry.payload);
    replica->is_within_entry = false;
    replica->checkpointing->last_write_ms = replica->now_ms;
    if (replica->wakes_between_entries) {
        replica->wakes_between_entries = false;
        replica->application->work_end = 0;
        replica_wake(replica);
    }
    if (replica->key_listeners_count > 0) {
        replica->requesters->end_entry(replica);
    }
}

static void note_applied(struct replica *replica)
{
    const uint64_t applied_index = map_get_meta(replica->map)->applied_index;
    replica->shown_digest = map_digest(replica->map);
    replica->statistics->entries_applied_total++;
    raft_applied(replica->raft, applied_index);
    report_note_applied(replica, applied_index, replica->shown_digest);
}

/* The events of the last command. False: the rest waits for a later turn. */
static bool send_events(struct replica *replica)
{
    struct key_events *events = &replica->application->events;
    for (; key_events_wait(events); key_events_drop_first(events)) {
        const struct key_event event = key_events_first(events);
        if (!apply_has_time(replica) || !notifications_send(replica, &event)) {
            return false;
        }
    }
    return true;
}

/* Two commands that each take most of the memory must not be in the write buffers together. */
static bool awaits_checkpoint(struct replica *replica)
{
    const struct application *application = replica->application;
    const struct command *next = application->commands.list[application->next_command].command;
    replica->awaits_checkpoint = replica->checkpointing->is_out &&
                                 ((next->flags & COMMAND_COPIES) != 0 || next->cost == COST_PAYLOAD ||
                                  next->cost == COST_MOVE || transaction_is(next)) &&
                                 map_frozen_is_oversized(replica->map);
    return replica->awaits_checkpoint;
}

/* True: the whole entry is applied. False: it goes on in the next turn. */
static bool continue_entry(struct replica *replica)
{
    struct application *application = replica->application;
    while (!task_is_stopped(&application->task) && send_events(replica) && run_riding_reads(replica)) {
        if (application->next_command == application->commands.count) {
            end_commands(replica);
            return true;
        }
        if (awaits_checkpoint(replica) || !apply_has_time(replica) || replica->has_ready_readers ||
            (replica->channels->delivery.logged_count > 0 && notifications_are_far_behind(replica))) {
            return false;
        }
        if (look_ahead_is_due(&application->look_ahead,
                              (struct skip_place){application->entry.id.index, application->next_command})) {
            look_ahead_run(replica);
        }
        apply_next_command(replica);
    }
    return false;
}

/* False: the replica stops. */
static bool begin_entry(struct replica *replica, const struct raft_entry *entry)
{
    struct batch *batch = batch_take_committed(replica, entry->id);
    forwarding_note_term(replica, entry->id.term);
    switch (entry->type) {
    case RAFT_ENTRY_COMMANDS:
        return begin_commands(replica, entry, batch);
    case RAFT_ENTRY_NOOP:
    case RAFT_ENTRY_MEMBERSHIP:
        map_begin_entry(replica->map, entry->id.index, entry->id.term, 0);
        if (entry->type == RAFT_ENTRY_MEMBERSHIP && !membership_apply(replica, entry)) {
            stop_on_bad_entry(replica, entry, REPLICA_EXIT_CORRUPT, "a membership of unknown form");
            return false; /* the half entry is never written */
        }
        map_end_entry(replica->map, raft_entry_bytes(entry));
        break;
    }
    assert(batch == NULL); /* only entries of commands are proposed for clients */
    return true;
}

/* A checkpoint must not have entries that the log on disk lacks. If the log has little room left, it needs a
 * checkpoint to make some. So applying must not run ahead of such a log. */
static bool is_ahead_of_short_log(const struct replica *replica)
{
    return disk_space_waits_for_checkpoint(replica) &&
           map_get_meta(replica->map)->applied_index >= raft_get_durable(replica->raft);
}

bool apply_waits(struct replica *replica)
{
    return map_is_full(replica->map) || is_ahead_of_short_log(replica) || disk_steps_hold(replica, 0);
}

bool apply_is_due(const struct replica *replica)
{
    return raft_get_commit(replica->raft) > map_get_meta(replica->map)->applied_index;
}

static void apply_entries(void *context)
{
    struct replica *replica = context;
    uint64_t bytes = 0;
    uint32_t entries = 0;
    const struct bus_users_mark users = users_mark(replica);
    while (!replica->stopping && map_error(replica->map) == NULL) {
        const struct raft_entry *entry;
        if (!replica->is_within_entry) {
            if (apply_waits(replica)) {
                break;
            }
            /* A checkpoint can begin only between two entries, at the end of a turn. */
            bool is_checkpoint_due = entries > 0 && map_is_freeze_due(replica->map);
            /* Clients are judged by the new users before the next entry can reach them. */
            const bool has_other_users = !users_mark_is(users, users_mark(replica));
            if (bytes >= APPLY_BYTES_PER_TURN || entries >= APPLY_ENTRIES_PER_TURN || is_checkpoint_due ||
                has_other_users) {
                replica->application->is_left = true;
                break;
            }
            if (skips_wait(replica) || raft_next_committed(replica->raft, &entry) != RAFT_NEXT_ENTRY) {
                break;
            }
            bytes += raft_entry_bytes(entry);
            if (!begin_entry(replica, entry)) {
                break;
            }
        }
        if (replica->is_within_entry && !continue_entry(replica)) {
            replica->application->is_left = !replica->awaits_checkpoint;
            break;
        }
        if (map_error(replica->map) == NULL) {
            note_applied(replica);
        }
        entries++;
        replica->application->has_applied = true;
    }
}

/* Short commands never pause, because reads would have to wait for them. */
static bool is_turn_over(void *context)
{
    const struct replica *replica = context;
    const uint64_t own_work = map_work_bytes(replica->map) - replica->application->task.map.work_begin;
    return !apply_has_time(replica) && own_work >= min_u64(apply_turn_work(replica), APPLY_WORK_PER_ANSWERS);
}

bool apply_committed(struct replica *replica)
{
    struct application *application = replica->application;
    struct task *task = &application->task;
    application->is_left = application->has_applied = false;
    if (replica->is_stuck || replica->is_suspended || !apply_is_due(replica) || !task_can_go_on(task) ||
        replica->page_reads->locks_count > (task->locks_map ? 1 : 0)) {
        return false;
    }
    if (task->function == NULL) { /* apply_offline() needs no fiber */
        task_init(task, replica, apply_entries, is_turn_over, replica);
    }
    const uint64_t begun_us = replica_now_us(replica);
    application->work_end = find_work_end(replica);
    note_running(replica, application->running);
    if (!task_run(task)) {
        note_running(replica, NULL);
        application->is_left = task_can_go_on(task);
    } else if (task_is_stopped(task)) {
        application->is_left = false;
        give_up(replica, (struct requester){0}, false, NULL);
    }
    if (application->has_applied || application->is_left) {
        statistics_note_stage(replica, STAGE_APPLY, (replica_now_us(replica) - begun_us) * 1000);
    }
    return application->has_applied;
}

/* Nobody else is served, so the pages are read in place. */
static void read_missing_pages(struct map_task *task, bool holds_bytes)
{
    struct replica *replica = task->context;
    (void)holds_bytes;
    if (task->missing.count > 0) {
        page_list_read(&task->missing, map_file(replica->map));
        map_note_read(replica->map, &task->missing);
    }
    page_list_deinit(&task->missing);
}

/* Memberships are those of another cluster, so their entries count as empty ones. */
bool apply_offline(struct replica *replica, const struct raft_entry *entry)
{
    assert(replica->raft == NULL && !replica->is_within_entry);
    struct map_task *task = &replica->application->task.map;
    task->is_final = true;
    task->pause = read_missing_pages;
    task->context = replica;
    task->bytes_max = PAGE_WAIT_BYTES;
    if (entry->type != RAFT_ENTRY_COMMANDS) {
        return begin_entry(replica, &(struct raft_entry){.id = entry->id, .type = RAFT_ENTRY_NOOP});
    }
    if (!begin_entry(replica, entry)) {
        return false;
    }
    replica->application->events.note_message = NULL;
    do { /* a command that has paused ends the turn */
        assert(task->stop == TASK_GOES_ON);
        replica->application->work_end = UINT64_MAX;
    } while (!continue_entry(replica));
    return true;
}

/* Clients that wait for the rest of a half applied entry get no answer. */
void apply_destroy(struct replica *replica)
{
    struct application *application = replica->application;
    if (application->task.is_paused) { /* the command comes to some end in memory, where nobody will see it */
        task_abandon(&application->task);
        (void)task_run(&application->task);
    }
    task_deinit(&application->task);
    page_list_deinit(&application->task.map.missing);
    byte_buffer_deinit(&application->reply);
    byte_buffer_deinit(&application->deferred);
    application_drop_entry(replica);
    entry_commands_deinit(&application->commands);
    argument_list_deinit(&application->read_arguments);
}
