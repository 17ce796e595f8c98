/* eviction.c: above maxmemory, the leader chooses keys of the caches, and proposes kvd.evict for them.
 *
 * It samples, as Redis does. A cursor goes round and round each cache in the order of hashes, which is as
 * good as a random one. Of the keys that it passes, the policy takes those that are worth least, until they
 * make up for the excess.
 *
 * What is on its way through the log counts as gone already, and is not chosen again. For that, each choice
 * has a number, which its keys leave in a table of *marks*. A key that shares a mark is passed over, too.
 *
 * Writes wait for this only when it falls behind (caches.c). The loop does not wait for the disk: a sample
 * ends at the first page that is not in memory, and the next one begins when that is read.
 */
#include "eviction.h"

#include "allocate.h"
#include "application.h"
#include "batch.h"
#include "caches.h"
#include "disk_steps.h"
#include "evict.h"
#include "feeds.h"
#include "key_access.h"
#include "map_pace.h"
#include "minimum.h"
#include "page_reads.h"
#include "replica_state.h"

#include <stdlib.h>

enum {
    STEP_KEYS = 16,         /* of one look at the map */
    SAMPLE_STEPS_MAX = 256, /* a few milliseconds */
    STEPS_AT_ONCE_MAX = 4,  /* of a large sample: their lookups overlap */
    SAMPLE_NAMES_BYTES_MAX = 256 * 1024,
    SAMPLED_FOR_ONE = 10,    /* so many keys are looked at for each that goes, ... */
    SAMPLED_FOR_ONE_MIN = 4, /* ... or so many, when much has to go */
    SHARES = 16,             /* of a sample */
    KEYS_ON_WAY_MAX = 16384,
    MARKS = 4 * KEYS_ON_WAY_MAX,
    FRUITLESS_PAUSE_MS = 20,
};

struct candidate {
    uint64_t worth; /* the lowest goes first; of equal ones, that which was written first */
    struct map_version version;
    uint64_t bytes, expiry_ms;
    uint32_t tag, name_at, name_size;
    uint8_t database;
};

struct sample {
    struct replica *replica;
    uint32_t choices_on_way;
    uint8_t database;                   /* that is looked at */
    uint64_t seen[CACHE_DATABASES_MAX]; /* keys of each */
    struct candidate *list;
    uint32_t count, capacity;
    uint64_t bytes; /* of all candidates */
    struct byte_buffer names;
};

/* ---- how much ------------------------------------------------------------------------------------ */

struct on_way {
    uint64_t keys, bytes;
    uint32_t choices; /* so many of the last ones */
};

static struct on_way find_on_way(const struct replica *replica)
{
    const struct batch *const lists[] = {replica->batches->unsealed.first, replica->batches->in_flight.first,
                                         replica->is_within_entry ? replica->application->batch : NULL};
    struct on_way on_way = {0};
    for (size_t i = 0; i < sizeof lists / sizeof lists[0]; i++) {
        for (const struct batch *batch = lists[i]; batch != NULL; batch = batch->next) {
            const uint32_t choices =
                batch->evicts.keys == 0 ? 0 : replica->caches->choice - batch->evicts.first_choice + 1;
            on_way.keys += batch->evicts.keys;
            on_way.bytes += batch->evicts.bytes;
            on_way.choices = choices > on_way.choices ? choices : on_way.choices;
        }
    }
    return on_way;
}

/* A new leader first applies what its predecessors have proposed. */
static bool may_search(const struct replica *replica)
{
    return replica_leads(replica) && !replica->is_within_command &&
           map_get_meta(replica->map)->applied_term == raft_get_term(replica->raft) &&
           page_wait_is_over(replica, &replica->page_reads->of_eviction);
}

/* The bytes for which keys are to be chosen now. */
static uint64_t wanted_bytes(const struct replica *replica)
{
    const uint64_t excess = caches_excess_bytes(replica);
    /* The clients of other nodes may write during a pause, and need room then. */
    const bool is_paused =
        replica->batches->all_are_paused || (replica->batches->is_paused && !replica->caches->holds_writes);
    if (excess == 0 || is_paused || !may_search(replica)) {
        return 0;
    }
    const struct on_way on_way = find_on_way(replica);
    const bool has_more = on_way.keys < min_u64(caches_all_keys(replica), KEYS_ON_WAY_MAX);
    return has_more && on_way.bytes < excess ? excess - on_way.bytes : 0;
}

/* ---- the sample ---------------------------------------------------------------------------------- */

