/* dispatch_local.h: begins a command that its node answers without the log. */
#ifndef DISPATCH_LOCAL_H
#define DISPATCH_LOCAL_H

#include "request_steps.h"

enum wait_reason dispatch_local(struct replica *replica, const struct request *request);

#endif
