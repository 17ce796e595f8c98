/* sim_users.h: users who come and go while their commands are on the way.
 *
 * An administrator makes a user, and a few guests log in as him. Some ask without a pause, one waits for
 * jobs, and one subscribes. The administrator removes the user, or takes his keys and channels away. Then he
 * publishes, pushes a job and sets a key, and goes on with the next user. What must hold:
 * - nothing that a user asked stands in the log behind his removal;
 * - what is sent after the change was acknowledged is not carried out;
 * - some first lose their password, or are switched off. Who logs in after that gets no data and no message;
 * - no guest gets what was written, pushed or published after that. A node that is cut off is the exception
 *   of docs/acl.md, so a message counts only if its publisher's node has the change.
 * Reads at a standby with stale reads do not count while it is cut off.
 */
#ifndef SIM_USERS_H
#define SIM_USERS_H

#include "sim.h"

void sim_users_start(struct sim *sim);
/* All hang up. */
void sim_users_end(struct sim *sim);
/* Of the whole log. */
void sim_users_check(struct sim *sim);

#endif
