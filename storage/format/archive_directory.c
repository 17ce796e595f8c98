/* archive_directory.c: see archive_directory.h. */
#include "archive_directory.h"

#include "allocate.h"
#include "download_note.h"
#include "minimum.h"
#include "storage_error.h"
#include "storage_file.h"

#include <errno.h>
#include <fnmatch.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

struct listing {
    struct archive_directory *archive;
    FILE *warnings;
};

struct archive_scale archive_scale(void)
{
    return (struct archive_scale){.day_ms = 86400000, .log_bytes_min = 64 << 20};
}

char *archive_log_path(const char *directory, uint64_t first, uint64_t last)
{
    return allocate_format("%s/log-%012" PRIu64 "-%012" PRIu64 ".kvdlog", directory, first, last);
}

static char *path_with_time(const char *directory, const char *before, uint64_t time_ms, const char *after)
{
    const time_t seconds = (time_t)(time_ms / 1000);
    struct tm parts = {0};
    char when[32] = "";
    (void)gmtime_r(&seconds, &parts);
    (void)strftime(when, sizeof when, ARCHIVE_TIME_IN_NAMES, &parts);
    return allocate_format("%s/%s%s%s", directory, before, when, after);
}

char *archive_backup_path(const char *directory, uint64_t time_ms)
{
    return path_with_time(directory, "backup-", time_ms, ".kvd");
}

char *archive_extra_path(const char *directory, uint64_t time_ms)
{
    return path_with_time(directory, "backup-", time_ms, ".extra");
}

/* 0: it has none. */
static uint64_t time_in_name(const char *name)
{
    struct tm parts = {0};
    const time_t seconds =
        strptime(name, "backup-" ARCHIVE_TIME_IN_NAMES, &parts) == NULL ? 0 : timegm(&parts);
    return seconds > 0 ? (uint64_t)seconds * 1000 : 0;
}

static bool is_named(const char *name, const char *pattern)
{
    return fnmatch(pattern, name, FNM_EXTMATCH) == 0;
}

void archive_directory_add_log(struct archive_directory *archive, uint64_t first, uint64_t last)
{
    archive->logs = allocate_reserve(archive->logs, &archive->logs_capacity, archive->logs_count + 1,
                                     sizeof *archive->logs);
    archive->logs[archive->logs_count++] = (struct archive_log_name){NULL, first, last};
}

static void add_log(struct archive_directory *archive, const char *path, const char *name)
{
    char *end = NULL;
    const uint64_t first = strtoull(name + strlen("log-"), &end, 10);
    const uint64_t last = strtoull(end + 1, NULL, 10);
    if (first >= 1 && first <= last && last < INT64_MAX) {
        archive_directory_add_log(archive, first, last);
        archive->logs[archive->logs_count - 1].path = allocate_format("%s", path);
    }
}

static void add_backup(const struct listing *listing, const char *path, const char *name)
{
    struct archive_directory *archive = listing->archive;
    struct backup_summary summary;
    struct storage_error error = {{0}};
    const enum storage_status status = backup_file_peek(path, &summary, &error);
    if (status != STORAGE_OK && lstat(path, &(struct stat){0}) != 0 && errno == ENOENT) {
        return; /* a running archive has just removed it */
    }
    if (status != STORAGE_OK) {
        archive->left_out = status;
        free(archive->left_out_path);
        archive->left_out_path = allocate_format("%s", path);
        if (listing->warnings != NULL) {
            (void)fprintf(listing->warnings, "warning: %s is left out: %s\n", path, error.text);
        }
        return;
    }
    archive->backups = allocate_reserve(archive->backups, &archive->backups_capacity,
                                        archive->backups_count + 1, sizeof *archive->backups);
    archive->backups[archive->backups_count++] = (struct archive_backup){
        .path = allocate_format("%s", path), .asked_ms = time_in_name(name), .summary = summary};
}

