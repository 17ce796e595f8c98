/* redirect.h: sends a client to the leader, by an error that names it. */
#ifndef REDIRECT_H
#define REDIRECT_H

#include "bus_message.h"
#include "transaction_walk.h"

#include <stdbool.h>
#include <stdint.h>

struct replica_client;

enum { REDIRECT_BYTES_MAX = BUS_HOST_BYTES_MAX + 64 };

/* MOVED, with the slot of Redis Cluster that the first key has. Clients of plain listeners are told a node.
 * False: it is not known who leads. */
bool redirect_write(const struct replica_client *client, const struct command *command,
                    const struct argument *arguments, uint32_t count, char text[REDIRECT_BYTES_MAX])
    __attribute__((warn_unused_result));
/* To a client that has waited for a leader in vain: -CLUSTERDOWN, and why, if there is one that it cannot be
 * sent to. The text may be in `text`. */
const char *redirect_explain_down(const struct replica_client *client, char text[REDIRECT_BYTES_MAX]);

/* The command names a key, or one inside it does. */
bool redirect_has_key(const struct command_call *call);

#endif
