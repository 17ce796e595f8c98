/* pause.h: CLIENT PAUSE: requests of clients wait for a while. See pause.c. */
#ifndef PAUSE_H
#define PAUSE_H

#include "command_call.h"

#include <stdbool.h>
#include <stdint.h>

struct replica;
struct replica_client;

struct pause_span {
    uint64_t until_ms; /* 0: there is none */
    bool is_for_all;   /* else for writes only */
};

struct pause {
    struct pause_span own;     /* of this node alone */
    struct pause_span cluster; /* of all nodes */
    bool is_settling;          /* writes from before this node's pause are still on their way */
    uint32_t clients_held;     /* whose next request waits for its end */
};

/* Of this node. One that is under way gets no shorter, and holds no less than before. */
void pause_begin(struct replica *replica, uint64_t ms, bool is_for_all);
void pause_end(struct replica *replica);
/* The cluster's pause has changed (shared_row.h). */
void pause_follow(struct replica *replica);
bool pause_is_for_cluster(const struct replica *replica);
/* The client's next request has to wait. Call it each time before that begins. */
bool pause_holds(struct replica *replica, struct replica_client *client, const struct command_call *call);

#endif
