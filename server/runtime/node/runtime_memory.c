/* runtime_memory.c: when a node gives memory back to the system.
 *
 * Under load, memory that was freed is needed again soon, and taking it from the system anew is slow. So it
 * is given back when the process has had little to do for a second: no matter what it was busy with before,
 * and also if a few clients go on.
 */
#include "runtime_internal.h"

#include "clock.h"
#include "process_memory.h"
#include "replica_memory.h"

#include <time.h>

enum {
    LOOK_INTERVAL_MS = 1000,
    GIVE_INTERVAL_MS = 3000,
    QUIET_PARTS = 20,                  /* it has used less than one of so many parts of a processor */
    WORK_US_MIN = 2000,                /* with less since the last time, there is nothing new to give */
    GROWN_BYTES_MIN = 4 * 1024 * 1024, /* since the start */
};

void runtime_watch_memory(struct runtime *runtime)
{
    struct runtime_memory *memory = &runtime->memory;
    const uint64_t now_ms = runtime->loop.now_ms;

    if (memory->looked_ms != 0 && now_ms - memory->looked_ms < LOOK_INTERVAL_MS) {
        return;
    }
    const uint64_t used_us = clock_read_us(CLOCK_PROCESS_CPUTIME_ID);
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
