/* superseded_files.c: see superseded_files.h. */
#include "superseded_files.h"

#include "allocate.h"
#include "old_files.h"
#include "salvaged_log.h"
#include "salvaged_map.h"
#include "storage_file.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

struct comparison {
    const uint64_t *cluster_id;
    uint64_t applied_index;
    bool has_other;
};

bool superseded_files_find_meta(const char *folder, struct map_meta *meta)
{
    struct storage_error error;
    struct salvaged_map *map = NULL;
    uint64_t generation = 0;

    if (old_files_find_map(folder, UINT64_MAX, &generation, &error) != STORAGE_OK) {
        return false;
    }
    char *path = allocate_format("%s/map-%" PRIu64, folder, generation);
    const bool is_found = salvaged_map_open(path, &map, &error) == STORAGE_OK;

    if (is_found) {
        *meta = *salvaged_map_get_meta(map);
    }
    salvaged_map_close(map);
    free(path);
    return is_found;
}

/* A map's hash seed is half the id of the cluster that made it. */
static bool has_map_of_cluster(const struct comparison *comparison, const char *folder)
{
    struct map_meta meta;

    return superseded_files_find_meta(folder, &meta) && meta.hash_seed == comparison->cluster_id[0] &&
           meta.applied_index <= comparison->applied_index;
}

static enum storage_status compare_folder(void *context, const char *folder, const char *name,
                                          struct storage_error *error)
{
    struct comparison *comparison = context;
    char *log = allocate_format("%s/log", folder);
    uint64_t cluster_id[2];

    (void)name;
    (void)error;
    comparison->has_other |= salvaged_log_find_cluster(log, cluster_id)
                                 ? memcmp(cluster_id, comparison->cluster_id, sizeof cluster_id) != 0
                                 : !has_map_of_cluster(comparison, folder);
    free(log);
    return STORAGE_OK;
}

bool superseded_files_are_all(const char *data, const uint64_t cluster_id[2], uint64_t applied_index)
{
    struct comparison comparison = {.cluster_id = cluster_id, .applied_index = applied_index};
    struct storage_error error;
    char *path = allocate_format("%s/" REPAIR_OLD_FILES, data);
    const enum storage_status status = storage_visit_directory(path, compare_folder, &comparison, &error);

    free(path);
    return status == STORAGE_OK && !comparison.has_other;
}
