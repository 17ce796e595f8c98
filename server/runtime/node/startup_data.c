/* startup_data.c: see startup_data.h. */
#include "startup_data.h"

#include "allocate.h"
#include "cached_pages.h"
#include "self_repair.h"
#include "storage_error.h"
#include "storage_file.h"
#include "storage_hash.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

enum { LOG_JOURNAL_BYTES = 8 << 20 };

/* ---- the node's id ---- */

static bool has_stand_in(const struct startup *startup)
{
    return startup->damaged_log.text[0] != '\0';
}

static bool has_other_id(const struct config *config, const struct startup *startup)
{
    return has_stand_in(startup) || repair_record_has_other_id(&startup->repairs, config->set_id);
}

bool startup_is_alone(const struct config *config, const struct startup *startup)
{
    return startup->repairs.members != 0
               ? startup->repairs.members == 1
               : config->members_count <= 1 && config->cluster_count == 0 && config->joins_count == 0;
}

bool startup_can_repair(const struct config *config, const struct startup *startup)
{
    return config_can_repair(config) && !startup_is_alone(config, startup);
}

/* A new directory gets its disk id before anything else can happen with it. A node makes its map later. */
static bool make_identity(const struct config *config, struct startup *startup,
                          struct startup_problem *problem)
{
    struct storage_error error = {0};
    bool has_map = false;
    enum storage_status status =
        has_stand_in(startup) ? STORAGE_OK : data_directory_find_map(startup->directory, &has_map, &error);

    if (status == STORAGE_OK && has_map) {
        return startup_fail(
            problem, REPLICA_EXIT_START,
            "The data directory %s has data, but its log is empty: a restore into it was interrupted, "
            "or the log was lost. Restore again (kvd restore), or put the log back; to begin without "
            "this data, empty the directory.",
            config->data);
    }
    startup->identity = (struct log_identity){.node_id = config->id, .formation = LOG_FORMATION_NONE};
    while (startup->identity.disk_id == 0) {
        startup_random(&startup->identity.disk_id, sizeof startup->identity.disk_id);
    }
    status =
        status != STORAGE_OK ? status : log_store_write_identity(startup->log, &startup->identity, &error);
    return status == STORAGE_OK || startup_fail_for(problem, STORAGE_PART_NONE, status, &error);
}

/* Members of a cluster reach each other, whatever the setting `cluster` says by now. */
static bool check_bus(const struct config *config, const struct log_identity *identity,
                      struct startup_problem *problem)
{
    return identity->members_count == 1 || config->bus_bind_port != 0 ||
           startup_fail(problem, REPLICA_EXIT_START,
                        "The data directory %s belongs to a cluster of several nodes, but no setting says "
                        "where this one listens for the others: set bus-listen, or cluster.",
                        config->data);
}

static bool follow_identity(struct config *config, bool asks, struct startup *startup,
                            struct startup_problem *problem)
{
    if (startup->identity.disk_id == 0 && !make_identity(config, startup, problem)) {
        return false;
    }
    if (has_other_id(config, startup)) {
        config_only_rejoin(config);
    }
    if (config->set_id == 0 || has_other_id(config, startup)) {
        config_follow_disk(config, &startup->identity, asks);
        startup->identity.node_id = config->id; /* of a new directory: the settings may have changed */
    }
    if (startup->identity.node_id != config->id) {
        return startup_fail(
            problem, REPLICA_EXIT_START,
            "The data directory %s belongs to node %" PRIu64 ", and this is node %" PRIu64
            ". A node that votes with another node's memory breaks the cluster's promises, so "
            "it does not start. Give it its own directory (data) or its own number (id).",
            config->data, startup->identity.node_id, config->id);
    }
    return startup->identity.formation != LOG_FORMATION_FORMED ||
           check_bus(config, &startup->identity, problem);
}

/* ---- logs ---- */

/* A log without an identity gives one of zeros. `node_id` 0: any. */
static enum storage_status open_log(const struct config *config, struct startup *startup, const char *path,
                                    uint64_t node_id, struct storage_error *error)
{
    const struct log_store_options options = {
        .directory = path,
        .map_bytes = (size_t)config->log_map_bytes,
        .reserve_bytes = config->disk_reserve_bytes,
        .reserve_starts_small = config->disk_reserve_starts_small,
        .journal_bytes = LOG_JOURNAL_BYTES,
        .paces_moves = true,
        .has_other_copies = startup_can_repair(config, startup),
        .node_id = node_id,
    };
    bool is_found = false;

    storage_set_part_in_use(STORAGE_PART_LOG);
    enum storage_status status = log_store_open(&options, &startup->log, error);

    if (status == STORAGE_OK) {
        status = log_store_read_identity(startup->log, &startup->identity, &is_found, error);
    }
    storage_set_part_in_use(STORAGE_PART_MAP);
    if (!is_found) {
        startup->identity = (struct log_identity){0};
    }
    return status;
}

