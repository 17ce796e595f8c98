/* sim_gateway.h: three gateways with the real core, on simulated connections. Those to the nodes break at
 * random, and what was sent on them may still arrive later.
 *
 * The first one closes its subscribers at a failover. The second one keeps them, and in a run with large
 * writes its node uploads what is not small. These two never close a connection that waits. The third one
 * does, and serves only the clients of sim_libraries.h.
 */
#ifndef SIM_GATEWAY_H
#define SIM_GATEWAY_H

#include "sim_connection.h"

/* Of struct gateway_options. */
struct sim_gateway_settings {
    uint64_t leave_after_ms, outage_timeout_ms, close_after_ms;
    bool has_raised_timeouts;
};

struct sim_gateway_watcher {
    void *owner;
    void (*on_output)(void *owner, const struct sim_connection *link, struct argument bytes); /* to a node */
    void (*on_turn)(void *owner, bool is_ready);                                              /* at its end */
};

struct sim_gateway *sim_gateway_start_third(struct sim *sim, const struct sim_gateway_settings *settings,
                                            const struct sim_gateway_watcher *watcher);
/* It is started when it is first needed. NULL: they have been stopped. */
struct sim_gateway *sim_gateway_get(struct sim *sim, bool is_second);
/* They answer what has arrived, and leave the cluster. */
void sim_gateways_stop(struct sim *sim);
uint64_t sim_gateways_count_clients(struct sim *sim);
bool sim_gateways_have_stopped(struct sim *sim);
/* At the end: tells their connections where in the log their requests stand, by the marks there. */
void sim_gateways_find_places(struct sim *sim);
void sim_gateways_destroy(struct sim *sim);

/* From now on it reaches all nodes but these. Node 1 is the lowest bit. */
void sim_gateway_cut(struct sim_gateway *gateway, uint32_t nodes);
/* Its connection to its node. NULL: it is not attached. */
const struct sim_connection *sim_gateway_link(const struct sim_gateway *gateway);
/* A flight may not leave, though every other connection is idle or blocked at the node. */
bool sim_gateway_holds_for_blocked(const struct sim_gateway *gateway);
/* When it came to its last node. */
uint64_t sim_gateway_attached_us(const struct sim_gateway *gateway);
/* When its node last sent it something. */
uint64_t sim_gateway_heard_us(const struct sim_gateway *gateway);
/* When it last had no node that could serve. */
uint64_t sim_gateway_unready_us(const struct sim_gateway *gateway);
/* The node of its gateway has the state of this connection, and nothing is on its way from there. */
bool sim_gateway_is_quiet(const struct sim_connection *connection);
/* The longest time that it bears the silence of its node. */
uint64_t sim_gateway_timeout_ms(const struct sim_gateway *gateway);
/* Its last answer was -DONE. So sim_gateways_find_places() must find that request in the log. */
void sim_gateway_note_done(const struct sim_connection *connection);

/* ---- for the connections of its clients ---- */

/* `host` may be NULL. */
void sim_gateway_accept(struct sim_connection *connection, const char *host);
void sim_gateway_on_bytes(struct sim_connection *connection, const uint8_t *bytes, size_t size);
void sim_gateway_on_fin(struct sim_connection *connection);

#endif
