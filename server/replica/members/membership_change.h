/* membership_change.h: changes of the members that operators and joining nodes ask for. See
 * membership_change.c.
 */
#ifndef MEMBERSHIP_CHANGE_H
#define MEMBERSHIP_CHANGE_H

#include "bus_message.h"
#include "command.h"
#include "command_local.h"

#include <stdbool.h>
#include <stdint.h>

struct replica;
struct reply;

/* Runs RAFT ADD and its like on the leader. */
void membership_change_run(struct replica *replica, const struct command_change *change, struct reply *reply);
/* A node asks the leader to be added. It is no member yet, or its disk is unknown. */
void membership_change_join(struct replica *replica, const struct bus_hello *hello, char *reason,
                            size_t reason_bytes);

#endif
