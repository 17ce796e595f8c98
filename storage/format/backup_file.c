/* backup_file.c: see backup_file.h. */
#include "backup_file.h"

#include "allocate.h"
#include "map_chunk.h"
#include "map_stream.h"
#include "minimum.h"
#include "storage_error.h"
#include "storage_file.h"
#include "storage_hash.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

struct backup_file {
    const char *path;
    int file;
    bool is_pipe; /* its size is not known */
    uint64_t size;
    uint64_t offset;
    const struct backup_reading *reading;
    uint8_t head[BACKUP_HEAD_BYTES];
    uint8_t *chunk;
};

bool backup_path_is_standard(const char *path)
{
    return strcmp(path, "-") == 0;
}

const char *backup_input_name(const char *path)
{
    return backup_path_is_standard(path) ? "standard input" : path;
}

static enum storage_status backup_file_open(struct backup_file *backup, const char *path,
                                            struct storage_error *error)
{
    struct stat information;
    const bool is_input = backup_path_is_standard(path);
    backup->file = is_input ? fcntl(STDIN_FILENO, F_DUPFD_CLOEXEC, 0) : open(path, O_RDONLY | O_CLOEXEC);
    if (backup->file < 0 || fstat(backup->file, &information) != 0) {
        return storage_fail_errno(error, backup->path, "open the backup");
    }
    if (is_input && isatty(backup->file) == 1) {
        return storage_fail(error, STORAGE_FAILED, "standard input is a terminal: pipe the backup into it");
    }
    backup->is_pipe = is_input || S_ISFIFO(information.st_mode);
    if (!backup->is_pipe && !S_ISREG(information.st_mode)) {
        return storage_fail(error, STORAGE_FAILED, "%s: not a plain file", backup->path);
    }
    backup->size = backup->is_pipe ? 0 : (uint64_t)information.st_size;
    return STORAGE_OK;
}

/* *got is less than `size` only at the end. */
static enum storage_status backup_file_read_some(const struct backup_file *backup, uint8_t *bytes,
                                                 size_t size, size_t *got, struct storage_error *error)
{
    if (!backup->is_pipe) {
        *got = (size_t)min_u64(size, backup->size - backup->offset);
        return storage_read_at(backup->file, bytes, *got, backup->offset, backup->path, error);
    }
    ssize_t count = 1;
    for (*got = 0; *got < size && count != 0; *got += count > 0 ? (size_t)count : 0) {
        count = read(backup->file, bytes + *got, size - *got);
        if (count < 0 && errno == EAGAIN) {
            (void)poll(&(struct pollfd){.fd = backup->file, .events = POLLIN}, 1, -1);
        } else if (count < 0 && errno != EINTR) {
            return storage_fail_errno(error, backup->path, "read the backup");
        }
    }
    return STORAGE_OK;
}

/* The next bytes of the file. */
static enum storage_status backup_file_take(struct backup_file *backup, uint8_t *bytes, size_t size,
                                            struct storage_error *error)
{
    size_t got = 0;
    enum storage_status status = backup_file_read_some(backup, bytes, size, &got, error);
    backup->offset += got;
    if (status == STORAGE_OK && got < size) {
        return storage_fail(error, STORAGE_CORRUPT, "%s: this backup is cut short (it has %llu bytes)",
                            backup->path, (unsigned long long)backup->offset);
    }
    if (status == STORAGE_OK && backup->reading->progress != NULL) {
        backup->reading->progress(backup->reading->progress_context, backup->offset, backup->size);
    }
    return status;
}

/* Reads one chunk and hands it over. */
static enum storage_status backup_file_take_chunk(struct backup_file *backup, struct backup_end *found,
                                                  bool *last, struct storage_error *error)
{
    enum storage_status status = backup_file_take(backup, backup->chunk, MAP_CHUNK_HEAD_BYTES, error);
    if (status != STORAGE_OK) {
        return status;
    }
    size_t size = map_chunk_get_size(backup->chunk);
    if (size == 0) {
        return storage_fail(error, STORAGE_CORRUPT, "%s: chunk %llu of this backup has an impossible size",
                            backup->path, (unsigned long long)found->chunks_count);
    }
    status =
        backup_file_take(backup, backup->chunk + MAP_CHUNK_HEAD_BYTES, size - MAP_CHUNK_HEAD_BYTES, error);
    if (status == STORAGE_OK) {
        status = backup->reading->take_chunk(backup->reading->context, backup->chunk, size, error);
    }
    found->chunks_count++;
    found->bytes = backup->offset;
    found->checksum = map_chunk_get_checksum(backup->chunk);
    *last = map_chunk_get_kind(backup->chunk) == MAP_CHUNK_END;
    return status;
}

