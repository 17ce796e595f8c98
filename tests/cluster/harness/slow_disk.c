/* slow_disk.c: for LD_PRELOAD. A write that is durable when it returns takes as many milliseconds longer as
 * the file $SLOW_DISK says. Without that file the disk is as it is. */
#include <dlfcn.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>
#include <unistd.h>

static void wait_for_disk(int file)
{
    const char *path = getenv("SLOW_DISK");
    FILE *setting = (fcntl(file, F_GETFL) & O_DSYNC) != 0 && path != NULL ? fopen(path, "re") : NULL;
    long ms = 0;
    if (setting == NULL) {
        return;
    }
    if (fscanf(setting, "%ld", &ms) == 1) {
        const struct timespec duration = {ms / 1000, ms % 1000 * 1000000};
        (void)nanosleep(&duration, NULL);
    }
    (void)fclose(setting);
}

ssize_t pwrite(int file, const void *bytes, size_t size, off_t offset)
{
    ssize_t (*real)(int, const void *, size_t, off_t) = NULL;
    *(void **)&real = dlsym(RTLD_NEXT, "pwrite");
    wait_for_disk(file);
    return real(file, bytes, size, offset);
}
