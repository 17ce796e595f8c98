/* joined_commands.h: the plain commands of a pipeline share a round with its scripts.
 *
 * A script has to see all that its connection has sent before. If those commands went into an entry of their
 * own, each script would wait for a commit. So they go the way of scripts, each as an EXEC of its own
 * (led_requests.h): the leader runs them on the draft, in their order, and one entry takes all of them.
 *
 * Unlike a script, such a command passes no write of another connection that is still to be proposed.
 *
 * On a follower a few commands behind the last script do so too. Others would pass it at the leader.
 */
#ifndef JOINED_COMMANDS_H
#define JOINED_COMMANDS_H

#include "dispatch_write.h"

#include <stdbool.h>

/* The request has arrived. True: it begins at the end of the turn, because a script may follow. */
bool joined_commands_note(struct replica_client *client, uint64_t number);
/* The request is next to begin. True: it is an EXEC now, and `request` is void. */
bool joined_commands_try(struct replica *replica, const struct request *request);

#endif
