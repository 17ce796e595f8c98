/* dispatch_write.h: how a request gets into the log: in a batch, through the leader, or as an upload. */
#ifndef DISPATCH_WRITE_H
#define DISPATCH_WRITE_H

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

/* The slot gets a copy of the request, if it has none. */
void dispatch_keep(struct slot *slot, const struct request *request);

/* For a write whose turn has come. */
enum begin_result dispatch_write(struct replica *replica, const struct request *request);
/* A plain client knows no other node: its command travels. */
enum begin_result dispatch_forward(struct replica *replica, const struct request *request, bool is_read);
/* The refusal is answered, or waits while it is not known yet which rules all members know. */
enum begin_result dispatch_refuse(struct replica *replica, const struct request *request,
                                  const char *refusal);

#endif
