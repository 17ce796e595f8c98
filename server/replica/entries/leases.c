/* leases.c: see leases.h. */
#include "leases.h"

#include "link_time.h"
#include "minimum.h"
#include "replica_state.h"

enum { ROUND_TRIPS = 4 }; /* an election takes about five */

static uint64_t clock_ms(const struct replica *replica)
{
    return max_u64(replica->now_ms, replica_now_us(replica) / 1000);
}

bool leases_cover_reads(struct replica *replica)
{
    if (replica->options.leader_reads_lease == 0 || !replica_leads(replica)) {
        return false;
    }
    const uint64_t wanted_ms = ROUND_TRIPS * link_time_round_trip_us(replica) / 1000;
    return raft_lease_holds(replica->raft, (uint32_t)min_u64(max_u64(wanted_ms, LEASE_MS_MIN), LEASE_MS_MAX),
                            clock_ms(replica));
}

void leases_count_from_now(const struct replica *replica, struct raft_message *message)
{
    if (message->lease_ms > 0) {
        message->lease_ms += (uint32_t)min_u64(clock_ms(replica) - replica->now_ms, UINT32_MAX / 2);
    }
}
