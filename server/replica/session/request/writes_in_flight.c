/* writes_in_flight.c: see writes_in_flight.h. */
#include "writes_in_flight.h"

#include "batch.h"
#include "command_key_use.h"
#include "minimum.h"
#include "once.h"
#include "replica_state.h"
#include "storage_hash.h"
#include "transaction_walk.h"

enum {
    BUCKETS = 2048,
    BUCKET_KEYS = 8,
    QUEUED_KEYS = 2048,
    SERIALS = 32768,   /* an older write counts as answered */
    WAIT_MS_MAX = 500, /* reads go on beside a long script, or a disk that hangs */
};

struct written_key {
    uint32_t hash, serial;
};

struct queued_key {
    uint64_t hash;
    uint32_t serial;
};

struct writes_in_flight {
    uint32_t last_serial; /* writes are numbered from 1, and the numbers wrap */
    uint32_t count;
    uint32_t clear_serial;  /* of the last write that is about all keys */
    uint64_t due_ms;        /* when the reads that wait are looked at again; 0: none waits */
    uint32_t open[SERIALS]; /* the serial number of a write in flight, at its place; else another one, or 0 */
    struct written_key keys[BUCKETS][BUCKET_KEYS];
    /* A bucket costs a cache miss, so keys wait here until a read looks. Many writes are answered by then. */
    struct queued_key queue[QUEUED_KEYS];
    uint32_t queue_begin, queue_end;
};

static bool is_open(const struct writes_in_flight *all, uint32_t serial)
{
    return serial != 0 && all->open[serial % SERIALS] == serial;
}

static uint64_t hash_of(const struct replica *replica, struct argument key)
{
    return storage_hash_key(replica->options.seed, key.bytes, key.size);
}

/* NULL: the bucket does not have it. */
static struct written_key *find(struct writes_in_flight *all, uint64_t hash)
{
    struct written_key *bucket = all->keys[hash % BUCKETS];
    for (struct written_key *one = bucket; one < bucket + BUCKET_KEYS; one++) {
        if (one->hash == (uint32_t)(hash >> 32)) {
            return one;
        }
    }
    return NULL;
}

static struct written_key *oldest_of(const struct writes_in_flight *all, struct written_key *bucket)
{
    struct written_key *oldest = bucket;
    for (struct written_key *one = bucket; one < bucket + BUCKET_KEYS; one++) {
        oldest = all->last_serial - one->serial > all->last_serial - oldest->serial ? one : oldest;
    }
    return oldest;
}

static void shorten_queue(struct writes_in_flight *all, uint32_t size)
{
    while (all->queue_end - all->queue_begin > size) {
        const struct queued_key *key = &all->queue[all->queue_begin++ % QUEUED_KEYS];
        if (is_open(all, key->serial)) {
            struct written_key *place = find(all, key->hash);
            place = place != NULL ? place : oldest_of(all, all->keys[key->hash % BUCKETS]);
            *place = (struct written_key){(uint32_t)(key->hash >> 32), key->serial};
        }
    }
}

static void add_keys(struct replica *replica, struct command_call call, uint32_t serial)
{
    enum { ONCE_WORDS = 3 };
    struct writes_in_flight *all = replica->sessions->writes_in_flight;
    struct command room;
    if (once_is(call.command) && call.count > ONCE_WORDS) {
        call.arguments += ONCE_WORDS;
        call.count -= ONCE_WORDS;
        call.command = command_find(call.arguments[0].bytes, call.arguments[0].size);
    }
    const struct command *command =
        call.command == NULL ? NULL : command_with_named_keys(call.command, &room);
    for (uint32_t at = 0;
         command != NULL && (at = command_next_key(command, call.arguments, call.count, at)) != 0;) {
        shorten_queue(all, QUEUED_KEYS - 1);
        all->queue[all->queue_end++ % QUEUED_KEYS] =
            (struct queued_key){hash_of(replica, call.arguments[at]), serial};
    }
}

