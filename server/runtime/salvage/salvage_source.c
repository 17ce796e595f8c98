/* salvage_source.c: see salvage_source.h. */
#include "salvage_source.h"

#include "allocate.h"
#include "old_files.h"
#include "storage_error.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum storage_status salvage_source_lock(const char *data, int *lock, struct storage_error *error)
{
    char *path = allocate_format("%s/LOCK", data);
    struct flock whole_file = {.l_type = F_RDLCK, .l_whence = SEEK_SET};
    enum storage_status status = STORAGE_OK;
    *lock = open(path, O_RDONLY | O_CLOEXEC);
    if (*lock < 0 && errno != ENOENT) {
        status = storage_fail_errno(error, path, "open the lock file");
    } else if (*lock >= 0 && fcntl(*lock, F_OFD_SETLK, &whole_file) != 0) {
        status = errno == EAGAIN || errno == EACCES
                     ? storage_fail(error, STORAGE_LOCKED, "%s is in use: stop the node first", data)
                     : storage_fail_errno(error, path, "lock");
    }
    free(path);
    return status;
}

static enum storage_status open_generation(struct salvage_source *source, uint64_t generation)
{
    free(source->map_path);
    source->map_path = allocate_format("%s/map-%" PRIu64, source->folder, generation);
    return salvaged_map_open(source->map_path, &source->map, &source->map_problem);
}

/* The log names the map. Without it, the newest whole one counts. */
static enum storage_status open_map(struct salvage_source *source, bool *has_files)
{
    const uint64_t named = source->log == NULL ? 0 : salvaged_log_get_facts(source->log)->map_generation;
    const bool is_used = named != 0 && salvaged_log_get_facts(source->log)->last.index > 0;
    enum storage_status status =
        is_used ? open_generation(source, named)
                : storage_fail(&source->map_problem, STORAGE_CORRUPT, "there is no data file");
    *has_files = is_used;
    for (uint64_t generation = UINT64_MAX; !is_used && generation > 0 && status == STORAGE_CORRUPT;) {
        const enum storage_status listed =
            old_files_find_map(source->folder, generation, &generation, &source->map_problem);
        status = listed != STORAGE_OK ? listed
                 : generation > 0     ? open_generation(source, generation)
                                      : status;
        *has_files |= generation > 0;
    }
    return status;
}

/* STORAGE_INCOMPATIBLE: nothing was ever written to these files. */
static enum storage_status open_source(const char *folder, struct salvage_source *source,
                                       struct storage_error *error)
{
    char *path = allocate_format("%s/log", folder);
    bool has_files = false;
    *source = (struct salvage_source){.folder = allocate_format("%s", folder)};
    const enum storage_status of_log = salvaged_log_open(path, &source->log, &source->log_problem);
    const enum storage_status of_map = of_log == STORAGE_FAILED ? STORAGE_OK : open_map(source, &has_files);
    free(path);
    if (of_log == STORAGE_FAILED || of_map == STORAGE_FAILED) {
        *error = of_log == STORAGE_FAILED ? source->log_problem : source->map_problem;
        return STORAGE_FAILED;
    }
    const struct salvaged_log_facts *facts = source->log == NULL ? NULL : salvaged_log_get_facts(source->log);
    if (source->map != NULL) {
        const struct map_meta *meta = salvaged_map_get_meta(source->map);
        source->end = (struct log_entry_id){.term = meta->applied_term, .index = meta->applied_index};
    }
    if (facts != NULL && facts->last.index > source->end.index &&
        (source->map != NULL || facts->first_index == 1)) {
        source->end = facts->last;
    }
    if (source->end.index > 0) {
        return STORAGE_OK;
    }
    if (!has_files || (source->map != NULL && facts != NULL && !facts->may_lack_end)) {
        return storage_fail(error, STORAGE_INCOMPATIBLE, "%s has no data of a node; see the setting data",
                            folder);
    }
    source->is_scattered = source->map == NULL;
    return source->is_scattered ? STORAGE_OK
                                : storage_fail(error, STORAGE_CORRUPT,
                                               "the data file of %s has no keys, and its log cannot be read. "
                                               "Salvage another node, or restore a backup",
                                               folder);
}

