/* doubts.h: items that were taken for clients of a node that died. Only with `pops-in-doubt put-back`,
 * under rules version 8 (turns.h).
 *
 * Nobody can know whether their replies had left. So such a node marks its tickets, and says in later ones up
 * to which entry its replies have left. Until then, all other nodes keep a copy of each item. What is not
 * settled after some seconds, the leader puts back, and settles in that node's name.
 *
 * The copies are only in memory: a restart or a snapshot forgets them.
 */
#ifndef DOUBTS_H
#define DOUBTS_H

#include "pop_ticket.h"

struct replica;

/* Of a ticket of this node that leaves now. */
void doubts_fill_ticket(struct replica *replica, struct ticket_news *news);
/* A ticket of any node is applied. `reply`: what its pop took and could put back; NULL: nothing. */
void doubts_on_pop(struct replica *replica, const struct pop_content *content,
                   const struct byte_buffer *reply);
/* Others would put back what this node has answered. */
bool doubts_are_unsettled(const struct replica *replica);

#endif
