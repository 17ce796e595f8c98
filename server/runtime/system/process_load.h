/* process_load.h: what this process gets of the machine, as the kernel counts it. */
#ifndef PROCESS_LOAD_H
#define PROCESS_LOAD_H

#include "load_process.h"

/* The kernel's totals at the last look. {0}: there was none. */
struct process_load {
    uint64_t looked_ms;
    struct load_process totals;
};

/* What has come since the last look; nothing at the first one. Only the loop's thread may call it: the waits
 * are its own. Reads files of /proc and /sys. */
struct load_process process_load_look(struct process_load *load, uint64_t connections_total);

/* For how long a control group was throttled, by the text of its cpu.stat. UINT64_MAX: it does not say. */
uint64_t process_load_parse_throttled_ns(const char *text);

#endif