void salvage_source_close(struct salvage_source *source)
{
    salvaged_map_close(source->map);
    salvaged_log_close(source->log);
    free(source->map_path);
    free(source->folder);
    memset(source, 0, sizeof *source);
}

static bool is_further(struct log_entry_id one, struct log_entry_id other)
{
    return one.term != other.term ? one.term > other.term : one.index > other.index;
}

static void pass_over(struct salvage_source *source)
{
    if (source->end.index > 0) {
        (void)printf("not used  %s, which ends at entry %" PRIu64 " of term %" PRIu64 ": --from chooses it\n",
                     source->folder, source->end.index, source->end.term);
    } else if (source->is_scattered) {
        (void)printf("not used  %s, which has lost its tables: --from chooses it\n", source->folder);
    }
    salvage_source_close(source);
}

static enum storage_status choose_among(const char *data, const struct old_folders *folders,
                                        struct salvage_source *source, struct storage_error *error)
{
    enum storage_status status = open_source(data, source, error);
    const bool takes_live = status == STORAGE_OK && !source->is_scattered;
    for (uint32_t i = 0; i < folders->count && status != STORAGE_FAILED; i++) {
        struct salvage_source other;
        struct storage_error problem;
        const enum storage_status of_other = open_source(folders->paths[i], &other, &problem);
        if (of_other == STORAGE_OK && !takes_live &&
            (status != STORAGE_OK || is_further(other.end, source->end))) {
            pass_over(source);
            *source = other;
            status = STORAGE_OK;
            continue;
        }
        if (of_other != STORAGE_OK && of_other != STORAGE_INCOMPATIBLE) {
            (void)printf("not used  %s: %s\n", folders->paths[i], problem.text);
            *error = status == STORAGE_INCOMPATIBLE ? problem : *error;
            status = status == STORAGE_INCOMPATIBLE ? STORAGE_CORRUPT : status;
        }
        pass_over(&other);
    }
    return status;
}

/* What the node has learnt from the others, and no checksum shows. A damaged record says nothing. */
static void read_repairs(const char *data, struct salvage_source *source)
{
    struct repair_record repairs;
    struct storage_error ignored;
    source->is_old = !old_files_is_named(data, data, source->folder);
    if (!source->is_old && repair_record_read(data, &repairs, &ignored) == STORAGE_OK) {
        const uint64_t generation =
            source->log == NULL ? 0 : salvaged_log_get_facts(source->log)->map_generation;
        source->may_differ = repairs.bad_map != 0 && (generation == 0 || repairs.bad_map == generation);
        source->has_lost_writes = repairs.forgetful_log != 0;
    }
}

enum storage_status salvage_source_choose(const char *data, const char *from, struct salvage_source *source,
                                          struct storage_error *error)
{
    struct old_folders folders;
    const char *named = from != NULL && old_files_is_named(data, data, from) ? data : NULL;
    enum storage_status status = old_files_list(data, &folders, error);
    *source = (struct salvage_source){0};
    for (uint32_t i = 0; i < folders.count && from != NULL; i++) {
        named = old_files_is_named(data, folders.paths[i], from) ? folders.paths[i] : named;
    }
    if (status == STORAGE_OK && from == NULL) {
        status = choose_among(data, &folders, source, error);
    } else if (status == STORAGE_OK) {
        status = named != NULL
                     ? open_source(named, source, error)
                     : storage_fail(error, STORAGE_INCOMPATIBLE,
                                    "--from %s names neither %s nor a folder of its old files", from, data);
    }
    if (status == STORAGE_OK) {
        read_repairs(data, source);
    }
    old_files_deinit(&folders);
    return status;
}
