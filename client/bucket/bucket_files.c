/* bucket_files.c: see bucket_files.h. */
#include "bucket_files.h"

#include "allocate.h"
#include "archive_directory.h"
#include "compression.h"
#include "minimum.h"
#include "rclone.h"
#include "storage_file.h"
#include "text.h"

#include <fnmatch.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define OBJECT_NAME "%s.%" PRIu64 ".zst"
#define LISTED_LINE "+([0-9]);@(" ARCHIVE_LOG_NAMES "|" ARCHIVE_BACKUP_NAMES ").+([0-9]).zst"

enum { BATCH_FILES = 500, BATCH_BYTES = 128 << 20 };

/* ---- sets of files ------------------------------------------------------------------------------- */

static struct bucket_file take_name(struct bucket_file file, char *path)
{
    (void)snprintf(file.name, sizeof file.name, "%s", basename(path));
    free(path);
    return file;
}

/* Outside an archive, two backups may be of the same second. So their names have the milliseconds too. */
struct bucket_file bucket_file_of_backup(uint64_t asked_ms)
{
    struct bucket_file file = take_name((struct bucket_file){.first = 0}, archive_backup_path("", asked_ms));
    const size_t at = strcspn(file.name, "Z");
    if (asked_ms % 1000 != 0) {
        (void)snprintf(file.name + at, sizeof file.name - at, "%03uZ.kvd", (unsigned)(asked_ms % 1000));
    }
    return file;
}

struct bucket_file bucket_file_of_log(uint64_t first, uint64_t last)
{
    return take_name((struct bucket_file){.first = first, .last = last}, archive_log_path("", first, last));
}

void bucket_files_deinit(struct bucket_files *files)
{
    free(files->items);
    *files = (struct bucket_files){0};
}

static int compare_files(const void *a, const void *b)
{
    const struct bucket_file *left = a, *right = b;
    return left->first == right->first  ? strcmp(left->name, right->name)
           : left->first < right->first ? -1
                                        : 1;
}

/* They mostly come in order. */
void bucket_files_add(struct bucket_files *files, struct bucket_file file)
{
    files->items = allocate_reserve(files->items, &files->capacity, files->count + 1, sizeof file);
    uint32_t at = files->count++;
    for (; at > 0 && compare_files(&file, &files->items[at - 1]) < 0; at--) {
        files->items[at] = files->items[at - 1];
    }
    files->items[at] = file;
    files->bytes += file.bytes;
}

const struct bucket_file *bucket_files_find(const struct bucket_files *files, struct bucket_file file)
{
    return files->count == 0 ? NULL : bsearch(&file, files->items, files->count, sizeof file, compare_files);
}

uint64_t bucket_files_follow(const struct bucket_files *files, uint64_t index)
{
    for (uint32_t i = 0; i < files->count && files->items[i].first <= index + 1; i++) {
        index = max_u64(index, files->items[i].last);
    }
    return index;
}

bool bucket_files_fill_batch(const struct bucket_files *batch)
{
    return batch->count >= BATCH_FILES || batch->bytes >= BATCH_BYTES;
}

/* ---- in the bucket ------------------------------------------------------------------------------- */

static void add_listed(struct bucket_work *work, struct bucket_files *files, char *line)
{
    struct bucket_file file = {.bytes = strtoull(line, NULL, 10)};
    char *name = strchr(line, ';') + 1, *size = strchr(strchr(name, '.') + 1, '.');
    if (strtoull(size + 1, NULL, 10) != file.bytes) {
        progress_say(&work->progress, "warning", "%s in the bucket is not whole: it has %" PRIu64 " bytes",
                     name, file.bytes);
        return;
    }
    (void)snprintf(file.name, sizeof file.name, "%.*s", (int)(size - name), name);
    if (strncmp(name, "log-", strlen("log-")) == 0) {
        file.first = strtoull(name + strlen("log-"), &name, 10);
        file.last = strtoull(name + 1, NULL, 10);
    }
    bucket_files_add(files, file);
}

