/* test_storage_map_pace.c: when a task pauses, and when it stops. */
#include "map_pace.h"
#include "storage_testing.h"
#include "unit_test.h"

static void go_on_at_once(struct map_task *task, bool holds_bytes)
{
    (void)task, (void)holds_bytes;
}

static bool always(void *context)
{
    (void)context;
    return true;
}

/* Returns the slices that were done. */
static int work(struct map *map, struct map_task *task, int slices)
{
    int done = 0;
    (void)map_set_task(map, task);
    while (done < slices && pace_note(map_pace(map), PACE_SLICE) && map_yield(map)) {
        done++;
    }
    (void)map_set_task(map, NULL);
    return done;
}

TEST_IN_DIRECTORY(a_task_pauses_once_in_each_turn)
{
    struct map *map = testing_open_map(*state, TESTING_MAP_BYTES);
    struct map_task task = {.pause = go_on_at_once};
    assert_int_equal(work(map, &task, 3 * PACE_TURN / PACE_SLICE), 3 * PACE_TURN / PACE_SLICE);
    assert_int_equal(task.pauses_count, 3);
    map_close(map);
}

TEST_IN_DIRECTORY(a_quick_task_stops_after_one_turn_of_work_however_often_it_has_paused)
{
    enum { SLICES = PACE_TURN / PACE_SLICE - 1 };
    struct map *map = testing_open_map(*state, TESTING_MAP_BYTES);
    struct map_task task = {.is_quick = true, .pause = go_on_at_once, .is_turn_over = always};
    assert_int_equal(work(map, &task, SLICES), SLICES);
    assert_int_equal(task.stop, TASK_GOES_ON);
    assert_int_equal(work(map, &task, 10 * SLICES), SLICES); /* its next command begins anew */
    assert_int_equal(task.stop, TASK_TOO_LONG);
    map_close(map);
}
