/* dispatch.h: begins a request. See dispatch.c. */
#ifndef DISPATCH_H
#define DISPATCH_H

#include "request_steps.h"

/* All earlier requests of its connection have begun, and it may take STEP_ANY. */
enum wait_reason dispatch_begin(struct replica *replica, const struct request *request);

#endif
