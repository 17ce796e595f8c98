/* sim_eviction.c: see sim_eviction.h. */
#include "sim_eviction.h"

#include "sim_check.h"
#include "sim_client.h"
#include "sim_routine.h"
#include "sim_workload.h"

#include "eviction_policy.h"
#include "minimum.h"
#include "replica_state.h"
#include "statistics.h"

#include <inttypes.h>
#include <stdlib.h>

enum {
    CLIENTS_MAX = 4,
    KEPT = SIM_OWN_DATABASE,
    CACHE = SIM_CACHE_DATABASE,
    CACHE_BYTES = 6000,
    LAG_ENTRIES = 64, /* a node that applies so many without an eviction refuses writes */
    FILL_KEYS = 4,
    SCRIPT_ONE_IN = 11,
    FILLS_MIN = 12, /* they bring twice as much */
    PAUSE_US = 40000,
};

/* From OFFER to DROP one follows the other. */
enum task { NAME = 1, FILL, FILLED, READ, COUNT, OFFER, PERSIST, LOOK, DROP, CLEAR };

struct filler {
    struct sim_routine routine;
    enum task task;
    uint64_t number, asked_us;
    uint64_t offered; /* names the key from OFFER to DROP */
    int64_t counted;  /* the last answer to COUNT */
};

struct sim_eviction {
    struct sim_random random;
    struct filler fillers[CLIENTS_MAX];
    uint64_t keys_count, fills_count;
    uint64_t evicted_count; /* the most that a node has seen since its start */
    uint64_t limit_bytes;   /* 0: there is none */
    uint64_t tight_us;      /* when a node was last seen that may refuse writes */
    bool is_named, is_finishing, is_ending, is_done;
};

/* An OFFER or a PERSIST of unknown outcome promises nothing. */
static void on_leave(void *owner)
{
    struct filler *filler = owner;
    filler->task = filler->task == OFFER || filler->task == PERSIST ? DROP : filler->task;
}

static bool is_volatile(const struct sim *sim)
{
    return eviction_policy_is_volatile((enum eviction_policy)sim->knobs.eviction_policy);
}

void sim_eviction_set_options(const struct sim *sim, struct replica_options *options)
{
    const bool is_on = sim->eviction != NULL && !sim->eviction->is_ending;
    options->data_bytes_max = is_on ? sim->eviction->limit_bytes : 0;
    options->eviction_policy = is_on ? sim->knobs.eviction_policy : EVICT_NOTHING;
}

static void change_options(const struct sim *sim)
{
    for (uint32_t i = 0; i < sim->nodes_count; i++) {
        if (sim->nodes[i]->replica != NULL) {
            sim_eviction_set_options(sim, replica_options(sim->nodes[i]->replica));
        }
    }
}

static void add_bytes(void *context, const uint8_t *key, size_t key_size, const struct map_value *value)
{
    *(uint64_t *)context += map_key_bytes(key, key_size, value);
}

/* Sets maxmemory anew. True: the data is within it, and the cache is not empty. */
static bool follow_others(struct sim *sim)
{
    const struct sim_node *leader = sim_find_leader(sim);
    struct map *map =
        leader == NULL || leader->replica->is_within_entry ? NULL : replica_map(leader->replica);
    uint64_t bytes, cached_bytes = 0, cursor = 0;
    if (map == NULL || !map_exact_bytes(map, &bytes)) {
        return false;
    }
    do {
        cursor = map_scan(map, CACHE, cursor, 100, UINT64_MAX, add_bytes, &cached_bytes);
    } while (cursor != 0);
    sim->eviction->limit_bytes = bytes - cached_bytes + CACHE_BYTES;
    change_options(sim);
    return cached_bytes > 0 && cached_bytes <= CACHE_BYTES;
}

