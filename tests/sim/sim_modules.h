/* sim_modules.h: clients of JSON documents and Bloom filters.
 *
 * Each has one of both. A write appends its number to an array of the document, raises a counter there, and
 * adds the number to the filter: in a pipeline, in MULTI, under ONCE, or in a script. Reads must show each
 * acknowledged write once, and no other write twice. Once the settings are on, no node may call a command
 * unknown.
 */
#ifndef SIM_MODULES_H
#define SIM_MODULES_H

#include "sim.h"

void sim_modules_start(struct sim *sim);

#endif
