/* polling.h: a worker that times out and asks the same again costs no write.
 *
 * A client polls if it has just done that. At its next timeout it gets nil without the log, and its ticket
 * stays in line for a moment. The same command then resumes the ticket. Anything else withdraws it: another
 * request, a write at this node, a change of users, an item for it, or the end of that moment.
 *
 * Such a ticket always needs a claim, also at the leader. So no item is lost while nobody asks for it.
 */
#ifndef POLLING_H
#define POLLING_H

#include "blocked.h"

enum polling_start {
    POLLING_POPS,
    POLLING_RESUMES,    /* it has the ticket of its last command, and sleeps */
    POLLING_WAITS,      /* for the withdrawals of others */
    POLLING_AWAITS_LOG, /* for its own withdrawal: see missed_moves.h */
    POLLING_IS_OVER,
};

/* Its command is about to get a ticket. */
enum polling_start polling_begin(struct blocked *blocked, const struct command_call *call);
/* Of one that is in line: its timer is due. */
bool polling_may_keep_ticket(const struct blocked *blocked);
/* After that. It may first have to wait for a read index. */
void polling_time_out(struct blocked *blocked);
/* Before any request begins. */
void polling_note_request(struct replica_client *client, const struct command_call *call);

#endif
