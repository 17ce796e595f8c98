/* script_fence.h: the part of the fence for servers before Redis 6.2.7, where scripts write whatever
 * min-replicas-to-write says. Each user loses EVAL and EVALSHA. What it had is noted in kvd first.
 */
#ifndef SCRIPT_FENCE_H
#define SCRIPT_FENCE_H

#include "wire.h"

#define SCRIPT_FENCE_NOTE "scripts "

bool script_fence_is_needed(const struct answer *info);
/* Ends kvcli if the server has run scripts, and has no ACL to stop them. */
void script_fence_prepare(struct wire *server, struct wire *kvd);
/* Both go by the notes in IMPORT STATUS. False: the server has refused, or is gone. */
bool script_fence_close(struct wire *server, const struct answer *status);
bool script_fence_open(struct wire *server, const struct answer *status);
/* What gives a user back what it had. Empty: nothing was taken. */
const char *script_fence_taken_rules(const struct wire *server, const struct answer *status,
                                     struct argument user);

#endif