static uint64_t find_worth(const struct sample *sample, uint32_t tag, uint64_t expiry_ms)
{
    enum { FREQUENCY_SHIFT = 48 }; /* above any idle time */
    const struct map *map = sample->replica->map;
    struct key_uses *uses = &sample->replica->caches->uses;
    if (uses->policy == EVICT_VOLATILE_TTL) {
        return map_expiry_due_ms(expiry_ms, map_get_meta(map)->clock_offset_ms);
    }
    if (!eviction_policy_is_lru(uses->policy) && !eviction_policy_is_lfu(uses->policy)) {
        return key_uses_draw(uses);
    }
    const struct key_use use = key_uses_get(uses, tag);
    const uint64_t recency = use.is_known ? (UINT64_C(1) << FREQUENCY_SHIFT) - 1 - use.idle_ms : 0;
    return eviction_policy_is_lfu(uses->policy) ? (uint64_t)use.frequency << FREQUENCY_SHIFT | recency
                                                : recency;
}

/* Tokens of ONCE, uploads and change feeds stand among the keys, and others rely on them. */
static bool is_kept(const struct sample *sample, const struct argument *key, const struct map_value *value)
{
    return value->type == MAP_VALUE_ANSWER || value->type == MAP_VALUE_UPLOAD ||
           (value->type == MAP_VALUE_STREAM && feeds_find(sample->replica->map, sample->database, key, NULL));
}

static void consider(void *context, const uint8_t *bytes, size_t size, const struct map_value *value)
{
    struct sample *sample = context;
    const struct argument key = {bytes, size};
    const uint64_t expiry_ms = key_own_expiry(value);
    const struct caches *caches = sample->replica->caches;
    const uint32_t tag = key_uses_tag(sample->replica->map, sample->database, &key);
    const bool is_on_way = caches->choice - caches->marks[tag % MARKS] < sample->choices_on_way;
    sample->seen[sample->database]++;
    if (is_on_way || is_kept(sample, &key, value) ||
        (expiry_ms == 0 && eviction_policy_is_volatile(caches->uses.policy))) {
        return;
    }
    const struct candidate candidate = {
        .expiry_ms = expiry_ms,
        .tag = tag,
        .version = value->version,
        .bytes = map_key_bytes(bytes, size, value),
        .name_at = (uint32_t)byte_buffer_size(&sample->names),
        .name_size = (uint32_t)size,
        .database = sample->database,
    };
    key_uses_prefetch(&caches->uses, tag);
    sample->list = allocate_reserve(sample->list, &sample->capacity, sample->count + 1, sizeof *sample->list);
    sample->list[sample->count++] = candidate;
    sample->bytes += candidate.bytes;
    byte_buffer_append(&sample->names, bytes, size);
    byte_buffer_append(&sample->names, "", 1); /* the empty key has a place, too */
}

/* Each cache by its share of the keys. */
static uint8_t draw_database(struct replica *replica)
{
    uint64_t place = key_uses_draw(&replica->caches->uses) % caches_all_keys(replica);
    uint8_t database = 0;
    for (; place >= caches_keys(replica, database); database++) {
        place -= caches_keys(replica, database);
    }
    return database;
}

/* So that they are read together. */
static void gather_missing_pages(struct sample *sample, uint64_t cursor)
{
    struct map *map = sample->replica->map;
    for (int step = 0; step < SAMPLE_STEPS_MAX && cursor != 0 && map_gathers_pages(map); step++) {
        cursor = map_scan(map, sample->database, cursor, STEP_KEYS, UINT64_MAX, consider, sample);
    }
}

static void take_sample(struct sample *sample, uint64_t bytes)
{
    struct replica *replica = sample->replica;
    for (uint32_t step = 0, steps = 1; step < SAMPLE_STEPS_MAX; step += steps) {
        const uint32_t count = sample->count;
        steps = step < STEPS_AT_ONCE_MAX ? 1 : STEPS_AT_ONCE_MAX;
        sample->database = draw_database(replica);
        uint64_t *cursor = &replica->caches->cursors[sample->database];
        if (sample->seen[sample->database] >= map_keys(replica->map, sample->database)) {
            continue;
        }
        const uint64_t next = map_scan(replica->map, sample->database, *cursor, (size_t)steps * STEP_KEYS,
                                       UINT64_MAX, consider, sample);
        if (map_task_is_stopped(replica->map)) {
            gather_missing_pages(sample, next);
            sample->count = count;
            return;
        }
        *cursor = next;
        if ((sample->count >= STEP_KEYS && sample->bytes / SAMPLED_FOR_ONE >= bytes) ||
            byte_buffer_size(&sample->names) >= SAMPLE_NAMES_BYTES_MAX) {
            return;
        }
    }
}

/* ---- the choice ---------------------------------------------------------------------------------- */

static int compare_numbers(uint64_t left, uint64_t right)
{
    return (left > right) - (left < right);
}

static int compare_worth(const void *left, const void *right)
{
    const struct candidate *one = left, *other = right;
    return one->worth != other->worth ? compare_numbers(one->worth, other->worth)
           : one->version.index != other->version.index
               ? compare_numbers(one->version.index, other->version.index)
               : compare_numbers(one->name_at, other->name_at);
}

