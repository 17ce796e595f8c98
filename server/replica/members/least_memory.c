/* least_memory.c: see least_memory.h. */
#include "least_memory.h"

#include "gateway_table.h"
#include "item_limits.h"
#include "minimum.h"
#include "peers.h"
#include "replica_state.h"
#include "rules.h"
#include "shared_row.h"

/* For the replies that are kept for gateways: a part of request-memory, and the largest value fits. */
enum { KEPT_PARTS = 4, KEPT_SPARE_BYTES = 1 << 20 };

struct told {
    uint64_t least, most;
    bool is_complete; /* each member has told its own */
};

static struct told gather_told(const struct replica *replica)
{
    const uint64_t own = replica_request_bytes_max(replica);
    struct told told = {own, own, true};
    for (uint32_t i = 0; i < replica->peers->count; i++) {
        const struct peer *peer = &replica->peers->list[i];
        const uint64_t bytes =
            peer->is_self || peer->standing != PEER_MEMBER ? own : peer->hello.request_bytes_max;
        told.is_complete = told.is_complete && bytes != 0;
        told.least = bytes != 0 ? min_u64(told.least, bytes) : told.least;
        told.most = max_u64(told.most, bytes);
    }
    return told;
}

/* 0: all members are alike. */
static uint64_t find_least(const struct replica *replica)
{
    const struct told told = gather_told(replica);
    const uint64_t stored = shared_row_least_memory(replica->map);
    if (!told.is_complete && stored != 0) {
        return min_u64(stored, told.least);
    }
    return told.least < told.most ? told.least : 0;
}

/* Less data than this makes no reply that exceeds the fixed limits. */
static bool has_much_data(const struct map *map)
{
    enum { BYTES_MIN = 4 << 20 };
    struct map_usage usage;
    map_get_usage(map, &usage);
    return max_u64(usage.used_bytes, usage.stored_bytes) + usage.buffer_bytes >= BYTES_MIN;
}

uint64_t least_memory_to_store(const struct replica *replica)
{
    const uint64_t least = replica_write_bytes_max(replica);
    const bool limits_replies = least > ITEMS_MEMORY_BYTES_MIN &&
                                rules_in_force(replica) >= COMMAND_RULES_VERSION_OF_LARGE_DELIVERIES &&
                                (shared_row_least_memory(replica->map) != 0 || has_much_data(replica->map));
    return limits_replies ? least : replica->least_request_bytes;
}

void least_memory_follow(struct replica *replica)
{
    const uint64_t before = replica_write_bytes_max(replica);
    replica->least_request_bytes = find_least(replica);
    replica->gateways->bytes_max =
        min_u64(replica_write_bytes_max(replica) / KEPT_PARTS + KEPT_SPARE_BYTES, GATEWAY_KEPT_BYTES_MAX);
    if (replica_write_bytes_max(replica) != before) {
        replica_log(replica, REPLICA_LOG_INFO, "write-limit", "request-memory=%llu",
                    (unsigned long long)replica_write_bytes_max(replica));
    }
}
