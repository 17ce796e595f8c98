/* subscribers.h: clients that subscribe or publish: what they may send, when they wait, and how messages are
 * handed to them. See subscribers.c. */
#ifndef SUBSCRIBERS_H
#define SUBSCRIBERS_H

#include "command.h"

#include <stdbool.h>
#include <stdint.h>

struct replica;
struct replica_client;

/* These two are asked for clients with `uses_channels`. */

/* A request arrives. The error if a subscriber may not send it, or a transaction not hold it; else NULL. */
const char *subscribers_refuse(const struct replica_client *client, const struct command *command,
                               const struct argument *arguments, uint32_t count,
                               char buffer[COMMAND_ERROR_BYTES_MAX]);
/* True: the request may not begin yet. Its client is woken. */
bool subscribers_hold(struct replica *replica, struct replica_client *client, const struct command *command);

/* Hands messages out, tells the other members, and confirms what they have acknowledged. */
void subscribers_end_turn(struct replica *replica);

#endif
