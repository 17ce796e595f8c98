/* own_machine.c: see own_machine.h. */
#include "own_machine.h"

#include "data_directory.h"
#include "process_memory.h"

#include <stdio.h>
#include <string.h>
#include <sys/utsname.h>
#include <xxhash.h>

enum { ID_BYTES_MAX = 64 };

/* The id itself is not to leave the machine. 0: there is none. */
static uint64_t hash_id(const char *path, const char *host)
{
    char id[ID_BYTES_MAX];
    FILE *file = fopen(path, "re");

    if (file == NULL) {
        return 0;
    }
    const size_t size = fread(id, 1, sizeof id, file);

    (void)fclose(file);
    return size == 0 ? 0 : XXH64(id, size, XXH64(host, strlen(host), 0));
}

void own_machine_examine(struct machine_facts *facts, const char *directory)
{
    struct utsname names = {0};

    (void)uname(&names);
    facts->memory_bytes = process_memory_limit_bytes();
    facts->boot_hash = hash_id("/proc/sys/kernel/random/boot_id", "");
    facts->host_hash = hash_id("/etc/machine-id", names.nodename); /* cloned machines often share that id */
    (void)snprintf(facts->filesystem, sizeof facts->filesystem, "%s",
                   data_directory_name_filesystem(directory));
}

void own_machine_follow_settings(struct machine_facts *facts, const struct config *config,
                                 uint64_t clients_possible)
{
    bool has_sentinel = false, has_role = false;

    for (uint32_t i = 0; i < config->listeners_count; i++) {
        has_sentinel |= config->listeners[i].is_sentinel;
        has_role |= config->listeners[i].tells_role;
    }
    facts->lacks_role_port = has_sentinel && !has_role;
    facts->clear_ports = config_count_clear_ports(config);
    facts->clients_wanted = config->clients_max;
    facts->clients_possible = clients_possible;
    facts->election_timeout_ms = config->election_timeout_ms;
}
