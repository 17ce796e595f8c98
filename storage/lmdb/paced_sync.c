/* paced_sync.c: see paced_sync.h.
 *
 * The file is written out slice by slice. A slice that takes no time had nothing to write. After any other
 * slice comes a pause, several times as long as the slice took.
 *
 * The kernel reports a write error once. If sync_file_range() gets it, the fdatasync() that follows succeeds.
 * So any error of a slice is the failure of the whole sync. */
#include "paced_sync.h"

#include "clock.h"

#include <fcntl.h>
#include <stdbool.h>
#include <stddef.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

enum {
    SLICE_BYTES = 1024 * 1024,
    NOTHING_US_MAX = 30, /* a slice that takes no longer had nothing to write */
    PAUSE_FACTOR = 8,
    PAUSE_US_MAX = 100 * 1000,
    NAP_US_MAX = 1000, /* how long a pause may go on after the sync has become urgent */
};

struct progress { /* in slices */
    uint64_t slices, passed, written;
    uint32_t part_before; /* part_due when the sync began */
};

static _Thread_local struct paced_sync *current;

void paced_sync_begin(struct paced_sync *sync)
{
    sync->slices_written = 0;
    current = sync;
}

void paced_sync_end(void)
{
    if (current != NULL) {
        current->slices_before = current->slices_written;
    }
    current = NULL;
}

static uint32_t part_due(const struct paced_sync *sync)
{
    return atomic_load_explicit(&sync->part_due, memory_order_relaxed);
}

/* A part may be due already when the sync begins. It is spread over the rest: otherwise it would be written
 * without a pause. How many slices have anything to write is not known. The number of the last sync is the
 * estimate; beyond it, the size of the file. */
static bool is_urgent(const struct paced_sync *sync, const struct progress *progress)
{
    const uint32_t part = part_due(sync), before = progress->part_before;
    if (part >= PACED_SYNC_WHOLE || part <= before) {
        return part >= PACED_SYNC_WHOLE;
    }
    const uint64_t due = part - before, whole = PACED_SYNC_WHOLE - before;
    return progress->written < sync->slices_before ? progress->written * whole < sync->slices_before * due
                                                   : progress->passed * whole < progress->slices * due;
}

static void pause_until(struct paced_sync *sync, uint64_t end_us, const struct progress *progress)
{
    uint64_t begin_us = clock_read_us(CLOCK_MONOTONIC), now = begin_us;
    while (now < end_us && !is_urgent(sync, progress)) {
        uint64_t nap_us = end_us - now < NAP_US_MAX ? end_us - now : NAP_US_MAX;
        const struct timespec nap = {.tv_nsec = (long)nap_us * 1000};
        (void)nanosleep(&nap, NULL);
        now = clock_read_us(CLOCK_MONOTONIC);
    }
    atomic_fetch_add_explicit(&sync->paused_us, now - begin_us, memory_order_relaxed);
}

/* Without flags, sync_file_range() only says whether this system supports it. */
static bool has_slices(int file)
{
    return sync_file_range(file, 0, 0, 0) == 0;
}

/* False: the file could not be written. */
static bool write_out(struct paced_sync *sync, int file)
{
    struct stat status;
    if (fstat(file, &status) != 0) {
        return true; /* fdatasync() writes it all at once */
    }
    struct progress progress = {.slices = (uint64_t)status.st_size / SLICE_BYTES + 1,
                                .part_before = part_due(sync)};
    for (off_t at = 0; at < status.st_size; at += SLICE_BYTES) {
        uint64_t begin_us = clock_read_us(CLOCK_MONOTONIC);
        if (sync_file_range(file, at, SLICE_BYTES,
                            SYNC_FILE_RANGE_WAIT_BEFORE | SYNC_FILE_RANGE_WRITE |
                                SYNC_FILE_RANGE_WAIT_AFTER) != 0) {
            return false;
        }
        uint64_t end_us = clock_read_us(CLOCK_MONOTONIC), taken_us = end_us - begin_us;
        progress.passed++;
        if (taken_us > NOTHING_US_MAX) {
            progress.written++;
            uint64_t pause_us = taken_us * PAUSE_FACTOR;
            pause_until(sync, end_us + (pause_us < PAUSE_US_MAX ? pause_us : PAUSE_US_MAX), &progress);
        }
    }
    sync->slices_written += progress.written;
    return true;
}

/* Weak: tests have their own. */
__attribute__((weak)) int fdatasync(int file)
{
    if (current != NULL && has_slices(file) && !write_out(current, file)) {
        return -1;
    }
    return (int)syscall(SYS_fdatasync, file);
}
