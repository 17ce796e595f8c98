/* backup_writer.c: see backup_writer.h. */
#include "backup_writer.h"

#include "allocate.h"
#include "storage_error.h"
#include "storage_file.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

enum { WRITE_BACK_BYTES = 8 * 1024 * 1024 };
enum { DIRECT_BYTES = 1024 * 1024 }; /* a node's sync on the same disk waits for one such write at most */

struct backup_writer {
    char *path;
    char *part_path;
    int file;
    uint64_t bytes;
    uint64_t written_back; /* of them: the kernel was told to write them */
    bool finished;         /* nothing of it has the other name */
};

static enum storage_status backup_writer_open(struct backup_writer *writer, struct storage_error *error)
{
    struct stat information;
    if (lstat(writer->path, &information) == 0) {
        return storage_fail(error, STORAGE_FAILED, "%s: there already; a backup never overwrites a file",
                            writer->path);
    }
    if (errno != ENOENT) {
        return storage_fail_errno(error, writer->path, "create the file");
    }
    writer->file = open(writer->part_path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
    return writer->file >= 0 ? STORAGE_OK
                             : storage_fail_new_file(error, writer->part_path, "create the file");
}

enum storage_status backup_writer_create(const char *path, struct backup_writer **writer,
                                         struct storage_error *error)
{
    struct backup_writer *created = allocate_zeroed(1, sizeof *created);
    created->path = allocate_format("%s", path);
    created->part_path = allocate_format("%s.part", path);
    created->file = -1;
    enum storage_status status = backup_writer_open(created, error);
    if (status != STORAGE_OK) {
        backup_writer_destroy(created);
        return status;
    }
    *writer = created;
    return STORAGE_OK;
}

void backup_writer_destroy(struct backup_writer *writer)
{
    if (writer == NULL) {
        return;
    }
    if (writer->file >= 0 && !writer->finished) {
        (void)unlink(writer->part_path); /* else it is overwritten the next time */
    }
    storage_close_file(writer->file);
    free(writer->part_path);
    free(writer->path);
    free(writer);
}

enum storage_status backup_writer_add(struct backup_writer *writer, const uint8_t *bytes, size_t size,
                                      struct storage_error *error)
{
    enum storage_status status =
        storage_write_at(writer->file, bytes, size, writer->bytes, writer->part_path, error);
    writer->bytes += size;
    if (writer->bytes - writer->written_back >= WRITE_BACK_BYTES) {
        storage_start_writing_back(writer->file);
        writer->written_back = writer->bytes;
    }
    return status;
}

enum storage_status backup_writer_add_directly(struct backup_writer *writer, const uint8_t *bytes,
                                               size_t size, struct storage_error *error)
{
    assert(writer->bytes == 0 && (uintptr_t)bytes % BACKUP_WRITER_BLOCK_BYTES == 0);
    size_t done = 0;
    const int flags = fcntl(writer->file, F_GETFL);
    if (flags >= 0 && fcntl(writer->file, F_SETFL, flags | O_DIRECT) == 0) {
        while (size - done >= DIRECT_BYTES &&
               pwrite(writer->file, bytes + done, DIRECT_BYTES, (off_t)done) == DIRECT_BYTES) {
            done += DIRECT_BYTES;
        }
        if (fcntl(writer->file, F_SETFL, flags) != 0) {
            return storage_fail_errno(error, writer->part_path, "write the end of the file");
        }
    }
    /* The rest goes through the page cache. That retries a failed write, and reports its error. */
    writer->written_back = writer->bytes = done;
    return backup_writer_add(writer, bytes + done, size - done, error);
}

enum storage_status backup_writer_finish(struct backup_writer *writer, struct storage_error *error)
{
    if (fsync(writer->file) != 0) {
        return storage_fail_unfinished(error, errno, writer->part_path, "making the backup durable");
    }
    if (rename(writer->part_path, writer->path) != 0) {
        return storage_fail_new_file(error, writer->path, "give the backup its name");
    }
    writer->finished = true;
    return storage_sync_parent(writer->path, error);
}
