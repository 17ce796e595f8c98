/* sim_wrong_data.h: one node holds a wrong value whose checksum is right, so that only a digest shows it.
 * This happens once in a run with damage, at most.
 *
 * Either the value changes in memory, and the node's digest differs from that of the others. Or it changes on
 * the disk, as if a write had been lost, and the scrub finds a wrong sum. Until the node knows of it, it
 * serves the value: nothing could prevent that. From then on it must not, not even after a restart.
 */
#ifndef SIM_WRONG_DATA_H
#define SIM_WRONG_DATA_H

#include "sim_node.h"

/* Does nothing if this is no moment for it. */
void sim_wrong_data_make(struct sim_node *node, bool is_on_disk);
bool sim_wrong_data_was_made(const struct sim *sim);
bool sim_wrong_data_was_in_memory(const struct sim_node *node);
/* After each turn. */
void sim_wrong_data_watch(struct sim_node *node);
/* Its map has the wrong value now. */
bool sim_wrong_data_is_in(const struct sim_node *node);
/* The node for which that is true; NULL: none. */
struct sim_node *sim_wrong_data_find(const struct sim *sim);
bool sim_wrong_data_may_be_served(const struct sim *sim, uint64_t asked_us);
/* The digest that its map would have with the right value. */
uint64_t sim_wrong_data_right_digest(const struct sim_node *node);
/* False: its snapshot would spread the wrong value, and nobody could tell. So the stream has to break. */
bool sim_wrong_data_may_be_sent(const struct sim_node *node);
/* If the value in memory is not known to be wrong yet, it becomes right again. No more digests may come. */
void sim_wrong_data_end(struct sim *sim);

#endif
