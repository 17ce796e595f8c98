/* process_facts.c: see process_facts.h. */
#include "process_facts.h"

#include "process_memory.h"
#include "startup.h"

#include <stdio.h>
#include <stdlib.h>
#include <sys/utsname.h>
#include <unistd.h>

void process_facts_fill(struct node_view_process *facts)
{
    uint8_t id[(sizeof facts->run_id - 1) / 2];
    struct utsname names;

    startup_random(id, sizeof id);
    for (size_t i = 0; i < sizeof id; i++) {
        (void)snprintf(facts->run_id + 2 * i, 3, "%02x", id[i]);
    }
    if (uname(&names) == 0) {
        (void)snprintf(facts->system, sizeof facts->system, "%s %s %s", names.sysname, names.release,
                       names.machine);
    }
    const ssize_t size = readlink("/proc/self/exe", facts->program, sizeof facts->program - 1);
    facts->program[size < 0 ? 0 : size] = '\0';
    facts->is_supervised = getenv("NOTIFY_SOCKET") != NULL;
    facts->memory_bytes = process_memory_resident_bytes();
}
