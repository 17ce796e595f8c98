/* settling.h: the way of a settlement into the log (settlement.h).
 *
 * It may be repeated, so it needs no number, and any leader takes it: it travels as COMMANDS of term 0. So a
 * node can still report after it was removed, when it knows neither the leader nor its term.
 */
#ifndef SETTLING_H
#define SETTLING_H

#include "bus_message.h"
#include "byte_buffer.h"

struct replica;

bool settling_can_send(const struct replica *replica);
/* It may be lost. */
void settling_send(struct replica *replica, const struct byte_buffer *settlement);
void settling_on_commands(struct replica *replica, const struct bus_commands *commands);

#endif
