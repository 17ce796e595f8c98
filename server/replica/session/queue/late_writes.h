/* late_writes.h: a write that has not begun when its client gives up never begins.
 *
 * Its client may have sent it again, or gone on at another node. The old write would then run twice, or undo
 * what was acknowledged there. But the client may also have closed only its sending side, so it gets an
 * answer: -CLUSTERDOWN, or -UNKNOWN for a write that has left this node already.
 *
 * These have given up:
 * - A client that has waited in an outage, and then closed its connection.
 * - The client of a gateway, if the gateway says so (FRAME_HANG_UP).
 * - All clients of a gateway whose connection has closed. It sends again what is still wanted.
 *
 * A client that only sends and closes has not. Yet a node that was out of touch drops its writes too, since
 * it cannot always tell. A node is out of touch after half an election timeout without contact: a follower
 * with the leader, or the leader with a majority. A leader that keeps its term runs those writes, because no
 * other node can have acknowledged one.
 *
 * A push that puts a job back is never dropped.
 */
#ifndef LATE_WRITES_H
#define LATE_WRITES_H

#include "client.h"

static inline bool late_writes_include(const struct command *command)
{
    return (command->flags & (COMMAND_WRITE | COMMAND_RUNS_SCRIPT | COMMAND_PUBLISHES)) != 0;
}

/* Of a request that is about to begin. True: it must not. */
bool late_writes_forbid(struct replica_client *client, const struct command *command);
/* Of one that is not forbidden. True: it waits until more of its connection is read. Its client is woken. */
bool late_writes_hold(const struct replica_client *client, const struct command *command);
bool late_writes_is_read_ahead(const struct replica_client *client);
bool late_writes_is_out_of_touch(const struct replica *replica);
/* True: no further write of this client may begin. */
bool late_writes_are_dropped(const struct replica_client *client);
/* Of a request that is on its way into the log. True: it is taken back, as far as that is possible. */
bool late_writes_take_back(const struct replica_client *client, const struct command *command);

/* The end of its connection has just been read. */
void late_writes_note_end(struct replica_client *client);
/* Of a gateway's connection: frames have been read, and are about to be taken. */
void late_writes_note_frames(struct replica_client *link);
/* Of a gateway's client. */
void late_writes_give_up(struct replica_client *client);
bool late_writes_has_given_up(const struct replica_client *client);

#endif
