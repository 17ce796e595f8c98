/* redis_users.h: the ACL users of Redis: kvcli import --users, and their check. */
#ifndef REDIS_USERS_H
#define REDIS_USERS_H

#include "findings.h"
#include "wire.h"

/* `line`: "user NAME RULE...". It changes nothing. */
void redis_users_check(struct findings *findings, struct wire *kvd, const char *line);
/* For a line of ACL LIST. It warns if a copy of that user could lock gateways out, and lists them. */
void redis_users_check_gateways(struct wire *kvd, const char *line);

#endif
