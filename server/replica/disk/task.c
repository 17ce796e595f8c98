/* task.c: see task.h. */
#include "task.h"

#include "fiber.h"
#include "replica_state.h"

static void pause_fiber(struct map_task *of_map, bool holds_bytes)
{
    struct task *task = (struct task *)of_map;
    struct page_reads *reads = task->replica->page_reads;
    page_wait_begin(task->replica, &task->pages, &of_map->missing);
    task->locks_map = holds_bytes && !task->is_on_view;
    reads->locks_count += task->locks_map;
    reads->paused_count++;
    fiber_pause(task->fiber);
    reads->paused_count--;
    reads->locks_count -= task->locks_map;
    task->locks_map = false;
    page_wait_deinit(task->replica, &task->pages);
}

void task_init(struct task *task, struct replica *replica, void (*function)(void *context),
               bool (*is_turn_over)(void *context), void *context)
{
    *task = (struct task){
        .map = {.pause = pause_fiber,
                .is_turn_over = is_turn_over,
                .context = context,
                .bytes_max = PAGE_WAIT_BYTES},
        .replica = replica,
        .function = function,
    };
}

void task_deinit(struct task *task)
{
    assert(!task->is_paused);
    fiber_destroy(task->fiber);
    task->fiber = NULL;
}

bool task_run(struct task *task)
{
    if (task->is_paused) {
        task->is_paused = !fiber_go_on(task->fiber);
    } else {
        task->fiber = task->fiber != NULL ? task->fiber : fiber_create();
        task->map.stop = TASK_GOES_ON;
        task->map.has_met_damage = false;
        task->is_paused = !fiber_begin(task->fiber, task->function, task->map.context);
    }
    if (!task->is_paused) {
        page_list_deinit(&task->map.missing); /* it has asked for more than it needed */
    }
    return !task->is_paused;
}

bool task_can_go_on(const struct task *task)
{
    return !task->is_paused || page_wait_is_over(task->replica, &task->pages);
}
