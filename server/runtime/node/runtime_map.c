/* runtime_map.c: opens the node's map, or an empty one in place of a damaged one; what else a repair
 * needs. */
#include "runtime_internal.h"

#include "minimum.h"
#include "process_memory.h"
#include "replica_state.h"
#include "self_repair.h"
#include "storage_error.h"

/* No live map has this generation, so the empty map is removed together with the damaged one. */
#define EMPTY_MAP_GENERATION ((uint64_t)INT64_MAX)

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
        .paces_syncs = true,
        .checks = PAGE_CHECKS_COLD_DATA,
        .compression = (enum compression)runtime->config->compression,
    };

    return map_open(&options, map, error);
}

/* A file that was cut to nothing opens as a new map. */
static enum storage_status open_live_map(struct runtime *runtime, uint64_t hash_seed, struct map **map,
                                         struct storage_error *error)
{
    struct log_store_state log;
    const enum storage_status status =
        open_generation(runtime, log_store_map_generation(runtime->startup.log), hash_seed, map, error);

    log_store_get_state(runtime->startup.log, &log);
    if (status != STORAGE_OK || map_get_meta(*map)->applied_index >= log.base.index) {
        return status;
    }
    map_close(*map);
    *map = NULL;
    return storage_fail(error, STORAGE_CORRUPT, "the data file ends before the log begins");
}

static enum storage_status open_or_give_up(struct runtime *runtime, uint64_t hash_seed, struct map **map,
                                           struct storage_error *error)
{
    struct storage_error damage = {"the data file was found damaged before this start"};
    enum storage_status status = STORAGE_OK;

    if (runtime->startup.repairs.bad_map != log_store_map_generation(runtime->startup.log)) {
        status = open_live_map(runtime, hash_seed, map, error);
        if (status != STORAGE_CORRUPT) {
            return status;
        }
        damage = *error;
        status = startup_give_up_map(runtime->config, &runtime->startup, error);
    }
    if (status == STORAGE_OK) {
        status = open_generation(runtime, EMPTY_MAP_GENERATION, hash_seed, map, error);
    }
    if (status == STORAGE_OK) {
        map_note_damage(*map, damage.text);
    }
    return status;
}

enum storage_status runtime_open_map(void *context, uint64_t hash_seed, struct map **map,
                                     struct storage_error *error)
{
    struct runtime *runtime = context;
    const bool may_give_up = !runtime->has_opened_map && config_can_repair(runtime->config) &&
                             !startup_is_alone(runtime->config, &runtime->startup);
    const enum storage_status status =
        may_give_up
            ? open_or_give_up(runtime, hash_seed, map, error)
            : open_generation(runtime, log_store_map_generation(runtime->startup.log), hash_seed, map, error);

    runtime->has_opened_map = status == STORAGE_OK;
    return status;
}

static void log_trouble(const struct runtime *runtime, const char *event, const char *text)
{
    struct log_fields fields = {0};
    const struct storage_error what = storage_without_advice(text);

    log_fields_add_text(&fields, "what", what.text);
    log_event(&runtime->log, REPLICA_LOG_ERROR, event, fields.text);
}

static bool give_up_map(void *context)
{
    struct runtime *runtime = context;
    struct storage_error error;
    const bool is_noted = startup_give_up_map(runtime->config, &runtime->startup, &error) == STORAGE_OK;

    if (!is_noted) {
        log_trouble(runtime, "not-repaired", error.text);
    }
    return is_noted;
}

static void restart_without(void *context, enum storage_part part, const char *reason)
{
    log_trouble(context, "damage-found", reason);
    self_repair_restart(part);
}

static void remove_old_files(void *context)
{
    struct runtime *runtime = context;

    streams_clean(runtime->streams, log_store_map_generation(runtime->startup.log), runtime->config->data);
}

void runtime_note_members(struct runtime *runtime)
{
    const struct replica *replica = runtime->loop.replica;
    struct startup *startup = &runtime->startup;
    struct storage_error error;

    if (replica->is_alone == startup_is_alone(runtime->config, startup) || replica->raft == NULL ||
        replica->lacks_map) {
        return;
    }
    startup->repairs.members = replica->is_alone ? 1 : 2;
    if (repair_record_store(runtime->config->data, &startup->repairs, &error) != STORAGE_OK) {
        log_trouble(runtime, "state-not-stored", error.text);
    }
}

void runtime_offer_repairs(struct replica_io *io)
{
    io->give_up_map = give_up_map;
    io->restart_without = restart_without;
    io->remove_old_files = remove_old_files;
}
