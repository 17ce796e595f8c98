/* sim_consumers.h: clients of streams, at all nodes.
 *
 * Producers add entries, and repeat XADD IDMP until they know its outcome. They also trim, delete, rename,
 * set expiries and change groups. Followers call XREAD from the last ID that they got. Consumers call
 * XREADGROUP, acknowledge and claim. What does not block may be in MULTI or in a script. Blocked clients
 * time out, leave or vanish, mostly just when an entry is on its way. The last stream gets few entries, so
 * that no later one makes up for a wake-up that was lost. sim_consumer_history.h says what must hold.
 */
#ifndef SIM_CONSUMERS_H
#define SIM_CONSUMERS_H

#include "sim_consumer_history.h"

void sim_consumers_start(struct sim *sim);
/* Called again and again at the end, when all nodes have caught up. It notes who sleeps, adds an entry to
 * each stream, notes that again, and reads all that is stored. True: that is done. */
bool sim_consumers_settle(struct sim *sim);
/* NULL: the run has none. */
struct sim_consumer_history *sim_consumers_begin_history(struct sim *sim, struct sim_waiters *waiters);
void sim_consumers_destroy(struct sim *sim);

#endif
