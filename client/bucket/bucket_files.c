/* bucket_files.c: see bucket_files.h. */
#include "bucket_files.h"

#include "allocate.h"
#include "archive_directory.h"
#include "compression.h"
#include "map_chunk.h"
#include "minimum.h"
#include "rclone.h"
#include "storage_file.h"
#include "text.h"

#include <fnmatch.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#define OBJECT_NAME "%s.%" PRIu64 ".zst"
#define LISTED_LINE "+([0-9]);@(" ARCHIVE_LOG_NAMES "|" ARCHIVE_BACKUP_NAMES ").+([0-9]).zst"

enum { BATCH_FILES = 500, BATCH_BYTES = 128 << 20, FETCH_TRIES = 2 };
enum { PEEK_BYTES = 2 * MAP_CHUNK_BYTES_MAX }; /* a backup's head and first chunk, and a block of zstd */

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

uint64_t bucket_file_asked_ms(const char *name)
{
    char digits[32] = "";
    struct tm parts = {0};
    (void)snprintf(digits, sizeof digits, "%.*sZ", (int)strlen("backup-YYYYMMDDTHHMMSS"), name);
    return strptime(digits, "backup-" ARCHIVE_TIME_IN_NAMES, &parts) == NULL
               ? 0
               : (uint64_t)timegm(&parts) * 1000 + strtoull(name + strlen(digits) - 1, NULL, 10);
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

uint64_t bucket_files_last_entry(const struct bucket_files *files)
{
    return files->count == 0 ? 0 : files->items[files->count - 1].last;
}

bool bucket_files_fill_batch(const struct bucket_files *batch)
{
    return batch->count >= BATCH_FILES || batch->bytes >= BATCH_BYTES;
}

/* ---- in the bucket ------------------------------------------------------------------------------- */

/* TIME;SIZE;NAME */
static void add_listed(struct bucket_files *files, char *line)
{
    struct tm stored = {0};
    line = strptime(line, "%Y-%m-%d %H:%M:%S;", &stored) != NULL ? strchr(line, ';') + 1 : line;
    struct bucket_file file = {.bytes = strtoull(line, NULL, 10),
                               .stored_seconds = (uint64_t)timegm(&stored)};
    if (fnmatch("+([0-9]);" BUCKET_OLD_INDEX_NAME, line, FNM_EXTMATCH) == 0) {
        files->has_old_index = true;
        files->old_index_bytes = file.bytes;
    }
    if (fnmatch(LISTED_LINE, line, FNM_EXTMATCH) != 0) {
        return;
    }
    char *name = strchr(line, ';') + 1, *size = strchr(strchr(name, '.') + 1, '.');
    (void)snprintf(file.name, sizeof file.name, "%.*s", (int)(size - name), name);
    if (strncmp(name, "log-", strlen("log-")) == 0) {
        file.first = strtoull(name + strlen("log-"), &name, 10);
        file.last = strtoull(name + 1, NULL, 10);
    }
    if (strtoull(size + 1, NULL, 10) == file.bytes) {
        bucket_files_add(files, file);
    } else {
        files->cut = file;
        files->cut_count++;
    }
}

enum storage_status bucket_files_list(struct bucket_work *work, const char *folder,
                                      struct bucket_files *files)
{
    char *listing = NULL;
    const struct rclone_call call = {
        {"lsf", "--files-only", "--format=tsp", "--use-server-modtime"}, {folder}, .listing = &listing};
    const enum storage_status status = rclone_run(work, &call);
    if (status == STORAGE_OK) {
        bucket_files_deinit(files);
        for (char *rest = listing, *line; (line = strsep(&rest, "\n")) != NULL;) {
            add_listed(files, line);
        }
    }
    free(listing);
    return status;
}

void bucket_files_warn(struct bucket_work *work, const struct bucket_files *files)
{
    if (files->cut_count > 0) {
        progress_say(&work->progress, "warning", "%s in the bucket is not whole: it has %" PRIu64 " bytes%s",
                     files->cut.name, files->cut.bytes,
                     files->cut_count > 1 ? ". More files are cut short too" : "");
    }
}

static char *object_path(const char *folder, const struct bucket_file *file)
{
    char *name = allocate_format(OBJECT_NAME, file->name, file->bytes), *path = rclone_join(folder, name);
    free(name);
    return path;
}

enum storage_status bucket_files_peek(struct bucket_work *work, const char *folder,
                                      const struct bucket_file *file, struct backup_summary *summary)
{
    const size_t size = (size_t)min_u64(file->bytes, PEEK_BYTES);
    const int memory = memfd_create("backup", MFD_CLOEXEC);
    char *frame = NULL, *path = object_path(folder, file),
         *copy = allocate_format("/proc/self/fd/%d", memory);
    uint8_t *bytes = allocate(PEEK_BYTES);
    enum storage_status status = rclone_read(work, path, size, &frame);
    if (status == STORAGE_OK) {
        const size_t count = compression_unpack_beginning(frame, size, bytes, PEEK_BYTES);
        status = storage_write_at(memory, bytes, count, 0, "memory", &work->error);
    }
    if (status == STORAGE_OK && (status = backup_file_peek(copy, summary, &work->error)) != STORAGE_OK) {
        (void)storage_fail(&work->error, status, "it is damaged, or of a later release");
    }
    storage_close_file(memory);
    free(bytes);
    free(copy);
    free(path);
    free(frame);
    return status;
}

static enum storage_status feed_file(struct bucket_work *work, const void *path, int socket)
{
    return compression_stream(work, path, socket, &(uint64_t){0});
}

enum storage_status bucket_files_stream(struct bucket_work *work, const char *path, const char *folder,
                                        struct bucket_file *file)
{
    enum storage_status status = compression_stream(work, path, -1, &file->bytes);
    char *object = object_path(folder, file);
    status = status == STORAGE_OK ? rclone_write(work, object, file->bytes, feed_file, path) : status;
    free(object);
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

void bucket_spool_remove(const char *spool)
{
    (void)!storage_remove_directory(spool, &(struct storage_error){{0}});
}

/* The spool takes at most half of the room, because others write to that disk too. */
bool bucket_spool_try_pack(struct bucket_work *work, const char *spool, const char *path,
                           struct bucket_file *file)
{
    struct stat information = {0};
    char *packed = allocate_format("%s/packed", spool);
    (void)mkdir(spool, S_IRWXU);
    bool is_packed = stat(path, &information) == 0 &&
                     (uint64_t)information.st_size < storage_free_bytes(path) / 2 &&
                     compression_pack(work, path, packed) == STORAGE_OK && stat(packed, &information) == 0;
    file->bytes = (uint64_t)information.st_size;
    char *object = object_path(spool, file);
    is_packed = is_packed && rename(packed, object) == 0;
    (void)unlink(packed);
    free(object);
    free(packed);
    return is_packed;
}

enum storage_status bucket_spool_send(struct bucket_work *work, const char *spool, const char *folder)
{
    return rclone_run(work, &(struct rclone_call){.words = {"copy", "--no-traverse", "--ignore-times",
                                                            "--error-on-no-transfer"},
                                                  .paths = {spool, folder}});
}

bool bucket_spool_has(const char *spool, const struct bucket_file *file)
{
    struct stat information;
    char *object = object_path(spool, file);
    const bool is_whole = stat(object, &information) == 0 && (uint64_t)information.st_size == file->bytes;
    free(object);
    return is_whole;
}

static void find_lacking(const char *spool, const struct bucket_files *batch, struct bucket_files *lacking)
{
    bucket_files_deinit(lacking);
    for (uint32_t i = 0; i < batch->count; i++) {
        if (!bucket_spool_has(spool, &batch->items[i])) {
            bucket_files_add(lacking, batch->items[i]);
        }
    }
}

/* Neither a full disk nor a store that is down says anything about these files. */
static enum storage_status explain_lacking(struct bucket_work *work, const char *spool, const char *folder,
                                           const struct bucket_files *lacking)
{
    const struct storage_error cause = work->error;
    struct bucket_files held = {0};
    if (storage_free_bytes(spool) < lacking->bytes) {
        return storage_fail(&work->error, STORAGE_FULL, "%s: the disk is full", spool);
    }
    const enum storage_status status = bucket_files_list(work, folder, &held);
    bucket_files_deinit(&held);
    return status == STORAGE_OK ? storage_fail(&work->error, STORAGE_UNREADABLE, "%s", cause.text) : status;
}

/* rclone goes on after a file that it cannot fetch. Damage is found when a file is unpacked. */
enum storage_status bucket_spool_fetch(struct bucket_work *work, const char *spool, const char *folder,
                                       const struct bucket_files *batch)
{
    const struct rclone_call call = {.words = {"copy", "--ignore-checksum"}, .paths = {folder, spool}};
    struct bucket_files lacking = {0};
    bucket_spool_remove(spool);
    if (mkdir(spool, S_IRWXU) != 0) {
        return storage_fail_errno(&work->error, spool, "create the directory");
    }
    find_lacking(spool, batch, &lacking);
    for (unsigned tries = 0; tries < FETCH_TRIES && lacking.count > 0; tries++) {
        if (run_on(work, call, &lacking) == STORAGE_OK) {
            (void)BUCKET_FAIL(work, "the store lists it, but does not give it whole");
        }
        find_lacking(spool, batch, &lacking);
    }
    const enum storage_status status =
        lacking.count == 0 ? STORAGE_OK : explain_lacking(work, spool, folder, &lacking);
    bucket_files_deinit(&lacking);
    return status;
}

enum storage_status bucket_spool_unpack(struct bucket_work *work, const char *spool,
                                        const struct bucket_file *file, const char *path)
{
    char *object = object_path(spool, file);
    const enum storage_status status = compression_unpack(work, object, path);
    free(object);
    return status;
}
