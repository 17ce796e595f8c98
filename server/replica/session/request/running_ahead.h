/* running_ahead.h: local commands that run before the requests in front of them are answered. So those behind
 * them need not wait. Their replies keep their order. Nothing runs ahead while there are monitors, who would
 * see it too early. */
#ifndef RUNNING_AHEAD_H
#define RUNNING_AHEAD_H

#include "dispatch_write.h"

#include <stdbool.h>

/* A request has arrived. */
void running_ahead_note(struct replica_client *client, uint64_t number);
/* True: it was PING or ECHO, and is answered. */
bool running_ahead_try_echo(struct replica *replica, const struct request *request);
/* The same for a SELECT behind writes. databases.c undoes it if one of them comes back. */
bool running_ahead_try_select(struct replica *replica, const struct request *request);

#endif
