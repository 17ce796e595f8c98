/* sim_start.c: what a node is started with: its log, its settings, whom it knows. See sim_start.h. */
#include "sim_start.h"

#include "sim_client.h"
#include "sim_collections.h"
#include "sim_damage.h"
#include "sim_eviction.h"
#include "sim_memory.h"
#include "sim_promise.h"
#include "sim_rejoin.h"
#include "sim_restarts.h"
#include "sim_workload.h"

#include "command.h"
#include "forced_cluster.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

enum {
    LOG_MAP_BYTES = 512 << 20,
    LARGE_BYTES = 800,
    PAGE_BYTES = 4096,
    LARGE_VALUE_BYTES_MAX = 8 << 20,
    LONG_KEYS_IN_FLIGHT = 64,
    COMMAND_BYTES = 150, /* of a command beside its value, and of its part of an entry */
};

void sim_start_refused(struct sim_node *node, const struct storage_error *error)
{
    sim_fail(node->sim, SIM_CORRECTNESS, "node %" PRIu64 " cannot start: %s", node->id, error->text);
}

/* Each time that a checkpoint writes pages out early, it uses up a page or two. A small map has no room for
 * that after every eight pages. kvd does it after thousands. */
static uint64_t dirty_bytes_max(const struct sim *sim)
{
    return sim->knobs.cold_data == 0 ? 0 : (sim_workload_has_small_map(sim) ? UINT64_C(256) : 32) * 1024;
}

static enum storage_status open_map(void *context, uint64_t hash_seed, struct map **map,
                                    struct storage_error *error)
{
    struct sim_node *node = context;
    const bool is_snapshot = node->replica != NULL && replica_map(node->replica) != NULL;
    if (is_snapshot) {
        node->snapshot_us = node->sim->now_us;
    }
    if (node->map_generation != log_store_map_generation(node->log)) {
        sim_damage_forget_map(node);
    }
    node->map_generation = log_store_map_generation(node->log);
    const bool is_empty = !is_snapshot && sim_restarts_lacks_map(node);
    struct map_options options = {
        .directory =
            data_directory_map_path(node->data, is_empty ? (uint64_t)INT64_MAX : node->map_generation),
        .map_bytes = node->sim->knobs.map_kib << 10,
        .hash_seed = hash_seed,
        .buffer_bytes_max = node->sim->knobs.write_buffer_bytes,
        .dirty_bytes_max = dirty_bytes_max(node->sim),
        .checks = node->sim->knobs.cold_data != 0 ? PAGE_CHECKS_SIMULATED : PAGE_CHECKS_NEVER,
        .compression = sim_node_compression(node),
        .node_bytes = (uint32_t)node->sim->knobs.node_bytes,
    };
    const enum storage_status status = map_open(&options, map, error);
    if (status == STORAGE_OK && is_empty) {
        map_note_damage(*map, "the data file was found damaged before this start");
    }
    sim_promise_use_data(node, !is_empty);
    return status;
}

static enum storage_status open_log(struct sim_node *node, struct replica_options *options,
                                    struct storage_error *error)
{
    return world_disk_open(sim_rejoin_choose_directory(node), LOG_MAP_BYTES,
                           node->sim->knobs.journal_kib << 10, &node->data, options, error);
}

static void open_disk(struct sim_node *node, struct replica_options *options)
{
    struct storage_error error = {{0}};
    struct log_identity *identity = &options->identity;
    enum storage_status status = open_log(node, options, &error);
    if (status == STORAGE_CORRUPT && node->hits.entry_index != 0) {
        sim_trace(node->sim, node, SIM_TRACE_STORY, "cannot open its log");
        data_directory_close(node->data);
        node->hits.log_is_unreadable = true;
        status = open_log(node, options, &error);
    }
    if (status != STORAGE_OK) {
        sim_start_refused(node, &error);
    }
    node->log = options->log;
    node->clean_generation = log_store_map_generation(node->log);
    sim_node_clean(node);
    if (identity->disk_id == 0) {
        identity->node_id = node->id;
        identity->disk_id = sim_random_between(&node->sim->random, 1, UINT64_MAX - 1);
        if (log_store_write_identity(node->log, identity, &error) != STORAGE_OK) {
            sim_start_refused(node, &error);
        }
    }
}

