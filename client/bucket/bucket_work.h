/* bucket_work.h: what each step of an upload or download needs. Every thread has its own. */
#ifndef BUCKET_WORK_H
#define BUCKET_WORK_H

#include "deadline.h"
#include "progress.h"
#include "storage_error.h"

struct bucket_work {
    int cancel_fd; /* see deadline.h */
    struct progress progress;
    struct storage_error error; /* of the step that has failed */
};

#define BUCKET_FAIL(work, ...) storage_fail(&(work)->error, STORAGE_FAILED, __VA_ARGS__)

static inline enum storage_status bucket_work_go_on(struct bucket_work *work)
{
    const struct deadline at_once = deadline_in(0, work->cancel_fd);
    return deadline_wait(&at_once, -1, 0) == DEADLINE_CANCELLED ? BUCKET_FAIL(work, "interrupted")
                                                                : STORAGE_OK;
}

#endif
