/* runtime_memory.c: when a node gives memory back to the system.
 *
 * Under load, memory that was freed is needed again soon, and taking it from the system anew is slow. So it
 * is given back when the process has had little to do for a second: no matter what it was busy with before,
 * and also if a few clients go on.
 */
#include "runtime_internal.h"

#include "process_memory.h"
#include "replica_memory.h"

#include <malloc.h>
#include <time.h>

enum {
    LOOK_INTERVAL_MS = 1000,
    GIVE_INTERVAL_MS = 3000,
    QUIET_PARTS = 20,                  /* it has used less than one of so many parts of a processor */
    WORK_US_MIN = 2000,                /* with less since the last time, there is nothing new to give */
    GROWN_BYTES_MIN = 4 * 1024 * 1024, /* since the start */
    HEAP_END_BYTES_MAX = 4 * 1024 * 1024,
    HEAP_BLOCK_BYTES_MAX = 32 * 1024 * 1024,
    HEAP_BLOCK_PARTS = 256, /* of the memory */
};

/* Each thread has a heap, and malloc_trim() leaves what is free at the end of it. By itself the C library
 * lets that grow to 64 MiB for each. Who sets the first limit must set the second, to where it would grow.
 * A node with little memory takes large blocks from the system and gives them back at once: in a heap they
 * would leave holes that it cannot afford. */
void runtime_set_heaps(void)
{
    const uint64_t part = process_memory_limit_bytes() / HEAP_BLOCK_PARTS;

    (void)mallopt(M_TRIM_THRESHOLD, HEAP_END_BYTES_MAX);
    (void)mallopt(M_MMAP_THRESHOLD, part < HEAP_BLOCK_BYTES_MAX ? (int)part : HEAP_BLOCK_BYTES_MAX);
}

static uint64_t processor_us(void)
{
    struct timespec used = {0};

    (void)clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &used);
    return (uint64_t)used.tv_sec * 1000000 + (uint64_t)used.tv_nsec / 1000;
}

void runtime_watch_memory(struct runtime *runtime)
{
    struct runtime_memory *memory = &runtime->memory;
    const uint64_t now_ms = runtime->loop.now_ms;

    if (memory->looked_ms != 0 && now_ms - memory->looked_ms < LOOK_INTERVAL_MS) {
        return;
    }
    const uint64_t used_us = processor_us();
    const bool is_quiet = (used_us - memory->looked_us) * QUIET_PARTS < (now_ms - memory->looked_ms) * 1000;

    if (memory->looked_ms == 0) {
        memory->start_bytes = process_memory_own_bytes();
    } else if (is_quiet && now_ms - memory->given_ms >= GIVE_INTERVAL_MS &&
               used_us - memory->given_us >= WORK_US_MIN &&
               process_memory_own_bytes() >= memory->start_bytes + GROWN_BYTES_MIN &&
               replica_give_back_memory(runtime->loop.replica)) {
        memory->given_ms = now_ms;
        memory->given_us = used_us;
    }
    memory->looked_ms = now_ms;
    memory->looked_us = used_us;
}
