/* runtime_map.c: opens the node's map, or an empty one in place of a damaged one; what else a repair
 * needs. */
#include "runtime_internal.h"

#include "clock.h"
#include "map_notes.h"
#include "minimum.h"
#include "old_files.h"
#include "process_memory.h"
#include "replica_state.h"
#include "report.h"
#include "salvaged_log.h"
#include "self_repair.h"
#include "startup_data.h"
#include "storage_error.h"
#include "superseded_files.h"

#include <stdio.h>
#include <time.h>

/* No live map has this generation, so the empty map is removed together with the damaged one. */
#define EMPTY_MAP_GENERATION ((uint64_t)INT64_MAX)

enum { LOOK_AGAIN_MS = 500, LOOK_AGAIN_FACTOR = 10 };

/* ---- opening ---- */

static uint64_t live_generation(const struct runtime *runtime)
{
    return log_store_map_generation(runtime->startup.log);
}

static enum storage_status open_generation(struct runtime *runtime, uint64_t generation, uint64_t hash_seed,
                                           struct map **map, struct storage_error *error)
{
    const struct map_options options = {
        .directory = data_directory_map_path(runtime->startup.directory, generation),
        .map_bytes = (size_t)runtime->config->data_map_bytes,
        .hash_seed = hash_seed,
        .buffer_bytes_max = (size_t)runtime->config->write_buffer_bytes,
        .replay_ms = runtime->config->checkpoint_replay_ms,
        .dirty_bytes_max =
            min_u64(runtime->config->replica.request_bytes_max / 2, process_memory_limit_bytes() / 16),
        .reserve_bytes = generation == EMPTY_MAP_GENERATION ? 0 : runtime->config->disk_reserve_bytes,
        .reserve_starts_small = runtime->config->disk_reserve_starts_small,
        .paces_syncs = true,
        .checks = PAGE_CHECKS_COLD_DATA,
        .compression = (enum compression)runtime->config->compression,
    };

    return map_open(&options, map, error);
}

/* A file that was cut to nothing opens as a new map. Other maps are left-overs only if this one is sound: an
 * old copy of the log may name a map that is long gone. */
static enum storage_status open_live_map(struct runtime *runtime, uint64_t hash_seed, struct map **map,
                                         struct storage_error *error)
{
    struct log_store_state log;
    enum storage_status status = open_generation(runtime, live_generation(runtime), hash_seed, map, error);

    if (status != STORAGE_OK) {
        return status;
    }
    const uint64_t applied_index = map_get_meta(*map)->applied_index;

    log_store_get_state(runtime->startup.log, &log);
    if (applied_index < log.base.index) {
        status = storage_fail(error, STORAGE_CORRUPT, "the data file ends before the log begins");
    } else if (applied_index > 0) {
        status =
            data_directory_remove_other_maps(runtime->startup.directory, live_generation(runtime), error);
    }
    if (status != STORAGE_OK) {
        map_close(*map);
        *map = NULL;
    }
    return status;
}

/* NULL: the live map may be opened. */
static const char *find_damage(const struct runtime *runtime)
{
    const struct self_repair_failure *failure = startup_find_damage(STORAGE_PART_MAP);

    if (failure != NULL) {
        return failure->what.text;
    }
    return startup_can_repair(runtime->config, &runtime->startup) &&
                   runtime->startup.repairs.bad_map == live_generation(runtime)
               ? "the data file was found damaged before this start"
               : NULL;
}

enum storage_status runtime_open_map(void *context, uint64_t hash_seed, struct map **map,
                                     struct storage_error *error)
{
    struct runtime *runtime = context;

    if (runtime->has_opened_map) { /* a snapshot has brought it */
        return open_generation(runtime, live_generation(runtime), hash_seed, map, error);
    }
    const char *damage = find_damage(runtime);
    enum storage_status status = damage == NULL
                                     ? open_live_map(runtime, hash_seed, map, error)
                                     : open_generation(runtime, EMPTY_MAP_GENERATION, hash_seed, map, error);

    if (status == STORAGE_OK && damage != NULL) {
        map_note_damage(*map, damage);
    } else if (damage != NULL) {
        const struct storage_error why = *error;

        status = storage_fail(error, STORAGE_FAILED, "%.240s. The node cannot repair itself: %.230s",
                              storage_without_advice(damage).text, why.text);
    }
    runtime->has_opened_map = status == STORAGE_OK;
    return status;
}

/* ---- what the replica asks for ---- */

static void log_trouble(const struct runtime *runtime, const char *event, const char *text)
{
    struct log_fields fields = {0};
    const struct storage_error what = storage_without_advice(text);

    log_fields_add_text(&fields, "what", what.text);
    log_event(&runtime->log, REPLICA_LOG_ERROR, event, fields.text);
}

static void store_repairs(const struct runtime *runtime)
{
    struct storage_error error;

    if (repair_record_store(runtime->config->data, &runtime->startup.repairs, &error) != STORAGE_OK) {
        log_trouble(runtime, "state-not-stored", error.text);
    }
}

static void note_map(void *context, enum map_note note)
{
    struct runtime *runtime = context;
    struct repair_record *repairs = &runtime->startup.repairs;

    map_notes_put(repairs, live_generation(runtime), note);
    if (note == MAP_NOTE_REPLACED) {
        repair_record_count(repairs, (uint64_t)time(NULL));
        self_repair_forget();
    }
    store_repairs(runtime);
}

