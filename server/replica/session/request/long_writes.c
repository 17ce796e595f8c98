/* long_writes.c: writes that take long to apply go into the log one after the other.
 *
 * A write waits for all that is before it in the log. Fifty SUNIONSTOREs are a short entry, and would hold
 * everybody for seconds. So each node lets only so much of such work be on its way. The other long writes
 * wait with their clients, and short ones pass them.
 */
#include "long_writes.h"

#include "command_cost.h"
#include "replica_state.h"

enum {
    REACH_ON_WAY_MAX = 256 * 1024, /* some 10 ms; one more write may go beyond it */
    LONG_REACH_MIN = 8 * 1024,
};

bool long_writes_hold(struct replica_client *client, uint64_t number, const struct command_call *call)
{
    const uint64_t reach = command_cost_reach(client->replica->map, call, REACH_ON_WAY_MAX);
    struct slot *slot = client_slot(client, number);
    slot->reach = reach < LONG_REACH_MIN ? 0 : reach < REACH_ON_WAY_MAX ? (uint32_t)reach : REACH_ON_WAY_MAX;
    return slot->reach > 0 && client->replica->sessions->reach_on_way >= REACH_ON_WAY_MAX;
}
