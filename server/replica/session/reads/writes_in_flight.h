/* writes_in_flight.h: a request does not pass a write to its key that has reached this node before.
 *
 * Linearizability would allow that, but one Redis never does it. Spring evicts from its caches on one
 * connection, does not wait for the reply, and reads on another one.
 *
 * The log keeps the order of the writes that go straight into it. All else takes another way, and waits:
 * - a read, a script, or a write that seems to change nothing (dry_runs.c), until that write is answered;
 * - any write behind such a script or write, or behind one that waits for room or for the cluster, until that
 *   one is answered or goes into the log. That includes the writes queued behind these in their pipelines.
 * Scripts that have begun keep their order among themselves, and so do dry runs. In the middle of a pipeline,
 * scripts and writes do not wait for each other here: they share a round (joined_commands.h).
 *
 * A read goes on after half a second. A write or a script times out rather than pass, unless the earlier
 * write is held up by its own client: that is blocked, takes no replies, or has been busy with the requests
 * before it for half a second. Its time begins anew while earlier writes get their answers.
 *
 * A request has reached the node when it is read. A connection that waits for room is not read.
 *
 * A request waits for the last write to each of its keys, and that write for the one before it.
 *
 * The table has hashes of the keys of the latest writes. With many thousands in flight it forgets some, and
 * then there are no dry runs.
 */
#ifndef WRITES_IN_FLIGHT_H
#define WRITES_IN_FLIGHT_H

#include "client.h"

/* A request has arrived, and no blocking command holds it up. */
void writes_in_flight_note(struct replica *replica, struct slot *slot, const struct command_call *call);
/* A PUBLISH may have begun its way through the log. Then a later UNSUBSCRIBE waits for it, as a read
 * would. */
void writes_in_flight_note_message(struct replica *replica, struct slot *slot);
/* A slot with `write_serial` is answered, or dropped. */
void writes_in_flight_remove(struct replica *replica, struct slot *slot);

/* Of a request that is about to begin. True: it has to wait, and its client is woken. */
bool writes_in_flight_hold_read(const struct replica_client *client, const struct slot *slot);
bool writes_in_flight_hold_script(const struct replica_client *client, uint64_t number);
bool writes_in_flight_hold_write(const struct replica_client *client, uint64_t number,
                                 enum wait_reason *reason);
bool writes_in_flight_hold_unsubscribe(const struct replica_client *client, uint64_t number);
/* This one may set `needs_entry` instead. */
bool writes_in_flight_hold_dry_run(const struct replica_client *client, struct slot *slot);
/* The request waits for a read index now. */
void writes_in_flight_note_reading(struct replica *replica, const struct slot *slot);
/* For each write that was not held. If it waits for room or a leader, a later one might be tried first. */
void writes_in_flight_note_attempt(struct replica *replica, const struct slot *slot, enum wait_reason result);
/* The client's next request waits. So do its writes from this number on. */
void writes_in_flight_note_waiting(const struct replica_client *client, uint64_t from);
/* The write did not get into the log, and will begin again. Later requests must not pass it. */
void writes_in_flight_note_return(struct replica *replica, struct slot *slot);
/* A write that came before this request is not answered yet. */
bool writes_in_flight_are_ahead(const struct replica *replica, const struct slot *slot);

#endif
