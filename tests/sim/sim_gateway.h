/* sim_gateway.h: two gateways with the real core, on simulated connections. Those to the nodes break at
 * random, and what was sent on them may still arrive later.
 *
 * The first one closes its subscribers at a failover. The second one keeps them, and in a run with large
 * writes its node uploads what is not small.
 */
#ifndef SIM_GATEWAY_H
#define SIM_GATEWAY_H

#include "sim_connection.h"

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
/* When it came to its last node. */
uint64_t sim_gateway_attached_us(const struct sim_gateway *gateway);
/* When it last had no node that could serve. */
uint64_t sim_gateway_unready_us(const struct sim_gateway *gateway);
/* The node of its gateway has the state of this connection, and nothing is on its way from there. */
bool sim_gateway_is_quiet(const struct sim_connection *connection);
/* The longest time that it bears the silence of its node. */
uint64_t sim_gateway_timeout_ms(const struct sim_gateway *gateway);
/* Its last answer was -DONE. So sim_gateways_find_places() must find that request in the log. */
void sim_gateway_note_done(const struct sim_connection *connection);

/* ---- for the connections of its clients ---- */

void sim_gateway_accept(struct sim_connection *connection);
void sim_gateway_on_bytes(struct sim_connection *connection, const uint8_t *bytes, size_t size);
void sim_gateway_on_fin(struct sim_connection *connection);

#endif
