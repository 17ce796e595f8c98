/* caches.c: what every node does for the databases that are caches, since any node may lead next.
 *
 * It has its map count the size of the data with each write. It remembers the uses of keys (key_uses.h), and
 * tells the other members of the reads that it has served. News that are lost only make a choice worse.
 *
 * And it decides for its own clients whether a write above maxmemory is refused: only if eviction cannot make
 * room. The numbers of keys mostly tell that. But the last keys of a cache may be ones that are never
 * evicted, or the leader may have other settings. So a node also refuses when entries have come for seconds
 * without an eviction among them.
 *
 * Clients can write faster than the leader evicts. So a node holds its clients' writes back while the data is
 * well above its *floor*: the least size that it had, or maxmemory if that is more. A limit that is lowered
 * thus stops nobody. If the data does not shrink meanwhile, there are two cases. Either nothing was evicted,
 * so the leader may have a higher limit: then the data's size is the new floor. Or the leader has evicted all
 * that it may: then the node refuses writes, until a key is evicted again or the data is within the limit.
 */
#include "caches.h"

#include "import_row.h"
#include "minimum.h"
#include "peers.h"
#include "replica_state.h"

#include <stdlib.h>
#include <string.h>

enum {
    NEWS_INTERVAL_MS = 100,
    STALL_MS = 5000,
    HOLD_MS = 2000,
    STALL_ENTRIES = 64,    /* time alone also passes while nobody leads */
    USES_SHARES = 4,       /* of request-memory: one is for the table of uses */
    SLACK_BYTES = 1 << 20, /* the data may exceed its floor by this ... */
    SLACK_SHARES = 16,     /* ... and by one such share of maxmemory */
};

uint64_t caches_keys(const struct replica *replica, unsigned database)
{
    const enum eviction_policy policy = (enum eviction_policy)replica->options.eviction_policy;
    if (policy == EVICT_NOTHING || !cache_databases_have(replica->caches->uses.caches, database)) {
        return 0;
    }
    return eviction_policy_is_volatile(policy) ? map_expiring_keys(replica->map, database)
                                               : map_keys(replica->map, database);
}

uint64_t caches_all_keys(const struct replica *replica)
{
    uint64_t count = 0;
    for (uint64_t left = replica->caches->uses.caches; left != 0; left &= left - 1) {
        count += caches_keys(replica, (unsigned)__builtin_ctzll(left));
    }
    return count == 0 || import_row_follows(replica->map) ? 0 : count;
}

uint64_t caches_excess_bytes(const struct replica *replica)
{
    const uint64_t limit = replica->options.data_bytes_max;
    uint64_t bytes;
    return limit != 0 && map_exact_bytes(replica->map, &bytes) && bytes > limit ? bytes - limit : 0;
}

bool caches_make_room(const struct replica *replica)
{
    const struct caches *caches = replica->caches;
    return caches_all_keys(replica) > 0 && !caches->is_stalled &&
           (replica->now_ms - caches->well_ms < STALL_MS ||
            map_get_meta(replica->map)->applied_index - caches->well_index < STALL_ENTRIES);
}

static void note_well(struct replica *replica, bool has_evicted)
{
    replica->caches->has_evicted = has_evicted;
    replica->caches->is_stalled = false;
    replica->caches->well_ms = replica->now_ms;
    replica->caches->well_index = map_get_meta(replica->map)->applied_index;
}

void caches_note_eviction(struct replica *replica)
{
    note_well(replica, true);
}

static bool has_leader(const struct replica *replica)
{
    return replica_leads(replica) || replica_has_fresh_leader(replica);
}

bool caches_hold_writes(const struct replica *replica)
{
    return replica->caches->holds_writes && has_leader(replica);
}

