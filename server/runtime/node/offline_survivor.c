/* offline_survivor.c: see offline_survivor.h. */
#include "offline_survivor.h"

#include "allocate.h"
#include "log_scrub.h"
#include "map_scrub.h"
#include "offline.h"
#include "old_files.h"
#include "salvaged_log.h"
#include "storage_error.h"
#include "storage_file.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { SLICE_BYTES = 16 << 20 };

/* What is open meanwhile. */
struct examination {
    const struct survivor_order *order;
    struct survivor *survivor;
    struct log_store *log;
    struct map *map;
    struct offline_progress progress;
};

/* *is_there is false if the folder is not. `hash_seed` counts if the file has lost all its content. */
static enum storage_status open_map(struct examination *work, uint64_t hash_seed, bool *is_there)
{
    struct survivor *survivor = work->survivor;
    char *path = allocate_format("%s/map-%" PRIu64, survivor->folder, survivor->map_generation);
    const struct map_options options = {.directory = path,
                                        .map_bytes = (size_t)work->order->config->data_map_bytes,
                                        .hash_seed = hash_seed,
                                        .buffer_bytes_max = (size_t)work->order->config->write_buffer_bytes};
    enum storage_status status = storage_find(path, is_there, &survivor->error);
    if (status == STORAGE_OK) {
        status = *is_there ? map_open(&options, &work->map, &survivor->error)
                           : storage_fail(&survivor->error, STORAGE_CORRUPT,
                                          "%s, which the log names, is not there", path);
    }
    free(path);
    return status;
}

/* A log that has lost its content looks unused, too. Then the map shows that it was used. */
static enum storage_status refuse_unused_log(struct examination *work, bool has_identity)
{
    struct storage_error *error = &work->survivor->error;
    uint64_t newest = 0;
    bool is_there = true;
    enum storage_status status = old_files_find_map(work->survivor->folder, UINT64_MAX, &newest, error);
    work->survivor->is_empty = true;
    if (status == STORAGE_OK && !has_identity && newest > 0) {
        return storage_fail(error, STORAGE_CORRUPT, "it has data, but its log is empty");
    }
    status = status != STORAGE_OK ? status : open_map(work, 0, &is_there);
    if (status != STORAGE_OK && (status != STORAGE_CORRUPT || is_there)) {
        return status;
    }
    const uint64_t applied_index = work->map == NULL ? 0 : map_get_meta(work->map)->applied_index;
    return applied_index > 0
               ? storage_fail(error, STORAGE_CORRUPT,
                              "the map has applied entry %" PRIu64 ", but the log belongs to no cluster",
                              applied_index)
               : storage_fail(error, STORAGE_INCOMPATIBLE,
                              "it belongs to no cluster: nothing was ever written that could be lost");
}

static enum storage_status open_log(struct examination *work, bool *has_identity)
{
    const struct survivor_order *order = work->order;
    const struct config *config = order->config;
    struct survivor *survivor = work->survivor;
    const bool is_old = order->old_folder != NULL;
    char *path = is_old ? old_files_copy_path(config->data) : allocate_format("%s/log", config->data);
    const struct log_store_options options = {
        .directory = path,
        .map_bytes = (size_t)config->log_map_bytes,
        .node_id = is_old || repair_record_has_other_id(order->repairs, config->set_id) ? 0 : config->set_id};
    enum storage_status status =
        is_old ? old_files_copy_log(config->data, order->old_folder, &survivor->error) : STORAGE_OK;
    status = status != STORAGE_OK ? status : log_store_open(&options, &work->log, &survivor->error);
    if (status == STORAGE_OK) {
        survivor->map_generation = log_store_map_generation(work->log);
        status =
            log_store_read_identity(work->log, &survivor->found.identity, has_identity, &survivor->error);
    }
    free(path);
    return status;
}

static enum storage_status check_log(struct examination *work)
{
    struct log_scrub_slice slice = {0};
    do {
        log_scrub_run(work->log, slice.next_index, SLICE_BYTES, &slice);
        offline_show_progress(&work->progress, "checking the log, entry", slice.next_index,
                              work->survivor->found.last.index);
    } while (slice.status == STORAGE_OK && slice.next_index != 0);
    work->survivor->error = slice.damage;
    return slice.status;
}

