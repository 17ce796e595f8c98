/* pipeline_order.h: whether a request may begin before the earlier ones of its connection are answered. See
 * pipeline_order.c. */
#ifndef PIPELINE_ORDER_H
#define PIPELINE_ORDER_H

#include "client.h"

/* What a request is about to do. */
enum pipeline_step {
    STEP_ANY,         /* anything at all; it is asked before each of the others */
    STEP_ALONE,       /* it depends on all earlier requests, as most local commands do */
    STEP_ECHO,        /* PING or ECHO is answered at once */
    STEP_SELECT,      /* the same for SELECT */
    STEP_CACHING,     /* ... and for CLIENT CACHING */
    STEP_SHOW,        /* it is judged on arrival, and monitors are told of it at once */
    STEP_PLACE,       /* TIME or PUBLISH takes a place in the log, behind a write */
    STEP_LOG,         /* it goes into the log */
    STEP_READ,        /* it waits for a read index */
    STEP_SCRIPT,      /* it goes to the leader's scripts */
    STEP_JOIN,        /* the same for a command that is no script */
    STEP_MEASURE,     /* its memory is estimated from the data */
    STEP_LOG_MESSAGE, /* it may publish through the log */
    STEP_READ_IN_LOG, /* a read has met an expired key, and goes into the log after all */
};

bool pipeline_order_allows(const struct replica_client *client, uint64_t number, enum pipeline_step step);
/* May the next request be read? */
bool pipeline_order_allows_input(const struct replica_client *client);
/* A known command is about to get its slot, or to be queued for EXEC. */
void pipeline_order_note_arrival(struct replica_client *client, const struct command_call *call);
/* This request is the next to begin. Notes what its plan means for later ones. */
void pipeline_order_note_plan(struct replica_client *client, uint64_t number, struct request_plan plan);
/* The same for what turns out later. */
void pipeline_order_note(struct replica_client *client, uint64_t number, enum pipeline_mark mark);
/* This read has lost its place in the log. True: no later write can have run, so it may begin again. */
bool pipeline_order_allows_retry(const struct replica_client *client, uint64_t number);

#endif
