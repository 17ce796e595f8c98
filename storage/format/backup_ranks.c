/* backup_ranks.c: see backup_ranks.h. */
#include "backup_ranks.h"

#include "allocate.h"
#include "backup_choice.h"
#include "storage_error.h"
#include "storage_file.h"

#include <fnmatch.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

enum { LINES_MAX = 4000, LINE_BYTES_MAX = 110, TEXT_BYTES_MAX = LINES_MAX * LINE_BYTES_MAX };
/* How far a new backup goes above the highest rank so far. */
enum { OF_OTHER_CLUSTER = 1, OF_RUNNING_CLUSTER, AFTER_PUT_BACK };

/* ---- ranks --------------------------------------------------------------------------------------- */

static bool is_of(const struct archive_backup *backup, const uint64_t cluster_id[2])
{
    return memcmp(backup->summary.head.cluster_id, cluster_id, sizeof backup->summary.head.cluster_id) == 0;
}

const struct archive_backup *backup_ranks_find(const struct archive_directory *noted,
                                               const struct archive_backup *backup)
{
    for (uint32_t i = noted->backups_count; i-- > 0;) {
        const struct archive_backup *other = &noted->backups[i];
        if (other->summary.head.created_ms == backup->summary.head.created_ms &&
            other->summary.applied_index == backup->summary.applied_index &&
            is_of(other, backup->summary.head.cluster_id)) {
            return other;
        }
    }
    return NULL;
}

const struct archive_backup *backup_ranks_find_last(const struct archive_directory *noted,
                                                    const struct archive_backup *backup)
{
    for (uint32_t i = noted->backups_count; i-- > 0;) {
        if (is_of(&noted->backups[i], backup->summary.head.cluster_id)) {
            return &noted->backups[i];
        }
    }
    return NULL;
}

bool backup_ranks_have_earlier(const struct archive_directory *noted, const struct archive_backup *backup)
{
    for (uint32_t i = 0; i < noted->backups_count; i++) {
        if (is_of(&noted->backups[i], backup->summary.head.cluster_id) &&
            noted->backups[i].summary.applied_index <= backup->summary.applied_index) {
            return true;
        }
    }
    return false;
}

/* No noted backup of its cluster is known to be newer. */
static bool leads_its_cluster(const struct archive_directory *noted, const struct archive_backup *backup)
{
    const struct archive_backup *last = backup_ranks_find_last(noted, backup);
    return last == NULL || backup->summary.applied_index >= last->summary.applied_index;
}

uint64_t backup_ranks_in_cluster(const struct archive_directory *noted, const struct archive_backup *backup)
{
    const struct archive_backup *found = backup_ranks_find(noted, backup);
    if (found == NULL && leads_its_cluster(noted, backup)) {
        found = backup_ranks_find_last(noted, backup);
        return found == NULL ? 0 : found->rank;
    }
    for (const struct archive_backup *other = noted->backups; found == NULL; other++) {
        if (is_of(other, backup->summary.head.cluster_id) &&
            other->summary.applied_index > backup->summary.applied_index) {
            found = other;
        }
    }
    return found->rank;
}

static uint64_t highest_rank(const struct archive_directory *noted)
{
    return noted->backups_count == 0 ? 1 : archive_directory_newest(noted)->rank;
}

uint64_t backup_ranks_for_reader(const struct archive_directory *noted, const struct archive_backup *backup)
{
    return backup_ranks_find(noted, backup) == NULL && leads_its_cluster(noted, backup)
               ? highest_rank(noted)
               : backup_ranks_in_cluster(noted, backup);
}

/* ---- noting -------------------------------------------------------------------------------------- */

