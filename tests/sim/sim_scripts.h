/* sim_scripts.h: clients that treat scripts as ioredis does.
 *
 * Each connection has a script of its own. It sends the text once, by EVAL or SCRIPT LOAD, alone or in MULTI,
 * and then only EVALSHA, alone and in MULTI. Whoever leads by then, it must never be told NOSCRIPT, and the
 * reply must be that of its script.
 */
#ifndef SIM_SCRIPTS_H
#define SIM_SCRIPTS_H

#include "sim.h"

void sim_scripts_start(struct sim *sim);

#endif
