/* loop.c: clocks and turns. */
#include "loop.h"

#include "clock.h"

#include <assert.h>
#include <malloc.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

enum { SHARE_MS = 10 };

static void free_wiped(void *bytes)
{
    if (bytes != NULL) {
        explicit_bzero(bytes, malloc_usable_size(bytes));
    }
    free(bytes);
}

static void *realloc_wiped(void *bytes, size_t size)
{
    const size_t before = bytes == NULL ? 0 : malloc_usable_size(bytes);
    void *moved = size == 0 ? NULL : malloc(size);

    if (moved == NULL && size > 0) {
        return NULL;
    }
    if (moved != NULL && before > 0) {
        memcpy(moved, bytes, before < size ? before : size);
    }
    free_wiped(bytes);
    return moved;
}

void loop_set_memory(void)
{
    event_set_mem_functions(malloc, realloc_wiped, free_wiped);
}

struct event_base *loop_make_base(void)
{
    struct event_config *config = event_config_new();
    struct event_base *base = NULL;

    if (config != NULL) {
        (void)event_config_set_flag(config, EVENT_BASE_FLAG_NOLOCK); /* one thread */
        base = event_base_new_with_config(config);
        event_config_free(config);
    }
    return base;
}

/* CLOCK_BOOTTIME: durations go on while the machine is suspended. */
void loop_read_clocks(struct loop *loop)
{
    loop->now_ms = clock_read_ms(CLOCK_BOOTTIME);
    loop->wall_clock_ms = clock_read_ms(CLOCK_REALTIME);
}

void loop_begin_share(struct loop *loop)
{
    loop->share_ends_ms = clock_read_ms(CLOCK_BOOTTIME) + SHARE_MS;
}

bool loop_share_is_over(const struct loop *loop)
{
    return clock_read_ms(CLOCK_BOOTTIME) >= loop->share_ends_ms;
}

void loop_begin_turn(struct loop *loop)
{
    if (loop->in_turn) {
        return;
    }
    loop->in_turn = true;
    loop_read_clocks(loop);
    loop->share_ends_ms = loop->now_ms + SHARE_MS;
    if (loop->replica != NULL) {
        replica_set_time(loop->replica, loop->now_ms, loop->wall_clock_ms);
    }
}

/* splitmix64 */
uint32_t loop_random(struct loop *loop, uint32_t bound)
{
    uint64_t z = (loop->random_state += UINT64_C(0x9e3779b97f4a7c15));

    assert(bound > 0);
    z = (z ^ (z >> 30)) * UINT64_C(0xbf58476d1ce4e5b9);
    z = (z ^ (z >> 27)) * UINT64_C(0x94d049bb133111eb);
    return (uint32_t)((z ^ (z >> 31)) >> 32) % bound;
}
