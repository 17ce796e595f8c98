/* data_directory.c: see data_directory.h.
 *
 * The lock is an OFD lock (F_OFD_SETLK): it belongs to the open file, so that a second open in the same
 * process is refused as well, and a child that inherits nothing (O_CLOEXEC) cannot keep it. LMDB's own fcntl
 * locks belong to the process and admit both.
 */
#include "data_directory.h"

#include "allocate.h"
#include "data_directory_internal.h"
#include "log_store.h"
#include "map.h"
#include "storage_error.h"
#include "storage_file.h"
#include "uncommitted_file.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <unistd.h>

struct data_directory {
    char *path;
    char *log_path;
    char *map_path; /* last one asked for */
    int lock;
};

struct filesystem {
    const char *name;
    uint32_t type;
    bool is_refused;
};

static struct filesystem find_filesystem(uint32_t type)
{
    static const struct filesystem known[] = {
        {"nfs", 0x00006969U, true},       {"smb", 0x0000517BU, true},   {"smb2", 0xFE534D42U, true},
        {"cifs", 0xFF534D42U, true},      {"9p", 0x01021997U, true},    {"ceph", 0x00C36400U, true},
        {"overlayfs", 0x794C7630U, true}, {"afs", 0x5346414FU, true},   {"coda", 0x73757245U, true},
        {"ext4", 0x0000EF53U, false},     {"xfs", 0x58465342U, false},  {"btrfs", 0x9123683EU, false},
        {"zfs", 0x2FC12FC1U, false},      {"f2fs", 0xF2F52010U, false}, {"tmpfs", 0x01021994U, false},
        {"ramfs", 0x858458F6U, false},    {"fuse", 0x65735546U, false},
    };
    for (size_t i = 0; i < sizeof known / sizeof known[0]; i++) {
        if (known[i].type == type) {
            return known[i];
        }
    }
    return (struct filesystem){"unknown", type, false};
}

const char *data_directory_refused_filesystem(uint32_t filesystem_type)
{
    const struct filesystem filesystem = find_filesystem(filesystem_type);
    return filesystem.is_refused ? filesystem.name : NULL;
}

const char *data_directory_name_filesystem(const char *path)
{
    struct statfs information;
    return find_filesystem(statfs(path, &information) == 0 ? (uint32_t)information.f_type : 0).name;
}

bool data_directory_parse_map_name(const char *name, uint64_t *generation)
{
    static const char prefix[] = "map-";
    if (strncmp(name, prefix, sizeof prefix - 1) != 0) {
        return false;
    }
    const char *digits = name + sizeof prefix - 1;
    size_t length = strlen(digits);
    if (length == 0 || length > 19 || digits[0] == '0' || strspn(digits, "0123456789") != length) {
        return false;
    }
    *generation = strtoull(digits, NULL, 10);
    return true;
}

static bool is_temporary(const char *path)
{
    char *mark = allocate_format("%s/" DATA_DIRECTORY_TEMPORARY, path);
    const bool has_mark = access(mark, F_OK) == 0;
    free(mark);
    return has_mark;
}

static enum storage_status data_directory_check_filesystem(const char *path, struct storage_error *error)
{
    struct statfs information;
    if (statfs(path, &information) != 0) {
        return storage_fail_errno(error, path, "examine the filesystem");
    }
    const char *name = data_directory_refused_filesystem((uint32_t)information.f_type);
    if (name != NULL && !(strcmp(name, "overlayfs") == 0 && is_temporary(path))) {
        return storage_fail(
            error, STORAGE_INCOMPATIBLE,
            "%s: lies on %s, where a database file is not safe (locks and memory maps do not hold "
            "what they promise). Use a directory on a local disk; in a container, a volume",
            path, name);
    }
    return STORAGE_OK;
}

static enum storage_status data_directory_take_lock(struct data_directory *directory,
                                                    struct storage_error *error)
{
    char *path = allocate_format("%s/LOCK", directory->path);
    enum storage_status status = STORAGE_OK;
    struct flock whole_file = {.l_type = F_WRLCK, .l_whence = SEEK_SET};
    directory->lock = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    if (directory->lock < 0) {
        status = storage_fail_errno(error, path, "open the lock file for writing");
    } else if (fcntl(directory->lock, F_OFD_SETLK, &whole_file) != 0) {
        if (errno == EAGAIN || errno == EACCES) {
            status = storage_fail(
                error, STORAGE_LOCKED,
                "%s: in use by another kvd (%s is locked). One directory serves one node: stop the "
                "other kvd or choose another directory",
                directory->path, path);
        } else {
            status = storage_fail_errno(error, path, "lock");
        }
    }
    free(path);
    return status;
}

/* ---- a first start that was interrupted ---- */

static enum storage_status find_journal(void *context, const char *path, const char *name,
                                        struct storage_error *error)
{
    bool *found = context;
    (void)path;
    (void)error;
    *found = *found || strncmp(name, "journal", strlen("journal")) == 0;
    return STORAGE_OK;
}

static enum storage_status reset_database(const char *path, struct storage_error *error)
{
    char *file = allocate_format("%s/data.mdb", path);
    enum storage_status status = uncommitted_file_reset(file, error);
    free(file);
    return status;
}

static enum storage_status reset_map(void *context, const char *path, const char *name,
                                     struct storage_error *error)
{
    uint64_t generation = 0;
    (void)context;
    return data_directory_parse_map_name(name, &generation) ? reset_database(path, error) : STORAGE_OK;
}