static enum storage_status add_file(void *context, const char *path, const char *name,
                                    struct storage_error *error)
{
    const struct listing *listing = context;
    struct archive_directory *archive = listing->archive;
    if (is_named(name, ARCHIVE_LOG_NAMES)) {
        add_log(archive, path, name);
    } else if (is_named(name, ARCHIVE_BACKUP_NAMES)) {
        add_backup(listing, path, name);
    } else if (is_named(name, ARCHIVE_EXTRA_NAMES) && time_in_name(name) != 0) {
        archive->extras_ms = allocate_reserve(archive->extras_ms, &archive->extras_capacity,
                                              archive->extras_count + 1, sizeof *archive->extras_ms);
        archive->extras_ms[archive->extras_count++] = time_in_name(name);
    } else if (is_named(name, ARCHIVE_EARLIER_NAMES) &&
               (archive->earlier == NULL || strcmp(path, archive->earlier) > 0)) {
        free(archive->earlier);
        archive->earlier = allocate_format("%s", path);
    } else if (is_named(name, ARCHIVE_EARLIER_NAMES ".part")) {
        return storage_fail(error, STORAGE_CORRUPT,
                            "files were being moved to %s. Start kvcli archive again, or move them back",
                            path);
    }
    return STORAGE_OK;
}

static int compare_numbers(uint64_t left, uint64_t right)
{
    return (left > right) - (left < right);
}

static int compare_times(const void *a, const void *b)
{
    return compare_numbers(*(const uint64_t *)a, *(const uint64_t *)b);
}

static int compare_logs(const void *a, const void *b)
{
    const struct archive_log_name *left = a, *right = b;
    return compare_numbers(left->first, right->first);
}

static int compare_backups(const void *a, const void *b)
{
    const struct archive_backup *left = a, *right = b;
    const int by_position = compare_numbers(left->summary.applied_index, right->summary.applied_index);
    return left->rank != right->rank ? compare_numbers(left->rank, right->rank)
           : by_position != 0        ? by_position
                                     : compare_numbers(left->asked_ms, right->asked_ms);
}

void archive_directory_sort_backups(struct archive_directory *archive)
{
    if (archive->backups_count > 0) {
        qsort(archive->backups, archive->backups_count, sizeof *archive->backups, compare_backups);
    }
}

/* They mostly come in order. */
void archive_directory_add_backup(struct archive_directory *archive, const struct archive_backup *backup)
{
    archive->backups = allocate_reserve(archive->backups, &archive->backups_capacity,
                                        archive->backups_count + 1, sizeof *backup);
    uint32_t at = archive->backups_count++;
    for (; at > 0 && compare_backups(backup, &archive->backups[at - 1]) < 0; at--) {
        archive->backups[at] = archive->backups[at - 1];
    }
    archive->backups[at] = *backup;
    archive->backups[at].path = NULL;
}

const struct archive_backup *archive_directory_find_rival(const struct archive_directory *archive)
{
    const struct archive_backup *newest = archive_directory_newest(archive);
    for (uint32_t i = archive->backups_count; i-- > 0 && archive->backups[i].rank == newest->rank;) {
        const struct backup_head *head = &archive->backups[i].summary.head;
        if (memcmp(head->cluster_id, newest->summary.head.cluster_id, sizeof head->cluster_id) != 0) {
            return &archive->backups[i];
        }
    }
    return NULL;
}

void archive_directory_mark_extras(struct archive_directory *archive, const struct archive_directory *marked)
{
    for (uint32_t i = 0; i < archive->backups_count; i++) {
        archive->backups[i].is_extra = marked->extras_count > 0 &&
                                       bsearch(&archive->backups[i].asked_ms, marked->extras_ms,
                                               marked->extras_count, sizeof(uint64_t), compare_times) != NULL;
    }
}

enum storage_status archive_directory_list(struct archive_directory *archive, const char *path,
                                           FILE *warnings, struct storage_error *error)
{
    struct listing listing = {archive, warnings};
    *archive = (struct archive_directory){0};
    const enum storage_status status = storage_visit_directory(path, add_file, &listing, error);
    if (archive->logs_count > 0) {
        qsort(archive->logs, archive->logs_count, sizeof *archive->logs, compare_logs);
    }
    if (archive->extras_count > 0) {
        qsort(archive->extras_ms, archive->extras_count, sizeof *archive->extras_ms, compare_times);
    }
    archive_directory_mark_extras(archive, archive);
    archive_directory_sort_backups(archive);
    return status;
}

static enum storage_status add_any_backup(void *context, const char *path, const char *name,
                                          struct storage_error *error)
{
    (void)error;
    if (is_named(name, "*.kvd")) {
        add_backup(context, path, name);
    }
    return STORAGE_OK;
}

