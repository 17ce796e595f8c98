/* bucket_index.c: see bucket_index.h. */
#include "bucket_index.h"

#include "allocate.h"
#include "bucket_files.h"
#include "rclone.h"
#include "storage_file.h"
#include "storage_hash.h"
#include "text.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

enum { FORM = 1, HEAD_NUMBERS = 3, BACKUP_NUMBERS = 7 };

void bucket_index_deinit(struct bucket_index *index)
{
    archive_directory_deinit(&index->files);
    *index = (struct bucket_index){0};
}

const struct archive_backup *bucket_index_newest(const struct bucket_index *index)
{
    return index->files.backups_count == 0 ? NULL : &index->files.backups[index->files.backups_count - 1];
}

/* Without a log, a restore may lie between two backups. Then only their times give the order. */
static bool is_before(const struct bucket_index *index, const struct archive_backup *one,
                      const struct archive_backup *other)
{
    return index->last_index == 0 || one->summary.applied_index == other->summary.applied_index
               ? one->asked_ms < other->asked_ms
               : one->summary.applied_index < other->summary.applied_index;
}

void bucket_index_add(struct bucket_index *index, const struct archive_backup *backup)
{
    struct archive_directory *files = &index->files;
    for (uint32_t i = 0; i < files->backups_count; i++) {
        if (files->backups[i].asked_ms == backup->asked_ms) {
            return;
        }
    }
    files->backups =
        allocate_reserve(files->backups, &files->backups_capacity, files->backups_count + 1, sizeof *backup);
    uint32_t at = files->backups_count++;
    for (; at > 0 && is_before(index, backup, &files->backups[at - 1]); at--) {
        files->backups[at] = files->backups[at - 1];
    }
    files->backups[at] = (struct archive_backup){NULL, backup->asked_ms, backup->summary};
}

static bool take_line(char **text, const char *word, uint64_t *numbers, size_t count)
{
    if (strncmp(*text, word, strlen(word)) != 0) {
        return false;
    }
    char *at = *text + strlen(word);
    for (size_t i = 0; i < count; i++) {
        numbers[i] = strtoull(at, &at, 10);
    }
    *text = at + (*at == '\n');
    return *at == '\n';
}

static enum storage_status parse(char *text, struct bucket_index *index)
{
    uint64_t numbers[BACKUP_NUMBERS] = {0};
    char *end = strstr(text, "end ");
    const uint64_t checksum = end == NULL ? 0 : storage_hash_chain(0, text, (size_t)(end - text));
    if (end == NULL || !take_line(&end, "end", numbers, 1) || numbers[0] != checksum) {
        return STORAGE_CORRUPT;
    }
    if (!take_line(&text, "kvd-bucket", numbers, HEAD_NUMBERS) || numbers[0] != FORM) {
        return STORAGE_INCOMPATIBLE;
    }
    index->last_index = numbers[1];
    index->until_ms = numbers[2];
    while (take_line(&text, "backup", numbers, BACKUP_NUMBERS)) {
        const struct backup_summary summary = {
            .head = {.created_ms = numbers[1], .cluster_id = {numbers[5], numbers[6]}},
            .log_time_ms = numbers[2],
            .applied_index = numbers[3],
            .origin = numbers[4]};
        bucket_index_add(index, &(struct archive_backup){NULL, numbers[0], summary});
    }
    return STORAGE_OK;
}

enum storage_status bucket_index_read(struct bucket_work *work, const char *folder,
                                      struct bucket_index *index)
{
    char *text = NULL, *path = rclone_join(folder, BUCKET_INDEX_NAME);
    enum storage_status status = rclone_run(work, &(struct rclone_call){{"cat"}, {path}, .listing = &text});
    bucket_index_deinit(index);
    if (status == STORAGE_OK && (status = parse(text, index)) != STORAGE_OK) {
        (void)storage_fail(&work->error, status, "%s is %s", path,
                           status == STORAGE_CORRUPT ? "missing or damaged"
                                                     : "of a later release: upgrade kvcli");
    }
    free(path);
    free(text);
    return status;
}

static void put_line(struct byte_buffer *text, const char *word, const uint64_t *numbers, size_t count)
{
    text_append(text, word);
    for (size_t i = 0; i < count; i++) {
        text_append_format(text, " %" PRIu64, numbers[i]);
    }
    text_append(text, "\n");
}

enum storage_status bucket_index_write(struct bucket_work *work, const char *spool, const char *folder,
                                       const struct bucket_index *index)
{
    struct byte_buffer text = {0};
    char *path = allocate_format("%s/" BUCKET_INDEX_NAME, spool);
    put_line(&text, "kvd-bucket", (uint64_t[]){FORM, index->last_index, index->until_ms}, HEAD_NUMBERS);
    for (uint32_t i = 0; i < index->files.backups_count; i++) {
        const struct backup_summary *summary = &index->files.backups[i].summary;
        put_line(&text, "backup",
                 (uint64_t[]){index->files.backups[i].asked_ms, summary->head.created_ms,
                              summary->log_time_ms, summary->applied_index, summary->origin,
                              summary->head.cluster_id[0], summary->head.cluster_id[1]},
                 BACKUP_NUMBERS);
    }
    put_line(&text, "end",
             &(uint64_t){storage_hash_chain(0, byte_buffer_front(&text), byte_buffer_size(&text))}, 1);
    enum storage_status status = bucket_spool_open(work, spool);
    status = status == STORAGE_OK ? storage_replace_text(path, text_c_string(&text), &work->error) : status;
    status = status == STORAGE_OK ? bucket_spool_send(work, spool, folder) : status;
    bucket_spool_remove(spool);
    free(path);
    byte_buffer_deinit(&text);
    return status;
}
