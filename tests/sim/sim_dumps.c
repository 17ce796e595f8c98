/* sim_dumps.c: see sim_dumps.h. */
#include "sim_dumps.h"

#include "sim_client.h"
#include "sim_routine.h"
#include "sim_workload.h"

#include "storage_hash.h"

#include <string.h>

enum { PAUSE_US = 60000, PAYLOAD_BYTES_MAX = 32 * 1024, DAMAGE_ONE_IN = 10 };
enum request { DUMP = 1, RESTORE, RESTORE_DAMAGED };

/* Keys that other clients may have made. A read is its command, the key, and the rest. */
static const struct source {
    const char *key, *command, *rest;
    unsigned database;
    bool has_order;
} SOURCES[] = {
    {"c0", "GET", "", 0, true},
    {"k2", "GET", "", 0, true},
    {"h0", "HGETALL", "", 0, false},
    {"l0", "LRANGE", "0 -1", 0, true},
    {"s0", "SMEMBERS", "", 0, false},
    {"z0", "ZRANGE", "0 -1 WITHSCORES", 0, true},
    {"q0", "LRANGE", "0 -1", 0, true},
    {"qs0", "XRANGE", "- +", 0, true},
    {"qs0", "XPENDING", "g0", 0, true},
    {"feed0", "XRANGE", "- +", SIM_FEEDS_DATABASE, true},
    {"s", "GET", "", SIM_OWN_DATABASE, true},
    {"h", "HGETALL", "", SIM_OWN_DATABASE, false},
    {"l", "LRANGE", "0 -1", SIM_OWN_DATABASE, true},
    {"z", "ZRANGE", "0 -1 WITHSCORES", SIM_OWN_DATABASE, true},
    {"document0", "JSON.GET", "", SIM_OWN_DATABASE, true},
    {"filter0", "BF.MEXISTS", "1 2 5 10 20", SIM_OWN_DATABASE, true},
    {"filter1", "BF.SCANDUMP", "1", SIM_OWN_DATABASE, true},
};
enum { SOURCES_OF_MODULES = 3 }; /* the last ones */

struct dumper {
    struct sim_routine routine;
    struct sim_random random;
    const struct source *source;
    uint64_t hash;       /* of what was read */
    size_t payload_size; /* 0: there is none */
    uint8_t payload[PAYLOAD_BYTES_MAX];
};

static uint64_t hash_of(const struct answer *answer, bool has_order)
{
    uint64_t hash = storage_hash_chain((uint64_t)answer->integer + answer->count,
                                       answer->text == NULL ? "" : answer->text, answer->size);
    for (size_t i = 0; i < answer->count; i++) {
        hash = (has_order ? hash * 31 : hash) + hash_of(&answer->elements[i], true);
    }
    return hash;
}

static bool is_at_leader(struct sim *sim, const struct source *source)
{
    const struct sim_node *leader = sim_find_leader(sim);
    struct map_value value;
    return leader != NULL && map_get(replica_map(leader->replica), source->database,
                                     (const uint8_t *)source->key, strlen(source->key), &value);
}

/* Fields of hashes may expire between the two reads. */
static void send_dump(struct dumper *dumper)
{
    struct sim_caller *caller = &dumper->routine.caller;
    const size_t count =
        sizeof SOURCES / sizeof *SOURCES - (caller->sim->knobs.module_clients == 0 ? SOURCES_OF_MODULES : 0);
    const size_t first = sim_routine_draw(&dumper->routine, count);
    for (size_t i = 0; i < count; i++) {
        const struct source *source = dumper->source = &SOURCES[(first + i) % count];
        if (is_at_leader(caller->sim, source) &&
            (strcmp(source->key, "h0") != 0 || caller->sim->knobs.field_ms == 0)) {
            sim_caller_send(caller, SIM_CALLER_IGNORED, "SELECT %u", source->database);
            sim_caller_send(caller, SIM_CALLER_IGNORED, "MULTI");
            sim_caller_send(caller, SIM_CALLER_IGNORED, "DUMP %s", source->key);
            sim_caller_send(caller, SIM_CALLER_IGNORED, "%s %s %s", source->command, source->key,
                            source->rest);
            sim_caller_send(caller, DUMP, "EXEC");
            return;
        }
    }
}

