/* long_sync.c: for LD_PRELOAD. Each sync, and each write that is durable when it returns, takes $LONG_SYNC_US
 * microseconds longer. */
#include <fcntl.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

static void wait_for_disk(void)
{
    const char *text = getenv("LONG_SYNC_US");
    const long us = text == NULL ? 0 : strtol(text, NULL, 10);
    (void)prctl(PR_SET_TIMERSLACK, 1);
    (void)nanosleep(&(struct timespec){us / 1000000, us % 1000000 * 1000}, NULL);
}

int fsync(int fd)
{
    wait_for_disk();
    return (int)syscall(SYS_fsync, fd);
}

int fdatasync(int fildes)
{
    wait_for_disk();
    return (int)syscall(SYS_fdatasync, fildes);
}

ssize_t pwrite(int fd, const void *buf, size_t n, off_t offset)
{
    if ((fcntl(fd, F_GETFL) & O_DSYNC) != 0) {
        wait_for_disk();
    }
    return syscall(SYS_pwrite64, fd, buf, n, offset);
}
