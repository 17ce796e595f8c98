/* storage_file.c: see storage_file.h. */
#include "storage_file.h"

#include "allocate.h"
#include "storage_error.h"

#include <assert.h>
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

enum storage_status storage_sync_directory(const char *path, struct storage_error *error)
{
    int descriptor = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (descriptor < 0) {
        return storage_fail_errno(error, path, "open the directory");
    }
    enum storage_status status = STORAGE_OK;
    if (fsync(descriptor) != 0) {
        status = storage_fail_errno(error, path, "sync the directory");
    }
    close(descriptor);
    return status;
}

/* The folder in which `path` is a name, in memory that the caller frees. */
static char *storage_find_parent(const char *path)
{
    char *parent = allocate_format("%s", path);
    size_t length = strlen(parent);
    while (length > 1 && parent[length - 1] == '/') {
        parent[--length] = '\0';
    }
    char *slash = strrchr(parent, '/');
    if (slash == NULL) { /* a name in the working directory */
        free(parent);
        return allocate_format(".");
    }
    slash[slash == parent ? 1 : 0] = '\0'; /* the root keeps its slash */
    return parent;
}

enum storage_status storage_sync_parent(const char *path, struct storage_error *error)
{
    char *parent = storage_find_parent(path);
    enum storage_status status = storage_sync_directory(parent, error);
    free(parent);
    return status;
}

/* The same for a folder that was there: see storage_create_directory(). */
static enum storage_status storage_sync_parent_again(const char *path, struct storage_error *error)
{
    struct stat above;
    struct stat information;
    char *parent = storage_find_parent(path);
    enum storage_status status = STORAGE_OK;
    if (stat(parent, &above) != 0 || stat(path, &information) != 0 || access(parent, R_OK) != 0) {
        status = errno == EACCES || errno == EPERM ? STORAGE_OK
                                                   : storage_fail_errno(error, path, "examine the directory");
    } else if (above.st_dev == information.st_dev) {
        status = storage_sync_directory(parent, error);
    }
    free(parent);
    return status;
}

static enum storage_status storage_create_one_directory(const char *path, struct storage_error *error)
{
    struct stat information;
    if (mkdir(path, 0700) == 0) {
        return storage_sync_parent(path, error);
    }
    /* A parent that exists may well be one that we may not create, as "/" is. */
    int reason = errno;
    if (stat(path, &information) == 0) {
        if (S_ISDIR(information.st_mode)) {
            return STORAGE_OK;
        }
        reason = ENOTDIR;
    } else if (reason == EEXIST && errno != ENOENT) {
        reason = errno;
    }
    errno = reason;
    return storage_fail_errno(error, path, "create the directory");
}

enum storage_status storage_create_directory(const char *path, struct storage_error *error)
{
    assert(path[0] != '\0');
    char *copy = allocate_format("%s", path);
    enum storage_status status = STORAGE_OK;
    for (char *at = copy + 1; *at != '\0' && status == STORAGE_OK; at++) {
        if (*at == '/' && at[-1] != '/') {
            *at = '\0';
            status = storage_create_one_directory(copy, error);
            *at = '/';
        }
    }
    if (status == STORAGE_OK) {
        status = storage_create_one_directory(copy, error);
    }
    if (status == STORAGE_OK) {
        status = storage_sync_parent_again(copy, error);
    }
    free(copy);
    return status;
}

enum storage_status storage_find(const char *path, bool *is_there, struct storage_error *error)
{
    *is_there = access(path, F_OK) == 0;
    return *is_there || errno == ENOENT || errno == ENOTDIR ? STORAGE_OK
                                                            : storage_fail_errno(error, path, "look for it");
}

enum storage_status storage_visit_directory(const char *directory, storage_visit *visit, void *context,
                                            struct storage_error *error)
{
    DIR *listing = opendir(directory);
    if (listing == NULL) {
        return storage_fail_errno(error, directory, "open the directory");
    }
    enum storage_status status = STORAGE_OK;
    while (status == STORAGE_OK) {
        errno = 0;
        const struct dirent *entry = readdir(listing);
        if (entry == NULL) {
            status = errno == 0 ? STORAGE_OK : storage_fail_errno(error, directory, "read the directory");
            break;
        }
        if (strcmp(entry->d_name, ".") != 0 && strcmp(entry->d_name, "..") != 0) {
            char *path = allocate_format("%s/%s", directory, entry->d_name);
            status = visit(context, path, entry->d_name, error);
            free(path);
        }
    }
    closedir(listing);
    return status;
}

static enum storage_status storage_remove_file(void *context, const char *path, const char *name,
                                               struct storage_error *error)
{
    (void)context;
    (void)name;
    return unlink(path) == 0 ? STORAGE_OK : storage_fail_errno(error, path, "remove the file");
}

enum storage_status storage_remove_directory(const char *path, struct storage_error *error)
{
    enum storage_status status = storage_visit_directory(path, storage_remove_file, NULL, error);
    if (status == STORAGE_OK && rmdir(path) != 0) {
        status = storage_fail_errno(error, path, "remove the directory");
    }
    return status == STORAGE_OK ? storage_sync_parent(path, error) : status;
}

uint64_t storage_free_bytes(const char *path)
{
    struct statvfs disk;
    return statvfs(path, &disk) == 0 ? (uint64_t)disk.f_bavail * disk.f_frsize : UINT64_MAX;
}