/* Another backup has a position that the cluster has not reached, although its last write is earlier. */
static bool follows_put_back(const struct archive_directory *others, const struct archive_backup *backup,
                             const struct running_cluster *running)
{
    for (uint32_t i = 0; i < others->backups_count; i++) {
        const struct archive_backup *other = &others->backups[i];
        if (is_of(other, running->id) && other->summary.applied_index > running->index &&
            backup_moment_ms(&other->summary) < backup_moment_ms(&backup->summary)) {
            return backup->summary.applied_index <= running->index;
        }
    }
    return false;
}

const struct archive_backup *backup_ranks_find_doubtful(const struct backup_ranks *ranks)
{
    const struct archive_backup *doubtful = NULL;
    for (uint32_t i = 0; i < ranks->files.backups_count; i++) {
        const struct archive_backup *backup = &ranks->files.backups[i];
        const uint64_t written_ms = backup_moment_ms(&backup->summary);
        if (backup_ranks_find(&ranks->noted, backup) != NULL) {
            continue;
        }
        if (leads_its_cluster(&ranks->noted, backup)) {
            return NULL;
        }
        if (written_ms > backup_ranks_find_last(&ranks->noted, backup)->summary.head.created_ms &&
            !backup_time_is_in_future(written_ms)) {
            doubtful = backup;
        }
    }
    return doubtful;
}

static uint64_t rank_of_upload(const struct backup_ranks *ranks, const struct archive_backup *backup,
                               const struct running_cluster *running)
{
    const struct archive_backup *newest = archive_directory_newest(&ranks->noted);
    const uint64_t highest = highest_rank(&ranks->noted);
    const bool is_running = running != NULL && is_of(backup, running->id);
    if (is_running && (follows_put_back(&ranks->noted, backup, running) ||
                       follows_put_back(&ranks->files, backup, running))) {
        return highest + AFTER_PUT_BACK;
    }
    if (!leads_its_cluster(&ranks->noted, backup)) {
        return backup->rank;
    }
    if (is_running) {
        return highest + OF_RUNNING_CLUSTER;
    }
    /* While the cluster of the newest backup still runs, this may be an old file that was copied here. */
    return running != NULL && newest != NULL && is_of(newest, running->id) ? highest
                                                                           : highest + OF_OTHER_CLUSTER;
}

static void note_files(struct backup_ranks *ranks)
{
    archive_directory_sort_backups(&ranks->files);
    for (uint32_t i = 0; i < ranks->files.backups_count; i++) {
        const struct archive_backup *backup = &ranks->files.backups[i];
        const struct archive_backup *noted = backup_ranks_find(&ranks->noted, backup);
        if (noted == NULL) {
            archive_directory_add_backup(&ranks->noted, backup);
        } else {
            ranks->noted.backups[noted - ranks->noted.backups].rank = backup->rank;
        }
    }
    archive_directory_sort_backups(&ranks->noted);
}

void backup_ranks_note_upload(struct backup_ranks *ranks, const struct running_cluster *running)
{
    for (uint32_t i = 0; i < ranks->files.backups_count; i++) {
        struct archive_backup *backup = &ranks->files.backups[i];
        if (backup_ranks_find(&ranks->noted, backup) == NULL) {
            backup->rank = rank_of_upload(ranks, backup, running);
        }
    }
    note_files(ranks);
}

void backup_ranks_note_newest(struct backup_ranks *ranks, const struct archive_backup *newest)
{
    const struct archive_backup made = *newest;
    const uint64_t *id = made.summary.head.cluster_id;
    backup_ranks_note_upload(ranks, &(struct running_cluster){{id[0], id[1]}, made.summary.applied_index});
    if (archive_directory_find_rival(&ranks->noted) == NULL &&
        backup_ranks_find(&ranks->noted, &made) == archive_directory_newest(&ranks->noted)) {
        return;
    }
    for (uint32_t i = 0; i < ranks->files.backups_count; i++) {
        if (ranks->files.backups[i].path == made.path) {
            ranks->files.backups[i].rank = highest_rank(&ranks->noted) + 1;
        }
    }
    note_files(ranks);
}