/* An empty map has applied nothing; the replica checks that the log has all entries for it. The log is older
 * than its journal and all maps: an empty one beside them has lost everything. It stays as it is, and is
 * reported as damaged. */
static enum storage_status reset_uncommitted_files(const struct data_directory *directory,
                                                   struct storage_error *error)
{
    bool log_was_used = false;
    enum storage_status status = data_directory_find_map(directory, &log_was_used, error);
    if (status == STORAGE_OK) {
        status = storage_visit_directory(directory->path, reset_map, NULL, error);
    }
    if (status == STORAGE_OK) {
        status = storage_visit_directory(directory->log_path, find_journal, &log_was_used, error);
    }
    return status != STORAGE_OK || log_was_used ? status : reset_database(directory->log_path, error);
}

/* ---- a compaction that was interrupted ---- */

static enum storage_status remove_copy(void *context, const char *path, const char *name,
                                       struct storage_error *error)
{
    const char *suffix = strrchr(name, '.');
    uint64_t generation = 0;
    (void)context;
    if (suffix == NULL || strcmp(suffix, MAP_COPY_SUFFIX) != 0) {
        return STORAGE_OK;
    }
    char *map_name = allocate_format("%.*s", (int)(suffix - name), name);
    const bool is_copy = data_directory_parse_map_name(map_name, &generation);
    free(map_name);
    return is_copy ? storage_remove_directory(path, error) : STORAGE_OK;
}

/* ---- the interface ---- */

enum storage_status data_directory_open(const char *path, struct data_directory **directory,
                                        struct storage_error *error)
{
    if (path[0] == '\0') {
        return storage_fail(error, STORAGE_FAILED, "the data directory has an empty name");
    }
    struct data_directory *opened = allocate_zeroed(1, sizeof *opened);
    opened->lock = -1;
    opened->path = allocate_format("%s", path);
    opened->log_path = allocate_format("%s/log", path);
    enum storage_status status = storage_create_directory(path, error);
    if (status == STORAGE_OK) {
        status = data_directory_check_filesystem(path, error);
    }
    if (status == STORAGE_OK) {
        status = data_directory_take_lock(opened, error);
    }
    if (status == STORAGE_OK) {
        status = storage_create_directory(opened->log_path, error);
    }
    if (status == STORAGE_OK) {
        status = storage_sync_directory(path, error);
    }
    if (status == STORAGE_OK) {
        status = reset_uncommitted_files(opened, error);
    }
    if (status == STORAGE_OK) {
        status = storage_visit_directory(path, remove_copy, NULL, error);
    }
    if (status != STORAGE_OK) {
        data_directory_close(opened);
        return status;
    }
    *directory = opened;
    return STORAGE_OK;
}

void data_directory_close(struct data_directory *directory)
{
    if (directory == NULL) {
        return;
    }
    if (directory->lock >= 0) {
        close(directory->lock);
    }
    free(directory->path);
    free(directory->log_path);
    free(directory->map_path);
    free(directory);
}

const char *data_directory_log_path(const struct data_directory *directory)
{
    return directory->log_path;
}

const char *data_directory_map_path(struct data_directory *directory, uint64_t generation)
{
    assert(generation > 0);
    free(directory->map_path);
    directory->map_path = allocate_format("%s/map-%llu", directory->path, (unsigned long long)generation);
    return directory->map_path;
}

static enum storage_status find_map(void *context, const char *path, const char *name,
                                    struct storage_error *error)
{
    bool *found = context;
    uint64_t generation = 0;
    (void)path;
    (void)error;
    *found = *found || data_directory_parse_map_name(name, &generation);
    return STORAGE_OK;
}

enum storage_status data_directory_find_map(const struct data_directory *directory, bool *found,
                                            struct storage_error *error)
{
    *found = false;
    return storage_visit_directory(directory->path, find_map, found, error);
}

static enum storage_status remove_other_map(void *context, const char *path, const char *name,
                                            struct storage_error *error)
{
    const uint64_t *live = context;
    uint64_t generation = 0;
    const bool is_other = data_directory_parse_map_name(name, &generation) && generation != *live;
    return is_other ? storage_remove_directory(path, error) : STORAGE_OK;
}

enum storage_status data_directory_remove_other_maps(struct data_directory *directory, uint64_t generation,
                                                     struct storage_error *error)
{
    return storage_visit_directory(directory->path, remove_other_map, &generation, error);
}

enum storage_status data_directory_check_places(const struct data_directory *directory,
                                                const struct log_store *log, const struct map *map,
                                                struct storage_error *error)
{
    enum storage_status status = log_store_check_places(log, error);
    if (status == STORAGE_OK && map != NULL) {
        status = map_check_place(map, error);
    }
    if (status == STORAGE_OK && directory != NULL) {
        char *path = allocate_format("%s/LOCK", directory->path);
        status = storage_check_place(directory->lock, path, error);
        free(path);
    }
    return status;
}

enum storage_status data_directory_fence(const struct data_directory *directory, struct storage_error *error)
{
    char *path = allocate_format("%s/" DATA_DIRECTORY_FENCE, directory->path);
    const int file = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, S_IRUSR | S_IWUSR);
    const enum storage_status status = file < 0 || close(file) != 0
                                           ? storage_fail_errno(error, path, "create the file")
                                           : storage_sync_directory(directory->path, error);
    free(path);
    return status;
}

enum storage_status data_directory_find_fence(const struct data_directory *directory, bool *found,
                                              struct storage_error *error)
{
    char *path = allocate_format("%s/" DATA_DIRECTORY_FENCE, directory->path);
    const enum storage_status status = storage_find(path, found, error);
    free(path);
    return status;
}
