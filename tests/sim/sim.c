/* sim.c: see sim.h. */
#include "sim.h"

#include "sim_applications.h"
#include "sim_archive.h"
#include "sim_blackouts.h"
#include "sim_bystanders.h"
#include "sim_caches.h"
#include "sim_channels.h"
#include "sim_check.h"
#include "sim_client.h"
#include "sim_compactions.h"
#include "sim_connection.h"
#include "sim_consumers.h"
#include "sim_damage.h"
#include "sim_dial.h"
#include "sim_dumps.h"
#include "sim_entries.h"
#include "sim_eviction.h"
#include "sim_fan_out.h"
#include "sim_faults.h"
#include "sim_feeds.h"
#include "sim_forced.h"
#include "sim_gateway.h"
#include "sim_history.h"
#include "sim_impatient.h"
#include "sim_impatient_subscribers.h"
#include "sim_imports.h"
#include "sim_join.h"
#include "sim_keys.h"
#include "sim_keyspace.h"
#include "sim_kills.h"
#include "sim_large.h"
#include "sim_ledger.h"
#include "sim_libraries.h"
#include "sim_marks.h"
#include "sim_members.h"
#include "sim_modules.h"
#include "sim_monitors.h"
#include "sim_network.h"
#include "sim_node.h"
#include "sim_operator.h"
#include "sim_pauses.h"
#include "sim_promise.h"
#include "sim_queues.h"
#include "sim_scenario.h"
#include "sim_scripts.h"
#include "sim_settings.h"
#include "sim_silence.h"
#include "sim_sites.h"
#include "sim_status.h"
#include "sim_stream.h"
#include "sim_users.h"
#include "sim_verdict.h"
#include "sim_workload.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { FORMATION_MS_MAX = 5000, STEP_US = 10000 };

void *sim_allocate(size_t size)
{
    void *memory = calloc(1, size == 0 ? 1 : size);
    if (memory == NULL) {
        abort();
    }
    return memory;
}

struct sim_kept {
    struct sim_kept *next;
    max_align_t bytes[];
};

void *sim_keep(struct sim *sim, size_t size)
{
    struct sim_kept *kept = sim_allocate(sizeof *kept + size);
    kept->next = sim->kept;
    sim->kept = kept;
    return kept->bytes;
}

static void free_kept(struct sim *sim)
{
    while (sim->kept != NULL) {
        struct sim_kept *kept = sim->kept;
        sim->kept = kept->next;
        free(kept);
    }
}

void *sim_grow(void *array, size_t count, size_t *capacity, size_t element_bytes)
{
    if (count < *capacity) {
        return array;
    }
    *capacity = *capacity == 0 ? 16 : *capacity * 2;
    array = realloc(array, *capacity * element_bytes);
    if (array == NULL) {
        abort();
    }
    return array;
}

void *sim_grow_to(void *array, uint64_t place, size_t *count, size_t element_bytes)
{
    if (place < *count) {
        return array;
    }
    size_t grown = (size_t)place * 2 + 64;
    array = realloc(array, grown * element_bytes);
    if (array == NULL) {
        abort();
    }
    memset((char *)array + *count * element_bytes, 0, (grown - *count) * element_bytes);
    *count = grown;
    return array;
}

void sim_note(struct sim *sim, uint64_t what, uint64_t value)
{
    uint64_t mixed = (sim->digest ^ sim->now_us) * UINT64_C(0x9E3779B97F4A7C15) + what;
    mixed = (mixed ^ (mixed >> 31) ^ value) * UINT64_C(0xBF58476D1CE4E5B9);
    sim->digest = mixed ^ (mixed >> 29);
}

void sim_after(struct sim *sim, uint64_t in_us, sim_event_function *fire, void *target, uint64_t number)
{
    sim_events_add(&sim->events, sim->now_us + in_us, fire, target, number);
}

bool sim_clocks_go_back(const struct sim *sim)
{
    return sim->knobs.clock_back_s > 0 || sim->knobs.clocks_back_s > 0;
}

bool sim_clocks_are_right(const struct sim *sim)
{
    return !sim_clocks_go_back(sim) && sim->knobs.clock_jumps_per_minute == 0 &&
           sim->knobs.clock_rate_percent == 0;
}

bool sim_has_small_map(const struct sim *sim)
{
    return sim->knobs.map_kib != sim_knob_neutral(SIM_KNOB_map_kib);
}

bool sim_may_have_tokens(const struct sim *sim)
{
    return !sim_has_small_map(sim) && !sim_clocks_go_back(sim);
}

struct sim_random sim_random_for(const struct sim *sim, uint64_t part)
{
    return (struct sim_random){sim->seed * UINT64_C(0xC2B2AE3D27D4EB4F) + part};
}