enum storage_status bucket_files_list(struct bucket_work *work, const char *folder,
                                      struct bucket_files *files)
{
    char *listing = NULL;
    const enum storage_status status = rclone_run(
        work, &(struct rclone_call){{"lsf", "--files-only", "--format=sp"}, {folder}, .listing = &listing});
    bucket_files_deinit(files);
    for (char *rest = listing, *line; (line = strsep(&rest, "\n")) != NULL;) {
        files->has_index |= fnmatch("+([0-9]);" BUCKET_INDEX_NAME, line, FNM_EXTMATCH) == 0;
        if (fnmatch(LISTED_LINE, line, FNM_EXTMATCH) == 0) {
            add_listed(work, files, line);
        }
    }
    free(listing);
    return status;
}

static enum storage_status run_on(struct bucket_work *work, struct rclone_call call,
                                  const struct bucket_files *files)
{
    struct byte_buffer names = {0};
    for (uint32_t i = 0; i < files->count; i++) {
        text_append_format(&names, OBJECT_NAME "\n", files->items[i].name, files->items[i].bytes);
    }
    call.names = text_c_string(&names);
    const enum storage_status status = files->count == 0 ? STORAGE_OK : rclone_run(work, &call);
    byte_buffer_deinit(&names);
    return status;
}

enum storage_status bucket_files_remove(struct bucket_work *work, const char *folder,
                                        const struct bucket_files *files)
{
    return run_on(work, (struct rclone_call){.words = {"delete"}, .paths = {folder}}, files);
}

/* ---- in the spool -------------------------------------------------------------------------------- */

enum storage_status bucket_spool_open(struct bucket_work *work, const char *spool)
{
    bucket_spool_remove(spool);
    return mkdir(spool, S_IRWXU) == 0 ? STORAGE_OK
                                      : storage_fail_errno(&work->error, spool, "create the directory");
}

void bucket_spool_remove(const char *spool)
{
    (void)!storage_remove_directory(spool, &(struct storage_error){{0}});
}

enum storage_status bucket_spool_pack(struct bucket_work *work, const char *spool, const char *path,
                                      struct bucket_file *file)
{
    struct stat information = {0};
    char *packed = allocate_format("%s/packed", spool);
    enum storage_status status = compression_pack(work, path, packed);
    const bool has_size = stat(packed, &information) == 0;
    file->bytes = (uint64_t)information.st_size;
    char *object = allocate_format("%s/" OBJECT_NAME, spool, file->name, file->bytes);
    if (status == STORAGE_OK && (!has_size || rename(packed, object) != 0)) {
        status = storage_fail_errno(&work->error, packed, "rename the file");
    }
    free(object);
    free(packed);
    return status;
}

enum storage_status bucket_spool_send(struct bucket_work *work, const char *spool, const char *folder)
{
    return rclone_run(work, &(struct rclone_call){.words = {"copy", "--no-traverse", "--ignore-times",
                                                            "--error-on-no-transfer"},
                                                  .paths = {spool, folder}});
}

enum storage_status bucket_spool_fetch(struct bucket_work *work, const char *spool, const char *folder,
                                       const struct bucket_files *batch)
{
    /* Damage is found when a file is unpacked, and does not hold up the rest of its batch. */
    const struct rclone_call call = {.words = {"copy", "--ignore-checksum"}, .paths = {folder, spool}};
    const enum storage_status status = bucket_spool_open(work, spool);
    return status == STORAGE_OK ? run_on(work, call, batch) : status;
}

enum storage_status bucket_spool_unpack(struct bucket_work *work, const char *spool,
                                        const struct bucket_file *file, const char *path)
{
    char *object = allocate_format("%s/" OBJECT_NAME, spool, file->name, file->bytes);
    const enum storage_status status =
        access(object, F_OK) == 0
            ? compression_unpack(work, object, path)
            : storage_fail(&work->error, STORAGE_CORRUPT, "%s is gone from the bucket", file->name);
    free(object);
    return status;
}
