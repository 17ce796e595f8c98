/* disk_waits.h: clients that wait for disks: WAIT, WAITAOF and SAVE.
 *
 * Such a client sleeps as one that waits for items does (blocking.h), but in no line: it looks again at
 * growing intervals. In the end the command runs, and answers with what is so then. In a transaction or a
 * script it runs at once.
 */
#ifndef DISK_WAITS_H
#define DISK_WAITS_H

#include "client.h"
#include "command_call.h"
#include "command_local.h"

/* For any local command that is its client's first request. True: it sleeps, and comes again. */
bool disk_waits_hold(struct replica *replica, struct replica_client *client, const struct command_call *call);
/* What such a command is told; zeros for any other. */
struct command_copies disk_waits_count(const struct replica_client *client, const struct command *command);

#endif
