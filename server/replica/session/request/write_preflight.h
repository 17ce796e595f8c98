/* write_preflight.h: what the cost of a write decides before it goes into the log. See write_preflight.c. */
#ifndef WRITE_PREFLIGHT_H
#define WRITE_PREFLIGHT_H

#include "dispatch_write.h"

/* For a write that is about to begin. False: it may go on. Else it waits or is refused, as *result says. */
bool write_preflight_holds(struct replica *replica, const struct request *request, enum wait_reason *result);

#endif
