/* jumping_clock.c: for LD_PRELOAD. The wall clock is off by the seconds in the file $CLOCK_OFFSET, a 64-bit
 * integer. The file is mapped, so a jump takes effect at once, and reading the clock stays cheap. libfaketime
 * offers only one of the two. */
#include <dlfcn.h>
#include <fcntl.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <time.h>
#include <unistd.h>

static const volatile int64_t *offset_seconds;
static int (*read_clock)(clockid_t, struct timespec *);

__attribute__((constructor)) static void map_offset(void)
{
    const char *path = getenv("CLOCK_OFFSET");
    const int file = path == NULL ? -1 : open(path, O_RDONLY | O_CLOEXEC);
    offset_seconds = mmap(NULL, sizeof *offset_seconds, PROT_READ, MAP_SHARED, file, 0);
    if (offset_seconds == MAP_FAILED) {
        abort();
    }
    (void)close(file);
    *(void **)&read_clock = dlsym(RTLD_NEXT, "clock_gettime");
}

int clock_gettime(clockid_t clock_id, struct timespec *tp)
{
    if (read_clock == NULL) { /* jemalloc asks before constructors run */
        return (int)syscall(SYS_clock_gettime, clock_id, tp);
    }
    const int result = read_clock(clock_id, tp);
    if (result == 0 && (clock_id == CLOCK_REALTIME || clock_id == CLOCK_REALTIME_COARSE)) {
        tp->tv_sec += *offset_seconds;
    }
    return result;
}

int gettimeofday(struct timeval *tv, void *tz)
{
    (void)tz;
    struct timespec now = {0};
    const int result = clock_gettime(CLOCK_REALTIME, &now);
    TIMESPEC_TO_TIMEVAL(tv, &now);
    return result;
}

time_t time(time_t *timer)
{
    struct timespec now = {0};
    (void)clock_gettime(CLOCK_REALTIME, &now);
    if (timer != NULL) {
        *timer = now.tv_sec;
    }
    return now.tv_sec;
}