enum storage_status archive_directory_list_backups(struct archive_directory *archive, const char *path,
                                                   FILE *warnings, struct storage_error *error)
{
    struct listing listing = {archive, warnings};
    *archive = (struct archive_directory){0};
    const enum storage_status status = storage_visit_directory(path, add_any_backup, &listing, error);
    for (uint32_t i = 0; i < archive->backups_count; i++) {
        archive->backups[i].asked_ms = archive->backups[i].summary.head.created_ms;
    }
    archive_directory_sort_backups(archive);
    return status;
}

void archive_directory_deinit(struct archive_directory *archive)
{
    for (uint32_t i = 0; i < archive->logs_count; i++) {
        free(archive->logs[i].path);
    }
    for (uint32_t i = 0; i < archive->backups_count; i++) {
        free(archive->backups[i].path);
    }
    free(archive->left_out_path);
    free(archive->earlier);
    free(archive->extras_ms);
    free(archive->logs);
    free(archive->backups);
    *archive = (struct archive_directory){0};
}

uint64_t archive_directory_follow(const struct archive_directory *archive, uint64_t index, uint32_t *begin,
                                  uint32_t *end)
{
    uint32_t at = 0;
    while (at < archive->logs_count && archive->logs[at].last <= index) {
        at++;
    }
    *begin = at;
    for (; at < archive->logs_count && archive->logs[at].first <= index + 1; at++) {
        index = archive->logs[at].last > index ? archive->logs[at].last : index;
    }
    *end = at;
    return index;
}

const struct archive_backup *archive_directory_last_regular(const struct archive_directory *archive,
                                                            const struct archive_backup *end)
{
    for (uint32_t i = end == NULL ? archive->backups_count : (uint32_t)(end - archive->backups); i-- > 0;) {
        if (!archive->backups[i].is_extra) {
            return &archive->backups[i];
        }
    }
    return NULL;
}

bool archive_backup_is_older(const struct archive_backup *backup, const struct archive_backup *present,
                             uint64_t age_ms)
{
    return backup->asked_ms + age_ms <= present->asked_ms &&
           backup->summary.head.created_ms + age_ms <= present->summary.head.created_ms;
}

/* A restore chooses by dates. So if a clock was set back between the two, it may not find its way. */
bool archive_directory_can_spare(const struct archive_directory *archive, const struct archive_backup *backup,
                                 const struct archive_backup *base, uint64_t reach)
{
    return backup != archive_directory_newest(archive) && reach >= backup[1].summary.applied_index &&
           archive_backup_is_older(base, backup, 0) &&
           backup_moment_ms(&base->summary) <= backup_moment_ms(&backup->summary);
}

/* Ages count from the newest regular backup, and not from now: an archive that has stood still keeps what it
 * has. But after a sudden leap they count from the one before, because one machine may supply both clocks.
 * Extra backups would cut that delay short. */
static const struct archive_backup *find_present(const struct archive_directory *archive, uint64_t keep_ms)
{
    const struct archive_backup *newest = archive_directory_last_regular(archive, NULL);
    const struct archive_backup *second =
        newest == NULL ? NULL : archive_directory_last_regular(archive, newest);
    const struct archive_backup *third =
        second == NULL ? NULL : archive_directory_last_regular(archive, second);
    if (third == NULL || newest->asked_ms <= second->asked_ms + keep_ms) {
        return newest;
    }
    const uint64_t usual_ms = second->asked_ms - min_u64(third->asked_ms, second->asked_ms);
    return newest->asked_ms - second->asked_ms > 2 * usual_ms ? second : newest;
}

/* The clocks of the archive's machine and of the nodes must agree on an age, so a single wrong one removes
 * nothing. The newest regular backup that is too old stays, because the moments after it need it. */
uint32_t archive_directory_count_too_old(const struct archive_directory *archive, uint64_t keep_ms)
{
    const struct archive_backup *present = find_present(archive, keep_ms);
    uint32_t count = 0;
    for (uint32_t i = 1; present != NULL && i < archive->backups_count; i++) {
        if (!archive->backups[i].is_extra &&
            archive_backup_is_older(&archive->backups[i], present, keep_ms)) {
            count = i;
        }
    }
    return count;
}

