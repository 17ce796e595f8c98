/* bucket_index.c: see bucket_index.h. */
#include "bucket_index.h"

#include "allocate.h"
#include "bucket_files.h"
#include "storage_hash.h"
#include "text.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

enum { OLD_FORM = 1, FORM = 2, HEAD_NUMBERS = 4, BACKUP_NUMBERS = 8 };

void bucket_index_deinit(struct bucket_index *index)
{
    archive_directory_deinit(&index->files);
    *index = (struct bucket_index){0};
}

const struct archive_backup *bucket_index_find(const struct bucket_index *index, const char *name)
{
    const uint64_t asked_ms = bucket_file_asked_ms(name);
    for (uint32_t i = index->files.backups_count; i-- > 0;) {
        if (index->files.backups[i].asked_ms == asked_ms) {
            return &index->files.backups[i];
        }
    }
    return NULL;
}

/* Numbers that the line lacks are 0. */
static bool take_line(char **text, const char *word, uint64_t *numbers, size_t count)
{
    if (strncmp(*text, word, strlen(word)) != 0) {
        return false;
    }
    char *at = *text + strlen(word);
    for (size_t i = 0; i < count; i++) {
        numbers[i] = *at == ' ' ? strtoull(at, &at, 10) : 0;
    }
    *text = at + (*at == '\n');
    return *at == '\n';
}

enum storage_status bucket_index_parse(char *text, struct bucket_index *index)
{
    uint64_t numbers[BACKUP_NUMBERS] = {0};
    char *end = strstr(text, "end ");
    const uint64_t checksum = end == NULL ? 0 : storage_hash_chain(0, text, (size_t)(end - text));
    if (end == NULL || !take_line(&end, "end", numbers, 1) || numbers[0] != checksum) {
        return STORAGE_CORRUPT;
    }
    if (!take_line(&text, "kvd-bucket", numbers, HEAD_NUMBERS) || numbers[0] < OLD_FORM ||
        numbers[0] > FORM) {
        return STORAGE_INCOMPATIBLE;
    }
    index->last_index = numbers[1];
    index->until_ms = numbers[2];
    index->is_archive = index->last_index != 0 || numbers[3] != 0;
    while (take_line(&text, "backup", numbers, BACKUP_NUMBERS)) {
        const struct backup_summary summary = {
            .head = {.created_ms = numbers[1], .cluster_id = {numbers[5], numbers[6]}},
            .log_time_ms = numbers[2],
            .applied_index = numbers[3],
            .origin = numbers[4]};
        archive_directory_add_backup(
            &index->files,
            &(struct archive_backup){.asked_ms = numbers[0], .summary = summary, .rank = numbers[7]});
    }
    return STORAGE_OK;
}

static void put_line(struct byte_buffer *text, const char *word, const uint64_t *numbers, size_t count)
{
    text_append(text, word);
    for (size_t i = 0; i < count; i++) {
        text_append_format(text, " %" PRIu64, numbers[i]);
    }
    text_append(text, "\n");
}

char *bucket_index_format(const struct bucket_index *index)
{
    struct byte_buffer text = {0};
    put_line(&text, "kvd-bucket", (uint64_t[]){FORM, index->last_index, index->until_ms, index->is_archive},
             HEAD_NUMBERS);
    for (uint32_t i = 0; i < index->files.backups_count; i++) {
        const struct archive_backup *backup = &index->files.backups[i];
        const struct backup_summary *summary = &backup->summary;
        put_line(&text, "backup",
                 (uint64_t[]){backup->asked_ms, summary->head.created_ms, summary->log_time_ms,
                              summary->applied_index, summary->origin, summary->head.cluster_id[0],
                              summary->head.cluster_id[1], backup->rank},
                 BACKUP_NUMBERS);
    }
    put_line(&text, "end",
             &(uint64_t){storage_hash_chain(0, byte_buffer_front(&text), byte_buffer_size(&text))}, 1);
    char *copy = allocate_format("%s", text_c_string(&text));
    byte_buffer_deinit(&text);
    return copy;
}

uint64_t bucket_index_hash(const struct bucket_index *index)
{
    struct bucket_index timeless = *index;
    timeless.until_ms = 0;
    char *text = bucket_index_format(&timeless);
    const uint64_t hash = storage_hash_chain(0, text, strlen(text));
    free(text);
    return hash;
}