/* For the keys of one database among the first `count`. */
static void propose(const struct sample *sample, uint32_t count, uint8_t database)
{
    struct replica *replica = sample->replica;
    const struct command *command = command_by_opcode(COMMAND_OPCODE_EVICT);
    struct argument *arguments = allocate((EVICT_FIRST_KEY + count) * sizeof *arguments);
    uint8_t *versions = allocate((size_t)count * MAP_VERSION_BYTES);
    uint64_t bytes = 0;
    size_t keys = 0;
    for (const struct candidate *one = sample->list; one < sample->list + count; one++) {
        if (one->database == database) {
            map_version_write(versions + keys * MAP_VERSION_BYTES, one->version);
            arguments[EVICT_FIRST_KEY + keys++] =
                (struct argument){byte_buffer_front(&sample->names) + one->name_at, one->name_size};
            bytes += one->bytes;
        }
    }
    arguments[0] = command_name_argument(command);
    arguments[1] = (struct argument){versions, keys * MAP_VERSION_BYTES};
    const struct command_call call = {command, arguments, (uint32_t)(EVICT_FIRST_KEY + keys), database};
    struct batch *batch = batch_add_eviction(replica, &call);
    batch->evicts.first_choice =
        batch->evicts.keys == 0 ? replica->caches->choice : batch->evicts.first_choice;
    batch->evicts.keys += keys;
    batch->evicts.bytes += bytes;
    batch->evicts.encoded_bytes += (uint32_t)command_call_size(&call);
    free(versions);
    free(arguments);
}

/* If half of the caches has to go, so has the worse half of each sample, and one round is enough. The share
 * stays while the excess shrinks, for the keys ahead have not been passed yet. */
static uint32_t find_count_max(const struct sample *sample)
{
    struct caches *caches = sample->replica->caches;
    const uint64_t all_bytes = caches_all_keys(sample->replica) * (sample->bytes / sample->count);
    const uint64_t shares =
        min_u64(caches_excess_bytes(sample->replica) * SHARES / (all_bytes + 1) + 1, SHARES - 1);
    caches->evicted_shares = (uint32_t)max_u64(shares, shares == 1 ? 0 : caches->evicted_shares);
    return (uint32_t)((sample->count * max_u64(caches->evicted_shares, SHARES / SAMPLED_FOR_ONE_MIN) +
                       SHARES - 1) /
                      SHARES);
}

static void choose(struct sample *sample, uint64_t wanted)
{
    struct caches *caches = sample->replica->caches;
    const uint32_t count_max =
        (uint32_t)min_u64(find_count_max(sample), disk_steps_keys_max(sample->replica));
    uint64_t bytes = 0, databases = 0;
    uint32_t count = 0;
    for (struct candidate *one = sample->list; one < sample->list + sample->count; one++) {
        one->worth = find_worth(sample, one->tag, one->expiry_ms);
    }
    qsort(sample->list, sample->count, sizeof *sample->list, compare_worth);
    caches->choice++;
    for (uint32_t i = 0; i < count_max && bytes < wanted; i++) {
        const struct candidate one = sample->list[i];
        if (caches->marks[one.tag % MARKS] != caches->choice) { /* a sample may overlap itself */
            caches->marks[one.tag % MARKS] = caches->choice;
            bytes += one.bytes;
            databases |= UINT64_C(1) << one.database;
            sample->list[count++] = one;
        }
    }
    for (; databases != 0; databases &= databases - 1) {
        propose(sample, count, (uint8_t)__builtin_ctzll(databases));
    }
}

void eviction_propose(struct replica *replica)
{
    const uint64_t wanted = wanted_bytes(replica);
    if (wanted == 0 || replica->now_ms < replica->caches->search_ms) {
        return;
    }
    struct sample sample = {.replica = replica, .choices_on_way = find_on_way(replica).choices};
    if (replica->caches->marks == NULL) {
        replica->caches->marks = allocate_zeroed(MARKS, sizeof *replica->caches->marks);
    }
    struct map_task task = {.bytes_max = PAGE_WAIT_BYTES};
    struct map_task *before = map_set_task(replica->map, &task);
    take_sample(&sample, wanted);
    (void)map_set_task(replica->map, before);
    if (sample.count > 0) {
        choose(&sample, wanted);
    } else if (task.stop == TASK_GOES_ON || task.has_met_damage) {
        replica->caches->search_ms = replica->now_ms + FRUITLESS_PAUSE_MS;
    }
    page_wait_begin(replica, &replica->page_reads->of_eviction, &task.missing);
    free(sample.list);
    byte_buffer_deinit(&sample.names);
}

uint64_t eviction_deadline_ms(const struct replica *replica)
{
    return wanted_bytes(replica) > 0 ? max_u64(replica->caches->search_ms, replica->now_ms) : UINT64_MAX;
}
