/* turns.h: blocking pops under rules version 8, until an upgrade is finalized.
 *
 * There a push serves nobody. If a pop finds nothing, every node puts its ticket into a line for each key.
 * After each entry, the first ones of a line that has items get their *turn*. A waiter of this node then
 * sends its command again, and keeps its place if it finds nothing. A waiter of another node is given a
 * moment for that. If its pop is late, that node's waiters are passed over until it comes.
 *
 * These lines decide only who asks, never what the answer is. So they are not in snapshots.
 */
#ifndef TURNS_H
#define TURNS_H

#include "blocked.h"

/* Its pop is about to leave. Returns the number of its ticket. */
uint64_t turns_draw(struct blocked *blocked, struct ticket_news *news);
/* A pop of any node is applied. `blocked`: the client that takes its result; NULL: none here. */
void turns_on_pop(struct replica *replica, struct blocked *blocked, const struct applied_pop *pop);
/* It leaves its lines, if it is in any. */
void turns_leave(struct blocked *blocked);
/* True: this read waits a moment for the pops that a push has caused. So who has pushed does not find the
 * item again, and finds it where it is moved to. `known_index`: its read index. */
bool turns_go_first(struct replica *replica, const struct replica_client *client, const struct slot *read,
                    uint64_t known_index);

#endif
