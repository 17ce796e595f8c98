/* old_rules.h: clients wait while the cluster goes by rules that are older than 0.6.0. */
#ifndef OLD_RULES_H
#define OLD_RULES_H

#include "client.h"
#include "command_call.h"

#define OLD_RULES_ERROR                                                                                      \
    "CLUSTERDOWN this node serves no clients below cluster version 11: start all members, or let this node " \
    "lead"

bool old_rules_are_in_force(const struct replica *replica);
/* False: the leader is of 0.6.0, and a member might not understand what this node forwards. */
bool old_rules_allow_forwarding(const struct replica *replica);
/* True: this request waits until the rules have risen. */
bool old_rules_hold(const struct replica_client *client, const struct command_call *call);

#endif
