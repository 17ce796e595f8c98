/* sim_gateway.h: the real core of a gateway, on simulated connections. They break at random, and what was
 * sent on them may still arrive later.
 */
#ifndef SIM_GATEWAY_H
#define SIM_GATEWAY_H

#include "gateway.h"
#include "sim.h"

struct sim_gateway {
    struct sim *sim;
    struct gateway *core;
    void (*after_turn)(struct sim_gateway *gateway);
    struct sim_gateway_line *lines; /* all that it had */
    uint64_t timer, wake_us;
};

/* The first and the third field are set. */
void sim_gateway_start(struct sim_gateway *gateway);
/* Before an input for its core. A turn follows soon. */
void sim_gateway_wake(struct sim_gateway *gateway);
/* Its clients are closed. */
void sim_gateway_deinit(struct sim_gateway *gateway);

#endif
