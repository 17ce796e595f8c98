/* dispatch_script.h: begins a request that the leader runs before the log: a script, an EXEC behind WATCH, or
 * a change of users or settings. */
#ifndef DISPATCH_SCRIPT_H
#define DISPATCH_SCRIPT_H

#include "request_steps.h"

enum wait_reason dispatch_script(struct replica *replica, const struct request *request);

#endif