static void send_restore(struct dumper *dumper)
{
    struct sim_caller *caller = &dumper->routine.caller;
    const bool is_damaged = sim_routine_draw(&dumper->routine, DAMAGE_ONE_IN) == 0;
    const struct argument words[] = {argument_of_text("RESTORE"),
                                     argument_of_text("copy"),
                                     argument_of_text("0"),
                                     {dumper->payload, dumper->payload_size}};
    if (is_damaged) {
        dumper->payload[sim_routine_draw(&dumper->routine, dumper->payload_size)] ^= 1;
    }
    sim_caller_send(caller, SIM_CALLER_IGNORED, "SELECT %d", SIM_OWN_DATABASE);
    sim_caller_send(caller, SIM_CALLER_IGNORED, "MULTI");
    sim_caller_send_words(caller, SIM_CALLER_IGNORED, words, sizeof words / sizeof *words);
    sim_caller_send(caller, SIM_CALLER_IGNORED, "%s copy %s", dumper->source->command, dumper->source->rest);
    sim_caller_send(caller, SIM_CALLER_IGNORED, "DEL copy");
    sim_caller_send(caller, is_damaged ? RESTORE_DAMAGED : RESTORE, "EXEC");
    dumper->payload_size = 0;
}

static void step(void *owner)
{
    struct dumper *dumper = owner;
    (dumper->payload_size == 0 ? send_dump : send_restore)(dumper);
}

static void on_answer(void *owner, uint32_t request, const struct answer *answer)
{
    struct dumper *dumper = owner;
    if (answer->count < 2) {
        if (sim_workload_told(answer) == SIM_TOLD_DONE && !sim_workload_is_error(answer, "EXECABORT ")) {
            sim_routine_fail(&dumper->routine, "a transaction with DUMP or RESTORE gets %s",
                             answer->text == NULL ? "no text" : answer->text);
        }
        return;
    }
    const struct answer *first = &answer->elements[0], *read = &answer->elements[1];
    const uint64_t hash = hash_of(read, dumper->source->has_order);
    if (request == DUMP) {
        if (first->type == ANSWER_STRING && first->size <= PAYLOAD_BYTES_MAX && read->type != ANSWER_ERROR) {
            memcpy(dumper->payload, first->text, dumper->payload_size = first->size);
            dumper->hash = hash;
        }
    } else if (request == RESTORE_DAMAGED ? first->type != ANSWER_ERROR
                                          : first->type != ANSWER_STATUS || hash != dumper->hash) {
        sim_routine_fail(&dumper->routine, "RESTORE of %s%s is told %s, and %s does not show what was dumped",
                         dumper->source->key, request == RESTORE ? "" : ", with an altered byte,",
                         first->text, dumper->source->command);
    }
    dumper->routine.caller.sim->counts.work[SIM_FEATURE_DUMPS] += request == RESTORE;
}

void sim_dumps_start(struct sim *sim)
{
    static const struct sim_routine_functions functions = {step, on_answer, NULL};
    for (uint64_t i = 0; i < sim->knobs.dumpers; i++) {
        struct dumper *dumper = sim_keep(sim, sizeof *dumper);
        dumper->random = sim_random_for(sim, 300 + i);
        dumper->routine = (struct sim_routine){
            &functions, dumper, PAUSE_US, sim_client_writers_wait,
            .caller = {.sim = sim, .random = &dumper->random, .wishes.database = SIM_OWN_DATABASE}};
        sim_routine_start(&dumper->routine);
    }
}
