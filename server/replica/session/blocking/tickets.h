/* tickets.h: a blocked client follows its ticket in the table of waiters (server/state/waiters/README.md).
 *
 * It gets its reply when the ticket is claimed. Its timeout goes through the log, so that a push is either
 * before it or after it. Only a worker that polls can do without the log (polling.h).
 */
#ifndef TICKETS_H
#define TICKETS_H

#include "blocked.h"

/* False: this node loads a snapshot, or is being removed. It would take items that it does not get to see. */
bool tickets_can_be_followed(const struct replica *replica);
/* For a pop that is about to leave. */
struct ticket_news tickets_describe(const struct replica_client *client, struct ticket_login login,
                                    bool polls);
/* Its pop is about to leave. Returns the number of its ticket. */
uint64_t tickets_draw(struct blocked *blocked);
/* Its pop is applied. `reply`: NULL if it has found nothing. */
void tickets_on_pop(struct blocked *blocked, const struct byte_buffer *reply);
/* The table may have news of this ticket, which is of any process. */
void tickets_follow(struct replica *replica, struct ticket name);
/* Of one that is in line: its timer is due. */
void tickets_on_due(struct blocked *blocked);
/* It will take no reply for its ticket, if it has one. */
void tickets_abandon(struct blocked *blocked);
/* Of one that is in line: its user has lost the right to it. It still gets what was taken for it up to this
 * sequence of the table. Otherwise it leaves its lines, and its request begins again. */
void tickets_revoke(struct blocked *blocked, uint64_t sequence);

bool tickets_is_in_line(const struct blocked *blocked);
/* Items were taken for it, and the claim is on its way. */
bool tickets_has_offer(const struct blocked *blocked);

#endif