static bool should_hold_writes(struct replica *replica)
{
    struct caches *caches = replica->caches;
    const uint64_t limit = replica->options.data_bytes_max;
    uint64_t bytes;
    if (limit == 0 || !map_exact_bytes(replica->map, &bytes)) {
        caches->floor_bytes = 0;
        return false;
    }
    caches->floor_bytes =
        max_u64(limit, caches->floor_bytes == 0 ? bytes : min_u64(caches->floor_bytes, bytes));
    if (!caches_make_room(replica) || bytes <= caches->floor_bytes + SLACK_BYTES + limit / SLACK_SHARES) {
        return false;
    }
    if (!caches->holds_writes || bytes < caches->looked_bytes || !has_leader(replica)) {
        caches->look_ms = replica->now_ms + (caches->has_evicted ? STALL_MS : HOLD_MS);
    }
    caches->looked_bytes = bytes;
    if (replica->now_ms < caches->look_ms) {
        return true;
    }
    caches->is_stalled = caches->has_evicted;
    caches->floor_bytes = caches->has_evicted ? caches->floor_bytes : bytes;
    return false;
}

static void decide_on_writes(struct replica *replica)
{
    const bool holds = should_hold_writes(replica);
    if (replica->caches->holds_writes && !holds) {
        replica_wake(replica);
    }
    replica->caches->holds_writes = holds;
}

void caches_follow(struct replica *replica)
{
    struct key_uses *uses = &replica->caches->uses;
    const uint64_t named = cluster_setting(replica->map, CLUSTER_SETTING_CACHES);
    if (named == 0 && uses->caches == 0) {
        return;
    }
    const bool is_new = map_uses(replica->map) == NULL; /* also after a snapshot */
    map_set_counting(replica->map, named != 0);
    map_set_uses(replica->map, named != 0 ? uses : NULL);
    if (named == 0) {
        key_uses_deinit(uses);
        decide_on_writes(replica);
        return;
    }
    uses->now_ms = replica->now_ms;
    uses->caches = named;
    uses->policy = (enum eviction_policy)replica->options.eviction_policy;
    uses->has_limit = replica->options.data_bytes_max != 0;
    uint64_t keys_count = 0;
    for (uint64_t left = named; left != 0; left &= left - 1) {
        keys_count += map_keys(replica->map, (unsigned)__builtin_ctzll(left));
    }
    key_uses_reserve(uses, keys_count, replica_request_bytes_max(replica) / USES_SHARES);
    if (is_new) {
        replica->caches->uncounted_index = map_get_meta(replica->map)->applied_index;
    }
    if (is_new || caches_excess_bytes(replica) == 0 || caches_all_keys(replica) == 0) {
        note_well(replica, false); /* no eviction is missing */
    }
    decide_on_writes(replica);
}

static uint64_t news_due_ms(const struct caches *caches)
{
    return byte_buffer_size(&caches->uses.news) > 0 ? caches->news_ms : UINT64_MAX;
}

uint64_t caches_deadline_ms(const struct replica *replica)
{
    const struct caches *caches = replica->caches;
    return min_u64(news_due_ms(caches), caches->holds_writes ? caches->look_ms : UINT64_MAX);
}

void caches_tick(struct replica *replica)
{
    struct byte_buffer *news = &replica->caches->uses.news;
    if (replica->now_ms < news_due_ms(replica->caches)) {
        return;
    }
    const uint32_t size = (uint32_t)byte_buffer_size(news);
    struct bus_message message = {.type = BUS_MESSAGE_USES,
                                  .bytes = raft_payload_copy(byte_buffer_front(news), size)};
    for (uint32_t i = 0; i < replica->peers->count && !replica->stopping; i++) {
        const struct peer *peer = &replica->peers->list[i];
        if (!peer->is_self && peer->hello_known) {
            replica->io.send(replica->io.context, peer->member.node_id, &message);
        }
    }
    raft_payload_unref(message.bytes);
    byte_buffer_consume(news, size);
    replica->caches->news_ms = replica->now_ms + NEWS_INTERVAL_MS;
}

void caches_destroy(struct replica *replica)
{
    key_uses_deinit(&replica->caches->uses);
    free(replica->caches->marks);
}
