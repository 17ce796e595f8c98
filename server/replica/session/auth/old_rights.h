/* old_rights.h: what counts while this node may not know the newest users. See old_rights.c. */
#ifndef OLD_RIGHTS_H
#define OLD_RIGHTS_H

#include "command_call.h"

#include <stdbool.h>
#include <stdint.h>

struct replica;
struct replica_client;

/* False: it is too long ago that this node knew all users. It asks, and waiting requests are looked at when
 * it does. */
bool old_rights_count(const struct replica_client *client);

/* After a start, the log may have changes of users that this node has not applied. True: whom they keep out
 * could change settings meanwhile, so this command waits for a read index. */
bool old_rights_may_mislead(const struct replica_client *client, const struct command_call *call);

/* This node does not let the client do something, but the client may have been given more rights by then than
 * it knows of. It asks, and waiting requests are looked at when it knows. */
bool old_rights_may_lack_some(const struct replica_client *client, uint64_t since_ms);
/* The same of a request that begins. False: it is allowed, or the refusal counts: access_judge() tells. */
bool old_rights_hold(struct replica_client *client, uint64_t number, const struct command_call *call);

#endif
