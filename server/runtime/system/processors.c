/* processors.c: see processors.h. */
#include "processors.h"

#include "control_group.h"

#include <inttypes.h>
#include <sched.h>
#include <stdio.h>
#include <unistd.h>

uint64_t processors_of_quota(const char *text)
{
    uint64_t quota_us = 0, period_us = 0;
    if (sscanf(text, "%" SCNu64 " %" SCNu64, &quota_us, &period_us) != 2 || quota_us == 0 || period_us == 0) {
        return UINT64_MAX;
    }
    return quota_us < period_us ? 1 : quota_us / period_us;
}

uint64_t processors_usable(void)
{
    static const struct control_group_number quota = {.file = "cpu.max", .parse = processors_of_quota};
    cpu_set_t allowed;
    /* More processors than the set has room for: then all that there are. */
    const long count = sched_getaffinity(0, sizeof allowed, &allowed) == 0 ? CPU_COUNT(&allowed)
                                                                           : sysconf(_SC_NPROCESSORS_ONLN);
    const uint64_t possible = count < 1 ? 1 : (uint64_t)count;
    const uint64_t granted = control_group_find_limit(&quota);
    return granted < possible ? granted : possible;
}
