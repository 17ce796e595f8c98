/* senders.h: which commands of other nodes' clients this leader has taken. See senders.c. */
#ifndef SENDERS_H
#define SENDERS_H

#include "bus_message.h"

#include <stdint.h>

struct replica;

struct sender {
    uint64_t process_id;
    uint64_t next; /* the number of the command that is taken next */
};

/* Each start of a node adds one. None leaves within a term, or late copies of commands would run again. */
struct senders {
    uint64_t term;
    struct sender *list;
    uint32_t count, capacity;
};

/* Adds it if it is new. The result is valid until the next call. */
struct sender *senders_find(struct replica *replica, const struct bus_commands *commands);
void senders_destroy(struct replica *replica);

#endif
