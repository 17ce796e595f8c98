/* late_messages.h: a message that is stuck on the bus must not arrive after a later one in the log.
 *
 * A publisher gets its answer when a silent member is given up. That member does not know this, and the
 * network may still bring it the message. But it may hear the leader. So the end of the session goes into the
 * log before any further message of this node's clients. The member then takes nothing more of that session.
 */
#ifndef LATE_MESSAGES_H
#define LATE_MESSAGES_H

#include "client.h"

/* Of a request of a client that uses channels. True: it has to wait for the log, and its client is woken. */
bool late_messages_hold(struct replica *replica, const struct command *command, bool needs_log);

#endif
