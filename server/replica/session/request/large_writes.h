/* large_writes.h: writes that may take more than request-memory. See large_writes.c. */
#ifndef LARGE_WRITES_H
#define LARGE_WRITES_H

#include "command_call.h"

struct replica;
struct replica_client;

enum large_write {
    LARGE_WRITE_NO,
    LARGE_WRITE_UNKNOWN, /* until the requests before it are answered */
    LARGE_WRITE_MAYBE,
};

/* For a write that is about to begin. */
enum large_write large_writes_judge(struct replica_client *client, uint64_t number,
                                    const struct command_call *call);
/* Not a pop that waits for items, and nothing that is too large for a transaction. */
bool large_writes_can_be_led(const struct replica *replica, const struct command_call *call);
/* Makes the request an EXEC that the leader runs. `call` may borrow from the slot, and is void afterwards. */
void large_writes_lead(struct replica_client *client, uint64_t number, const struct command_call *call);

#endif
