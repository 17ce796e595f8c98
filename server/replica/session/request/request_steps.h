/* request_steps.h: the request that begins now, and the steps that all routes share. */
#ifndef REQUEST_STEPS_H
#define REQUEST_STEPS_H

#include "old_rights.h"
#include "pipeline_order.h"

struct request {
    struct replica_client *client;
    uint64_t number;
    struct slot *slot; /* valid until it is answered */
    struct command_call call;
};

/* The slot gets a copy of the request, if it has none. */
void request_keep(const struct request *request);
/* It goes on outside of its client's queue, in this state. */
void request_leave_queue(const struct request *request, enum slot_state state);
/* A follower may send it to the leader. Otherwise its client has to go there. */
bool request_may_be_forwarded(const struct request *request);
enum wait_reason request_redirect(struct replica *replica, const struct request *request);
enum wait_reason request_await_read_index(struct replica *replica, const struct request *request);

static inline bool request_may(const struct request *request, enum pipeline_step step)
{
    return pipeline_order_allows(request->client, request->number, step);
}

static inline enum wait_reason request_await_users(enum users_wait wait)
{
    return wait == USERS_WAIT_BRIEFLY ? WAIT_USERS_BRIEFLY : WAIT_USERS;
}

#endif
