/* pop_room.h: how much the table of waiters may hold for the clients of this node.
 *
 * Every member keeps each reply of a blocking pop until its client's socket has taken it. So each node has a
 * share of the smallest member's memory for that, and its tickets say how much (pop_ticket.h). When the share
 * is used up, the log sends this node's waiters back, and they wait here. Those of other nodes go on.
 */
#ifndef POP_ROOM_H
#define POP_ROOM_H

#include <stdbool.h>
#include <stdint.h>

struct replica;

uint32_t pop_room_bytes(const struct replica *replica);
bool pop_room_is_full(const struct replica *replica);
/* True: a blocking pop has to wait. It is woken when there is room. */
bool pop_room_holds(struct replica *replica);

#endif