void sim_eviction_watch(const struct sim_node *node)
{
    struct sim *sim = node->sim;
    if (sim->eviction == NULL) {
        return;
    }
    const struct map *map = replica_map(node->replica);
    if ((is_volatile(sim) ? map_expiring_keys(map, CACHE) : map_keys(map, CACHE)) == 0 ||
        map_get_meta(map)->applied_index + LAG_ENTRIES < sim_check_committed(sim)) {
        sim->eviction->tight_us = sim->now_us;
    }
    const uint64_t evicted = node->replica->statistics->counts.keys_evicted_total;
    sim->eviction->evicted_count = max_u64(sim->eviction->evicted_count, evicted);
    sim->counts.work[SIM_FEATURE_EVICTION] |= evicted > 0;
}

static void send_fill(struct filler *filler, struct sim_eviction *all)
{
    struct sim_caller *caller = &filler->routine.caller;
    for (int i = 1; i <= FILL_KEYS; i++) {
        const uint64_t key = all->keys_count++;
        const uint32_t task = i == FILL_KEYS ? FILLED : FILL;
        const char *expiry = is_volatile(caller->sim) ? ", 'EX', 90000" : "";
        if (key % SCRIPT_ONE_IN == 0) {
            sim_caller_send(caller, task,
                            "EVAL \"redis.call('SET', KEYS[1], ARGV[1]%s)\" 1 tc%" PRIu64 " %0160d", expiry,
                            key, 0);
        } else if (is_volatile(caller->sim)) {
            sim_caller_send(caller, task, "SET tc%" PRIu64 " %0160d EX 90000", key, 0);
        } else {
            sim_caller_send(caller, task,
                            i == 1 ? "SADD tc%" PRIu64 " %080d %080d" : "SET tc%" PRIu64 " %080d%080d", key,
                            0, 1);
        }
    }
}

static void send_task(struct filler *filler, struct sim_eviction *all)
{
    static const char *const STEPS[] = {[PERSIST] = "PERSIST", [LOOK] = "EXISTS", [DROP] = "DEL"};
    struct sim_caller *caller = &filler->routine.caller;
    const enum task task = filler->task;
    sim_caller_send(caller, SIM_CALLER_IGNORED, "SELECT %d", task == COUNT ? KEPT : CACHE);
    if (task == FILL) {
        send_fill(filler, all);
    } else if (task == READ) {
        sim_caller_send(caller, task, "TOUCH tc%" PRIu64,
                        all->keys_count - sim_random_below(&all->random, 20));
    } else if (task == COUNT) {
        sim_caller_send(caller, task, "INCR n%" PRIu64, filler->number);
    } else if (task == OFFER) { /* volatile-ttl takes it first */
        filler->offered = all->keys_count++;
        sim_caller_send(caller, task, "SET p%" PRIu64 " v EX 60000", filler->offered);
    } else {
        sim_caller_send(caller, task, "%s p%" PRIu64, STEPS[task], filler->offered);
    }
}

/* A cluster that is too slow for its clients says -UNKNOWN to most fills. Then the evictions show them. */
static bool was_filled(const struct sim *sim)
{
    return sim->eviction->fills_count >= FILLS_MIN ||
           (sim->clients_are_patient && sim->eviction->evicted_count >= (uint64_t)FILLS_MIN * FILL_KEYS);
}

static void step(void *owner)
{
    struct filler *filler = owner;
    struct sim_caller *caller = &filler->routine.caller;
    struct sim *sim = caller->sim;
    struct sim_eviction *all = sim->eviction;
    if (all->is_done) {
        filler->routine.is_over = true;
        return;
    }
    const bool is_full = all->is_finishing && was_filled(sim);
    const bool has_made_room = follow_others(sim);
    if (is_full && (has_made_room || sim_workload_has_small_map(sim))) {
        all->is_ending = true;
        change_options(sim);
    }
    filler->asked_us = sim->now_us;
    for (uint32_t i = 0; i < sim->nodes_count; i++) {
        if (sim_node_raft(sim->nodes[i]) != NULL) {
            sim_eviction_watch(sim->nodes[i]);
        }
    }
    if (!all->is_named && !all->is_ending) {
        sim_caller_send(caller, NAME, "CONFIG SET cache-databases %d", CACHE);
    } else if (all->is_ending) { /* the run ends without keys that expire */
        sim_caller_send(caller, SIM_CALLER_IGNORED, "SELECT %d", CACHE);
        sim_caller_send(caller, CLEAR, is_volatile(caller->sim) ? "FLUSHDB" : "DEL tc0");
    } else if (!is_full || all->tight_us == sim->now_us) {
        send_task(filler, all);
    }
}

