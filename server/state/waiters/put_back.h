/* put_back.h: undoes a pop by its reply. The items return to the end that they came from, in their old order.
 *
 * The reply is the one record of what was taken: the table of waiters stores it, and a gateway has nothing
 * else. So its form is a part of the rules.
 *
 * New entries of a stream return to their group, which delivers them next (group_delivery_undo()).
 */
#ifndef PUT_BACK_H
#define PUT_BACK_H

#include "pop_ticket.h"

typedef void put_back_write(void *writer, const struct command_call *call);

/* Gives `write` the pushes that do it, and returns the number of items. Only a move needs `pop->keys`. */
uint64_t put_back_by_commands(uint8_t database, const struct blocking_pop *pop,
                              const struct byte_buffer *reply, put_back_write *write, void *writer);
/* It has the name of such a push. */
bool put_back_is_push(const struct command_call *call);
/* Does it, as a part of the command of `context`. Returns the number of items. 0: nothing has changed,
 * because the key has another type now, or the item of a move has left its destination. */
uint64_t put_back(const struct command_context *context, const struct pop_content *content,
                  const struct byte_buffer *reply);
/* The key from which they were taken. It is borrowed. */
struct argument put_back_key(const struct blocking_pop *pop, const struct byte_buffer *reply);

#endif
