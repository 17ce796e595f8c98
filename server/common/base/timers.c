/* timers.c: see timers.h. */
#include "timers.h"

#include "allocate.h"

#include <stdlib.h>

static void put(struct timers *timers, uint32_t place, struct timer *timer)
{
    timers->heap[place] = timer;
    timer->place = place;
}

/* Moves it from this free place to where it belongs. */
static void sift(struct timers *timers, uint32_t place, struct timer *timer)
{
    struct timer **heap = timers->heap;
    for (; place > 1 && heap[place / 2]->due_ms > timer->due_ms; place /= 2) {
        put(timers, place, heap[place / 2]);
    }
    for (uint32_t child = 2 * place; child <= timers->count; child = 2 * place) {
        child += child < timers->count && heap[child + 1]->due_ms < heap[child]->due_ms;
        if (heap[child]->due_ms >= timer->due_ms) {
            break;
        }
        put(timers, place, heap[child]);
        place = child;
    }
    put(timers, place, timer);
}

static void take_out(struct timers *timers, struct timer *timer)
{
    struct timer *last = timers->heap[timers->count--];
    if (last != timer) {
        sift(timers, timer->place, last);
    }
    timer->place = 0;
    if (timers->count == 0) {
        free(timers->heap);
        *timers = (struct timers){0};
    }
}

void timers_set(struct timers *timers, struct timer *timer, uint64_t due_ms)
{
    timer->due_ms = due_ms;
    if (due_ms == UINT64_MAX) {
        if (timer->place != 0) {
            take_out(timers, timer);
        }
        return;
    }
    if (timer->place == 0) {
        timers->heap =
            allocate_reserve(timers->heap, &timers->capacity, timers->count + 2, sizeof(struct timer *));
        timer->place = ++timers->count;
    }
    sift(timers, timer->place, timer);
}

struct timer *timers_take_due(struct timers *timers, uint64_t now_ms)
{
    if (timers->count == 0 || timers_next_ms(timers) > now_ms) {
        return NULL;
    }
    struct timer *first = timers->heap[1];
    take_out(timers, first);
    return first;
}
