/* process_usage.c: see process_usage.h. */
#include "process_usage.h"

#include <string.h>
#include <sys/resource.h>
#include <unistd.h>

static uint64_t microseconds(struct timeval time)
{
    return (uint64_t)time.tv_sec * 1000000 + (uint64_t)time.tv_usec;
}

void process_usage_fill(struct node_view_usage *usage)
{
    struct rusage process, children, thread;

    memset(usage, 0, sizeof *usage);
    usage->machine_memory_bytes = (uint64_t)sysconf(_SC_PHYS_PAGES) * (uint64_t)sysconf(_SC_PAGESIZE);
    if (getrusage(RUSAGE_SELF, &process) != 0 || getrusage(RUSAGE_CHILDREN, &children) != 0 ||
        getrusage(RUSAGE_THREAD, &thread) != 0) {
        return;
    }
    usage->memory_peak_bytes = (uint64_t)process.ru_maxrss * 1024;
    usage->system_us = microseconds(process.ru_stime);
    usage->user_us = microseconds(process.ru_utime);
    usage->children_system_us = microseconds(children.ru_stime);
    usage->children_user_us = microseconds(children.ru_utime);
    usage->loop_system_us = microseconds(thread.ru_stime);
    usage->loop_user_us = microseconds(thread.ru_utime);
}