static void add_write(struct replica *replica, struct slot *slot, const struct command_call *call)
{
    struct writes_in_flight *all = replica->sessions->writes_in_flight;
    all->last_serial += all->last_serial == UINT32_MAX ? 2 : 1;
    all->open[all->last_serial % SERIALS] = slot->write_serial = all->last_serial;
    all->count++;
    FOR_EACH_COMMAND (walk, call) {
        const uint32_t flags = (uint32_t)walk.call.command->flags;
        if ((flags & COMMAND_CLEARS) != 0) {
            all->clear_serial = slot->write_serial;
        } else if ((flags & (COMMAND_WRITE | COMMAND_RUNS_SCRIPT)) != 0 &&
                   (flags & COMMAND_ONLY_READS) == 0) {
            add_keys(replica, walk.call, slot->write_serial);
        }
    }
}

void writes_in_flight_remove(struct replica *replica, struct slot *slot)
{
    struct writes_in_flight *all = replica->sessions->writes_in_flight;
    if (is_open(all, slot->write_serial)) {
        all->open[slot->write_serial % SERIALS] = 0;
    }
    slot->write_serial = 0;
    all->count--;
    if (all->due_ms != 0) {
        all->due_ms = 0;
        replica_wake(replica);
    }
}

/* Of the writes in flight to its keys, the latest; 0: there is none. */
static uint32_t find_latest(struct replica *replica, const struct command_call *call)
{
    struct writes_in_flight *all = replica->sessions->writes_in_flight;
    shorten_queue(all, 0);
    uint32_t latest = is_open(all, all->clear_serial) ? all->clear_serial : 0;
    FOR_EACH_COMMAND (walk, call) {
        const struct command_call *one = &walk.call;
        for (uint32_t at = 0; (at = command_next_key(one->command, one->arguments, one->count, at)) != 0;) {
            const struct written_key *key = find(all, hash_of(replica, one->arguments[at]));
            if (key != NULL && is_open(all, key->serial) &&
                (latest == 0 || all->last_serial - key->serial < all->last_serial - latest)) {
                latest = key->serial;
            }
        }
    }
    return latest;
}

void writes_in_flight_note(struct replica *replica, struct slot *slot, const struct command_call *call)
{
    if ((call->command->flags & (COMMAND_WRITE | COMMAND_RUNS_SCRIPT)) != 0) {
        add_write(replica, slot, call);
    } else if (replica->sessions->writes_in_flight->count > 0) {
        slot->awaited_serial = find_latest(replica, call);
        slot->read_begun_ms = replica->now_ms;
    }
}

bool writes_in_flight_hold(const struct replica_client *client, const struct slot *slot)
{
    const struct replica *replica = client->replica;
    struct writes_in_flight *all = replica->sessions->writes_in_flight;
    const uint64_t due_ms =
        slot->read_begun_ms + min_u64(WAIT_MS_MAX, client_leader_wait_ms(replica, client) / 2);
    if (!is_open(all, slot->awaited_serial) || replica->now_ms >= due_ms || slot->was_begun ||
        replica->batches->is_paused) {
        return false;
    }
    all->due_ms = all->due_ms == 0 ? due_ms : min_u64(all->due_ms, due_ms);
    return true;
}

static void tick(struct replica *replica)
{
    struct writes_in_flight *all = replica->sessions->writes_in_flight;
    if (all->due_ms != 0 && replica->now_ms >= all->due_ms) {
        all->due_ms = 0;
        replica_wake(replica);
    }
}

static uint64_t deadline_ms(const struct replica *replica)
{
    const uint64_t due_ms = replica->sessions->writes_in_flight->due_ms;
    return due_ms == 0 ? UINT64_MAX : due_ms;
}

const struct feature writes_in_flight_feature = {
    .node_bytes = sizeof(struct writes_in_flight), .tick = tick, .deadline_ms = deadline_ms};
