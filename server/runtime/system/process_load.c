/* process_load.c: see process_load.h. */
#include "process_load.h"

#include "clock.h"
#include "control_group.h"
#include "kernel_file.h"
#include "minimum.h"
#include "process_memory.h"

#include <stdlib.h>
#include <string.h>

uint64_t process_load_parse_throttled_ns(const char *text)
{
    static const char OF_VERSION_2[] = "\nthrottled_usec ", OF_VERSION_1[] = "\nthrottled_time ";
    const char *us = strstr(text, OF_VERSION_2), *ns = strstr(text, OF_VERSION_1);

    return us != NULL   ? strtoull(us + strlen(OF_VERSION_2), NULL, 10) * 1000
           : ns != NULL ? strtoull(ns + strlen(OF_VERSION_1), NULL, 10)
                        : UINT64_MAX;
}

/* The file has: nanoseconds on a processor, nanoseconds in wait for one, and how often it got one.
 * A throttled thread waits too. Zeros: the kernel does not say. */
static struct load_time read_waits(void)
{
    struct load_time waits = {0};
    char text[96];
    char *rest =
        kernel_file_read("/proc/thread-self/schedstat", text, sizeof text) ? strchr(text, ' ') : NULL;

    if (rest != NULL) {
        waits.ns = strtoull(rest, &rest, 10);
        waits.count = strtoull(rest, NULL, 10);
    }
    return waits;
}

static uint64_t growth(uint64_t before, uint64_t now)
{
    return now - min_u64(before, now);
}

struct load_process process_load_look(struct process_load *load, uint64_t connections_total)
{
    static const struct control_group_number THROTTLED = {"cpu.stat", "cpu", "cpu.stat",
                                                          process_load_parse_throttled_ns};
    const struct process_load before = *load;

    *load = (struct process_load){clock_read_ms(CLOCK_BOOTTIME),
                                  {.used_ns = clock_read_ns(CLOCK_PROCESS_CPUTIME_ID),
                                   .waits = read_waits(),
                                   .throttled_ns = control_group_add_up(&THROTTLED),
                                   .connections = connections_total}};
    if (before.looked_ms == 0) {
        return (struct load_process){0};
    }
    struct load_process since = {.span_ms = load->looked_ms - before.looked_ms,
                                 .used_ns = growth(before.totals.used_ns, load->totals.used_ns),
                                 .connections = growth(before.totals.connections, connections_total),
                                 .memory_bytes = process_memory_resident_bytes()};
    /* Groups count for each processor, and the process may have been moved into an old group. */
    since.throttled_ns =
        min_u64(growth(before.totals.throttled_ns, load->totals.throttled_ns), since.span_ms * 1000000);
    if (before.totals.waits.count > 0 && load->totals.waits.count > 0) {
        since.waits = (struct load_time){growth(before.totals.waits.count, load->totals.waits.count),
                                         growth(before.totals.waits.ns, load->totals.waits.ns)};
    } else if (before.totals.waits.count == load->totals.waits.count) { /* the kernel has no schedstat */
        since.waits.ns = since.throttled_ns;
    }
    return since;
}
