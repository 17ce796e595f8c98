/* invalidations.h: how an invalidation reaches its connection.
 *
 * It goes into the mailbox, as a pub/sub message does: none is dropped, and a client that does not read is
 * closed. It must not pass the reply to a read that ran before the change, or the client would cache the old
 * value for ever. So it is held while such a reply is unfinished, or waits in its slot.
 *
 * Nothing here may be called while a command writes into a client's output. Commands of the log never do.
 */
#ifndef INVALIDATIONS_H
#define INVALIDATIONS_H

#include "tracking_state.h"

/* One message, for any number of clients. {0} has no keys, and means that all keys are invalid. */
struct invalidation {
    struct byte_buffer keys; /* as bulk strings */
    size_t keys_count;
    struct parcel *parcels[2]; /* RESP2, RESP3 */
};

/* Before it is sent to anybody. */
void invalidation_add(struct invalidation *invalidation, struct argument key);
/* To this client, which has tracking on, or to where it redirects. */
void invalidation_send(struct invalidation *invalidation, struct replica_client *tracker);
void invalidation_deinit(struct invalidation *invalidation);
void invalidations_send_flush(struct replica_client *tracker);
/* It is not told of some change. If its permissions are new, it may have cached that key, and gets a
 * flush. */
void invalidations_withhold(struct replica_client *tracker);

/* From now on the client is found by its id. */
void invalidations_open(struct replica_client *client);
void invalidations_close(struct replica_client *client);
struct replica_client *invalidations_find(const struct replica *replica, uint64_t id); /* NULL: it is gone */

/* Further ones come behind the reply to its request that runs. */
void invalidations_follow_reply(struct replica_client *client);
/* Sends those that need not be held any more. */
void invalidations_release(struct replica *replica);
/* The same for one client, between two of its replies. */
void invalidations_release_own(struct replica_client *client);

#endif