static enum storage_status check_map(struct examination *work)
{
    struct map_scrub_slice slice = {0};
    enum storage_status status = STORAGE_OK;
    for (uint64_t bytes = 0; status == STORAGE_OK && !slice.is_pass_over; bytes += slice.work_bytes) {
        offline_show_progress(&work->progress, "checking the data, MiB of work", bytes >> 20, 0);
        status = map_scrub_run(work->map, SLICE_BYTES, &slice, &work->survivor->error);
        if (status == STORAGE_OK && slice.is_damaged) {
            work->survivor->error = slice.damage;
            status = STORAGE_CORRUPT;
        }
    }
    return status;
}

static enum storage_status examine(struct examination *work)
{
    const struct survivor_order *order = work->order;
    struct survivor *survivor = work->survivor;
    bool has_identity = false;
    enum storage_status status = open_log(work, &has_identity);
    if (status != STORAGE_OK) {
        return status;
    }
    if (!has_identity || survivor->found.identity.formation != LOG_FORMATION_FORMED) {
        return refuse_unused_log(work, has_identity);
    }
    survivor->is_marked = order->old_folder == NULL && order->config->replica.self_repair &&
                          (order->repairs->bad_map == survivor->map_generation ||
                           order->repairs->damaged_map == survivor->map_generation);
    status = open_map(work, survivor->found.identity.cluster_id[0], &(bool){false});
    if (status == STORAGE_OK) {
        status = forced_cluster_examine(work->log, work->map, &survivor->found, &survivor->error);
        survivor->is_empty = status == STORAGE_INCOMPATIBLE && survivor->found.is_empty;
    }
    if (status == STORAGE_OK && (survivor->is_marked || order->old_folder != NULL)) {
        status = check_log(work);
        status = status != STORAGE_OK ? status : check_map(work);
        survivor->is_checked = status == STORAGE_OK;
    }
    return status;
}

/* LMDB may crash on a damaged file. So it does not get those that are of no use anyway. */
static bool ends_too_early(const struct survivor_order *order, struct survivor *survivor)
{
    char *path = allocate_format("%s/log", order->old_folder);
    struct salvaged_log *log = NULL;
    if (salvaged_log_open(path, &log, &survivor->error) == STORAGE_OK) {
        const struct salvaged_log_facts *facts = salvaged_log_get_facts(log);
        survivor->found.identity.node_id = facts->node_id;
        survivor->found.last = (struct raft_entry_id){.term = facts->last.term, .index = facts->last.index};
    }
    salvaged_log_close(log);
    free(path);
    return survivor->found.last.index > 0 &&
           !offline_survivor_is_after(survivor->found.last, order->wanted_after);
}

/* Messages name the log where the operator can find it, and not its copy. */
static void name_old_log(const struct survivor_order *order, struct storage_error *error)
{
    char *copy = old_files_copy_path(order->config->data);
    const struct storage_error said = *error;
    if (strncmp(said.text, copy, strlen(copy)) == 0) {
        (void)storage_fail(error, STORAGE_CORRUPT, "%s/log%s", order->old_folder, said.text + strlen(copy));
    }
    free(copy);
}

void offline_survivor_examine(const struct survivor_order *order, struct survivor *survivor)
{
    struct examination work = {.order = order, .survivor = survivor};
    const bool is_old = order->old_folder != NULL;
    *survivor = (struct survivor){.folder = is_old ? order->old_folder : order->config->data};
    if (is_old && ends_too_early(order, survivor)) {
        return;
    }
    if (is_old) {
        (void)fflush(stdout);
        (void)fprintf(stderr, "checking %s\n", order->old_folder);
    }
    survivor->status = examine(&work);
    map_close(work.map);
    log_store_close(work.log);
    if (is_old && survivor->status == STORAGE_CORRUPT) {
        name_old_log(order, &survivor->error);
    }
}
