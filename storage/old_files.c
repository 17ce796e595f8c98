/* old_files.c: see old_files.h. */
#include "old_files.h"

#include "allocate.h"
#include "data_directory_internal.h"
#include "minimum.h"
#include "page_stamps.h"
#include "storage_error.h"
#include "storage_file.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define LOG_COPY "log.checked"

enum { COPY_STEP_BYTES = 1 << 20 };

/* A folder that is not there has nothing in it. */
static enum storage_status visit_below(const char *data, const char *name, storage_visit *visit,
                                       void *context, struct storage_error *error)
{
    char *path = allocate_format("%s/%s", data, name);
    bool is_there = false;
    enum storage_status status = storage_find(path, &is_there, error);
    if (status == STORAGE_OK && is_there) {
        status = storage_visit_directory(path, visit, context, error);
    }
    free(path);
    return status;
}

/* ---- which there are ---- */

static enum storage_status add_folder(void *context, const char *path, const char *name,
                                      struct storage_error *error)
{
    struct old_folders *folders = context;
    struct stat information;
    (void)name;
    if (stat(path, &information) != 0) {
        return storage_fail_errno(error, path, "look at it");
    }
    if (S_ISDIR(information.st_mode)) {
        folders->paths =
            allocate_reserve(folders->paths, &folders->capacity, folders->count + 1, sizeof *folders->paths);
        folders->paths[folders->count++] = allocate_format("%s", path);
    }
    return STORAGE_OK;
}

static int compare_paths(const void *left, const void *right)
{
    return strverscmp(*(char *const *)left, *(char *const *)right);
}

enum storage_status old_files_list(const char *data, struct old_folders *folders, struct storage_error *error)
{
    *folders = (struct old_folders){0};
    enum storage_status status = visit_below(data, REPAIR_OLD_FILES, add_folder, folders, error);
    status =
        status != STORAGE_OK ? status : visit_below(data, OLD_FILES_SET_ASIDE, add_folder, folders, error);
    if (folders->count > 1) {
        qsort(folders->paths, folders->count, sizeof *folders->paths, compare_paths);
    }
    return status;
}

void old_files_deinit(struct old_folders *folders)
{
    for (uint32_t i = 0; i < folders->count; i++) {
        free(folders->paths[i]);
    }
    free(folders->paths);
    *folders = (struct old_folders){0};
}

static bool is_same_folder(const char *one, const char *other)
{
    struct stat first, second;
    return stat(one, &first) == 0 && stat(other, &second) == 0 && first.st_dev == second.st_dev &&
           first.st_ino == second.st_ino;
}

bool old_files_is_named(const char *data, const char *folder, const char *named)
{
    char *below = allocate_format("%s/%s", data, named);
    const bool is_named = is_same_folder(folder, named) || is_same_folder(folder, below);
    free(below);
    return is_named;
}

struct map_search {
    uint64_t end, found;
};

static enum storage_status note_map(void *context, const char *path, const char *name,
                                    struct storage_error *error)
{
    struct map_search *search = context;
    uint64_t generation = 0;
    (void)path;
    (void)error;
    if (data_directory_parse_map_name(name, &generation) && generation < search->end) {
        search->found = max_u64(search->found, generation);
    }
    return STORAGE_OK;
}

enum storage_status old_files_find_map(const char *folder, uint64_t end, uint64_t *generation,
                                       struct storage_error *error)
{
    struct map_search search = {.end = end};
    const enum storage_status status = storage_visit_directory(folder, note_map, &search, error);
    *generation = search.found;
    return status;
}

/* ---- the copy of a log ---- */

char *old_files_copy_path(const char *data)
{
    return allocate_format("%s/" LOG_COPY, data);
}