const struct archive_backup *archive_directory_find_stranger(const struct archive_directory *archive,
                                                             const uint64_t cluster_id[2])
{
    for (uint32_t i = 0; i < archive->backups_count; i++) {
        const struct backup_head *head = &archive->backups[i].summary.head;
        if (memcmp(head->cluster_id, cluster_id, sizeof head->cluster_id) != 0) {
            return &archive->backups[i];
        }
    }
    return NULL;
}

enum storage_status archive_directory_check_cluster(const struct archive_directory *archive,
                                                    struct storage_error *error)
{
    const struct archive_backup *other =
        archive->backups_count == 0
            ? NULL
            : archive_directory_find_stranger(archive, archive->backups[0].summary.head.cluster_id);
    return other == NULL
               ? STORAGE_OK
               : storage_fail(error, STORAGE_CORRUPT, "%s and %s are of different clusters: move one away",
                              archive->backups[0].path, other->path);
}

void archive_directory_tell_of_earlier(const struct archive_directory *archive, FILE *to)
{
    if (archive->earlier != NULL) {
        (void)fprintf(to,
                      "note: the cluster was restored or put back. What came before is in the archive %s\n",
                      archive->earlier);
    }
}

/* ---- changing it --------------------------------------------------------------------------------- */

static enum storage_status move_file(void *context, const char *path, const char *name,
                                     struct storage_error *error)
{
    if (!is_named(name, ARCHIVE_LOG_NAMES) && !is_named(name, ARCHIVE_BACKUP_NAMES) &&
        !is_named(name, ARCHIVE_EXTRA_NAMES) && !is_named(name, ARCHIVE_BUCKET_MARK) &&
        !is_named(name, DOWNLOAD_NOTE_NAME)) {
        return STORAGE_OK;
    }
    char *target = allocate_format("%s/%s", (const char *)context, name);
    const enum storage_status status =
        rename(path, target) == 0 ? STORAGE_OK : storage_fail_errno(error, path, "move the file");
    free(target);
    return status;
}

/* The directory `unfinished` loses its ".part" when all files are in it. */
static enum storage_status finish_move(const char *path, const char *unfinished, struct storage_error *error)
{
    char *from = allocate_format("%s", unfinished);
    char *to = allocate_format("%.*s", (int)(strlen(unfinished) - strlen(".part")), unfinished);
    enum storage_status status = storage_visit_directory(path, move_file, from, error);
    if (status == STORAGE_OK) {
        status = storage_sync_directory(from, error);
    }
    if (status == STORAGE_OK) {
        status = storage_sync_directory(path, error);
    }
    if (status == STORAGE_OK) {
        status = rename(from, to) == 0 ? storage_sync_directory(path, error)
                                       : storage_fail_errno(error, from, "rename the directory");
    }
    free(from);
    free(to);
    return status;
}

enum storage_status archive_directory_set_aside(const char *path, uint64_t time_ms,
                                                struct storage_error *error)
{
    for (bool is_taken = true; is_taken; time_ms += is_taken ? 1000 : 0) {
        char *name = path_with_time(path, "until-", time_ms, "");
        const enum storage_status looked = storage_find(name, &is_taken, error);
        free(name);
        if (looked != STORAGE_OK) {
            return looked;
        }
    }
    char *unfinished = path_with_time(path, "until-", time_ms, ".part");
    enum storage_status status = storage_create_directory(unfinished, error);
    if (status == STORAGE_OK) {
        status = finish_move(path, unfinished, error);
    }
    free(unfinished);
    return status;
}

static enum storage_status clean_file(void *context, const char *path, const char *name,
                                      struct storage_error *error)
{
    if (is_named(name, ARCHIVE_EARLIER_NAMES ".part")) {
        return finish_move(context, path, error);
    }
    const bool is_unfinished =
        is_named(name, ARCHIVE_LOG_NAMES ".part") || is_named(name, ARCHIVE_BACKUP_NAMES "+(.part)");
    return !is_unfinished || unlink(path) == 0 ? STORAGE_OK
                                               : storage_fail_errno(error, path, "remove the file");
}

enum storage_status archive_directory_clean(const char *path, struct storage_error *error)
{
    char *directory = allocate_format("%s", path);
    const enum storage_status status = storage_visit_directory(path, clean_file, directory, error);
    free(directory);
    return status;
}
