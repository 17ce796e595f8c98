/* leases.c: see leases.h. */
#include "leases.h"

#include "command_versions.h"
#include "link_time.h"
#include "minimum.h"
#include "peers.h"
#include "replica_state.h"
#include "rules.h"

enum { ROUND_TRIPS = 4 }; /* an election takes about five */

static uint64_t clock_ms(const struct replica *replica)
{
    return max_u64(replica->now_ms, replica_now_us(replica) / 1000);
}

bool leases_cover_reads(struct replica *replica)
{
    if (replica->options.leader_reads_lease == 0 || !replica_leads(replica) ||
        rules_in_force(replica) < COMMAND_RULES_VERSION_OF_LEASES) {
        return false;
    }
    const uint64_t wanted_ms = ROUND_TRIPS * link_time_round_trip_us(replica) / 1000;
    return raft_lease_holds(replica->raft, (uint32_t)min_u64(max_u64(wanted_ms, LEASE_MS_MIN), LEASE_MS_MAX),
                            clock_ms(replica));
}

/* An older member cannot read a lease. It need not: no leader asks for one while it is in the cluster. */
void leases_fit_to_peer(const struct replica *replica, struct raft_message *message)
{
    const struct peer *peer = message->lease_ms == 0 ? NULL : peers_find(replica, message->to);
    if (peer != NULL && peer->hello_known && peer->hello.protocol_version < BUS_PROTOCOL_VERSION_OF_LEASES) {
        message->lease_ms = 0;
    }
}

void leases_count_from_now(const struct replica *replica, struct raft_message *message)
{
    if (message->lease_ms > 0) {
        message->lease_ms += (uint32_t)min_u64(clock_ms(replica) - replica->now_ms, UINT32_MAX / 2);
    }
}
