/* bucket_work.h: what each step of an upload or download needs. Every thread has its own. */
#ifndef BUCKET_WORK_H
#define BUCKET_WORK_H

#include "deadline.h"
#include "progress.h"
#include "storage_error.h"

#include <sys/random.h>

enum { BUCKET_REMOVALS_MAX = 1000 }; /* in one call, because the store may refuse them all */

struct bucket_work {
    int cancel_fd; /* see deadline.h */
    struct progress progress;
    struct storage_error error; /* of the step that has failed */
};

#define BUCKET_FAIL(work, ...) storage_fail(&(work)->error, STORAGE_FAILED, __VA_ARGS__)

static inline enum storage_status bucket_work_pause(struct bucket_work *work, uint64_t ms)
{
    const struct deadline end = deadline_in(ms, work->cancel_fd);
    return deadline_wait(&end, -1, 0) == DEADLINE_CANCELLED ? BUCKET_FAIL(work, "interrupted") : STORAGE_OK;
}

static inline enum storage_status bucket_work_go_on(struct bucket_work *work)
{
    return bucket_work_pause(work, 0);
}

/* From the kernel each time, because clones of a running machine share the process' memory. */
static inline enum storage_status bucket_work_draw(struct bucket_work *work, uint64_t *number)
{
    return getrandom(number, sizeof *number, 0) == sizeof *number
               ? STORAGE_OK
               : storage_fail_errno(&work->error, "getrandom", "get a random number");
}

#endif
