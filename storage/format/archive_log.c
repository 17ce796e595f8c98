/* archive_log.c: see archive_log.h. */
#include "archive_log.h"

#include "allocate.h"
#include "backup_writer.h"
#include "storage_bytes.h"
#include "storage_error.h"
#include "storage_file.h"
#include "storage_record.h"

#include <fcntl.h>
#include <stdlib.h>
#include <sys/stat.h>

enum {
    FORM = 1,
    MAGIC_BYTES = 8,
    BODY_AT = MAGIC_BYTES + STORAGE_RECORD_HEAD_BYTES,
    ENTRIES_AT = BODY_AT + 24,
    ENTRY_HEAD_BYTES = 32,
    FILE_BYTES_MAX = 1 << 30, /* far more than kvcli writes */
};

static const uint8_t MAGIC[MAGIC_BYTES] = {'k', 'v', 'd', 'l', 'o', 'g', 's', '\n'};
static const char RECORD_NAME[] = "archive_log";

void archive_log_deinit(struct archive_log *log)
{
    free(log->memory);
    *log = (struct archive_log){0};
}

void archive_log_clear(struct archive_log *log)
{
    if (log->size < log->capacity / 4) {
        archive_log_deinit(log);
    }
    *log = (struct archive_log){.memory = log->memory, .bytes = log->bytes, .capacity = log->capacity};
}

static void grow(struct archive_log *log, size_t capacity)
{
    uint8_t *memory = allocate(capacity + BACKUP_WRITER_BLOCK_BYTES);
    uint8_t *bytes = allocate_align(memory, BACKUP_WRITER_BLOCK_BYTES);
    if (log->bytes != NULL) {
        memcpy(bytes, log->bytes, log->size);
    }
    free(log->memory);
    log->memory = memory;
    log->bytes = bytes;
    log->capacity = capacity;
}

void archive_log_add(struct archive_log *log, const struct archive_entry *entry)
{
    if (log->first == 0) {
        log->first = entry->index;
        log->size = ENTRIES_AT;
    }
    assert(entry->index == (log->last == 0 ? log->first : log->last + 1));
    const size_t size = log->size + ENTRY_HEAD_BYTES + entry->size;
    if (size > log->capacity) {
        grow(log, 2 * size);
    }
    uint8_t *to = log->bytes + log->size;
    storage_put_u64(to, entry->term);
    storage_put_u64(to + 8, entry->time_ms);
    storage_put_u64(to + 16, entry->has_digest ? entry->digest : 0);
    storage_put_u32(to + 24, entry->type | (entry->has_digest ? 1U << 8 : 0));
    storage_put_u32(to + 28, entry->size);
    if (entry->size > 0) {
        memcpy(to + ENTRY_HEAD_BYTES, entry->bytes, entry->size);
    }
    log->size = size;
    log->last = entry->index;
}

enum storage_status archive_log_write(struct archive_log *log, const char *directory,
                                      struct storage_error *error)
{
    assert(log->first != 0);
    memcpy(log->bytes, MAGIC, MAGIC_BYTES);
    storage_put_u64(log->bytes + BODY_AT, log->cluster_id[0]);
    storage_put_u64(log->bytes + BODY_AT + 8, log->cluster_id[1]);
    storage_put_u64(log->bytes + BODY_AT + 16, log->first);
    storage_record_seal(log->bytes + MAGIC_BYTES, RECORD_NAME, FORM, log->size - BODY_AT);

    struct backup_writer *writer = NULL;
    char *path = archive_log_path(directory, log->first, log->last);
    enum storage_status status = backup_writer_create(path, &writer, error);
    if (status == STORAGE_OK) {
        status = backup_writer_add_directly(writer, log->bytes, log->size, error);
    }
    if (status == STORAGE_OK) {
        status = backup_writer_finish(writer, error);
    }
    backup_writer_destroy(writer);
    free(path);
    return status;
}

bool archive_log_next(struct archive_log *log, struct archive_entry *entry)
{
    struct storage_reader reader = storage_reader_init(log->bytes + log->offset, log->size - log->offset);
    entry->term = storage_read_u64(&reader);
    entry->time_ms = storage_read_u64(&reader);
    entry->digest = storage_read_u64(&reader);
    const uint32_t kind = storage_read_u32(&reader);
    entry->type = (uint8_t)kind;
    entry->has_digest = (kind & 1U << 8) != 0;
    entry->size = storage_read_u32(&reader);
    entry->bytes = storage_read_bytes(&reader, entry->size);
    if (reader.failed) {
        return false;
    }
    log->offset += reader.offset;
    entry->index = ++log->last_read;
    return true;
}

static enum storage_status fail_as_damaged(const char *path, const char *why, struct storage_error *error)
{
    return storage_fail(error, STORAGE_CORRUPT, "%s is damaged: %s", path, why);
}

static enum storage_status load(struct archive_log *log, const char *path, struct storage_error *error)
{
    struct stat information;
    enum storage_status status;
    const int file = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    if (file < 0 || fstat(file, &information) != 0) {
        status = storage_fail_errno(error, path, "open the file");
    } else if (!S_ISREG(information.st_mode) || information.st_size < ENTRIES_AT ||
               information.st_size > FILE_BYTES_MAX) {
        status = fail_as_damaged(path, "its size is impossible", error);
    } else {
        log->size = log->capacity = (size_t)information.st_size;
        log->memory = log->bytes = allocate(log->size);
        status = storage_read_at(file, log->bytes, log->size, 0, path, error);
    }
    storage_close_file(file);
    return status;
}

void archive_log_rewind(struct archive_log *log)
{
    log->offset = ENTRIES_AT;
    log->last_read = log->first - 1;
}

enum storage_status archive_log_read(struct archive_log *log, const struct archive_log_name *name,
                                     struct storage_error *error)
{
    const uint8_t *body = NULL;
    size_t body_size = 0;
    enum storage_status status = load(log, name->path, error);
    if (status != STORAGE_OK) {
        return status;
    }
    status = memcmp(log->bytes, MAGIC, MAGIC_BYTES) != 0
                 ? STORAGE_CORRUPT
                 : storage_record_open(log->bytes + MAGIC_BYTES, log->size - MAGIC_BYTES, name->path,
                                       RECORD_NAME, FORM, &body, &body_size, error);
    if (status != STORAGE_OK) {
        return status == STORAGE_CORRUPT ? fail_as_damaged(name->path, "its checksum is wrong", error)
                                         : status;
    }
    log->cluster_id[0] = storage_get_u64(body);
    log->cluster_id[1] = storage_get_u64(body + 8);
    log->first = storage_get_u64(body + 16);
    archive_log_rewind(log);
    for (struct archive_entry entry; archive_log_next(log, &entry);) {
        log->last = entry.index;
    }
    if (log->offset != log->size || log->first != name->first || log->last != name->last) {
        return fail_as_damaged(name->path, "it does not hold the entries that its name says", error);
    }
    archive_log_rewind(log);
    return STORAGE_OK;
}

enum storage_status archive_log_read_of(struct archive_log *log, const struct archive_log_name *name,
                                        const uint64_t cluster_id[2], struct storage_error *error)
{
    const enum storage_status status = archive_log_read(log, name, error);
    return status == STORAGE_OK && memcmp(log->cluster_id, cluster_id, sizeof log->cluster_id) != 0
               ? storage_fail(error, STORAGE_CORRUPT, "%s is of another cluster", name->path)
               : status;
}
