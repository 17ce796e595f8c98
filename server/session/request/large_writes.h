/* large_writes.h: writes that may take more than request-memory. See large_writes.c. */
#ifndef LARGE_WRITES_H
#define LARGE_WRITES_H

#include "command_call.h"

struct replica_client;

enum large_write {
    LARGE_WRITE_NO,
    LARGE_WRITE_UNKNOWN, /* until the requests before it are answered */
    LARGE_WRITE_MAYBE,
};

/* For a write that is about to begin. */
enum large_write large_writes_judge(struct replica_client *client, uint64_t number,
                                    const struct command_call *call);
/* Makes the request an EXEC that the leader runs. `call` may borrow from the slot, and is void afterwards. */
void large_writes_lead(struct replica_client *client, uint64_t number, const struct command_call *call);

#endif