void sim_start_force(struct sim_node *node)
{
    const struct forced_cluster_order order = {.cluster_id = {1 + node->sim->seed, node->id},
                                               .time_ms = sim_node_wall_ms(node)};
    struct replica_options options = {0};
    struct storage_error error = {{0}};
    struct forced_cluster found;
    struct map *map = NULL;
    open_disk(node, &options);
    if (open_map(node, 0, &map, &error) != STORAGE_OK ||
        forced_cluster_examine(node->log, map, &found, &error) != STORAGE_OK ||
        forced_cluster_make(node->log, &found, &order, &error) != STORAGE_OK) {
        sim_start_refused(node, &error);
    }
    map_close(map);
    log_store_close(node->log);
    data_directory_close(node->data);
}

uint64_t sim_node_log_tail_bytes(const struct sim *sim)
{
    const struct sim_knobs *knobs = &sim->knobs;
    if (knobs->snapshots != 0) {
        return knobs->short_tail_bytes != 0 ? knobs->short_tail_bytes : knobs->log_tail_bytes;
    }
    /* MSET has up to three values; a large entry takes pages of its own. */
    uint64_t values = 3 * knobs->value_bytes;
    const uint64_t elements = sim_collections_command_bytes(sim);
    values = elements > values ? elements : values;
    uint64_t command = values > LARGE_BYTES ? values + 2 * PAGE_BYTES : values + COMMAND_BYTES;
    uint64_t commands = knobs->open_loop_percent > 0 ? SIM_CLIENT_OUTSTANDING_MAX : knobs->pipeline;
    uint64_t in_flight = knobs->clients * commands * command * 2;
    in_flight += (knobs->large_values + (knobs->link_bytes_per_ms > 0 ? SIM_LAST_LARGE_VALUES : 0)) *
                 LARGE_VALUE_BYTES_MAX;
    in_flight += knobs->long_keys * LONG_KEYS_IN_FLIGHT * COMMAND_KEY_BYTES_MAX;
    return knobs->log_tail_bytes > in_flight ? knobs->log_tail_bytes : in_flight;
}

static void fill_limits(const struct sim *sim, struct replica_options *options)
{
    const struct sim_knobs *knobs = &sim->knobs;
    options->election_timeout_ms = (uint32_t)knobs->election_timeout_ms;
    options->heartbeat_interval_ms = (uint32_t)(knobs->election_timeout_ms / knobs->heartbeats);
    options->unreachable_delay_ms = (uint32_t)knobs->unreachable_delay_ms;
    options->parking_ms = (uint32_t)knobs->parking_ms;
    options->command_timeout_ms = (uint32_t)sim_knobs_command_timeout_ms(knobs);
    options->script_timeout_ms = 5000;
    options->follower_reads_stale = options->standby_reads_stale =
        knobs->sites != 0 && knobs->stale_reads != 0;
    options->leader_reads_lease = knobs->leases;
    options->entries_in_flight_max = (uint32_t)knobs->entries_in_flight;
    options->gather_idle_turns = knobs->small_entries == 0 ? 2 : 0;
    options->entry_bytes_max = (uint32_t)knobs->entry_bytes;
    options->checkpoint_log_bytes = knobs->checkpoint_log_bytes;
    if (knobs->short_tail_bytes != 0 && knobs->short_tail_bytes < options->checkpoint_log_bytes) {
        options->checkpoint_log_bytes = knobs->short_tail_bytes; /* what is not in the map is not dropped */
    }
    options->checkpoint_idle_ms = (uint32_t)knobs->checkpoint_idle_ms;
    options->log_tail_bytes = sim_node_log_tail_bytes(sim);
    options->client_pending_bytes_max = knobs->client_pending_bytes;
    options->pending_bytes_max = 64 << 20;
    options->request_bytes_max = UINT64_C(64) << 30; /* the history knows no command that becomes an EXEC */
    options->pop_room_bytes = knobs->tight_pops;
    options->append_bytes_max = (uint32_t)knobs->append_bytes;
    options->inflight_messages_max = (uint32_t)knobs->inflight_messages;
    options->cache_bytes_max = knobs->cache_bytes;
    options->apply_work_per_turn = knobs->apply_work_bytes;
    options->digest_interval = knobs->digest_interval;
    options->unstable_bytes_max = knobs->unstable_bytes;
    options->puts_doubts_back = knobs->workers > 0 && knobs->doubts != 0;
    options->scrub_rate = knobs->scrub_rate;
    options->self_repair = knobs->repairs_per_minute != 0 || knobs->damage != 0;
    options->tracked_keys_max = knobs->tracked_keys;
    options->scrub_pause_ms = knobs->election_timeout_ms;
    sim_eviction_set_options(sim, options);
}

