/* sim_learner.h: a learner that was announced, and two leaders that know it by different disks: steps of a
 * scenario.
 */
#ifndef SIM_LEARNER_H
#define SIM_LEARNER_H

#include "sim_node.h"

/* The leader is cut off from all but the learner until it names the learner's disk in an entry, which nobody
 * else has then; and from the learner as well. */
void sim_learner_bind_alone(struct sim_node *learner);
/* Until the next leader, whose log has no such entry, has heard that the learner has all that it has. False:
 * it did not come to that. */
bool sim_learner_follow_other(struct sim_node *learner);
/* All of it, with a node that was no member yet: then it loses its disk, and comes with another one. */
void sim_learner_come_with_two_disks(struct sim *sim);
/* The entry that names its first disk is still in the log of a node, which may lead again. */
bool sim_learner_is_known_by_lost_disk(const struct sim_node *learner);

#endif
