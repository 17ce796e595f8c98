/* polling.h: a worker that times out and asks the same again costs no write.
 *
 * A client polls if it has just done that. At its next timeout the leader pauses its ticket
 * (deferred_polls.h). The client gets nil when all of this holds:
 * - This node has applied the log up to the leader's receipt, and the ticket still waits. So it takes
 *   nothing.
 * - A read index has shown that its keys were empty at its timeout.
 *
 * If that takes too long, the ticket is cancelled through the log, as any other. After a nil, the same
 * command resumes the ticket, at the end of its lines. If none comes soon, the ticket is withdrawn.
 */
#ifndef POLLING_H
#define POLLING_H

#include "blocked.h"

/* Its command is about to get a ticket. True: it has that of its last command, and sleeps. */
bool polling_try_resume(struct blocked *blocked, const struct command_call *call);
/* Both are for one that is in line, and whose timer is due. */
bool polling_may_pause(const struct blocked *blocked);
void polling_pause(struct blocked *blocked);

#endif
