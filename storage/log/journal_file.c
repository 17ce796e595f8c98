/* journal_file.c: see journal_file.h. */
#include "journal_file.h"

#include "allocate.h"
#include "storage_bytes.h"
#include "storage_error.h"
#include "storage_file.h"
#include "storage_hash.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

enum {
    HEAD_FORM = 1,
    HEAD_BYTES = 32,
    ZEROS_BYTES = 1 << 20,    /* written by one call */
    ROOM_BYTES_MAX = 1 << 30, /* a head that says more is damaged */
};

char *journal_file_path(const char *directory, uint32_t number)
{
    return allocate_format("%s/journal-%u", directory, number);
}

uint8_t *journal_file_make_blocks(size_t bytes, uint8_t **memory)
{
    *memory = allocate_zeroed(1, bytes + JOURNAL_BLOCK_BYTES);
    return allocate_align(*memory, JOURNAL_BLOCK_BYTES);
}

/* ---- making a file ready ---- */

/* Bypasses the page cache, if the filesystem can. A small write takes a tenth less processor time then
 * (measured). */
static void write_directly(int descriptor, uint8_t *block)
{
    const int flags = fcntl(descriptor, F_GETFL);
    if (flags >= 0 && fcntl(descriptor, F_SETFL, flags | O_DIRECT) == 0 &&
        pread(descriptor, block, JOURNAL_BLOCK_BYTES, 0) != JOURNAL_BLOCK_BYTES) {
        (void)fcntl(descriptor, F_SETFL, flags);
    }
}

static enum storage_status write_head(const struct journal_file *file, size_t bytes, uint64_t salt,
                                      uint8_t *block, struct storage_error *error)
{
    storage_put_u32(block, HEAD_FORM);
    storage_put_u64(block + 8, bytes);
    storage_put_u64(block + 16, salt);
    storage_put_u64(block + 24, storage_hash_chain(0, block, HEAD_BYTES - 8));
    return storage_write_at(file->descriptor, block, JOURNAL_BLOCK_BYTES, 0, file->path, error);
}

/* Writes zeros where nothing was written yet. So a file of its whole length is ready. */
static enum storage_status fill_up(const struct journal_file *file, size_t from, size_t all,
                                   const uint8_t *zeros, struct storage_error *error)
{
    enum storage_status status = STORAGE_OK;
    for (size_t at = from; at < all && status == STORAGE_OK; at += ZEROS_BYTES) {
        size_t size = all - at < ZEROS_BYTES ? all - at : ZEROS_BYTES;
        status = storage_write_at(file->descriptor, zeros, size, at, file->path, error);
    }
    return status;
}

static enum storage_status give_length(const struct journal_file *file, size_t all, struct stat *information,
                                       struct storage_error *error)
{
    if (fstat(file->descriptor, information) != 0) {
        information->st_size = 0; /* write all of it */
    }
    if ((size_t)information->st_size > all && ftruncate(file->descriptor, (off_t)all) != 0) {
        return storage_fail_errno(error, file->path, "make it ready for the journal");
    }
    const int result = storage_allocate_blocks(file->descriptor, FALLOC_FL_KEEP_SIZE, 0, all);
    if (result == EOPNOTSUPP) {
        information->st_size = 0; /* it may have holes: write all of it */
    }
    return result == 0 || result == EOPNOTSUPP
               ? STORAGE_OK
               : storage_fail_unfinished(error, result, file->path, "making room for the journal");
}

/* Synced writes do not make the length durable. Before Linux 6.7, ext4 forgot the length that direct writes
 * gave. And the file of a killed kvd may be whole in the page cache only. */
static enum storage_status sync_length(const struct journal_file *file, struct storage_error *error)
{
    return fdatasync(file->descriptor) == 0 ? STORAGE_OK
                                            : storage_fail_errno(error, file->path, "sync the journal");
}