static void close_log(struct startup *startup)
{
    log_store_close(startup->log);
    startup->log = NULL;
}

enum storage_status startup_try_own_log(const struct config *config, const struct startup *startup)
{
    struct startup trial = {.repairs = startup->repairs};
    struct storage_error error;
    const enum storage_status status =
        open_log(config, &trial, data_directory_log_path(startup->directory), 0, &error);

    close_log(&trial);
    return status;
}

/* A stand-in has promised nothing, so a damaged one is simply made anew. */
static enum storage_status open_stand_in(const struct config *config, struct startup *startup,
                                         const char *path, struct storage_error *error)
{
    enum storage_status status = storage_create_directory(path, error);

    status = status != STORAGE_OK ? status : open_log(config, startup, path, 0, error);
    if (status == STORAGE_CORRUPT) {
        close_log(startup);
        status = storage_remove_directory(path, error);
        status = status != STORAGE_OK ? status : storage_create_directory(path, error);
        status = status != STORAGE_OK ? status : open_log(config, startup, path, 0, error);
    }
    return status;
}

/* The one place where a node gives up its log. It is decided when REPAIRS is stored. */
static enum storage_status give_up_log_if_added(const struct config *config, struct startup *startup,
                                                const char *stand_in, struct storage_error *error)
{
    struct repair_record *repairs = &startup->repairs;
    bool is_there = false;
    enum storage_status status = repair_record_move_files(config->data, repairs, error);

    status = status != STORAGE_OK ? status : storage_find(stand_in, &is_there, error);
    if (status != STORAGE_OK || !is_there) {
        return status;
    }
    status = open_stand_in(config, startup, stand_in, error);
    close_log(startup);
    if (status != STORAGE_OK || startup->identity.formation != LOG_FORMATION_FORMED) {
        return status;
    }
    self_repair_forget();
    repairs->logs_given_up++;
    repairs->set_id = config->set_id;
    repair_record_count(repairs, (uint64_t)time(NULL));
    status = repair_record_store(config->data, repairs, error);
    return status != STORAGE_OK ? status : repair_record_move_files(config->data, repairs, error);
}

/* It changes if an operator puts another log there, or makes a new cluster of this one. */
static uint64_t mark_of_log(const struct startup *startup)
{
    struct log_store_state state;

    log_store_get_state(startup->log, &state);
    const uint64_t numbers[] = {startup->identity.cluster_id[0], startup->identity.disk_id,
                                state.hard_state.term, state.last.index};

    return storage_hash_chain(0, numbers, sizeof numbers) | 1;
}

/* The others may forget what this log has lost, so the node remembers it too. */
static bool has_lost_writes(const struct config *config, struct startup *startup)
{
    struct storage_error ignored;

    if (self_repair_failure()->cause == RESTART_LOST_WRITES) {
        startup->repairs.forgetful_log = mark_of_log(startup);
        (void)!repair_record_store(config->data, &startup->repairs, &ignored);
    }
    return startup_can_repair(config, startup) && startup->repairs.forgetful_log == mark_of_log(startup);
}

/* ---- damage that the process before has met ---- */

const struct self_repair_failure *startup_find_damage(enum storage_part part)
{
    const struct self_repair_failure *failure = self_repair_failure();

    return failure->part == part && failure->cause == RESTART_DAMAGED ? failure : NULL;
}

/* A disk that cannot be read may come back, so a supervisor may start the node again. */
static bool fail_for_damage(const struct config *config, const struct startup *startup,
                            struct startup_problem *problem)
{
    const struct self_repair_failure *failure = self_repair_failure();

    return startup_fail(problem, replica_exit_at_start(failure->status), "%s. %s",
                        storage_without_advice(failure->what.text).text,
                        startup_is_alone(config, startup) ? STORAGE_ALONE_ADVICE : STORAGE_DAMAGED_ADVICE);
}

