/* task.h: work that may take many turns: applying entries, a script, a long read.
 *
 * A task runs on a fiber, and pauses and stops as map_task.h says. While it is paused with borrowed bytes,
 * the map is *locked*: nobody else applies entries, no checkpoint ends, and no snapshot replaces the map.
 * Reads go on, unless the task is a write. A task on a view never locks the map.
 */
#ifndef TASK_H
#define TASK_H

#include "page_reads.h"

struct fiber;

/* It must not move. */
struct task {
    struct map_task map; /* first: see pause_fiber(). `function` passes it to map_set_task() */
    struct page_wait pages;
    struct replica *replica;
    void (*function)(void *context);
    struct fiber *fiber; /* NULL: it has never run */
    bool is_on_view;
    bool is_paused; /* also while a later part runs */
    bool locks_map;
};

/* Both functions get the context. `is_turn_over` is that of struct map_task. */
void task_init(struct task *task, struct replica *replica, void (*function)(void *context),
               bool (*is_turn_over)(void *context), void *context);
/* It must not be paused. Abandon it, and let it run to its end. */
void task_deinit(struct task *task);

/* Runs the function, or its next part. True: it has returned, and `map.stop` says how. */
bool task_run(struct task *task);
/* The disk has read the pages that the task has missed. */
bool task_can_go_on(const struct task *task);

/* For one that is paused: its next part is its last. */
static inline void task_abandon(struct task *task)
{
    task->map.stop = TASK_ABANDONED;
}

static inline bool task_is_stopped(const struct task *task)
{
    return task->map.stop != TASK_GOES_ON;
}

#endif