static bool may_repair(void *context)
{
    const struct runtime *runtime = context;

    return repair_record_allows_repair(&runtime->startup.repairs, (uint64_t)time(NULL));
}

static void restart(void *context, enum storage_part part, enum restart_cause cause, const char *reason)
{
    const struct self_repair_failure failure = {
        .part = part, .cause = cause, .status = STORAGE_CORRUPT, .what = storage_without_advice(reason)};

    log_trouble(context, "starting-again", reason);
    self_repair_restart(&failure);
}

static void remove_old_files(void *context)
{
    struct runtime *runtime = context;
    const struct replica *replica = runtime->loop.replica;
    const char *data = runtime->config->data;
    struct storage_error error;

    if (superseded_files_are_all(data, replica->identity.cluster_id,
                                 map_get_meta(replica->map)->applied_index)) {
        streams_clean(runtime->streams, live_generation(runtime), data);
    } else {
        log_trouble(
            runtime, "old-files-kept",
            old_files_set_aside(data, &error) != STORAGE_OK
                ? error.text
                : "the node's old files may be of another cluster, so they are in " OLD_FILES_SET_ASIDE
                  "/ now");
    }
}

void runtime_offer_repairs(const struct runtime *runtime, struct replica_io *io,
                           struct replica_options *options)
{
    const struct startup *startup = &runtime->startup;
    const struct self_repair_failure *failure = self_repair_failure();
    struct map_meta old_meta;

    io->note_map = note_map;
    io->may_repair = may_repair;
    io->restart = restart;
    io->remove_old_files = remove_old_files;
    options->damaged_log = startup->damaged_log.text[0] != '\0' ? startup->damaged_log.text : NULL;
    if (options->damaged_log != NULL &&
        !salvaged_log_find_cluster(data_directory_log_path(startup->directory), options->old_cluster_id) &&
        superseded_files_find_meta(runtime->config->data, &old_meta)) {
        options->old_hash_seed = old_meta.hash_seed;
    }
    options->has_old_files =
        startup->repairs.logs_given_up > 0 && repair_record_has_old_files(runtime->config->data);
    if (startup_can_repair(runtime->config, startup)) {
        options->map_note = map_notes_get(&startup->repairs, live_generation(runtime));
    }
    options->suspected_part =
        failure->cause == RESTART_SUSPECTED && !failure->is_of_start ? failure->part : STORAGE_PART_NONE;
}

/* ---- each turn ---- */

/* A node that has joined may later be started without `join`. */
static void note_members(struct runtime *runtime)
{
    const struct replica *replica = runtime->loop.replica;
    const bool has_joined = runtime->config->cluster_count == 0 && runtime->config->members_count <= 1 &&
                            !replica->is_alone && runtime->startup.repairs.members == 0;

    if (replica->raft != NULL && !replica->lacks_map &&
        (has_joined || replica->is_alone != startup_is_alone(runtime->config, &runtime->startup))) {
        runtime->startup.repairs.members = replica->is_alone ? 1 : 2;
        store_repairs(runtime);
    }
}

static enum storage_status read_again(struct runtime *runtime)
{
    struct storage_error error;
    struct map *map = NULL;

    if (self_repair_failure()->file[0] != '\0') {
        return self_repair_read_page();
    }
    if (self_repair_failure()->part == STORAGE_PART_LOG) {
        return startup_try_own_log(runtime->config, &runtime->startup);
    }
    const enum storage_status status = open_generation(runtime, live_generation(runtime),
                                                       runtime->startup.identity.cluster_id[0], &map, &error);

    map_close(map);
    return status;
}

/* The disks of all nodes may have been away at once. Then nobody can help, but the files are sound. So a node
 * reads again while it waits, and once more when help is there. A failing disk can take long for that. */
static void maybe_look_again(struct runtime *runtime)
{
    const struct replica *replica = runtime->loop.replica;
    const struct self_repair_failure *failure = self_repair_failure();
    const bool waits = replica->options.damaged_log != NULL ||
                       (replica->lacks_map && replica->reports->repair.state == BUS_REPAIR_NO_COPY);
    const bool is_due = waits ? runtime->loop.now_ms >= runtime->look_again_ms : runtime->look_again_ms != 0;

    if (!is_due || failure->cause != RESTART_DAMAGED || failure->status != STORAGE_UNREADABLE ||
        runtime->stopping || runtime->shutting_down) {
        return;
    }
    const uint64_t begun_ms = clock_read_ms(CLOCK_MONOTONIC);

    if (read_again(runtime) == STORAGE_OK) {
        log_trouble(runtime, "starting-again", "its files can be read again");
        self_repair_forget();
        self_repair_restart(self_repair_failure());
    }
    const uint64_t took_ms = clock_read_ms(CLOCK_MONOTONIC) - begun_ms;

    runtime->look_again_ms = waits ? runtime->loop.now_ms + LOOK_AGAIN_MS + took_ms * LOOK_AGAIN_FACTOR : 0;
}

void runtime_follow_repairs(struct runtime *runtime)
{
    note_members(runtime);
    maybe_look_again(runtime);
}