struct sim_node *sim_node_at(const struct sim *sim, const struct replica_member *address)
{
    unsigned number = 0;
    if (sscanf(address->bus_host, "node%u", &number) != 1 || number == 0 || number > sim->nodes_count) {
        return NULL;
    }
    struct sim_node *node = sim->nodes[number - 1];
    while (node->rejoin.has_moved) {
        node = sim->nodes[node->rejoin.number - 1];
    }
    return node->address_id == number ? node : NULL;
}

void sim_node_address(const struct sim_node *node, struct replica_member *address)
{
    (void)snprintf(address->bus_host, sizeof address->bus_host, "node%" PRIu64, node->address_id);
    address->bus_port = node->bus_port;
}

/* Those that form the cluster together, or itself and some whom it asks to be added. */
static void fill_members(struct sim_node *node, struct sim_start *start)
{
    struct sim *sim = node->sim;
    struct replica_options *options = &start->options;
    options->members = start->members;
    if (!node->joins && !node->rejoin.stands_in) {
        for (uint32_t i = 0; i < sim->knobs.nodes; i++) {
            sim_node_address(sim->nodes[i], &start->members[i]);
            start->members[i].node_id = i + 1;
        }
        options->members_count = (uint32_t)sim->knobs.nodes;
        return;
    }
    sim_node_address(node, &start->members[0]);
    start->members[0].node_id = node->id;
    options->members_count = 1;
    options->joins = start->joins;
    uint32_t first = (uint32_t)sim_random_below(&sim->random, sim->nodes_count);
    for (uint32_t i = 0; i < sim->nodes_count; i++) { /* some of them are no members */
        uint32_t number = (first + i) % sim->nodes_count;
        if (number != node->number) {
            sim_node_address(sim->nodes[number], &start->joins[options->joins_count++]);
        }
    }
}

void sim_start_fill(struct sim_node *node, struct sim_start *start)
{
    struct sim *sim = node->sim;
    struct replica_options *options = &start->options;
    memset(start, 0, sizeof *start);
    open_disk(node, options);
    node->disk_id = options->identity.disk_id;
    if (!node->is_successor && !node->rejoin.stands_in) {
        sim_promise_started(node);
    }
    fill_members(node, start);
    start->listener = (struct bus_listener_address){.name = "client", .port = 7000};
    (void)snprintf(start->listener.host, sizeof start->listener.host, "node%" PRIu64, node->id);
    fill_limits(sim, options);
    if (sim->knobs.fan_out_kib > 0 && node->id == sim->knobs.nodes) {
        options->request_bytes_max = SIM_SMALL_REQUEST_BYTES;
    }
    sim_priorities_fill_options(node, options);
    options->node_id = node->id;
    options->listeners = &start->listener;
    options->listeners_count = 1;
    options->seed = sim_random_next(&sim->random);
    options->new_cluster_id[0] = sim_random_between(&sim->random, 1, UINT64_MAX - 1);
    options->new_cluster_id[1] = sim_random_next(&sim->random);
    options->open_map = open_map;
    options->config_file = "";
    sim_restarts_fill_options(node, options);
    sim_rejoin_fill_options(node, start);
}
