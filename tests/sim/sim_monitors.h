/* sim_monitors.h: clients that send MONITOR, and see all that the other clients of their node do.
 *
 * Each has a companion at the same node or gateway, which sends numbered commands: reads, writes,
 * transactions and calls of scripts. The monitor must show each that was acknowledged, once and in order. It
 * must show no password.
 */
#ifndef SIM_MONITORS_H
#define SIM_MONITORS_H

#include "sim.h"

void sim_monitors_start(struct sim *sim);

#endif
