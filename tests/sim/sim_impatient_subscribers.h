/* sim_impatient_subscribers.h: subscribers that do not wait for the reply to SUBSCRIBE, as redis-py does not.
 *
 * Each subscribes to a few new channels. As soon as its node or gateway has read that, a companion there
 * publishes on the last one. If that is acknowledged, it publishes again once the subscription is confirmed.
 * A subscriber that gets the second message must have got the first.
 */
#ifndef SIM_IMPATIENT_SUBSCRIBERS_H
#define SIM_IMPATIENT_SUBSCRIBERS_H

#include "sim.h"

void sim_impatient_subscribers_start(struct sim *sim);

#endif