static enum storage_status copy_file(void *directory, const char *path, const char *name,
                                     struct storage_error *error)
{
    char *target = allocate_format("%s/%s", (const char *)directory, name);
    uint8_t *bytes = allocate(COPY_STEP_BYTES);
    struct stat information = {0};
    const int from = open(path, O_RDONLY | O_CLOEXEC);
    enum storage_status status = from < 0 || fstat(from, &information) != 0
                                     ? storage_fail_errno(error, path, "open the file")
                                     : STORAGE_OK;
    const int to = status != STORAGE_OK ? -1 : open(target, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    if (status == STORAGE_OK && to < 0) {
        status = storage_fail_errno(error, target, "create the file");
    }
    const uint64_t size = strcmp(name, "lock.mdb") == 0 ? 0 : (uint64_t)information.st_size;
    for (uint64_t at = 0; at < size && status == STORAGE_OK; at += COPY_STEP_BYTES) {
        const size_t step = min_u64(size - at, COPY_STEP_BYTES);
        status = storage_read_at(from, bytes, step, at, path, error);
        status = status != STORAGE_OK ? status : storage_write_at(to, bytes, step, at, target, error);
    }
    if (status == STORAGE_OK && fsync(to) != 0) {
        status = storage_fail_errno(error, target, "sync the file");
    }
    storage_close_file(from);
    storage_close_file(to);
    free(bytes);
    free(target);
    return status;
}

static enum storage_status remove_below(const char *data, const char *name, struct storage_error *error)
{
    char *path = allocate_format("%s/%s", data, name);
    bool is_there = false;
    enum storage_status status = storage_find(path, &is_there, error);
    if (status == STORAGE_OK && is_there) {
        status = storage_remove_directory(path, error);
    }
    free(path);
    return status;
}

enum storage_status old_files_remove_copy(const char *data, struct storage_error *error)
{
    return remove_below(data, LOG_COPY, error);
}

enum storage_status old_files_remove_stand_in(const char *data, struct storage_error *error)
{
    return remove_below(data, REPAIR_STAND_IN, error);
}

enum storage_status old_files_copy_log(const char *data, const char *folder, struct storage_error *error)
{
    char *copy = old_files_copy_path(data);
    enum storage_status status = old_files_remove_copy(data, error);
    status = status != STORAGE_OK ? status : storage_create_directory(copy, error);
    status = status != STORAGE_OK ? status : visit_below(folder, "log", copy_file, copy, error);
    status = status != STORAGE_OK ? status : storage_sync_directory(copy, error);
    free(copy);
    return status;
}

/* ---- the way back ---- */

static enum storage_status move_aside(void *data, const char *path, const char *name,
                                      struct storage_error *error)
{
    char *parent = allocate_format("%s/" OLD_FILES_SET_ASIDE, (const char *)data);
    char *target = allocate_format("%s/%s", parent, name);
    enum storage_status status = storage_create_directory(parent, error);
    if (status == STORAGE_OK && rename(path, target) != 0) {
        status = storage_fail_errno(error, path, "move it to " OLD_FILES_SET_ASIDE);
    }
    status = status != STORAGE_OK ? status : storage_sync_directory(parent, error);
    status = status != STORAGE_OK ? status : storage_sync_parent(path, error);
    free(target);
    free(parent);
    return status;
}

enum storage_status old_files_set_aside(const char *data, struct storage_error *error)
{
    char *path = allocate_format("%s/" REPAIR_OLD_FILES, data);
    const enum storage_status status =
        visit_below(data, REPAIR_OLD_FILES, move_aside, (void *)(uintptr_t)data, error);
    if (status == STORAGE_OK) {
        (void)rmdir(path); /* an empty one does no harm */
    }
    free(path);
    return status;
}

/* The node counts as one that has given up its log. So it takes its id from the log that it finds. */
static enum storage_status give_up_live_files(const struct old_files_return *order,
                                              struct repair_record *repairs, struct storage_error *error)
{
    const uint64_t last_begun_s = repairs->begun_s[0];
    repairs->logs_given_up = repairs->logs_moved + 1;
    repairs->set_id = order->set_id;
    repairs->begun_s[0] = last_begun_s != 0 ? last_begun_s : order->now_s; /* it names the folder */
    enum storage_status status = old_files_remove_stand_in(order->data, error);
    status = status != STORAGE_OK ? status : repair_record_store(order->data, repairs, error);
    return status != STORAGE_OK ? status : repair_record_move_files(order->data, repairs, error);
}

/* The files have two names for a moment. A start refuses a map beside an empty log. Only data.mdb must be
 * there. */
static enum storage_status link_map(const struct old_files_return *order, const char *folder,
                                    struct storage_error *error)
{
    static const char *const NAMES[] = {"data.mdb", PAGE_STAMPS_FILES};
    char *map = allocate_format("%s/map-%llu", order->data, (unsigned long long)order->map_generation);
    enum storage_status status = storage_create_directory(map, error);
    for (size_t i = 0; i < sizeof NAMES / sizeof NAMES[0] && status == STORAGE_OK; i++) {
        char *from =
            allocate_format("%s/map-%llu/%s", folder, (unsigned long long)order->map_generation, NAMES[i]);
        char *to = allocate_format("%s/%s", map, NAMES[i]);
        if (link(from, to) != 0 && (i == 0 || errno != ENOENT)) {
            status = storage_fail_errno(error, from, "link the file");
        }
        free(to);
        free(from);
    }
    status = status != STORAGE_OK ? status : storage_sync_directory(map, error);
    free(map);
    return status;
}

static enum storage_status remove_folder(void *context, const char *path, const char *name,
                                         struct storage_error *error)
{
    (void)context;
    (void)name;
    return storage_remove_directory(path, error);
}

enum storage_status old_files_take_back(const struct old_files_return *order, struct repair_record *repairs,
                                        struct storage_error *error)
{
    char *folder = allocate_format("%s/" OLD_FILES_SET_ASIDE "%s", order->data, strrchr(order->folder, '/'));
    char *copy = old_files_copy_path(order->data), *log = allocate_format("%s/log", order->data);
    struct storage_error ignored;
    enum storage_status status = give_up_live_files(order, repairs, error);
    status = status != STORAGE_OK ? status : old_files_set_aside(order->data, error);
    status = status != STORAGE_OK ? status : link_map(order, folder, error);
    if (status == STORAGE_OK && rename(copy, log) != 0) {
        status = storage_fail_errno(error, copy, "make it the log");
    }
    status = status != STORAGE_OK ? status : storage_sync_directory(order->data, error);
    if (status == STORAGE_OK &&
        storage_visit_directory(folder, remove_folder, NULL, &ignored) == STORAGE_OK) {
        (void)rmdir(folder);
    }
    free(log);
    free(copy);
    free(folder);
    return status;
}
