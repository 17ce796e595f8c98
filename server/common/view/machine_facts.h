/* machine_facts.h: what a node tells of its machine, for fitness.h. */
#ifndef MACHINE_FACTS_H
#define MACHINE_FACTS_H

#include <stdint.h>

/* Each is a line "machine_NAME:" of RAFT STATUS. 0: not known, or no. */
#define MACHINE_NUMBERS(X)                                                                                   \
    X(sync_us)                                                                                               \
    X(round_trip_us) /* to the leader */                                                                     \
    X(memory_bytes)                                                                                          \
    X(clients_wanted)                                                                                        \
    X(clients_possible) /* by the limit of open files */                                                     \
    X(election_timeout_ms)                                                                                   \
    X(boot_hash)       /* containers share it with their host */                                             \
    X(host_hash)       /* for services, from which systemd hides the first one */                            \
    X(clear_ports)     /* that face the network without TLS */                                               \
    X(lacks_role_port) /* beside a Sentinel port */

enum { MACHINE_FILESYSTEM_BYTES_MAX = 16 };

struct machine_facts {
#define MACHINE_FIELD(name) uint64_t name;
    MACHINE_NUMBERS(MACHINE_FIELD)
#undef MACHINE_FIELD
    char filesystem[MACHINE_FILESYSTEM_BYTES_MAX];
};

#endif
