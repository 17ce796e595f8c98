/* count_batches.c: for LD_PRELOAD. Counts how often kvd waits for a list of pages, in the first 8 bytes of
 * the file $COUNT_BATCHES. page_list_read() announces all pages of a list, and then reads them. */
#include <errno.h>
#include <fcntl.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <unistd.h>

static _Atomic uint64_t *batches;
static _Thread_local bool has_announced;

__attribute__((constructor)) static void map_counter(void)
{
    const char *path = getenv("COUNT_BATCHES");
    const int file = path == NULL ? -1 : open(path, O_RDWR);
    batches = mmap(NULL, sizeof *batches, PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
    if (batches == MAP_FAILED) {
        abort();
    }
    close(file);
}

int posix_fadvise(int fd, off_t offset, off_t len, int advise)
{
    has_announced = has_announced || advise == POSIX_FADV_WILLNEED;
    return syscall(SYS_fadvise64, fd, offset, len, advise) == 0 ? 0 : errno;
}

ssize_t pread(int fd, void *buf, size_t nbytes, off_t offset)
{
    if (has_announced) {
        has_announced = false;
        atomic_fetch_add(batches, 1);
    }
    return syscall(SYS_pread64, fd, buf, nbytes, offset);
}
