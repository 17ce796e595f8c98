/* sim_eviction.c: see sim_eviction.h. */
#include "sim_eviction.h"

#include "sim_caller.h"
#include "sim_client.h"
#include "sim_large.h"
#include "sim_workload.h"

#include "eviction_policy.h"
#include "replica.h"

#include <inttypes.h>
#include <stdlib.h>

enum {
    CLIENTS_MAX = 4,
    KEPT = SIM_LARGE_DATABASE,
    CACHE = KEPT - 1,
    LIMIT_BYTES = 6000,
    FILL_KEYS = 4,
    SCRIPT_ONE_IN = 11,
    FILLS_MIN = 12, /* they bring twice the limit */
    PATIENCE_US = 3000000,
    AGAIN_US = 40000,
};

/* From OFFER to DROP one follows the other. */
enum task { NAME = 1, FILL, FILLED, READ, COUNT, OFFER, PERSIST, LOOK, DROP, CLEAR };

struct filler {
    struct sim_caller caller;
    enum task task;
    uint64_t number, timer;
    uint64_t offered; /* names the key from OFFER to DROP */
    int64_t counted;  /* the last answer to COUNT */
};

struct sim_eviction {
    struct sim_random random;
    struct filler fillers[CLIENTS_MAX];
    uint64_t keys_count, fills_count;
    bool is_named, is_finishing, is_ending, is_done;
};

static void on_timer(void *target, uint64_t timer);

static void wake_in(struct filler *filler, uint64_t in_us)
{
    sim_after(filler->caller.sim, 1 + in_us, on_timer, filler, ++filler->timer);
}

/* An OFFER or a PERSIST of unknown outcome promises nothing. */
static void leave(void *owner)
{
    struct filler *filler = owner;
    filler->task = filler->task == OFFER || filler->task == PERSIST ? DROP : filler->task;
    sim_caller_hang_up(&filler->caller);
    wake_in(filler, AGAIN_US);
}

static bool is_volatile(const struct sim *sim)
{
    return eviction_policy_is_volatile((enum eviction_policy)sim->knobs.eviction_policy);
}

void sim_eviction_set_options(const struct sim *sim, struct replica_options *options)
{
    const bool is_on = sim->eviction != NULL && !sim->eviction->is_ending;
    options->data_bytes_max = is_on ? LIMIT_BYTES : 0;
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

static bool has_made_room(struct sim *sim)
{
    const struct sim_node *leader = sim_find_leader(sim);
    uint64_t bytes;
    return leader != NULL && map_exact_bytes(replica_map(leader->replica), &bytes) && bytes <= LIMIT_BYTES &&
           map_keys(replica_map(leader->replica), CACHE) > 0;
}

static void send_fill(struct filler *filler, struct sim_eviction *all)
{
    struct sim_caller *caller = &filler->caller;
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
    struct sim_caller *caller = &filler->caller;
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

static void on_timer(void *target, uint64_t timer)
{
    struct filler *filler = target;
    struct sim_caller *caller = &filler->caller;
    struct sim_eviction *all = caller->sim->eviction;
    if (timer != filler->timer || all->is_done) {
        return;
    }
    if (sim_caller_open_count(caller) > 0 || sim_client_somebody_lags(caller->sim) ||
        !sim_caller_connect(caller, true)) {
        leave(filler);
        return;
    }
    const bool is_full = all->is_finishing && all->fills_count >= FILLS_MIN;
    if (is_full && !all->is_ending && has_made_room(caller->sim)) {
        all->is_ending = true;
        change_options(caller->sim);
    }
    if (!all->is_named) {
        sim_caller_send(caller, NAME, "CONFIG SET cache-databases %d", CACHE);
    } else if (all->is_ending) { /* the run ends without keys that expire */
        sim_caller_send(caller, SIM_CALLER_IGNORED, "SELECT %d", CACHE);
        sim_caller_send(caller, CLEAR, is_volatile(caller->sim) ? "FLUSHDB" : "DEL tc0");
    } else if (!is_full) {
        send_task(filler, all);
    }
    caller->sim->counts.commands++;
    wake_in(filler, sim_caller_open_count(caller) > 0 ? PATIENCE_US : AGAIN_US);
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
    struct sim_eviction *all = filler->caller.sim->eviction;
    const int64_t counted = filler->counted;
    all->is_named |= task == NAME;
    all->is_done |= task == CLEAR;
    all->fills_count += task == FILLED;
    filler->counted = task == COUNT ? answer->integer : counted;
    filler->task = task == OFFER || task == LOOK || (task == PERSIST && answer->integer == 1)
                       ? task + 1
                       : draw_task(filler->caller.sim);
    return answer->type == ANSWER_ERROR                              ? answer->text
           : task == COUNT && answer->integer <= counted             ? "a key outside of the cache is lost"
           : task == LOOK && answer->integer == 0 && !all->is_ending ? "a key without an expiry is evicted"
                                                                     : NULL;
}

static void on_answer(void *owner, uint32_t task, const struct answer *answer, bool is_heard)
{
    struct filler *filler = owner;
    struct sim *sim = filler->caller.sim;
    const enum sim_told told = sim_workload_told(answer);
    if (!is_heard || (task == FILL && told == SIM_TOLD_DONE)) {
        return;
    }
    if (told != SIM_TOLD_DONE && told != SIM_TOLD_FULL) {
        leave(filler);
        return;
    }
    const char *problem = take(filler, (enum task)task, answer);
    if (problem != NULL) {
        sim_fail(sim, SIM_HISTORY, "a client of a cache, at request %u: %s", task, problem);
    }
    wake_in(filler, sim_random_below(&sim->eviction->random, AGAIN_US));
}

bool sim_eviction_start(struct sim *sim)
{
    static const struct sim_caller_functions functions = {on_answer, leave};
    if (sim->knobs.cache_fillers == 0 || sim_knobs_have_old_rules(&sim->knobs) ||
        sim_workload_may_lack_room(sim)) {
        return false;
    }
    struct sim_eviction *all = sim->eviction = sim_allocate(sizeof *all);
    sim->knobs.caches = 0; /* they are not started */
    all->random.state = sim->seed * UINT64_C(0xC2B2AE3D27D4EB4F) + 41;
    change_options(sim);
    for (uint64_t i = 0; i < sim->knobs.cache_fillers; i++) {
        struct filler *filler = &all->fillers[i];
        *filler = (struct filler){
            .caller = {.sim = sim, .random = &all->random, .functions = &functions, .owner = filler},
            .task = FILL,
            .number = i,
            .offered = UINT64_MAX}; /* it may come to DROP before its first OFFER has left */
        wake_in(filler, 0);
    }
    return true;
}

void sim_eviction_finish(struct sim *sim)
{
    if (sim->eviction != NULL) {
        sim->eviction->is_finishing = true;
    }
}

bool sim_eviction_is_done(struct sim *sim)
{
    return sim->eviction == NULL || sim->eviction->is_done;
}

void sim_eviction_destroy(struct sim *sim)
{
    for (size_t i = 0; sim->eviction != NULL && i < CLIENTS_MAX; i++) {
        sim_caller_deinit(&sim->eviction->fillers[i].caller);
    }
    free(sim->eviction);
}
