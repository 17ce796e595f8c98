/* archive_directory.c: see archive_directory.h. */
#include "archive_directory.h"

#include "allocate.h"
#include "storage_error.h"
#include "storage_file.h"

#include <fnmatch.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#define LOG_NAMES     "log-+([0-9])-+([0-9]).kvdlog"
#define BACKUP_NAMES  "backup-+([0-9])T+([0-9])Z.kvd"
#define TIME_IN_NAMES "%Y%m%dT%H%M%SZ"

struct listing {
    struct archive_directory *archive;
    FILE *warnings;
};

char *archive_log_path(const char *directory, uint64_t first, uint64_t last)
{
    return allocate_format("%s/log-%012" PRIu64 "-%012" PRIu64 ".kvdlog", directory, first, last);
}

char *archive_backup_path(const char *directory, uint64_t time_ms)
{
    const time_t seconds = (time_t)(time_ms / 1000);
    struct tm parts = {0};
    char when[32] = "";
    (void)gmtime_r(&seconds, &parts);
    (void)strftime(when, sizeof when, TIME_IN_NAMES, &parts);
    return allocate_format("%s/backup-%s.kvd", directory, when);
}

static bool is_named(const char *name, const char *pattern)
{
    return fnmatch(pattern, name, FNM_EXTMATCH) == 0;
}

static void add_log(struct archive_directory *archive, const char *path, const char *name)
{
    char *end = NULL;
    const uint64_t first = strtoull(name + strlen("log-"), &end, 10);
    const uint64_t last = strtoull(end + 1, NULL, 10);
    if (first >= 1 && first <= last && last < INT64_MAX) {
        archive->logs = allocate_reserve(archive->logs, &archive->logs_capacity, archive->logs_count + 1,
                                         sizeof *archive->logs);
        archive->logs[archive->logs_count++] =
            (struct archive_log_name){allocate_format("%s", path), first, last};
    }
}

static void add_backup(const struct listing *listing, const char *path, const char *name)
{
    struct archive_directory *archive = listing->archive;
    struct backup_summary summary;
    struct storage_error error = {{0}};
    struct tm asked = {0};
    const enum storage_status status = backup_file_peek(path, &summary, &error);
    if (status != STORAGE_OK) {
        archive->left_out = status;
        if (listing->warnings != NULL) {
            (void)fprintf(listing->warnings, "warning: %s is left out: %s\n", path, error.text);
        }
        return;
    }
    const time_t seconds = strptime(name, "backup-" TIME_IN_NAMES, &asked) == NULL ? 0 : timegm(&asked);
    archive->backups = allocate_reserve(archive->backups, &archive->backups_capacity,
                                        archive->backups_count + 1, sizeof *archive->backups);
    archive->backups[archive->backups_count++] = (struct archive_backup){
        allocate_format("%s", path), seconds > 0 ? (uint64_t)seconds * 1000 : 0, summary};
}

static enum storage_status add_file(void *context, const char *path, const char *name,
                                    struct storage_error *error)
{
    const struct listing *listing = context;
    (void)error;
    if (is_named(name, LOG_NAMES)) {
        add_log(listing->archive, path, name);
    } else if (is_named(name, BACKUP_NAMES)) {
        add_backup(listing, path, name);
    }
    return STORAGE_OK;
}

static int compare_numbers(uint64_t left, uint64_t right)
{
    return (left > right) - (left < right);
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
    return by_position != 0 ? by_position : compare_numbers(left->asked_ms, right->asked_ms);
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
    if (archive->backups_count > 0) {
        qsort(archive->backups, archive->backups_count, sizeof *archive->backups, compare_backups);
    }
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

static enum storage_status remove_unfinished(void *context, const char *path, const char *name,
                                             struct storage_error *error)
{
    (void)context;
    const bool is_unfinished = is_named(name, LOG_NAMES ".part") || is_named(name, BACKUP_NAMES ".part");
    return !is_unfinished || unlink(path) == 0 ? STORAGE_OK
                                               : storage_fail_errno(error, path, "remove the file");
}

enum storage_status archive_directory_clean(const char *path, struct storage_error *error)
{
    return storage_visit_directory(path, remove_unfinished, NULL, error);
}
