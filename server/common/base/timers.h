/* timers.h: a heap of things that carry their own timer. {0} is an empty one, which holds no memory. */
#ifndef TIMERS_H
#define TIMERS_H

#include <stddef.h>
#include <stdint.h>

/* {0} is not set. */
struct timer {
    uint64_t due_ms;
    uint32_t place; /* in the heap, from 1 */
};

struct timers {
    struct timer **heap;
    uint32_t count, capacity;
};

/* The thing of this type whose field is the timer. */
#define TIMERS_ITEM(timer, type, field) ((type *)(void *)((char *)(timer)-offsetof(type, field)))

/* UINT64_MAX takes it out. */
void timers_set(struct timers *timers, struct timer *timer, uint64_t due_ms);
/* Takes out the earliest one if it is due. NULL: none is. */
struct timer *timers_take_due(struct timers *timers, uint64_t now_ms);

static inline uint64_t timers_next_ms(const struct timers *timers)
{
    return timers->count == 0 ? UINT64_MAX : timers->heap[1]->due_ms;
}

#endif
