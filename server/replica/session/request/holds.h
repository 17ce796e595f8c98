/* holds.h: what may hold or refuse a request, whatever its route: the state of the node, its user's rights, a
 * pause, and earlier messages. */
#ifndef HOLDS_H
#define HOLDS_H

#include "request_steps.h"

/* Both return true if the request does not go on. Then `reason` says why; BEGUN means that it is answered. */
bool holds_apply(struct replica *replica, const struct request *request, enum wait_reason *reason);
/* `needs_log`: it is a PUBLISH that goes through the log. */
bool holds_apply_to_messages(struct replica *replica, const struct request *request, bool needs_log,
                             enum wait_reason *reason);

#endif
