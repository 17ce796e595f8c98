/* scratch_file.c: see scratch_file.h. */
#include "scratch_file.h"

#include "allocate.h"

#include <errno.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <unistd.h>

const char *scratch_file_directory(const struct move *move)
{
    const char *chosen = move_has(move, OPTION_SPOOL) ? move_option(move, OPTION_SPOOL) : getenv("TMPDIR");
    return chosen != NULL && chosen[0] != '\0' ? chosen : "/var/tmp";
}

static _Noreturn void fail(struct move *move)
{
    MOVE_FAIL(move, "cannot write to %s: %s. Choose another directory with --spool.",
              scratch_file_directory(move), strerror(errno));
}

int scratch_file_open(struct move *move)
{
    char *path = allocate_format("%s/kvcli-XXXXXX", scratch_file_directory(move));
    const int fd = mkstemp(path);
    if (fd < 0 || unlink(path) != 0) {
        fail(move);
    }
    free(path);
    return fd;
}

void scratch_file_append(struct move *move, int fd, struct argument bytes)
{
    for (size_t done = 0; done < bytes.size;) {
        const ssize_t written = write(fd, bytes.bytes + done, bytes.size - done);
        if (written <= 0) {
            fail(move);
        }
        done += (size_t)written;
    }
}

struct argument scratch_file_map(struct move *move, int fd)
{
    const off_t size = lseek(fd, 0, SEEK_END);
    const void *bytes = size == 0 ? "" : mmap(NULL, (size_t)size, PROT_READ, MAP_SHARED, fd, 0);
    if (bytes == MAP_FAILED) {
        MOVE_FAIL(move, "cannot map a file into memory: %s", strerror(errno));
    }
    close(fd);
    return (struct argument){bytes, (size_t)size};
}

void scratch_file_unmap(struct argument bytes)
{
    void *address;
    memcpy(&address, &bytes.bytes, sizeof address); /* without const */
    if (bytes.size > 0) {
        munmap(address, bytes.size);
    }
}
