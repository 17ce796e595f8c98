/* tracking.h: CLIENT TRACKING. A node remembers which keys its own clients have read, and invalidates them
 * while it applies the log. As in Redis, a key is known by its name alone, without its database.
 *
 * A read is noted in the step that runs it, so no change can come between the two.
 */
#ifndef TRACKING_H
#define TRACKING_H

#include "client.h"
#include "command_call.h"

/* For an open client. Its prefixes are in broadcasts.h. */
void tracking_turn_on(struct replica_client *client, struct tracking_options options);
void tracking_turn_off(struct replica_client *client);

/* This request begins to run: what is noted from now on belongs to it. */
static inline void tracking_begin_run(struct replica_client *client, uint64_t number, const struct slot *slot)
{
    client->running.number = number;
    client->running.caching = slot->caching;
}

/* Whether the keys of a request with these CACHING_ bits are remembered. */
bool tracking_remembers(const struct replica_client *client, uint8_t caching);

/* Only for clients with tracking on. The command has run, alone or in a transaction. Any but a read is
 * ignored. `is_answered_at_once`: no key can change before its reply is in the client's output. */
void tracking_note_read(struct replica_client *client, const struct command_call *call,
                        bool is_answered_at_once);
/* The same for a key that its script has read. */
void tracking_note_read_key(struct replica_client *client, const struct argument *key);
/* The request has read keys that this node cannot name. Behind its reply, the client has to drop all keys. */
void tracking_note_unknown_reads(struct replica_client *client);

/* It is a PING whose reply must follow the invalidations of all earlier writes, as in Redis. So it waits for
 * a read index. */
bool tracking_may_mislead(const struct replica_client *client, const struct command *command);

struct node_view_tracking tracking_describe(const struct replica *replica);

#endif
