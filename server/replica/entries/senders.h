/* senders.h: which commands of other nodes' clients this leader has taken. See senders.c. */
#ifndef SENDERS_H
#define SENDERS_H

#include "bus_message.h"
#include "peers.h"

#include <stdint.h>

struct replica;

struct sender {
    uint64_t process_id, term;
    uint64_t next; /* the number of the command that is taken next */
};

struct senders {
    struct sender list[PEERS_MAX];
};

/* NULL: there are too many processes. */
struct sender *senders_find(struct replica *replica, const struct bus_commands *commands);

#endif