enum storage_status storage_open_nameless(const char *directory, int *file, struct storage_error *error)
{
    char *path = allocate_format("%s/nameless.tmp", directory);
    enum storage_status status = STORAGE_OK;
    *file = open(path, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    if (*file < 0) {
        status = storage_fail_errno(error, path, "create the file");
    } else if (unlink(path) != 0) {
        status = storage_fail_errno(error, path, "remove the name of the file");
    }
    free(path);
    return status;
}

void storage_close_file(int file)
{
    if (file >= 0) {
        close(file);
    }
}

void storage_start_writing_back(int file)
{
    (void)sync_file_range(file, 0, 0, SYNC_FILE_RANGE_WRITE);
}

int storage_allocate_blocks(int file, int mode, uint64_t from, uint64_t to)
{
    int result = 0;
    do {
        result = fallocate(file, mode, (off_t)from, (off_t)(to - from)) == 0 ? 0 : errno;
    } while (result == EINTR);
    return result == ENOSYS ? EOPNOTSUPP : result;
}

int storage_write_all(int file, const uint8_t *bytes, size_t size, uint64_t offset)
{
    while (size > 0) {
        ssize_t written = pwrite(file, bytes, size, (off_t)offset);
        if (written < 0 && errno != EINTR) {
            return errno;
        }
        size_t count = written < 0 ? 0 : (size_t)written;
        bytes += count;
        size -= count;
        offset += count;
    }
    return 0;
}

enum storage_status storage_write_at(int file, const uint8_t *bytes, size_t size, uint64_t offset,
                                     const char *path, struct storage_error *error)
{
    const int reason = storage_write_all(file, bytes, size, offset);

    return reason == 0 ? STORAGE_OK : storage_fail_unfinished(error, reason, path, "writing to a file");
}

enum storage_status storage_check_place(int file, const char *path, struct storage_error *error)
{
    struct stat open, named;
    if (stat(path, &named) != 0) {
        return errno == ENOENT || errno == ENOTDIR
                   ? storage_fail(error, STORAGE_FAILED, "%s was deleted or moved away", path)
                   : STORAGE_OK; /* nobody can tell */
    }
    if (fstat(file, &open) == 0 && (open.st_dev != named.st_dev || open.st_ino != named.st_ino)) {
        return storage_fail(error, STORAGE_FAILED,
                            "%s was replaced, or is hidden by another filesystem that was mounted there",
                            path);
    }
    return STORAGE_OK;
}

int storage_read_all(int file, uint8_t *bytes, size_t size, uint64_t offset)
{
    while (size > 0) {
        ssize_t count = pread(file, bytes, size, (off_t)offset);
        if (count == 0) {
            return ENODATA;
        }
        if (count < 0 && errno != EINTR) {
            return errno;
        }
        size_t read = count < 0 ? 0 : (size_t)count;
        bytes += read;
        size -= read;
        offset += read;
    }
    return 0;
}

enum storage_status storage_read_at(int file, uint8_t *bytes, size_t size, uint64_t offset, const char *path,
                                    struct storage_error *error)
{
    const int result = storage_read_all(file, bytes, size, offset);
    if (result == ENODATA) {
        return storage_fail(error, STORAGE_FAILED, "%s: a file ends too early", path);
    }
    return result == 0 ? STORAGE_OK : storage_fail_read(error, result, path);
}

enum storage_status storage_read_text(const char *path, char *text, size_t room, struct storage_error *error)
{
    const int file = open(path, O_RDONLY | O_CLOEXEC);
    const ssize_t size = file >= 0 ? read(file, text, room - 1) : errno == ENOENT ? 0 : -1;
    const enum storage_status status = size < 0 ? storage_fail_errno(error, path, "read it") : STORAGE_OK;
    text[size < 0 ? 0 : size] = '\0';
    storage_close_file(file);
    return status;
}

/* Root may work in a service's directory once, and the service must be able to go on. */
static void keep_owner(int file, const char *path)
{
    struct stat old;
    char *copy = allocate_format("%s", path);
    if (geteuid() == 0 && (stat(path, &old) == 0 || stat(dirname(copy), &old) == 0) &&
        (old.st_uid != 0 || old.st_gid != getegid())) {
        (void)!fchown(file, old.st_uid, old.st_gid);
    }
    free(copy);
}

int storage_open_or_create(const char *path, const char *directory)
{
    const int file = open(path, O_RDWR | O_CLOEXEC);
    if (file >= 0 || errno != ENOENT) {
        return file;
    }
    const int created = open(path, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    if (created >= 0) {
        keep_owner(created, directory);
    }
    return created;
}

enum storage_status storage_replace_text(const char *path, const char *text, struct storage_error *error)
{
    char target[PATH_MAX];
    if (realpath(path, target) != NULL) { /* a symbolic link stays */
        path = target;
    } else if (errno != ENOENT) {
        return storage_fail_errno(error, path, "replace it");
    }
    char *part = allocate_format("%s.part", path);
    (void)unlink(part);
    const int file = open(part, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    if (file >= 0) {
        keep_owner(file, path);
    }
    enum storage_status status =
        file < 0 ? storage_fail_new_file(error, part, "create it")
                 : storage_write_at(file, (const uint8_t *)text, strlen(text), 0, part, error);
    if (status == STORAGE_OK && (fsync(file) != 0 || rename(part, path) != 0)) {
        status = storage_fail_new_file(error, path, "replace it");
    }
    storage_close_file(file);
    free(part);
    return status == STORAGE_OK ? storage_sync_parent(path, error) : status;
}
