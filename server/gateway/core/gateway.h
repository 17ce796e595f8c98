/* gateway.h: the core of `kvd gateway`. It has no socket, thread or clock.
 *
 * A turn is: gateway_set_time(), any inputs, gateway_end_turn(). The functions of struct gateway_io must
 * not call the core.
 */
#ifndef GATEWAY_H
#define GATEWAY_H

#include "gateway_facts.h"
#include "gateway_frames.h"
#include "gateway_peer.h"
#include "load_process.h"
#include "replaced_clusters.h"
#include "stored_members.h"

enum { GATEWAY_NODES_MAX = 32, GATEWAY_HOST_BYTES_MAX = 256 };

#define GATEWAY_TAKEOVERS_FILE "kvd-replaced-clusters" /* in the working directory, without a state-file */

struct gateway;
struct gateway_lane; /* a connection of an application */
struct gateway_node; /* a connection to a node */

struct gateway_address {
    char host[GATEWAY_HOST_BYTES_MAX];
    uint16_t port;
};

bool gateway_address_is(const struct gateway_address *one, const struct gateway_address *other);

/* Only tests give the options other times. */
enum {
    GATEWAY_LEAVE_AFTER_MS = 2000, /* Redisson must get its errors by then */
    GATEWAY_CLOSE_AFTER_MS = 60 * 1000,
};

/* Texts are borrowed. */
struct gateway_options {
    const char *name;
    const char *user, *password;          /* "": the default user; no login */
    uint8_t secret[GATEWAY_SECRET_BYTES]; /* random, and new with each start */
    uint32_t nodes_count;
    struct gateway_address nodes[GATEWAY_NODES_MAX];
    uint64_t node_timeout_ms, memory_bytes_max, clients_max;
    /* The times of an outage: see gateway_outage.c. */
    uint64_t leave_after_ms;    /* the gateway leaves a node that has no leader */
    uint64_t outage_timeout_ms; /* commands get errors. 0: they wait on, and the next time counts */
    uint64_t close_after_ms;    /* a write that was never sent closes its connection */
    bool has_raised_timeouts;   /* the applications have: see gateway_libraries.c */
    bool keeps_subscribers;
    bool has_certificate;              /* it may stand for the user */
    struct replaced_clusters replaced; /* that an earlier run has known */
    struct stored_members members;     /* the same */
};

struct gateway_io {
    void *context;
    /* Begins to connect, and returns the connection. Output may wait for it. */
    void *(*connect)(void *context, struct gateway_node *node, const struct gateway_address *address);
    void (*disconnect)(void *context, void *connection);
    void (*node_ready)(void *context, void *connection);   /* it has output */
    void (*client_ready)(void *context, void *connection); /* it has output, takes input again, or is over */
    /* `node` and `reason` may be NULL. */
    void (*log)(void *context, bool is_warning, const char *event, const struct gateway_address *node,
                const char *reason);
    /* These may be NULL. */
    bool (*has_hung_up)(void *connection); /* an application, even if not all its input is read */
    bool (*has_unaccepted)(void *context);
    void (*keep_replaced)(void *context, const struct replaced_clusters *replaced); /* there are more */
    /* About once a second, without `given_hash`. False: they will not be known after a restart. */
    bool (*keep_members)(void *context, const struct stored_members *members);
    void (*list_cas)(void *context, struct gateway_facts *facts); /* NULL: it tells no facts at all */
    /* For `kvcli top`. Nothing else depends on them. All are NULL, or none. */
    uint64_t (*clock_ns)(void *context);
    uint64_t (*input_age_ns)(void *connection); /* since the bytes that were just read have arrived */
    void (*measure_process)(void *context, struct load_process *process); /* since the last call */
};

struct gateway_numbers {
    uint64_t is_locked_out; /* it could not log in again */
    uint64_t is_ready, clients, memory_bytes;
    uint64_t clients_total, requests_total, failovers_total;
    uint64_t recovered_total, resent_total; /* requests that were in flight at a failover */
    uint64_t unknown_total, refused_total, overdue_total, dropped_clients_total;
};

struct gateway *gateway_create(const struct gateway_options *options, const struct gateway_io *io,
                               uint64_t now_ms);
/* All clients must be closed. */
void gateway_destroy(struct gateway *gateway);
void gateway_set_time(struct gateway *gateway, uint64_t now_ms);
void gateway_end_turn(struct gateway *gateway);
/* Right after that: asserts what must hold. It looks at all connections, so only tests call it. */
void gateway_check(const struct gateway *gateway);
uint64_t gateway_deadline_ms(const struct gateway *gateway);
const struct gateway_numbers *gateway_numbers(const struct gateway *gateway);
/* It answers what has arrived, ends its clients, and has the cluster forget it. */
void gateway_begin_stop(struct gateway *gateway);
/* After that: it waits for no more replies. Writes in flight get -UNKNOWN. */
void gateway_give_up(struct gateway *gateway);
bool gateway_has_stopped(const struct gateway *gateway);

/* NULL: there are too many. */
struct gateway_lane *gateway_client_open(struct gateway *gateway, const struct gateway_peer *peer,
                                         void *connection);
bool gateway_client_wants_input(const struct gateway_lane *lane);
/* It runs no more requests. Its application may still have to send some before it reads. */
bool gateway_client_drops_input(const struct gateway_lane *lane);
void gateway_client_input(struct gateway_lane *lane, const uint8_t *bytes, size_t size);
void gateway_client_end_of_input(struct gateway_lane *lane);
struct argument gateway_client_output(const struct gateway_lane *lane);
void gateway_client_sent(struct gateway_lane *lane, size_t size);
/* All output is sent, and the connection is to be closed. */
bool gateway_client_is_over(const struct gateway_lane *lane);
/* Whole requests that have arrived are still carried out. */
void gateway_client_close(struct gateway_lane *lane);

/* The nodes that it would try at a failover, from 0 on. NULL: there are no more. */
const struct gateway_address *gateway_known_address(const struct gateway *gateway, uint32_t number);
/* This connection goes to an address that its name may have lost. Another cluster there is refused. */
void gateway_node_doubt(struct gateway_node *node);
/* True: the other side has taken the connection. False: it has hung up. */
void gateway_node_set_present(struct gateway_node *node, bool is_present);
/* These two may call disconnect(); the second always does. */
void gateway_node_input(struct gateway_node *node, const uint8_t *bytes, size_t size);
void gateway_node_broken(struct gateway_node *node, const char *reason);
/* The caller consumes what it has sent. */
struct byte_buffer *gateway_node_output(struct gateway_node *node);

#endif
