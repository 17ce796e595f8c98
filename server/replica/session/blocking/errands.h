/* errands.h: writes that this node has to make by itself: the pieces of uploads, and under rules version 8
 * those for clients that are gone (turns.h).
 *
 * They are the requests of a client without a connection. So they keep their order, travel to the leader, and
 * are carried out once, as those of any plain client. Only pieces are refused, and they wait for as long as
 * it takes. They are lost if the process ends, and may be if a snapshot overtakes them.
 */
#ifndef ERRANDS_H
#define ERRANDS_H

#include "blocking_pop.h"
#include "byte_buffer.h"
#include "command_call.h"

struct replica;

/* Returns what errands_done_count() will be when this one is done. */
uint64_t errands_add(struct replica *replica, const struct command_call *call);
uint64_t errands_done_count(const struct replica *replica);
uint64_t errands_left_count(const struct replica *replica);
/* Undoes a pop, which is no move, by the reply that nobody has taken. */
void errands_put_back(struct replica *replica, uint8_t database, const struct blocking_pop *pop,
                      const struct byte_buffer *reply);
/* Some are not done yet. */
bool errands_are_left(const struct replica *replica);

#endif
