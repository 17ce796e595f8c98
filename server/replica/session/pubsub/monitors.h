/* monitors.h: MONITOR: clients that see which commands this node carries out. See monitors.c. */
#ifndef MONITORS_H
#define MONITORS_H

#include "byte_buffer.h"
#include "command_call.h"
#include "requester.h"

#include <stdbool.h>
#include <stdint.h>

struct replica;
struct replica_client;

/* It may have become a monitor, or is none any more. */
void monitors_follow(struct replica *replica, struct replica_client *client);

/* Appends the line of a script's call, without the time, for the monitors of another node. */
void monitors_write_call(struct byte_buffer *texts, const struct command_call *call);

/* A MULTI has just opened a transaction. */
void monitors_note_multi(struct replica_client *client);

/* Those below do nothing unless somebody monitors. */

/* A command of this client has run here. */
void monitors_tell(struct replica *replica, const struct replica_client *client,
                   const struct command_call *call);
/* One without arguments. */
void monitors_tell_word(struct replica *replica, const struct replica_client *client, uint8_t database,
                        const char *name);
/* The MULTI of the transaction that runs, unless it was shown already. */
void monitors_tell_multi(struct replica *replica, const struct replica_client *client, uint8_t database);
/* For a command that is misplaced, or drops its transaction. All earlier requests of its client must be
 * answered. */
void monitors_tell_arrival(struct replica *replica, struct replica_client *client,
                           const struct command_call *call);
/* A script has called it. */
void monitors_tell_call(struct replica *replica, const struct command_call *call);
/* requester_functions.was_run */
void monitors_on_run(struct replica *replica, struct requester requester, const struct command_call *call,
                     bool is_own);

#endif
