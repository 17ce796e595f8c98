/* dispatch.h: what happens to a request. See dispatch.c. */
#ifndef DISPATCH_H
#define DISPATCH_H

#include "command_call.h"

#include <stdint.h>

struct replica;
struct replica_client;
struct slot;

enum begin_result {
    BEGUN,       /* answered or on its way */
    WAIT_ORDER,  /* something earlier must end first, or the client takes no replies */
    WAIT_ROOM,   /* so much is on its way that commands wait here, where they certainly have not happened */
    WAIT_LEADER, /* no leader is known, so it waits */
};

/* The command that begins now: its slot, and its arguments, name first. */
struct request {
    struct replica_client *client;
    uint64_t number;
    struct command_call call;
};

enum begin_result dispatch_begin(struct replica *replica, const struct request *request);
/* The slot gets a copy of the request, if it has none. */
void dispatch_keep(struct slot *slot, const struct request *request);

#endif
