/* uncommitted_file.c: see uncommitted_file.h. */
#include "uncommitted_file.h"

#include "allocate.h"
#include "storage_bytes.h"
#include "storage_error.h"
#include "storage_file.h"

#include <errno.h>
#include <fcntl.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

enum {
    FIRST_PAGES = 2,
    PIECE_BYTES = 64 * 1024,
    /* In such a page (LMDB 0.9): the size of the file's pages, and the number of the transaction that wrote
     * it. */
    PAGE_BYTES_OFFSET = 40,
    TRANSACTION_OFFSET = 144,
    PAGE_BYTES_MIN = 512,
    PAGE_BYTES_MAX = 32 * 1024, /* where the system's are larger */
};

/* As the file says, which may come from a system with other pages. */
static enum storage_status read_page_bytes(int file, const char *path, uint64_t size, uint64_t *page_bytes,
                                           struct storage_error *error)
{
    const uint64_t of_system = (uint64_t)sysconf(_SC_PAGESIZE);
    enum storage_status status = STORAGE_OK;
    uint8_t said[4] = {0};
    if (size >= PAGE_BYTES_OFFSET + sizeof said) {
        status = storage_read_at(file, said, sizeof said, PAGE_BYTES_OFFSET, path, error);
    }
    *page_bytes = storage_get_u32(said);
    if (*page_bytes < PAGE_BYTES_MIN || *page_bytes > PAGE_BYTES_MAX ||
        (*page_bytes & (*page_bytes - 1)) != 0) {
        *page_bytes = of_system < PAGE_BYTES_MAX ? of_system : PAGE_BYTES_MAX;
    }
    return status;
}

static enum storage_status has_only_zeros(int file, const char *path, uint64_t size, bool *only_zeros,
                                          struct storage_error *error)
{
    uint8_t *piece = allocate(PIECE_BYTES);
    enum storage_status status = STORAGE_OK;
    *only_zeros = true;
    for (uint64_t at = 0; at < size && *only_zeros && status == STORAGE_OK; at += PIECE_BYTES) {
        const size_t count = size - at < PIECE_BYTES ? (size_t)(size - at) : PIECE_BYTES;
        status = storage_read_at(file, piece, count, at, path, error);
        *only_zeros = status == STORAGE_OK && piece[0] == 0 && memcmp(piece, piece + 1, count - 1) == 0;
    }
    free(piece);
    return status;
}

/* For a file of two pages at most. If it was used and then cut to this size, a page has a number. */
static enum storage_status has_no_transaction(int file, const char *path, uint64_t size, uint64_t page_bytes,
                                              bool *has_none, struct storage_error *error)
{
    enum storage_status status = STORAGE_OK;
    *has_none = true;
    for (uint64_t i = 0; i < FIRST_PAGES && status == STORAGE_OK; i++) {
        const uint64_t at = i * page_bytes + TRANSACTION_OFFSET;
        uint8_t number[8] = {0};
        if (at + sizeof number <= size) {
            status = storage_read_at(file, number, sizeof number, at, path, error);
            *has_none = *has_none && storage_get_u64(number) == 0;
        }
    }
    return status;
}

enum storage_status uncommitted_file_reset(const char *path, struct storage_error *error)
{
    uint64_t page_bytes = 0;
    struct stat information;
    const int file = open(path, O_RDWR | O_CLOEXEC);
    if (file < 0) {
        return errno == ENOENT ? STORAGE_OK : storage_fail_errno(error, path, "open the file for writing");
    }
    enum storage_status status = STORAGE_OK;
    bool is_uncommitted = false;
    if (fstat(file, &information) != 0) {
        status = storage_fail_errno(error, path, "examine the file");
    } else {
        status = read_page_bytes(file, path, (uint64_t)information.st_size, &page_bytes, error);
    }
    const uint64_t size = status == STORAGE_OK ? (uint64_t)information.st_size : 0;
    if (status == STORAGE_OK && size <= FIRST_PAGES * page_bytes) {
        status = has_no_transaction(file, path, size, page_bytes, &is_uncommitted, error);
    } else if (status == STORAGE_OK) {
        status = has_only_zeros(file, path, size, &is_uncommitted, error);
    }
    if (status == STORAGE_OK && is_uncommitted && ftruncate(file, 0) != 0) {
        status = storage_fail_errno(error, path, "empty the file");
    }
    close(file);
    return status == STORAGE_UNREADABLE ? STORAGE_OK : status; /* whoever opens it reports that */
}