static enum task draw_task(struct sim *sim)
{
    static const enum task TASKS[] = {FILL, FILL, READ, COUNT, OFFER, OFFER};
    const enum task task = TASKS[sim_random_below(&sim->eviction->random, sizeof TASKS / sizeof TASKS[0])];
    return sim->eviction->is_finishing || (task == OFFER && !is_volatile(sim)) ? FILL : task;
}

/* NULL, or what is wrong. */
static const char *take(struct filler *filler, enum task task, const struct answer *answer)
{
    struct sim_eviction *all = filler->routine.caller.sim->eviction;
    const int64_t counted = filler->counted;
    all->is_named |= task == NAME;
    all->is_done |= task == CLEAR;
    all->fills_count += task == FILLED;
    filler->counted = task == COUNT ? answer->integer : counted;
    filler->task = task == OFFER || task == LOOK || (task == PERSIST && answer->integer == 1)
                       ? task + 1
                       : draw_task(filler->routine.caller.sim);
    return answer->type == ANSWER_ERROR                              ? answer->text
           : task == COUNT && answer->integer <= counted             ? "a key outside of the cache is lost"
           : task == LOOK && answer->integer == 0 && !all->is_ending ? "a key without an expiry is evicted"
                                                                     : NULL;
}

static bool may_be_refused(const struct filler *filler)
{
    const struct sim *sim = filler->routine.caller.sim;
    return sim->eviction->tight_us >= filler->asked_us || sim_workload_has_small_map(sim) ||
           sim->knobs.disk_full_per_minute > 0;
}

static void on_answer(void *owner, uint32_t task, const struct answer *answer)
{
    struct filler *filler = owner;
    struct sim *sim = filler->routine.caller.sim;
    const enum sim_told told = sim_workload_told(answer);
    if (task == FILL && told == SIM_TOLD_DONE) {
        return;
    }
    if (told == SIM_TOLD_FULL ? may_be_refused(filler) : told != SIM_TOLD_DONE) {
        sim->eviction->fills_count += told == SIM_TOLD_FULL && sim_workload_has_small_map(sim);
        sim_routine_leave(&filler->routine);
        return;
    }
    const char *problem = take(filler, (enum task)task, answer);
    if (problem != NULL) {
        sim_routine_fail(&filler->routine, "a client of a cache, at request %u: %s", task, problem);
    }
}

void sim_eviction_start(struct sim *sim)
{
    static const struct sim_routine_functions functions = {step, on_answer, on_leave};
    if (sim->knobs.cache_fillers == 0) {
        return;
    }
    struct sim_eviction *all = sim->eviction = sim_keep(sim, sizeof *all);
    all->random = sim_random_for(sim, 41);
    for (uint64_t i = 0; i < sim->knobs.cache_fillers; i++) {
        struct filler *filler = &all->fillers[i];
        *filler = (struct filler){
            .routine = {&functions, filler, PAUSE_US, sim_client_writers_wait,
                        .caller = {.sim = sim, .random = &all->random, .wishes.database = CACHE}},
            .task = FILL,
            .number = i,
            .offered = UINT64_MAX}; /* it may come to DROP before its first OFFER has left */
        sim_routine_start(&filler->routine);
    }
}

void sim_eviction_finish(struct sim *sim)
{
    if (sim->eviction != NULL) {
        sim->eviction->is_finishing = true;
    }
}

uint64_t sim_eviction_missing_fills(struct sim *sim)
{
    return sim->eviction == NULL ? 0 : FILLS_MIN - min_u64(sim->eviction->fills_count, FILLS_MIN);
}

bool sim_eviction_is_done(struct sim *sim)
{
    return sim->eviction == NULL || sim->eviction->is_done;
}