static enum storage_status backup_file_take_all(struct backup_file *backup, struct backup_head *head,
                                                struct storage_error *error)
{
    struct backup_end found = {0};
    uint8_t trailer[BACKUP_TRAILER_BYTES];
    bool last = false;
    enum storage_status status = backup_file_take(backup, backup->head, BACKUP_HEAD_BYTES, error);
    if (status == STORAGE_OK) {
        status = backup_decode_head(backup->head, backup->path, head, error);
    }
    while (status == STORAGE_OK && !last) {
        status = backup_file_take_chunk(backup, &found, &last, error);
    }
    if (status == STORAGE_OK) {
        status = backup_file_take(backup, trailer, sizeof trailer, error);
    }
    if (status == STORAGE_OK) {
        status = backup_check_trailer(trailer, backup->head, backup->path, &found, error);
    }
    size_t more = 0;
    if (status == STORAGE_OK) {
        status = backup_file_read_some(backup, trailer, 1, &more, error);
    }
    if (status == STORAGE_OK && more > 0) {
        status = storage_fail(error, STORAGE_CORRUPT, "%s: this backup goes on after its end", backup->path);
    }
    return status;
}

enum storage_status backup_file_read(const char *path, const struct backup_reading *reading,
                                     struct backup_head *head, struct storage_error *error)
{
    struct backup_file backup = {.path = backup_input_name(path), .reading = reading};
    enum storage_status status = backup_file_open(&backup, path, error);
    if (status == STORAGE_OK) {
        backup.chunk = allocate(MAP_CHUNK_BYTES_MAX);
        status = backup_file_take_all(&backup, head, error);
    }
    free(backup.chunk);
    storage_close_file(backup.file);
    return status;
}

static enum storage_status backup_verify_chunk(void *context, const uint8_t *chunk, size_t size,
                                               struct storage_error *error)
{
    return map_stream_add(context, chunk, size, error);
}

uint64_t backup_origin_of(const struct map_meta *meta)
{
    return storage_hash_chain(meta->hash_seed, "origin", strlen("origin"));
}

void backup_summarize(const struct map_meta *meta, struct backup_summary *summary)
{
    summary->applied_index = meta->applied_index;
    summary->applied_term = meta->applied_term;
    summary->log_time_ms = meta->log_time_ms + (uint64_t)meta->clock_offset_ms; /* for people: Unix time */
    summary->key_count = meta->key_count;
    summary->digest = meta->digest;
    summary->clock_offset_ms = meta->clock_offset_ms;
    summary->origin = backup_origin_of(meta);
    summary->has_had_feeds = false;
}

enum storage_status backup_file_verify(const char *path, backup_progress *progress, void *progress_context,
                                       struct backup_summary *summary, struct storage_error *error)
{
    struct map_stream *stream = map_stream_create(NULL, NULL);
    const struct backup_reading reading = {.take_chunk = backup_verify_chunk,
                                           .context = stream,
                                           .progress = progress,
                                           .progress_context = progress_context};
    enum storage_status status = backup_file_read(path, &reading, &summary->head, error);
    if (status == STORAGE_OK) {
        assert(map_stream_is_complete(stream));
        backup_summarize(map_stream_get_meta(stream), summary);
    }
    map_stream_destroy(stream);
    return status;
}

struct backup_checking {
    const atomic_bool *is_cancelled;
    struct map_stream *stream;
};

static enum storage_status backup_file_check_chunk(void *context, const uint8_t *chunk, size_t size,
                                                   struct storage_error *error)
{
    const struct backup_checking *checking = context;
    return atomic_load(checking->is_cancelled) ? STORAGE_FAILED
                                               : map_stream_add(checking->stream, chunk, size, error);
}

enum storage_status backup_file_check(const char *path, const atomic_bool *is_cancelled,
                                      struct storage_error *error)
{
    struct backup_checking checking = {is_cancelled, map_stream_create(NULL, NULL)};
    const struct backup_reading reading = {.take_chunk = backup_file_check_chunk, .context = &checking};
    struct storage_error inner = {{0}};
    const enum storage_status status = backup_file_read(path, &reading, &(struct backup_head){0}, &inner);
    map_stream_destroy(checking.stream);
    return status == STORAGE_OK ? status
                                : storage_fail(error, status, "%s is not sound: %s", path, inner.text);
}

/* STORAGE_OUTDATED ends the reading. */
static enum storage_status backup_peek_chunk(void *context, const uint8_t *chunk, size_t size,
                                             struct storage_error *error)
{
    const enum storage_status status = map_stream_add(context, chunk, size, error);
    return status == STORAGE_OK ? STORAGE_OUTDATED : status;
}

enum storage_status backup_file_peek(const char *path, struct backup_summary *summary,
                                     struct storage_error *error)
{
    struct map_stream *stream = map_stream_create(NULL, NULL);
    const struct backup_reading reading = {.take_chunk = backup_peek_chunk, .context = stream};
    enum storage_status status = backup_file_read(path, &reading, &summary->head, error);
    if (status == STORAGE_OUTDATED) {
        backup_summarize(map_stream_get_meta(stream), summary);
        summary->key_count = summary->digest = 0;
        status = STORAGE_OK;
    }
    map_stream_destroy(stream);
    return status;
}
