/* dispatch.h: what happens to a request. See dispatch.c. */
#ifndef DISPATCH_H
#define DISPATCH_H

#include "dispatch_write.h"

enum begin_result dispatch_begin(struct replica *replica, const struct request *request);

#endif
