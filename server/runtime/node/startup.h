/* startup.h: what must be in order before a node may run: its directory, its log, its identity, its sockets.
 *
 * Everything here happens once, blocks, and changes nothing on disk but what a new directory needs. A problem
 * is one sentence for a person and an exit code.
 */
#ifndef STARTUP_H
#define STARTUP_H

#include "startup_state.h"

/* True: *startup holds everything. False: *problem says what is wrong; nothing is held. */
/* With `id auto`, *config gets the node's id. `asks`: see config_follow_disk(). */
bool startup_begin(struct config *config, bool asks, struct startup *startup, struct startup_problem *problem)
    __attribute__((warn_unused_result));
/* Closes what is still held; the log after the replica is gone. */
void startup_end(struct startup *startup);

/* How many clients the limit of open files allows, of those that are wanted. Raises it as far as it may. */
uint32_t startup_clients_possible(const struct config *config);

#endif
