/* sim_caches.c: see sim_caches.h. */
#include "sim_caches.h"

#include "sim_caller.h"
#include "sim_client.h"
#include "sim_gateway.h"

#include "number_parse.h"
#include "replica_state.h"

#include <inttypes.h>
#include <stdlib.h>

#define PREFIX "wc" /* client_history.c leaves these keys alone */
#define KEY    PREFIX "%u"

enum {
    KEYS = 6,
    STEP_US = 20000,
    SLACK_MS = 100, /* for the way to the client, and the steps */
    OPEN_MAX = 12,  /* requests */
};

enum mode { MODE_DEFAULT, MODE_OPTIN, MODE_OPTOUT, MODE_NOLOOP, MODE_BCAST, MODES };

/* The number of a request is its kind * KEYS + its key. */
enum kind { KIND_SETUP = 1, KIND_READ, KIND_WRITE, KIND_WRITE_AND_READ, KIND_READ_AND_WRITE };

struct cached {
    bool is_valid;
    bool is_exact;  /* only a later change can invalidate it */
    uint32_t value; /* 0: the key is absent */
    uint64_t read_us;
    uint64_t applied; /* by its node when the reply left */
    uint64_t
        stale_ms; /* by that node's clock, or its gateway's: since when another value is known; 0: none is */
};

struct sim_cache {
    struct sim_random random;
    struct sim_caller caller, witness; /* the second one reads after invalidations */
    enum mode mode;
    struct cached keys[KEYS];
    uint32_t last_value;
    uint64_t paused_ms; /* when its node was last seen paused */
};

static unsigned draw(struct sim_cache *cache, unsigned limit)
{
    return (unsigned)sim_random_below(&cache->random, limit);
}

static uint32_t value_of(const void *text, size_t size)
{
    int64_t value;
    return size > 0 && number_parse_int64(text, size, &value) ? (uint32_t)value : 0;
}

/* ---- what a client hears ---- */

static void drop_all(struct sim_cache *cache)
{
    for (unsigned key = 0; key < KEYS; key++) {
        cache->keys[key].is_valid = false;
    }
}

static void on_witness_answer(void *owner, uint32_t old_value, const struct answer *answer, bool is_heard)
{
    const struct sim_cache *cache = owner;
    (void)is_heard;
    if (answer->type == ANSWER_STRING && value_of(answer->text, answer->size) == old_value) {
        sim_fail(cache->caller.sim, SIM_HISTORY, "the value %u is read after its invalidation",
                 (unsigned)old_value);
    }
}

/* Then a gateway names all keys, changed or not. The reply may have been on its way. */
static bool may_be_of_failover(const struct sim_cache *cache, const struct cached *cached)
{
    enum { WAY_US_MAX = 1000000 };
    const struct sim_gateway *gateway = cache->caller.connection->gateway;
    return gateway != NULL && sim_gateway_unready_us(gateway) + WAY_US_MAX >= cached->read_us;
}

static void on_invalidation(struct sim_cache *cache, const struct answer *keys)
{
    const struct sim_knobs *knobs = &cache->caller.sim->knobs;
    const bool is_final = knobs->tracked_keys == 0 && knobs->databases == 1; /* SWAPDB brings values back */
    if (keys->type == ANSWER_NIL) {
        drop_all(cache);
    }
    for (size_t i = 0; i < keys->count; i++) {
        const unsigned key = (unsigned)(keys->elements[i].text[sizeof PREFIX - 1] - '0');
        assert(key < KEYS);
        struct cached *cached = &cache->keys[key];
        if (is_final && cached->is_valid && cached->is_exact && cached->value != 0 &&
            !may_be_of_failover(cache, cached) && sim_caller_connect(&cache->witness, true)) {
            sim_caller_send(&cache->witness, cached->value, "GET " KEY, key);
        }
        cache->caller.sim->counts.work[SIM_FEATURE_TRACKING] += cached->is_valid;
        cached->is_valid = false;
    }
}

/* Of a GET, also within EXEC. NULL: there is none. */
static const struct answer *find_value(const struct answer *answer)
{
    const struct answer *found = answer->type == ANSWER_STRING || answer->type == ANSWER_NIL ? answer : NULL;
    for (size_t i = 0; i < answer->count && found == NULL; i++) {
        found = find_value(&answer->elements[i]);
    }
    return found;
}

