/* old_rules.h: clients wait while the cluster goes by rules that are older than the last release. */
#ifndef OLD_RULES_H
#define OLD_RULES_H

#include "client.h"
#include "command_call.h"

/* True: this request waits until the rules have risen. */
bool old_rules_hold(const struct replica_client *client, const struct command_call *call);

#endif
