/* backup_restore.c: see backup_restore.h. */
#include "backup_restore.h"

#include "allocate.h"
#include "data_directory.h"
#include "data_directory_internal.h"
#include "map_loader.h"
#include "storage_error.h"
#include "storage_file.h"

#include <assert.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

struct backup_restoring {
    const struct backup_restore *restore;
    struct data_directory *directory;
    struct log_store *log;
    uint64_t generation; /* of the new map */
    struct map_loader *loader;
};

struct found_names {
    const char *data;
    bool has_log, has_map;
};

/* Allowed are what an earlier restore left, the socket and addresses of an earlier node, and what mkfs
 * makes. */
static enum storage_status backup_restore_check_name(void *context, const char *path, const char *name,
                                                     struct storage_error *error)
{
    struct found_names *found = context;
    uint64_t generation = 0;
    const bool is_log = strcmp(name, "log") == 0;
    const bool is_map = data_directory_parse_map_name(name, &generation);
    (void)path;
    found->has_log = found->has_log || is_log;
    found->has_map = found->has_map || is_map;
    if (is_log || is_map || strcmp(name, "LOCK") == 0 || strcmp(name, "lost+found") == 0 ||
        strcmp(name, DATA_DIRECTORY_ADMIN_SOCKET) == 0 || strcmp(name, DATA_DIRECTORY_ADDRESSES) == 0) {
        return STORAGE_OK;
    }
    return storage_fail(error, STORAGE_INCOMPATIBLE,
                        "%s: not empty (there is \"%s\"). A backup is restored into an empty directory",
                        found->data, name);
}

/* Before anything is created in it. */
static enum storage_status backup_restore_check_names(const char *path, struct storage_error *error)
{
    struct found_names found = {.data = path};
    if (access(path, F_OK) != 0 && errno == ENOENT) {
        return STORAGE_OK;
    }
    enum storage_status status = storage_visit_directory(path, backup_restore_check_name, &found, error);
    if (status == STORAGE_OK && found.has_map && !found.has_log) { /* a restore makes the log first */
        status =
            storage_fail(error, STORAGE_INCOMPATIBLE,
                         "%s: not empty: there is a map of a node whose log is gone. A backup is restored "
                         "into an empty directory",
                         path);
    }
    return status;
}

/* A log without an identity was never used: it has no votes and no entries (log_store.h). */
static enum storage_status backup_restore_check_log(const struct backup_restoring *restoring,
                                                    struct storage_error *error)
{
    struct log_identity *identity = allocate(sizeof *identity);
    bool found = false;
    enum storage_status status = log_store_read_identity(restoring->log, identity, &found, error);
    if (status == STORAGE_OK && found) {
        status =
            storage_fail(error, STORAGE_INCOMPATIBLE,
                         "%s: belongs to node %llu already. A backup is restored into an empty directory",
                         restoring->restore->data, (unsigned long long)identity->node_id);
    }
    free(identity);
    return status;
}

static enum storage_status backup_restore_open(struct backup_restoring *restoring,
                                               struct storage_error *error)
{
    const struct backup_restore *restore = restoring->restore;
    enum storage_status status = backup_restore_check_names(restore->data, error);
    if (status == STORAGE_OK) {
        status = data_directory_open(restore->data, &restoring->directory, error);
    }
    if (status != STORAGE_OK) {
        return status;
    }
    const struct log_store_options options = {.directory = data_directory_log_path(restoring->directory),
                                              .map_bytes = restore->log_map_bytes};
    status = log_store_open(&options, &restoring->log, error);
    if (status == STORAGE_OK) {
        status = backup_restore_check_log(restoring, error);
    }
    if (status != STORAGE_OK) {
        return status;
    }
    /* They are left from earlier restores. */
    const uint64_t live = log_store_map_generation(restoring->log);
    status = data_directory_remove_other_maps(restoring->directory, live, error);
    if (status != STORAGE_OK) {
        return status;
    }
    restoring->generation = live + 1;
    const struct map_loader_options loading = {
        .directory = data_directory_map_path(restoring->directory, restoring->generation),
        .map_bytes = restore->map_bytes,
        .compression = restore->compression,
        .membership = restore->membership,
        .membership_size = restore->membership_size};
    return map_loader_create(&loading, &restoring->loader, error);
}

static enum storage_status backup_restore_take_chunk(void *context, const uint8_t *chunk, size_t size,
                                                     struct storage_error *error)
{
    struct backup_restoring *restoring = context;
    return map_loader_add(restoring->loader, chunk, size, error);
}

static enum storage_status backup_restore_load(struct backup_restoring *restoring,
                                               struct backup_summary *summary, struct storage_error *error)
{
    const struct backup_restore *restore = restoring->restore;
    const uint64_t *cluster_id = restore->identity->cluster_id;
    const struct backup_reading reading = {.take_chunk = backup_restore_take_chunk,
                                           .context = restoring,
                                           .progress = restore->progress,
                                           .progress_context = restore->progress_context};
    enum storage_status status = backup_file_read(restore->file, &reading, &summary->head, error);
    if (status == STORAGE_OK &&
        memcmp(summary->head.cluster_id, cluster_id, sizeof summary->head.cluster_id) == 0) {
        status = storage_fail(error, STORAGE_INCOMPATIBLE,
                              "%s: the restored cluster needs an id of its own, not that of the old one",
                              restore->file);
    }
    for (bool finished = false; status == STORAGE_OK && !finished;) {
        status = map_loader_finish(restoring->loader, &finished, error);
    }
    if (status == STORAGE_OK) {
        backup_summarize(map_loader_get_meta(restoring->loader), summary);
        summary->has_had_feeds = map_loader_has_row(restoring->loader, MAP_ROW_FEEDS);
    }
    return status;
}

/* The commit point. */
static enum storage_status backup_restore_commit(struct backup_restoring *restoring,
                                                 const struct backup_summary *summary,
                                                 struct storage_error *error)
{
    const struct log_hard_state hard_state = {.term = summary->applied_term};
    const struct log_install install = {
        .map_generation = restoring->generation,
        .base = {.term = summary->applied_term, .index = summary->applied_index},
        .hard_state = &hard_state,
        .identity = restoring->restore->identity};
    return log_store_install(restoring->log, &install, error);
}

enum storage_status backup_restore(const struct backup_restore *restore, struct backup_summary *summary,
                                   struct storage_error *error)
{
    assert(restore->identity->formation == LOG_FORMATION_FORMED && restore->identity->members_count == 1);
    assert(restore->membership != NULL);
    struct backup_restoring restoring = {.restore = restore};
    enum storage_status status = backup_restore_open(&restoring, error);
    if (status == STORAGE_OK) {
        status = backup_restore_load(&restoring, summary, error);
    }
    if (status == STORAGE_OK && restore->go_on != NULL) {
        status = restore->go_on(restore->go_on_context,
                                data_directory_map_path(restoring.directory, restoring.generation), summary,
                                error);
    }
    if (status == STORAGE_OK) {
        status = backup_restore_commit(&restoring, summary, error);
    }
    map_loader_destroy(restoring.loader);
    log_store_close(restoring.log);
    data_directory_close(restoring.directory);
    return status;
}
