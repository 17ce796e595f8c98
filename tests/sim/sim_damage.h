/* sim_damage.h: a run in which the disks of nodes alter what was written, and the nodes repair themselves.
 *
 * Bits flip in values of the data file and in entries of the log (sim_marks.h). Logs cannot be opened any
 * more (sim_rejoin.h). A value is wrong though its checksum is right (sim_wrong_data.h). That happens at one
 * node, at several, or at all of them at once. A node joins, and nodes that have joined are asked to lead.
 *
 * While a majority has its logs, and one voter has no damage and needs no snapshot, all repairs must end.
 * Otherwise nothing has to go on, and after some seconds all disks read right again. Then everything must be
 * there: so nothing was given up.
 *
 * All other checks stay as they are. Those that read a whole map see it with its flipped bits put right, so
 * damage excuses nothing but itself.
 */
#ifndef SIM_DAMAGE_H
#define SIM_DAMAGE_H

#include "sim_flips.h"
#include "sim_node.h"

/* Places for the ids that the leader gives out; and for nodes that join, until they have theirs. */
enum { SIM_DAMAGE_NEW_IDS = 5, SIM_DAMAGE_NEWCOMERS = 2 };

/* Takes out the knobs that such a run cannot have. */
void sim_damage_fit_knobs(struct sim_knobs *knobs);
void sim_damage_begin(struct sim *sim);
/* Faults have ended. True: no damage is left, and all repairs are over. */
bool sim_damage_is_over(struct sim *sim);

/* False: the node's data file does not have these bytes. */
bool sim_damage_flip_in_map(struct sim_node *node, const struct sim_flip *flip);
bool sim_damage_has_hit_key(const struct sim *sim, unsigned key);
/* The node has a new map. */
void sim_damage_forget_map(struct sim_node *node);
/* Runs the check with the flipped bits of the node's map put right. */
void sim_damage_look_past(struct sim_node *node, void (*check)(struct sim_node *node));
/* This job has failed, and the node's damage explains that. */
bool sim_damage_explains(const struct sim_node *node, const struct disk_job *job);

#endif
