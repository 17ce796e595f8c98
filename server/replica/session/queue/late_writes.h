/* late_writes.h: a node that was out of touch passes on no write of a connection that has closed meanwhile.
 *
 * Its client may have given up, and gone on at another node. The old write would undo what was acknowledged
 * there. But it may also have closed only its sending side, so it gets an answer: -CLUSTERDOWN, or -UNKNOWN
 * for a write that was forwarded already.
 *
 * A node is out of touch after half an election timeout without contact: a follower with the leader, or the
 * leader with a majority. A leader that keeps its term drops nothing, because no other node can have
 * acknowledged a write.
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
bool late_writes_is_out_of_touch(const struct replica *replica);
/* True: the client closed its connection while this node was out of touch. */
bool late_writes_are_dropped(const struct replica_client *client);

#endif