static void on_answer(void *owner, uint32_t request, const struct answer *answer, bool is_heard)
{
    struct sim_cache *cache = owner;
    const enum kind kind = request / KEYS;
    const struct answer *value = find_value(answer);
    if (!is_heard) {
        return;
    }
    if (answer->type == ANSWER_PUSH) {
        on_invalidation(cache, &answer->elements[1]);
    } else if (kind == KIND_SETUP) {
        if (answer->type == ANSWER_ERROR) {
            sim_caller_hang_up(&cache->caller);
        }
    } else if (cache->mode == MODE_NOLOOP && kind != KIND_READ &&
               (kind != KIND_WRITE_AND_READ || value == NULL)) {
        drop_all(cache);
    } else if (kind != KIND_WRITE && value != NULL) {
        cache->keys[request % KEYS] = (struct cached){
            .read_us = cache->caller.sim->now_us,
            .is_valid = true,
            .is_exact = kind == KIND_READ && cache->mode != MODE_BCAST,
            .value = value_of(value->text, value->size),
            .applied = cache->caller.connection->applied,
        };
    }
}

/* ---- what it sends ---- */

static void send_setup(struct sim_cache *cache, const char *line)
{
    sim_caller_send(&cache->caller, KIND_SETUP * KEYS, "%s", line);
}

static uint32_t next_value(struct sim_cache *cache)
{
    return cache->last_value += (uint32_t)cache->caller.sim->knobs.caches;
}

static void send_write(struct sim_cache *cache, unsigned key)
{
    const unsigned form = draw(cache, 6);
    if (form == 0) {
        sim_caller_send(&cache->caller, KIND_WRITE * KEYS, "DEL " KEY, key);
    } else if (form == 1 && key > 0) { /* in one direction, so that no value comes back */
        sim_caller_send(&cache->caller, KIND_WRITE * KEYS, "RENAME " KEY " " KEY, key, key - 1);
    } else {
        sim_caller_send(&cache->caller, KIND_WRITE * KEYS, "SET " KEY " %u%s", key, next_value(cache),
                        form == 2 ? " PX 300" : "");
    }
}

static void send_transaction(struct sim_cache *cache, enum kind kind, unsigned key)
{
    char set[64];
    (void)snprintf(set, sizeof set, "SET " KEY " %u", key, next_value(cache));
    send_setup(cache, "MULTI");
    if (kind == KIND_WRITE_AND_READ) {
        send_setup(cache, set);
    }
    sim_caller_send(&cache->caller, KIND_SETUP * KEYS, "GET " KEY, key);
    if (kind == KIND_READ_AND_WRITE) {
        send_setup(cache, set);
    }
    sim_caller_send(&cache->caller, kind * KEYS + key, "EXEC");
}

static void send_read(struct sim_cache *cache, enum kind kind, unsigned key)
{
    static const char SET[] = "redis.call('set', unpack(ARGV))";
    if (cache->mode == MODE_OPTIN) {
        send_setup(cache, "CLIENT CACHING YES");
    } else if (cache->mode == MODE_OPTOUT && draw(cache, 2) == 0) {
        send_setup(cache, "CLIENT CACHING NO");
        sim_caller_send(&cache->caller, SIM_CALLER_IGNORED, "GET " KEY, key);
    }
    if (kind == KIND_READ && draw(cache, 2) == 0) {
        sim_caller_send(&cache->caller, kind * KEYS + key, "GET " KEY, key);
    } else if (draw(cache, 2) == 0) {
        send_transaction(cache, kind, key);
    } else {
        sim_caller_send(&cache->caller, kind * KEYS + key,
                        "EVAL \"%s local v = redis.call('get', ARGV[1]) %s return v\" 0 " KEY " %u",
                        kind == KIND_WRITE_AND_READ ? SET : "", kind == KIND_READ_AND_WRITE ? SET : "", key,
                        next_value(cache));
    }
}

static void connect_anew(struct sim_cache *cache)
{
    static const char *const OPTIONS[MODES] = {"", "OPTIN", "OPTOUT", "NOLOOP", ("BCAST PREFIX " PREFIX)};
    sim_caller_hang_up(&cache->caller);
    sim_caller_hang_up(&cache->witness);
    drop_all(cache);
    cache->paused_ms = 0;
    cache->mode = draw(cache, MODES);
    if (sim_caller_connect(&cache->caller, draw(cache, 4) != 0)) {
        send_setup(cache, "HELLO 3");
        sim_caller_send(&cache->caller, KIND_SETUP * KEYS, "CLIENT TRACKING ON %s", OPTIONS[cache->mode]);
    }
}

static void send_pipeline(struct sim_cache *cache)
{
    static const enum kind KINDS[] = {KIND_READ,  KIND_READ,           KIND_READ,          KIND_WRITE,
                                      KIND_WRITE, KIND_WRITE_AND_READ, KIND_READ_AND_WRITE};
    for (unsigned left = 1 + draw(cache, 3); left > 0; left--) {
        const enum kind kind = KINDS[draw(cache, sizeof KINDS / sizeof *KINDS)];
        const unsigned key = draw(cache, KEYS);
        if (kind == KIND_WRITE) {
            send_write(cache, key);
        } else {
            send_read(cache, kind, key);
        }
    }
}

/* ---- the checks ---- */

