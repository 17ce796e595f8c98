/* polling.h: a worker that times out and asks the same again costs no write.
 *
 * A client polls if it has just done that. At its next timeout it gets nil without the log, and its ticket
 * stays in line for a moment. The same command then resumes the ticket. Anything else withdraws it: another
 * request, a write at this node, a change of users, an item for it, or the end of that moment.
 */
#ifndef POLLING_H
#define POLLING_H

#include "blocked.h"

/* Its command is about to get a ticket. True: it has the one of its last command, and sleeps. */
bool polling_resume(struct blocked *blocked, const struct command_call *call);
/* Of one that is in line, and whose time is over. True: its ticket stays there, and is not its own any more. */
bool polling_keep_ticket(struct blocked *blocked);
/* It is about to get nil. */
void polling_note_timeout(const struct blocked *blocked);
/* Before any request begins. */
void polling_note_request(struct replica_client *client, const struct command_call *call);

/* For `read.is_polling` of a command's context. */
bool polling_has_consumer(const struct command_context *context, const struct argument *key,
                          struct argument group, struct argument consumer);

#endif