uint64_t sim_around(struct sim *sim, uint64_t mean_us)
{
    return sim_random_between(&sim->random, 1 + mean_us / 4, 1 + mean_us * 2 - mean_us / 4);
}

bool sim_is_slow(const struct sim *sim, uint64_t number)
{
    struct sim_random random = {sim->seed ^ (number + 1) * UINT64_C(0xA24BAED4963EE407)};
    return sim_random_chance(&random, 333);
}

static const char *failure_name(enum sim_failure kind)
{
    switch (kind) {
    case SIM_PASSED:
        return "none";
    case SIM_CORRECTNESS:
        return "correctness";
    case SIM_LIVENESS:
        return "liveness";
    case SIM_HISTORY:
        return "history";
    case SIM_CRASH:
        return "crash";
    }
    return "?";
}

void sim_leave_out_directory(const struct sim *sim, char *text)
{
    size_t size = strlen(sim->directory);
    for (char *at = strstr(text, sim->directory); size > 0 && at != NULL; at = strstr(at, sim->directory)) {
        memmove(at, at + size, strlen(at + size) + 1);
    }
}

void sim_fail(struct sim *sim, enum sim_failure kind, const char *format, ...)
{
    char text[1200];
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(text, sizeof text, format, arguments);
    va_end(arguments);
    sim_leave_out_directory(sim, text);
    sim_trace(sim, NULL, SIM_TRACE_STORY, "FAILED: %s", text);
    if (sim->trace.out != NULL) {
        (void)fflush(sim->trace.out);
    }
    printf("FAILED seed=%" PRIu64 " kind=%s at %" PRIu64 ".%03" PRIu64 " s: %s\n", sim->seed,
           failure_name(kind), sim->now_us / 1000000, sim->now_us / 1000 % 1000, text);
    (void)fflush(stdout);
    exit((int)kind);
}

/* ---- time ---------------------------------------------------------------------------------------- */

static void on_stop(void *target, uint64_t number)
{
    (void)number;
    *(bool *)target = true;
}

void sim_run_until(struct sim *sim, uint64_t until_us)
{
    bool stop = false;
    sim_events_add(&sim->events, until_us, on_stop, &stop, 0);
    while (!stop) {
        struct sim_event event;
        (void)sim_events_take(&sim->events, &event);
        sim->now_us = event.time_us;
        sim->counts.events++;
        event.fire(event.target, event.number);
    }
}

/* ---- a run --------------------------------------------------------------------------------------- */

struct sim *sim_create(const struct sim_options *options)
{
    struct sim *sim = sim_allocate(sizeof *sim);
    sim->seed = options->seed;
    sim->knobs = options->knobs;
    sim->trace = options->trace;
    sim->random.state = options->seed * UINT64_C(0x2545F4914F6CDD1D) + 1;
    sim->large_values = sim->knobs.large_values;
    (void)snprintf(sim->directory, sizeof sim->directory, "%s", options->directory);
    bool changes = sim->knobs.changes_per_minute > 0 || sim->knobs.wipes_per_minute > 0 ||
                   sim->knobs.two_disks != 0 || sim->knobs.twins_per_minute > 0;
    bool has_spares = changes || (options->scenario != NULL && sim->knobs.snapshots != 0);
    sim->nodes_count = sim->knobs.sites != 0
                           ? SIM_SITES_NODES
                           : (uint32_t)(sim->knobs.nodes + (has_spares ? sim->knobs.spares : 0));
    sim->nodes_count += sim->knobs.damage != 0 ? SIM_DAMAGE_NEW_IDS + SIM_DAMAGE_NEWCOMERS : 0;
    sim_keys_create(sim);
    sim_history_create(sim);
    sim_ledger_create(sim);
    sim_check_create(sim);
    sim_promise_create(sim);
    sim_entries_create(sim);
    sim_members_create(sim);
    sim_network_create(sim);
    for (uint32_t i = 0; i < sim->nodes_count; i++) {
        sim->nodes[i] = sim_node_create(sim, i);
    }
    sim_workload_create(sim);
    sim_client_create_all(sim);
    sim_operator_create(sim);
    sim_queues_create(sim);
    sim_channels_create(sim);
    return sim;
}

