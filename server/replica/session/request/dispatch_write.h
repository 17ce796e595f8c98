/* dispatch_write.h: how a request gets into the log: in a batch, through the leader, or as an upload. */
#ifndef DISPATCH_WRITE_H
#define DISPATCH_WRITE_H

#include "request_steps.h"

/* For a write whose turn has come. */
enum wait_reason dispatch_write(struct replica *replica, const struct request *request);
/* A plain client knows no other node: its command travels. */
enum wait_reason dispatch_forward(struct replica *replica, const struct request *request, bool is_read);
/* The refusal is answered, or waits while it is not known yet which rules all members know. */
enum wait_reason dispatch_refuse(struct replica *replica, const struct request *request, const char *refusal);

#endif