enum storage_status journal_file_prepare(const char *directory, uint32_t number, size_t bytes, uint64_t salt,
                                         struct journal_file *file, struct storage_error *error)
{
    assert(number > 0 && bytes > 0 && bytes <= ROOM_BYTES_MAX && bytes % JOURNAL_BLOCK_BYTES == 0);
    const size_t all = JOURNAL_BLOCK_BYTES + bytes;
    struct stat information = {0};
    struct journal_file made = {.number = number, .path = journal_file_path(directory, number)};
    made.descriptor = open(made.path, O_RDWR | O_CREAT | O_DSYNC | O_CLOEXEC, 0600);
    if (made.descriptor < 0) {
        const int reason = errno == EMFILE || errno == ENFILE ? ENOSPC : errno;
        enum storage_status failed =
            storage_fail_unfinished(error, reason, made.path, "opening a file of the journal");
        free(made.path);
        return failed;
    }
    uint8_t *memory = NULL;
    uint8_t *zeros = journal_file_make_blocks(ZEROS_BYTES, &memory);
    enum storage_status status = give_length(&made, all, &information, error);
    const size_t had = (size_t)information.st_size / JOURNAL_BLOCK_BYTES * JOURNAL_BLOCK_BYTES;
    if (status == STORAGE_OK && had == 0) {
        status = storage_write_at(made.descriptor, zeros, JOURNAL_BLOCK_BYTES, 0, made.path, error);
    }
    if (status == STORAGE_OK) {
        write_directly(made.descriptor, zeros);
        memset(zeros, 0, JOURNAL_BLOCK_BYTES);
        status = fill_up(&made, had == 0 ? JOURNAL_BLOCK_BYTES : had, all, zeros, error);
    }
    if (status == STORAGE_OK) {
        status = write_head(&made, bytes, salt, zeros, error);
    }
    if (status == STORAGE_OK) {
        status = sync_length(&made, error);
    }
    if (status == STORAGE_OK && had < all) {
        status = storage_sync_directory(directory, error);
    }
    free(memory);
    if (status != STORAGE_OK) {
        (void)unlink(made.path); /* the log needs its room on the disk */
        journal_file_close(&made);
        return status;
    }
    *file = made;
    return STORAGE_OK;
}

void journal_file_close(struct journal_file *file)
{
    if (file->path != NULL) {
        storage_close_file(file->descriptor);
        free(file->path);
    }
    *file = (struct journal_file){0};
}

/* ---- after a crash ---- */

static enum storage_status open_again(const char *path, int *descriptor, struct stat *information,
                                      struct storage_error *error)
{
    *descriptor = open(path, O_RDONLY | O_CLOEXEC);
    if (*descriptor < 0 && errno == ENOENT) {
        return storage_fail(error, STORAGE_CORRUPT,
                            "%s is missing, and may have held what was acknowledged. " STORAGE_DAMAGED_ADVICE,
                            path);
    }
    if (*descriptor < 0 || fstat(*descriptor, information) != 0) {
        return storage_fail_errno(error, path, "open a file of the journal");
    }
    return STORAGE_OK;
}

static bool is_head(const uint8_t *head, uint64_t salt)
{
    const uint64_t bytes = storage_get_u64(head + 8);
    return storage_get_u32(head) == HEAD_FORM && storage_get_u64(head + 16) == salt &&
           storage_get_u64(head + 24) == storage_hash_chain(0, head, HEAD_BYTES - 8) && bytes > 0 &&
           bytes <= ROOM_BYTES_MAX && bytes % JOURNAL_BLOCK_BYTES == 0;
}

enum storage_status journal_file_measure(const char *directory, uint32_t number, uint64_t salt, size_t *bytes,
                                         struct storage_error *error)
{
    char *path = journal_file_path(directory, number);
    struct stat information = {0};
    int descriptor = -1;
    uint8_t head[HEAD_BYTES] = {0};
    enum storage_status status = open_again(path, &descriptor, &information, error);
    if (status == STORAGE_OK && information.st_size >= JOURNAL_BLOCK_BYTES) {
        status = storage_read_at(descriptor, head, sizeof head, 0, path, error);
    }
    if (status == STORAGE_OK && !is_head(head, salt)) {
        status = storage_fail(error, STORAGE_CORRUPT,
                              "%s is not the journal that belongs to this log, or it is damaged, and it may "
                              "have held what was acknowledged. " STORAGE_DAMAGED_ADVICE,
                              path);
    }
    if (status == STORAGE_OK) {
        *bytes = (size_t)storage_get_u64(head + 8);
        const size_t all = JOURNAL_BLOCK_BYTES + *bytes;
        if ((size_t)information.st_size < all) {
            status = storage_fail(error, STORAGE_CORRUPT,
                                  "%s was cut short: it has %zu bytes of %zu, and may have held what was "
                                  "acknowledged. " STORAGE_DAMAGED_ADVICE,
                                  path, (size_t)information.st_size, all);
        }
    }
    storage_close_file(descriptor);
    free(path);
    return status;
}

enum storage_status journal_file_read(const char *directory, uint32_t number, uint8_t *records, size_t bytes,
                                      struct storage_error *error)
{
    char *path = journal_file_path(directory, number);
    struct stat information;
    int descriptor = -1;
    enum storage_status status = open_again(path, &descriptor, &information, error);
    if (status == STORAGE_OK) {
        status = storage_read_at(descriptor, records, bytes, JOURNAL_BLOCK_BYTES, path, error);
    }
    storage_close_file(descriptor);
    free(path);
    return status;
}