void sim_destroy(struct sim *sim)
{
    struct sim_event event;
    while (sim_events_take(&sim->events, &event)) { /* what is on its way belongs to nobody else */
        sim_network_forget(&event);
        sim_connection_forget(&event);
        sim_join_forget(&event);
    }
    while (sim->nodes_count > 0) { /* those that end later do not see them any more */
        sim_node_destroy(sim->nodes[--sim->nodes_count]);
    }
    sim_stream_destroy_all(sim);
    sim_gateways_destroy(sim);
    sim_archive_destroy(sim);
    sim_queues_destroy(sim);
    sim_consumers_destroy(sim);
    sim_channels_destroy(sim);
    sim_operator_destroy(sim);
    sim_client_destroy_all(sim);
    sim_network_destroy(sim);
    sim_members_destroy(sim);
    sim_promise_destroy(sim);
    sim_entries_destroy(sim);
    sim_check_destroy(sim);
    sim_ledger_destroy(sim);
    sim_keys_destroy(sim);
    sim_history_destroy(sim);
    free_kept(sim);
    sim_events_deinit(&sim->events);
    free(sim);
}

void sim_start_all(struct sim *sim)
{
    for (uint32_t i = 0; i < sim->knobs.nodes; i++) {
        sim_node_start_in(sim->nodes[i], sim_around(sim, STEP_US));
    }
}

/* Where the network is slower than the election timeout this may not come about: the run goes on all the
 * same. */
static void wait_for_formation(struct sim *sim)
{
    uint64_t end_us = sim->now_us + FORMATION_MS_MAX * UINT64_C(1000);
    while (sim_find_leader(sim) == NULL && sim->now_us < end_us) {
        sim_run_until(sim, sim->now_us + STEP_US);
    }
}

static void start_clients(struct sim *sim)
{
    sim_client_start_all(sim);
    sim_dial_start(sim);
    sim_imports_start(sim);
    sim_large_start(sim);
    sim_applications_start(sim);
    sim_eviction_start(sim);
    sim_users_start(sim);
    sim_queues_start(sim);
    sim_consumers_start(sim);
    sim_feeds_start(sim);
    sim_channels_start(sim);
    sim_bystanders_start(sim);
    sim_caches_start(sim);
    sim_scripts_start(sim);
    sim_keyspace_start(sim);
    sim_monitors_start(sim);
    sim_dumps_start(sim);
    sim_silence_start(sim);
    sim_modules_start(sim);
    sim_status_start(sim);
    sim_kills_start(sim);
    sim_pauses_start(sim);
    sim_settings_start(sim);
    sim_compactions_start(sim);
    sim_archive_start(sim);
    sim_fan_out_start(sim);
    sim_impatient_start(sim);
    sim_impatient_subscribers_start(sim);
    sim_libraries_start(sim);
    sim_marks_start(sim);
}

void sim_finish(struct sim *sim, bool canary)
{
    sim_verdict(sim, canary);
    sim_fan_out_end(sim);
}

static void play(struct sim *sim, const struct sim_options *options)
{
    start_clients(sim);
    if (options->scenario != NULL) {
        sim_scenario_play(sim, options->scenario);
    } else {
        sim_faults_begin(sim);
        sim_operator_begin(sim);
        sim_damage_begin(sim);
        sim_blackouts_play(sim, sim_libraries_gateway(sim));
    }
    sim_finish(sim, options->checker_is_canary);
}

void sim_run(const struct sim_options *options, struct sim_counts *counts, uint64_t *digest,
             uint64_t *simulated_us)
{
    struct sim_options own = *options;
    if (own.knobs.damage != 0) {
        sim_damage_fit_knobs(&own.knobs);
    }
    if (own.scenario != NULL) {
        sim_scenario_set_knobs(own.scenario, &own.knobs);
    } else if (own.checker_is_canary) {
        own.knobs.sites = own.knobs.forced = 0; /* such runs have no history to alter */
    } else if (own.knobs.forced != 0) {
        sim_forced_fit_knobs(&own.knobs);
    } else if (own.knobs.sites != 0) {
        sim_sites_fit_knobs(&own.knobs);
    }
    struct sim *sim = sim_create(&own);
    if (sim_trace_is_on(sim, SIM_TRACE_STORY)) {
        (void)fprintf(sim->trace.out, "seed %" PRIu64 ": ", sim->seed);
        sim_knobs_print(&sim->knobs, sim->trace.out);
        (void)fputc('\n', sim->trace.out);
    }
    sim_start_all(sim);
    if (sim->knobs.faults_at_formation == 0) {
        wait_for_formation(sim);
    }
    if (sim->knobs.sites != 0) {
        sim_sites_play(sim);
    } else if (sim->knobs.forced != 0) {
        sim_forced_play(sim);
    } else {
        play(sim, options);
    }
    sim_trace(sim, NULL, SIM_TRACE_STORY, "passed");
    sim->counts.work[SIM_FEATURE_SNAPSHOTS] = sim->counts.snapshots;
    *counts = sim->counts;
    *digest = sim->digest;
    *simulated_us = sim->now_us;
    sim_destroy(sim);
}
