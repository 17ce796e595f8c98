/* map_pace.c: see map_pace.h. */
#include "map_pace.h"

#include "map_internal.h"

struct map_task *map_set_task(struct map *map, struct map_task *task)
{
    struct page_checks *checks = &map->store->checks;
    struct map_task *before = checks->task;
    checks->task = task;
    if (before == NULL && task != NULL) {
        task->work_begin = checks->work;
        task->earlier_work = 0;
    }
    return before;
}

void map_make_task_quick(struct map *map)
{
    if (map->store->checks.task != NULL) {
        map->store->checks.task->is_quick = true;
    }
}

bool map_task_is_stopped(const struct map *map)
{
    return page_checks_are_stopped(&map->store->checks);
}

void map_abandon_task(struct map *map)
{
    map->store->checks.task->stop = TASK_ABANDONED;
}

const struct pace *map_pace(const struct map *map)
{
    return &map->store->checks.pace;
}

void map_pause(struct map *map)
{
    if (!map_task_is_stopped(map)) {
        page_checks_pause(&map->store->checks, false);
    }
}

bool map_yield(struct map *map)
{
    enum { KEPT_BYTES_MAX = 256 * 1024 }; /* the next step often needs the same leaves */
    const struct map_task *task = map->store->checks.task;
    if (map_copies_bytes(map) > KEPT_BYTES_MAX || map->store->compression.takes_all) {
        map_release(map, 0);
    }
    if (task != NULL && task->is_turn_over != NULL && task->is_turn_over(task->context)) {
        map_pause(map);
    }
    return task == NULL || task->stop <= TASK_MISSED_PAGE;
}
