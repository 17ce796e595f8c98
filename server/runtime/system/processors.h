/* processors.h: how many processors this process has. */
#ifndef PROCESSORS_H
#define PROCESSORS_H

#include <stdint.h>

/* Those that it may run on (taskset, a container's cpuset), or as many as its control groups give it the time
 * of (docker --cpus), whichever is less. At least 1. Reads files of /proc and /sys. */
uint64_t processors_usable(void);

/* Whole processors in the text of a control group's cpu.max, "QUOTA PERIOD" in microseconds; at least 1.
 * UINT64_MAX: there is no limit ("max PERIOD"), or it cannot be understood. */
uint64_t processors_of_quota(const char *text);

#endif