/* NULL: it has none that can be read now. */
static struct map *map_of(const struct sim_node *node)
{
    const bool has_one =
        node->state != SIM_NODE_DOWN && sim_node_raft(node) != NULL && !node->replica->is_within_entry;
    return has_one ? node->replica->map : NULL;
}

/* A key that has expired is absent for reads, and in the map until the purge. */
static bool differs(struct map *map, unsigned key, const struct cached *cached)
{
    char name[16];
    struct map_value value;
    const size_t size = (size_t)snprintf(name, sizeof name, KEY, key);
    if (!map_get(map, 0, (const uint8_t *)name, size, &value)) {
        return cached->value != 0;
    }
    return cached->value == 0 ? value.expiry_ms == 0 : cached->value != value_of(value.bytes, value.size);
}

static bool is_replaced(const struct sim *sim, unsigned key, const struct cached *cached)
{
    for (uint32_t i = 0; i < sim->nodes_count; i++) {
        struct map *map = map_of(sim->nodes[i]);
        if (map != NULL && map_get_meta(map)->applied_index > cached->applied && differs(map, key, cached)) {
            return true;
        }
    }
    return false;
}

static void check(struct sim_cache *cache)
{
    struct sim *sim = cache->caller.sim;
    const struct sim_connection *connection = cache->caller.connection;
    const struct sim_node *node = connection->node;
    const struct sim_gateway *gateway = connection->gateway;
    const uint64_t now_ms = gateway != NULL ? sim->now_us / 1000 : sim_node_clock_ms(node);
    const uint64_t bound_ms = 3 * sim->knobs.election_timeout_ms + SLACK_MS +
                              (gateway != NULL ? sim_gateway_timeout_ms(gateway) : 0);
    const bool has_heard_all = sim_caller_open_count(&cache->caller) == 0 &&
                               connection->to_client_us < sim->now_us && map_of(node) != NULL &&
                               (gateway == NULL || sim_gateway_is_quiet(connection));
    cache->paused_ms = node->state == SIM_NODE_PAUSED && gateway == NULL ? now_ms : cache->paused_ms;
    for (unsigned key = 0; key < KEYS; key++) {
        struct cached *cached = &cache->keys[key];
        if (!cached->is_valid) {
            continue;
        }
        if (has_heard_all && differs(map_of(node), key, cached)) {
            sim_fail(sim, SIM_HISTORY,
                     "node %" PRIu64 " has changed " KEY ", and connection %" PRIu64 " still caches it",
                     node->id, key, connection->number);
        }
        if (cached->stale_ms == 0) {
            cached->stale_ms = is_replaced(sim, key, cached) ? now_ms : 0;
        } else if (now_ms > cached->stale_ms + bound_ms && now_ms > cache->paused_ms + SLACK_MS) {
            sim_fail(sim, SIM_HISTORY,
                     "connection %" PRIu64 " of node %" PRIu64 " has cached an old " KEY " for %" PRIu64
                     " ms",
                     connection->number, node->id, key, now_ms - cached->stale_ms);
        }
    }
}

static void on_step(void *target, uint64_t number)
{
    struct sim_cache *cache = target;
    struct sim *sim = cache->caller.sim;
    sim_after(sim, STEP_US, on_step, cache, number);
    if (cache->caller.connection != NULL &&
        (cache->caller.connection->handle != NULL || cache->caller.connection->lane != NULL)) {
        check(cache);
    }
    if (!sim->clients_may_begin || draw(cache, 6) != 0) {
        return;
    }
    if (cache->caller.connection == NULL || draw(cache, 40) == 0) {
        connect_anew(cache);
    } else if (sim_caller_open_count(&cache->caller) < OPEN_MAX && !sim_client_somebody_lags(sim)) {
        send_pipeline(cache);
    }
}

void sim_caches_start(struct sim *sim)
{
    static const struct sim_caller_functions of_cache = {on_answer, NULL},
                                             of_witness = {on_witness_answer, NULL};
    sim->caches = sim_keep(sim, (sim->knobs.caches + 1) * sizeof *sim->caches);
    for (uint32_t i = 0; i < sim->knobs.caches; i++) {
        struct sim_cache *cache = &sim->caches[i];
        cache->random.state = sim->seed * UINT64_C(0xA24BAED4963EE407) + i;
        cache->caller =
            (struct sim_caller){.sim = sim, .random = &cache->random, .functions = &of_cache, .owner = cache};
        cache->witness = cache->caller;
        cache->witness.functions = &of_witness;
        cache->caller.wishes.has_own_protocol = true;
        cache->last_value = i;
        sim_after(sim, sim_random_below(&cache->random, STEP_US), on_step, cache, 0);
    }
}

bool sim_caches_are_idle(const struct sim *sim)
{
    for (uint32_t i = 0; i < sim->knobs.caches; i++) {
        if (sim_caller_open_count(&sim->caches[i].caller) > 0) {
            return false;
        }
    }
    return true;
}
