/* sim_job_lists.h: the lists q... of SIM_OWN_DATABASE, for which applications and users wait. Their owners
 * check what they get. This model knows only the lengths, so that the table of waiters is complete.
 */
#ifndef SIM_JOB_LISTS_H
#define SIM_JOB_LISTS_H

#include "sim_waiters.h"

/* The owner sets the first one. */
struct sim_job_lists {
    struct sim_waiters *waiters;
    struct sim_job_list {
        char key[SIM_WAITER_KEY_BYTES];
        uint64_t length;
    } * all;
    size_t count, capacity;
};

void sim_job_lists_follow(struct sim_job_lists *lists, const struct sim_logged *logged);
void sim_job_lists_deinit(struct sim_job_lists *lists);

#endif
