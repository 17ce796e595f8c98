/* map_task.h: how work on the map pauses and stops.
 *
 * Whoever runs a command gives the map a *task* (map_pace.h). The map keeps one count of all work
 * (map_work_bytes()). A task can pause in two kinds of places:
 *
 * - Where the command holds borrowed bytes: in a lookup that misses a page (map_pages.h), and in a lookup or
 *   a report to map_pace() after PACE_TURN of work. The map must not change meanwhile, and no checkpoint may
 *   end.
 * - Where the command says that it holds nothing: in map_yield(), if the task's owner wants it.
 *
 * A task that has stopped stays so. Its lookups find nothing on the disk, it changes no collection, and its
 * owner throws the result away.
 */
#ifndef MAP_TASK_H
#define MAP_TASK_H

#include "pace.h"
#include "page_cache.h"

enum task_stop {
    TASK_GOES_ON,
    TASK_MISSED_PAGE, /* and cannot pause. It goes on for a while, to find what else is missing */
    TASK_TOO_LONG,    /* for one that is_quick */
    TASK_ABANDONED, /* nobody wants the result, or it has met damage. Without pauses, that is a missed page */
};

struct map_task {
    enum task_stop stop;
    bool has_met_damage; /* that is why it has stopped */
    bool is_final;       /* nobody can repeat it, or replace the map: damage breaks the map */
    bool is_quick;       /* it stops at a report after PACE_TURN of work, with or without pauses */
    bool blocks;         /* it waits for the disk in place, like work without a task: only damage stops it */
    /* Returns when the missing pages are read, or `stop` is set. NULL: the task cannot pause. */
    void (*pause)(struct map_task *task, bool holds_bytes);
    bool (*is_turn_over)(void *context); /* NULL: map_yield() never pauses */
    void *context;
    uint64_t pauses_count;
    uint64_t work_begin;   /* map_work_bytes() when the map got the task, or its last pause ended */
    uint64_t earlier_work; /* since the map got it, up to its last pause */

    struct page_list missing;   /* the owner takes them out */
    uint64_t bytes_max;         /* lookups add no more pages when `missing` has so many bytes */
    uint64_t misses_count;      /* of checks that have missed a page */
    uint32_t late_checks_count; /* since it stopped for a missed page */
    bool checks_all;            /* pages are checked also while data is not cold */
};

/* For work that can do without what it has found damaged. The map remembers the damage. True: the task had
 * stopped for damage, and goes on. NULL is allowed. */
static inline bool map_task_pass_damage(struct map_task *task)
{
    const bool has_met_damage = task != NULL && task->has_met_damage;

    if (has_met_damage) {
        task->stop = TASK_GOES_ON;
        task->has_met_damage = false;
    }
    return has_met_damage;
}

#endif