/* ---- the file ------------------------------------------------------------------------------------ */

enum storage_status backup_ranks_write(const struct archive_directory *noted, const char *directory,
                                       struct storage_error *error)
{
    char *path = allocate_format("%s/" BACKUP_RANKS_NAME, directory);
    char *text = allocate_zeroed(TEXT_BYTES_MAX, 1), *end = text;
    for (uint32_t i = noted->backups_count > LINES_MAX ? noted->backups_count - LINES_MAX : 0;
         i < noted->backups_count; i++) {
        const struct backup_summary *summary = &noted->backups[i].summary;
        end += snprintf(end, LINE_BYTES_MAX, "%" PRIu64 " %" PRIu64 " %" PRIu64 " %" PRIu64 " %" PRIu64 "\n",
                        noted->backups[i].rank, summary->applied_index, summary->head.created_ms,
                        summary->head.cluster_id[0], summary->head.cluster_id[1]);
    }
    const enum storage_status status = storage_replace_text(path, text, error);
    free(text);
    free(path);
    return status;
}

/* A backup whose line is damaged counts as not noted. */
static enum storage_status read_noted(struct archive_directory *noted, const char *directory,
                                      struct storage_error *error)
{
    char *path = allocate_format("%s/" BACKUP_RANKS_NAME, directory), *text = allocate(TEXT_BYTES_MAX);
    const enum storage_status status = storage_read_text(path, text, TEXT_BYTES_MAX, error);
    for (char *rest = text, *at; (at = strsep(&rest, "\n")) != NULL;) {
        struct archive_backup backup = {.rank = strtoull(at, &at, 10)};
        struct backup_head *head = &backup.summary.head;
        backup.summary.applied_index = strtoull(at, &at, 10);
        backup.asked_ms = head->created_ms = strtoull(at, &at, 10);
        head->cluster_id[0] = strtoull(at, &at, 10);
        head->cluster_id[1] = strtoull(at, &at, 10);
        if (backup.rank != 0 && backup.rank < INT64_MAX && head->created_ms != 0) {
            archive_directory_add_backup(noted, &backup);
        }
    }
    free(text);
    free(path);
    return status;
}

enum storage_status backup_ranks_read(struct backup_ranks *ranks, const char *directory, FILE *warnings,
                                      struct storage_error *error)
{
    *ranks = (struct backup_ranks){0};
    enum storage_status status = archive_directory_list_backups(&ranks->files, directory, warnings, error);
    status = status == STORAGE_OK ? read_noted(&ranks->noted, directory, error) : status;
    for (uint32_t i = 0; i < ranks->files.backups_count; i++) {
        ranks->files.backups[i].rank = backup_ranks_for_reader(&ranks->noted, &ranks->files.backups[i]);
    }
    archive_directory_sort_backups(&ranks->files);
    return status;
}

void backup_ranks_deinit(struct backup_ranks *ranks)
{
    archive_directory_deinit(&ranks->files);
    archive_directory_deinit(&ranks->noted);
}

/* A log file ends the visit. */
static enum storage_status look_at_name(void *context, const char *path, const char *name,
                                        struct storage_error *error)
{
    (void)path, (void)error;
    *(bool *)context |=
        strcmp(name, BACKUP_RANKS_NAME) == 0 ||
        (fnmatch("*.kvd", name, 0) == 0 && fnmatch(ARCHIVE_BACKUP_NAMES, name, FNM_EXTMATCH) != 0);
    return fnmatch(ARCHIVE_LOG_NAMES, name, FNM_EXTMATCH) == 0 ? STORAGE_INCOMPATIBLE : STORAGE_OK;
}

bool backup_ranks_are_meant(const char *directory)
{
    bool is_meant = false;
    return storage_visit_directory(directory, look_at_name, &is_meant, &(struct storage_error){{0}}) ==
               STORAGE_OK &&
           is_meant;
}