/* A page of a copy, or of a map that is gone since, says nothing about the live one. */
static void follow_failure_of_map(struct startup *startup)
{
    const struct self_repair_failure *failure = self_repair_failure();
    const char *path = data_directory_map_path(startup->directory, log_store_map_generation(startup->log));
    char *name = allocate_format("%s/data.mdb", strrchr(path, '/'));

    if (failure->part == STORAGE_PART_MAP && failure->file[0] != '\0' &&
        strstr(failure->file, name) == NULL) {
        self_repair_forget();
    } else if (failure->part == STORAGE_PART_MAP) {
        cached_pages_drop(NULL, path);
    }
    free(name);
}

static bool run_on_stand_in(const struct config *config, struct startup *startup, const char *path,
                            struct startup_problem *problem)
{
    struct storage_error error = {0};

    if (!startup_can_repair(config, startup)) {
        return fail_for_damage(config, startup, problem);
    }
    if (!repair_record_allows_repair(&startup->repairs, (uint64_t)time(NULL))) {
        return startup_fail(problem, REPLICA_EXIT_CORRUPT, "%s. " STORAGE_FAILING_DISK_ADVICE,
                            startup->damaged_log.text);
    }
    const enum storage_status status = open_stand_in(config, startup, path, &error);

    return status == STORAGE_OK ||
           startup_fail(problem, REPLICA_EXIT_START, "%s. The node cannot repair itself: %s",
                        startup->damaged_log.text, error.text);
}

static bool open_either_log(const struct config *config, struct startup *startup, const char *stand_in,
                            struct startup_problem *problem)
{
    const char *path = data_directory_log_path(startup->directory);
    struct storage_error error = {0};
    enum storage_status status = give_up_log_if_added(config, startup, stand_in, &error);

    if (status != STORAGE_OK) {
        return startup_fail(problem, REPLICA_EXIT_START, "%s", error.text);
    }
    if (startup_find_damage(STORAGE_PART_LOG) != NULL) {
        startup->damaged_log = storage_without_advice(self_repair_failure()->what.text);
        return run_on_stand_in(config, startup, stand_in, problem);
    }
    if (self_repair_failure()->part == STORAGE_PART_LOG) {
        cached_pages_drop(NULL, path);
    }
    status = open_log(config, startup, path, has_other_id(config, startup) ? 0 : config->set_id, &error);
    if (status != STORAGE_OK) {
        return startup_fail_for(problem, STORAGE_PART_LOG, status, &error);
    }
    if (has_lost_writes(config, startup)) {
        close_log(startup);
        startup->damaged_log = (struct storage_error){"its disk has lost writes that it had confirmed"};
        return run_on_stand_in(config, startup, stand_in, problem);
    }
    follow_failure_of_map(startup);
    return startup_find_damage(STORAGE_PART_MAP) == NULL || startup_can_repair(config, startup) ||
           fail_for_damage(config, startup, problem);
}

/* ---- the directory ---- */

static bool open_directory(const struct config *config, struct startup *startup,
                           struct startup_problem *problem)
{
    struct storage_error error = {0};
    bool is_fenced = false;
    enum storage_status status = data_directory_open(config->data, &startup->directory, &error);

    status =
        status != STORAGE_OK ? status : data_directory_find_fence(startup->directory, &is_fenced, &error);
    if (status != STORAGE_OK) {
        return startup_fail_for(problem, STORAGE_PART_NONE, status, &error);
    }
    if (is_fenced) {
        return startup_fail(problem, REPLICA_EXIT_REFUSED,
                            "%s/" DATA_DIRECTORY_FENCE
                            ": another node has taken over, by force-new-cluster. " REPLICA_FENCED_ADVICE ".",
                            config->data);
    }
    status = repair_record_read(config->data, &startup->repairs, &error);
    if (status != STORAGE_OK) { /* it is read again like a map, but nothing can take its place */
        cached_pages_drop(NULL, config->data);
        return startup_fail_for(problem,
                                startup_find_damage(STORAGE_PART_MAP) ? STORAGE_PART_NONE : STORAGE_PART_MAP,
                                status, &error);
    }
    return true;
}

bool startup_data_open(struct config *config, bool asks, struct startup *startup,
                       struct startup_problem *problem)
{
    char *stand_in = allocate_format("%s/" REPAIR_STAND_IN, config->data);
    struct storage_error ignored;
    const bool is_open = open_directory(config, startup, problem) &&
                         open_either_log(config, startup, stand_in, problem) &&
                         follow_identity(config, asks, startup, problem);

    if (is_open && !has_stand_in(startup)) {
        (void)!storage_remove_directory(stand_in, &ignored); /* if there is one, it was not needed */
    }
    free(stand_in);
    return is_open;
}
