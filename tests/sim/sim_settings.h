/* sim_settings.h: a client changes a setting at standalone ports and gateways, in runs with `pausers`.
 *
 * Each value is a new number. What must hold: after a read at any node, CONFIG GET never gives a value
 * that an acknowledged CONFIG SET has replaced. A node that starts has the value 0, as if from its file.
 */
#ifndef SIM_SETTINGS_H
#define SIM_SETTINGS_H

#include "sim_node.h"

void sim_settings_start(struct sim *sim);

/* ---- for the nodes ---- */

struct node_view_settings sim_settings_of(struct sim_node *node);
void sim_settings_take(void *context, const struct argument *pair);

#endif
